/**
 * Cases of `why` that need a special cluster: leader election, the kinds of Kubernetes 1.37, or access to the proxy's forwarding table. A
 * stall is a situation in which an object makes no progress. stalls.ts defines the format of the cases.
 */
import t from 'tap'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { componentSettings } from '../../../src/cluster/config/settings.js'
import { simulate } from '../../../src/cluster/sim/simulation.js'
import * as api from '../../../src/kubernetes/client/resources.js'
import { createSimulatedForwarder } from '../../../src/kubernetes/node/network/forwarder.js'
import { issuedFor } from '../../support/certificates.js'
import { newerSamples } from '../../support/newer-samples.js'
import { podOf, tools } from '../../support/simulated-cluster.js'
import { claimOf, classOf, creating, has, hasReady, inNamespace, inTurn, isGone, mounting, serviceOf, under, volumeOf } from './stalls.js'
import { workloadOf } from './support.js'

t.setTimeout(300_000)
const [certificateRequests, taintRules, migrations] = [api.podCertificateRequests, api.deviceTaintRules, api.storageVersionMigrations].map(
  ({ group, resource, kind, namespaced }) => api.resourceType(`${group}/v1`, resource, kind, namespaced),
)
const policies = api.resourceType('networking.k8s.io/v1', 'networkpolicies', 'NetworkPolicy', true)
const samples = await newerSamples()
const sampleOf = ({ kind }, name = 'x') => ({ metadata: { name }, spec: samples.find((one) => one.kind === kind).spec })
const issued = (s) => issuedFor(sampleOf(certificateRequests).spec.stubPKCS10Request, s.hand.context.clock.now())
const pause = (name) => ({ type: 'pause', actors: [name] })
const failing = (requests) => ({ type: 'api-error', code: 500, requests })
const scheduling = creating(api.pods, podOf('x'), has('Ready'))
const afterLeaseExpiry = { ...scheduling, act: (s) => s.wait(20).then(() => scheduling.act(s)) }
const growing = (s) => s.patch(api.persistentVolumeClaims, 'x', { spec: { resources: { requests: { storage: '2Gi' } } } })
const claimStatus = (s, status) => s.patch(api.persistentVolumeClaims, 'x', { status }, 'status')

/** The proxy's forwarding table, as JSON. */
let forwards = ''
const forwarder = () => ({
  ...createSimulatedForwarder(),
  async apply(table) {
    forwards = JSON.stringify(table)
    return []
  },
})

/** Extends a stall's cure with a restart of the actor. Ending the fault is not enough, because missed watch events are not sent again. */
function thenRestart(actor, stall) {
  return { ...stall, cure: (s) => stall.cure().then(() => s.hand.supervisor.restart(actor)) }
}

const components = {
  'a paused elector': under(pause('leader-elector'), /cannot become the leader.*\n.*leader-elector is paused/, {
    ...scheduling,
    act: (s) => s.inject({ type: 'kill', actors: ['scheduler'] }).then(() => scheduling.act(s)),
  }),
  'a Lease that cannot be renewed': under(
    failing({ resource: ['leases'], name: ['kube-scheduler'] }),
    /leader-elector has its requests rejected/,
    afterLeaseExpiry,
  ),
  'hidden events': thenRestart(
    'scheduler',
    under({ type: 'view-hidden', requests: { actor: ['scheduler'] } }, /scheduler has watch events hidden from it/, scheduling),
  ),
  'a view of the past': under(
    { type: 'view-past', revisions: 1, requests: { actor: ['namespace-controller'] } },
    /namespace-controller has its view of the cluster set back/,
    {
      ask: [api.namespaces],
      before: (s) => s.create(api.namespaces, {}),
      act: (s) => s.remove(api.namespaces, 'x').then(() => s.wait(10)),
      hasProgressed: isGone,
    },
  ),
  "a proxy's frozen view": under(
    { type: 'view-frozen', requests: { actor: ['proxy'] } },
    /old rules.*\n.*proxy-node-1 has its view of the cluster frozen/,
    {
      ...creating(api.services, serviceOf(), ({ spec }) => forwards.includes(`"${spec.clusterIP}"`)),
      before: (s) => s.create(api.deployments, workloadOf('x')),
    },
  ),
  "a DaemonSet controller's frozen view of nodes": under(
    { type: 'view-frozen', requests: { actor: ['daemonset-controller'], resource: ['nodes'] } },
    /daemonset-controller has its view of the cluster frozen/,
    {
      ask: [api.daemonSets],
      before: (s) => s.create(api.daemonSets, workloadOf('x', {}, {}, { nodeSelector: { a: 'yes' } })),
      act: (s) => s.patch(api.nodes, 'node-1', { metadata: { labels: { a: 'yes' } } }),
      hasProgressed: hasReady(1),
    },
  ),
}

