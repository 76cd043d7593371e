/**
 * Stalls that could mislead `why`: there are two causes, the cause is in another object, or an Event or condition remains from a cause that
 * is gone. A stall is a situation in which an object makes no progress. stalls.ts defines the format of the cases.
 */
import t from 'tap'
import * as api from '../../../src/kubernetes/client/resources.js'
import { playTests, podOf } from '../../support/simulated-cluster.js'
import {
  has,
  hasReady,
  inNamespace,
  inTurn,
  isGone,
  label,
  mounting,
  templateWith,
  together,
  under,
  webhookConfigurations,
  webhookOf,
} from './stalls.js'
import { workloadOf } from './support.js'

t.setTimeout(300_000)
const priorityClasses = api.resourceType('scheduling.k8s.io/v1', 'priorityclasses', 'PriorityClass', false)
const runtimeClasses = api.resourceType('node.k8s.io/v1', 'runtimeclasses', 'RuntimeClass', false)
const pause = (name) => ({ type: 'pause', actors: [name] })
const fromConfigMap = { envFrom: [{ configMapRef: { name: 'x' } }] }
const enforce = (level) => (s) =>
  s.patch(api.namespaces, s.namespace, { metadata: { labels: { 'pod-security.kubernetes.io/enforce': level } } })

const podStall = (pod, says, cure) => ({
  ask: [api.pods],
  cause: (s) => s.create(api.pods, pod),
  says,
  cure: (s) => Promise.all(cure(s)),
  hasProgressed: has('Ready'),
})

/**
 * A stall in which a Deployment's pod is refused, and the reason is then removed while the ReplicaSet controller is paused. `why` must
 * blame the paused controller, and not the outdated refusal.
 */
const outdatedRefusal = ({ podSpec = {}, cause = async (_) => {}, cure }) =>
  under(pause('replicaset-controller'), /will try again to create a pod.*\n.*replicaset-controller is paused/, {
    ask: [api.deployments],
    async before(s) {
      await cause(s)
      await s.wait(0.5)
      await s.create(api.deployments, workloadOf('x', {}, {}, podSpec))
    },
    act: cure,
    hasProgressed: hasReady(1),
  })

/** Pod x belongs to ConfigMap parent, which belongs to ConfigMap x. */
async function createFamily(s) {
  const ownedBy = ({ apiVersion, kind, metadata: { name, uid } }) => [{ apiVersion, kind, name, uid, blockOwnerDeletion: true }]
  const root = await s.create(api.configMaps, {})
  const parent = await s.create(api.configMaps, { metadata: { name: 'parent', ownerReferences: ownedBy(root) } })
  await s.create(api.pods, { ...podOf('x'), metadata: { ownerReferences: ownedBy(parent) } })
}
const leftOver = (controller, says, act) =>
  under(pause(controller), says, { ask: [api.pods], before: createFamily, act, hasProgressed: isGone })

