/** A failed assertion is neither retried nor logged. It crashes its actor and no other, and the cluster recovers. */
import { setMaxListeners } from 'node:events'
import t from 'tap'
import { InvariantError } from '../../../src/base/assert.js'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { simulate } from '../../../src/cluster/sim/simulation.js'
import { deployments, podDisruptionBudgets, pods, statefulSets } from '../../../src/kubernetes/client/resources.js'
import { deployment } from '../../support/manifests.js'
import { tools } from '../../support/simulated-cluster.js'

/** Each assertion fails once, beneath code that handles all other errors: in a request that matches, or in a method of the runtime. */
const planted = [
  ['replicaset-controller', 'POST .*/pods'],
  ['statefulset-controller', 'POST .*/persistentvolumeclaims'],
  ['disruption-controller', 'PUT .*/status'],
  ['scheduler', 'POST .*/binding'],
  ['kubelet-node-1', 'PATCH .*/pods/.*/status'],
  ['kubelet-node-1', 'pullImage'],
  ['kubelet-node-1', 'createContainer'],
  ['kubelet-node-1', 'stopSandbox'],
]

function failingOnce(left: Set<string[]>) {
  return ({ name }, { behaviour, ports, ...binding }) => {
    const guarded =
      (run, describe) =>
      async (...given) => {
        const due = [...left].find(([actor, place]) => actor === name && new RegExp(`^${place}`).test(describe(...given)))
        if (left.delete(due)) throw new InvariantError(`planted in ${due[1]}`)
        return run(...given)
      }
    const guard = (object, method, describe) => Object.assign(object, { [method]: guarded(object[method].bind(object), describe) })
    const runtime = (...given) =>
      ['pullImage', 'createContainer', 'stopSandbox'].reduce((made, method) => guard(made, method, () => method), ports.runtime(...given))
    const init = (context, ...rest) => {
      const actor = (...given) => guard(context.actor(...given), 'call', (_call, request) => `${request?.method} ${request?.path}`)
      return behaviour.init({ ...context, actor }, ...rest)
    }
    if (!planted.some(([actor]) => actor === name)) return undefined
    return { ...binding, behaviour: { ...behaviour, init }, ports: { ...ports, runtime } }
  }
}

t.test('each failed assertion crashes its own actor once', async (t) => {
  setMaxListeners(0)
  const wrapBinding = failingOnce(new Set(planted))
  const options = { seed: '1', turn: nextTurn, nodes: 1, replicas: 1, wrapBinding, expectedCrashes: [{ message: 'planted' }] }
  const { outcome, message, crashes } = await simulate(options, async (hand) => {
    const { client, create, remove, settled } = tools(hand)
    const { selector, template } = (await create(deployments, deployment('web'))).spec
    await create(podDisruptionBudgets, { metadata: { name: 'web' }, spec: { selector, minAvailable: 1 } })
    await settled(deployments, 'web', 'available', ({ status }) => status.availableReplicas === 1)
    await remove(deployments, 'web')
    await hand.until('its pod is gone', async () => (await client.list(pods, { namespace: 'default' })).items.length === 0)
    const claim = { metadata: { name: 'data' }, spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } } }
    await create(statefulSets, { metadata: { name: 'db' }, spec: { selector, template, volumeClaimTemplates: [claim] } })
    await settled(statefulSets, 'db', 'a pod', ({ status }) => status.replicas === 1)
  })
  t.equal(outcome, 'passed', message)
  t.strictSame(
    crashes.map(({ actor, message, count }) => `${actor} ${/planted.*/.exec(message)} ${count}`).sort(),
    planted.map(([actor, place]) => `${actor} planted in ${place} 1`).sort(),
  )
})
