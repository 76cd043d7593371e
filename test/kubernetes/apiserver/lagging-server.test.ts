/**
 * An API server whose cache lags gives out a node port that another server has just freed. All times are virtual.
 *
 * Guards against: stale-cache-refuses
 */
import { setMaxListeners } from 'node:events'
import t from 'tap'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { simulate } from '../../../src/cluster/sim/simulation.js'
import { inject } from '../../../src/faults/injection.js'
import { parseFault } from '../../../src/faults/plan/parse-fault.js'
import { createClient } from '../../../src/kubernetes/client/client.js'
import { services } from '../../../src/kubernetes/client/resources.js'
import { reasonOf } from '../../../src/kubernetes/client/status-error.js'

setMaxListeners(0)
const options = { namespace: 'default' }
const service = (name: string) => ({ metadata: { name }, spec: { type: 'NodePort', ports: [{ port: 80, nodePort: 30_080 }] } })

/** Resolves with 'created', with the reason of the refusal, or with the message of a failed run. */
async function reusePort(mutants: string[]): Promise<unknown> {
  let outcome: unknown
  const settings = { seed: '1', turn: nextTurn, nodes: 0, replicas: 1, apiServers: 2, prefills: true, mutants }
  const { message } = await simulate(settings, async ({ context, faultTarget, settled }) => {
    const clientOf = (name: string) => createClient({ transport: faultTarget.transportTo(name), clock: context.clock })
    const [current, lagging] = [clientOf('apiserver-1'), clientOf('apiserver-2')]
    await settled()
    await current.create(services, service('old'), options)
    await settled()
    const lag = { type: 'delay', from: 'store-replica', to: 'apiserver-2', delayMs: 300 }
    await inject(faultTarget, parseFault(lag), { id: 'lag', random: context.random })
    await current.delete(services, 'old', options)
    outcome = await lagging.create(services, service('new'), options).then(() => 'created', reasonOf)
  })
  return message || outcome
}

t.test('a lagging server catches up before it refuses a node port', async (t) => {
  t.equal(await reusePort([]), 'created')
  t.equal(await reusePort(['stale-cache-refuses']), 'Invalid', 'the bug refuses the port')
})