await playTests(t, process.env.TROUPE_SEED ?? '1', {
  'both of two causes are named': together({
    'a selector and a ConfigMap': podStall(
      podOf('x', fromConfigMap, { nodeSelector: { a: 'yes' } }),
      /nodeSelector a=yes.*ConfigMap x does not exist/s,
      (s) => [label('a')(s), s.create(api.configMaps, {})],
    ),
    'a gate and a selector': podStall(
      podOf('x', {}, { schedulingGates: [{ name: 'g' }], nodeSelector: { b: 'yes' } }),
      /scheduling gates.*nodeSelector b=yes/s,
      (s) => [label('b')(s), s.patch(api.pods, 'x', { spec: { schedulingGates: null } })],
    ),
    'a Secret and a key': {
      ask: [api.pods],
      async cause(s) {
        await s.create(api.configMaps, { data: { other: '' } })
        const pod = mounting({ secret: { secretName: 'x' } })
        pod.spec.containers[0].env = [{ name: 'A', valueFrom: { configMapKeyRef: { name: 'x', key: 'k' } } }]
        await s.create(api.pods, pod)
      },
      says: /Secret x does not exist.*\n.*\n.*ConfigMap x has no key k \(named in .*env\[0\].*; it has other\)$/,
      cure: (s) => Promise.all([s.create(api.secrets, {}), s.patch(api.configMaps, 'x', { data: { k: '' } })]),
      hasProgressed: has('Ready'),
    },
    'the strategy Recreate and a long preStop hook': {
      ask: [api.deployments],
      async cause(s) {
        const container = { lifecycle: { preStop: { sleep: { seconds: 3000 } } } }
        await s.create(
          api.deployments,
          workloadOf('x', { strategy: { type: 'Recreate' } }, container, { terminationGracePeriodSeconds: 3600 }),
        )
        await s.wait(2)
        await s.patch(api.deployments, 'x', templateWith({}))
      },
      says: /grace period is 3600 s.*preStop hook of container c.*\n.*strategy is Recreate/,
      cure: async (s) => s.remove(api.pods, (await s.list(api.pods))[0].metadata.name, { gracePeriodSeconds: 0 }),
      hasProgressed: hasReady(1),
    },
  }),

  async 'a paused component is named together with the other causes'(t, given) {
    const s = await inNamespace(given)
    const injection = await s.inject({ type: 'pause', actors: ['scheduler', 'deployment-controller'] })
    await s.create(api.deployments, workloadOf('x', { paused: true }))
    await s.create(api.pods, podOf('x', {}, { nodeSelector: { c: 'yes' } }))
    t.match(await s.why(api.deployments, 'x'), /deployment-controller is paused.*\n.*Deployment x is paused/)
    t.match(await s.why(api.pods, 'x'), /scheduler is paused.*nodeSelector c=yes/s)
    await injection.heal()
  },

  async 'a missing CPU request and a missing metrics server are both named'(t, given) {
    const s = await inNamespace(given)
    await s.create(api.deployments, workloadOf('x'))
    await s.wait(2)
    await s.create(api.horizontalPodAutoscalers, {
      spec: { maxReplicas: 2, scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'x' } },
    })
    await s.wait(16)
    t.match(await s.why(api.horizontalPodAutoscalers, 'x'), /no resources.requests.cpu.*the add-on "metrics"/s)
  },

  'a pod that remains after its owner or namespace was deleted is traced to the paused controller': inTurn({
    "the owner's owner": leftOver('garbage-collector-controller', /ConfigMap parent has lost its owners.*\n.*is paused/, (s) =>
      s.remove(api.configMaps, 'x'),
    ),
    'in the foreground': leftOver('garbage-collector-controller', /ConfigMap parent has lost its owners.*\n.*is paused/, (s) =>
      s.remove(api.configMaps, 'x', { propagationPolicy: 'Foreground' }),
    ),
    'the namespace': leftOver('namespace-controller', /in a Terminating namespace.*\n.*is paused/, (s) =>
      s.remove(api.namespaces, s.namespace),
    ),
  }),

  'a refusal whose cause is gone is blamed on the controller that has not retried': inTurn({
    PriorityClass: outdatedRefusal({ podSpec: { priorityClassName: 'x' }, cure: (s) => s.create(priorityClasses, { value: 1 }) }),
    RuntimeClass: outdatedRefusal({ podSpec: { runtimeClassName: 'x' }, cure: (s) => s.create(runtimeClasses, { handler: 'runc' }) }),
    PodSecurity: outdatedRefusal({ cause: enforce('restricted'), cure: enforce('baseline') }),
    webhook: outdatedRefusal({
      cause: (s) => s.create(webhookConfigurations, webhookOf(s.namespace, 'CREATE')),
      cure: (s) => s.remove(webhookConfigurations, s.namespace),
    }),
    'quota usage': outdatedRefusal({
      cause: (s) => s.create(api.pods, podOf('x')).then(() => s.create(api.resourceQuotas, { spec: { hard: { pods: '1' } } })),
      cure: (s) => s.remove(api.pods, 'x'),
    }),
  }),

  async 'an optional, unmounted or already read Secret or ConfigMap is not reported as missing'(t, given) {
    const s = await inNamespace(given)
    const volumes = [{ name: 'unmounted', secret: { secretName: 'x' } }]
    await s.create(api.pods, podOf('y', { envFrom: [{ secretRef: { name: 'x', optional: true } }] }, { volumes, schedulerName: 'other' }))
    await s.create(api.configMaps, {})
    await s.create(api.pods, podOf('x', { ...fromConfigMap, readinessProbe: { exec: { command: ['false'] } } }))
    await s.wait(2)
    await s.remove(api.configMaps, 'x')
    for (const name of ['x', 'y']) t.notMatch(await s.why(api.pods, name), 'does not exist')
  },

  async 'an Event about a predecessor or another container is not shown'(t, given) {
    const s = await inNamespace(given)
    const warn = (name, about) =>
      s.create(api.events, {
        metadata: { name },
        involvedObject: { name: 'x', namespace: s.namespace, ...about },
        type: 'Warning',
        reason: 'Unhealthy',
        message: 'decoy',
      })
    await warn('a', { kind: 'ConfigMap' })
    await s.create(api.pods, podOf('x', { readinessProbe: { exec: { command: ['false'] } } }))
    await s.wait(3)
    await s.create(api.configMaps, {})
    await warn('b', { kind: 'Pod', fieldPath: 'spec.containers{other}' })
    t.notMatch(await s.why(api.configMaps, 'x'), 'decoy')
    t.match(await s.why(api.pods, 'x'), 'container c to be ready: Readiness probe failed')
  },

  async 'a refused write is listed once'(t, given) {
    const s = await inNamespace(given)
    await s.create(api.deployments, workloadOf('x'))
    await s.wait(2)
    await s.inject({ type: 'api-error', code: 500, requests: { actor: ['replicaset-controller'], verb: ['write'] } })
    await s.remove(api.pods, (await s.list(api.pods))[0].metadata.name)
    await s.wait(1)
    t.equal((await s.why(api.deployments, 'x')).match(/could not be written/g)?.length, 1)
  },
})