const kinds = {
  'a pod certificate without a signer': {
    ask: [certificateRequests],
    cause: (s) => s.create(certificateRequests, sampleOf(certificateRequests)),
    says: /waits for its signer example.com\/signer/,
    cure: async (s) => s.patch(certificateRequests, 'x', { status: await issued(s) }, 'status'),
    hasProgressed: has('Issued'),
  },
  'a new DeviceTaintRule': under(
    pause('device-taint-*'),
    /eviction-controller is paused/,
    creating(taintRules, sampleOf(taintRules), ({ status }) => status?.conditions),
  ),
  'a changed DeviceTaintRule': under(pause('device-taint-*'), /eviction-controller is paused/, {
    ask: [taintRules],
    act: (s) => s.patch(taintRules, 'x', { spec: { taint: { key: 'b' } } }),
    hasProgressed: ({ status }) => status.conditions[0].observedGeneration === 2,
  }),
  'a device taint that cannot evict': under(
    failing({ resource: ['pods'], verb: ['delete'] }),
    /1 pod needs to be evicted.*\n.*has its requests rejected/,
    {
      ask: [taintRules, 'y'],
      async before(s) {
        await s.remove(taintRules, 'x')
        await s.create(api.deviceClasses, { spec: {} })
        const pool = { name: 'p', generation: 1, resourceSliceCount: 1 }
        await s.create(api.resourceSlices, { spec: { driver: 'a.test', nodeName: 'node-1', pool, devices: [{ name: 'd' }] } })
        await s.create(api.resourceClaims, { spec: { devices: { requests: [{ name: 'r', exactly: { deviceClassName: 'x' } }] } } })
        await s.create(api.pods, podOf('x', {}, { resourceClaims: [{ name: 'd', resourceClaimName: 'x' }] }))
      },
      act: (s) => s.create(taintRules, sampleOf(taintRules, 'y')).then(() => s.wait(10)),
      hasProgressed: ({ status }) => status?.conditions?.[0].reason === 'Completed',
    },
  ),
  'a paused migrator': under(
    pause('storage-version-*'),
    /migrator-controller is paused/,
    creating(migrations, sampleOf(migrations), has('Succeeded')),
  ),
  'a migration that cannot write': under(
    { ...failing({ resource: ['configmaps'], verb: ['patch'] }), code: 503 },
    /migrator-controller has its requests rejected/,
    creating(migrations, sampleOf(migrations, 'y'), has('Succeeded')),
  ),
  'a resize that the expander cannot write': under(
    failing({ resource: ['persistentvolumes'], verb: ['write'] }),
    /1Gi of the requested 2Gi(?!: No pods).*\n.*expander-controller has its requests rejected/,
    {
      ask: [api.persistentVolumeClaims],
      async before(s) {
        await s.create(api.storageClasses, classOf('x', { allowVolumeExpansion: true }))
        await s.create(api.persistentVolumeClaims, claimOf({ storageClassName: 'x' }))
      },
      act: growing,
      hasProgressed: ({ status }) => status.capacity.storage === '2Gi',
    },
  ),
  "a pod's resize that does not fit yet": {
    ask: [api.pods],
    async cause(s) {
      const { cpu } = (await s.get(api.nodes, 'node-1')).status.allocatable
      for (const name of ['x', 'y']) await s.create(api.pods, podOf(name, { resources: { requests: { cpu: '100m' } } }))
      await s.wait(2)
      const spec = { containers: [{ name: 'c', resources: { requests: { cpu } } }] }
      await s.hand.client.patch(api.pods, 'x', 'strategic', { spec }, { namespace: s.namespace, subresource: 'resize' })
    },
    says: /not resized yet \(Deferred\)/,
    cure: (s) => s.remove(api.pods, 'y'),
    hasProgressed: ({ status }) => status.containerStatuses[0].resources.requests.cpu !== '100m',
  },
}

