/**
 * An orphaning deletion keeps the dependents that the garbage collector's caches do not show yet. All times are virtual.
 *
 * Guards against: orphans-from-stale-graph
 */
import { setMaxListeners } from 'node:events'
import t from 'tap'
import { sleep } from '../../../src/base/clock.js'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { simulate } from '../../../src/cluster/sim/simulation.js'
import { inject } from '../../../src/faults/injection.js'
import { parseFault } from '../../../src/faults/plan/parse-fault.js'
import { configMaps, secrets } from '../../../src/kubernetes/client/resources.js'

setMaxListeners(0)
const namespace = 'default'

/** Deletes two owners while the collector's cache of Secrets lags. Resolves with the names and owners of the remaining Secrets. */
async function deleteOwners(mutants) {
  let left: unknown
  const { message } = await simulate({ seed: '1', turn: nextTurn, nodes: 1, mutants }, async ({ client, context, faultTarget, until }) => {
    const createOwner = async (name) => {
      const owner = await client.create(configMaps, { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, namespace } })
      const ownerReferences = [{ apiVersion: 'v1', kind: 'ConfigMap', name, uid: owner.metadata.uid }]
      await client.create(secrets, { apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace, ownerReferences } })
    }
    const list = async () => (await client.list(secrets, { namespace })).items
    // Once the collector has deleted this Secret, it is watching both resources.
    await createOwner('first')
    await client.delete(configMaps, 'first', { namespace })
    await until('the collector runs', async () => (await list()).length === 0)
    const lag = { type: 'view-lagging', requests: { actor: ['garbage-collector-controller'], resource: ['secrets'] }, lagMs: 3_000 }
    await inject(faultTarget, parseFault(lag), { id: 'lag', random: context.random })
    for (const [name, propagationPolicy] of [
      ['kept', 'Orphan'],
      ['removed', 'Background'],
    ]) {
      await createOwner(name)
      await client.delete(configMaps, name, { namespace, propagationPolicy })
    }
    await sleep(context.clock, 15_000)
    left = (await list()).map(({ metadata }) => [metadata.name, metadata.ownerReferences ?? []])
  })
  return message || left
}

t.test('only the dependent of the orphaning deletion is left', async (t) => {
  t.strictSame(await deleteOwners([]), [['kept', []]])
  t.strictSame(await deleteOwners(['orphans-from-stale-graph']), [], 'a collector that trusts its caches deletes it')
})