/** The simulator has no CSI driver and no traffic, so these tests check only the answer of `why`, and not that a cure brings progress. */
const answers = {
  async "why explains a CSI volume's pending resize and missing VolumeAttributesClass"(t, given) {
    const s = await inNamespace(given)
    const why = () => s.why(api.persistentVolumeClaims, 'x')
    await s.create(api.storageClasses, classOf('csi', { provisioner: 'a.test', allowVolumeExpansion: true }))
    await s.create(api.persistentVolumes, volumeOf('csi', { hostPath: undefined, csi: { driver: 'a.test', volumeHandle: 'x' } }))
    await s.create(api.persistentVolumeClaims, claimOf({ storageClassName: 'csi' }))
    await s.wait(2)
    await growing(s)
    await claimStatus(s, {
      conditions: [
        { type: 'FileSystemResizePending', status: 'True' },
        { type: 'Unused', status: 'True', message: 'decoy' },
      ],
    })
    t.match(await why(), /2Gi, and grows when a pod mounts it$/)
    await s.create(api.pods, mounting({ persistentVolumeClaim: { claimName: 'x' } }))
    await s.wait(1)
    const injection = await s.inject(pause('kubelet-node-1'))
    t.match(await why(), 'kubelet-node-1 is paused')
    await injection.heal()
    await s.patch(api.persistentVolumeClaims, 'x', { spec: { volumeAttributesClassName: 'fast' } })
    t.match(await why(), 'VolumeAttributesClass fast does not exist')
    await claimStatus(s, { capacity: { storage: '2Gi' }, currentVolumeAttributesClassName: 'fast' })
    t.notMatch(await why(), /Stuck|Waiting/)
  },

  async NetworkPolicies(t, given) {
    const s = await inNamespace(given)
    const policy = (name, matchLabels, ingress?) =>
      s.create(policies, { metadata: { name }, spec: { podSelector: { matchLabels }, ingress } })
    for (const name of ['a', 'b']) await s.create(api.pods, { ...podOf(name), metadata: { name, labels: { app: 'x', name } } })
    await s.create(api.services, serviceOf())
    await policy('decoy', { app: 'y' })
    await policy('deny', {})
    await s.wait(2)
    t.match(await s.why(api.services, 'x'), /Note:\n.*NetworkPolicy deny allows no ingress to port 80\/TCP of Pod a, Pod b.*$/)
    await policy('allow', { name: 'a' }, [{ from: [{ podSelector: {} }] }])
    t.match(
      await s.why(api.services, 'x'),
      /deny allows no ingress to port 80\/TCP of Pod b .*\n.*whether NetworkPolicy allow admits your client/,
    )
    await s.remove(policies, 'deny')
    t.notMatch(await s.why(api.services, 'x'), 'Note')
  },
}

async function degraded(t, given) {
  const s = await inNamespace(given)
  // A supervisor gives up on the child that takes it over its limit of restarts, so the scheduler is killed last in each round.
  const scheduler = () => s.hand.faultTarget.components.states().components.find(({ name }) => name === 'scheduler')
  for (let round = 0; round < 20 && scheduler().state !== 'degraded'; round++) {
    for (const actors of [['*-controller'], ['scheduler']]) await s.inject({ type: 'kill', actors })
    await s.wait(0.3)
  }
  await scheduling.act(s)
  t.match(await s.why(api.pods, 'x'), /Stuck:.*scheduler is degraded, because its supervisor gave up/s)
  await s.hand.supervisor.restart('scheduler')
  await s.hand.until('the pod is ready', async () => has('Ready')(await s.get(api.pods, 'x')))
}

const { outcome, message } = await simulate(
  {
    seed: process.env.TROUPE_SEED ?? '1',
    turn: nextTurn,
    nodes: 1,
    replicas: 1,
    kubernetesVersion: '1.37',
    components: componentSettings(
      { kubeScheduler: { 'leader-elect': 'true' } },
      { simulated: true, controllers: [], kubernetesVersion: '1.37' },
    ),
    wrapBinding: ({ role }, binding) => (role === 'proxy' ? { ...binding, ports: { forwarder } } : binding),
  },
  async (hand) => {
    for (const [title, run] of Object.entries({ components: inTurn(components), kinds: inTurn(kinds), ...answers, degraded }))
      await t.test(title, (t) => run(t, tools(hand)))
  },
)
t.equal(outcome, 'passed', message)
