/**
 * When an object waits for a component, `why` must name that component and the fault that stops it, and no other component. stalls.ts
 * defines the format of the cases.
 */

import t from 'tap'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { simulate } from '../../../src/cluster/sim/simulation.js'
import * as api from '../../../src/kubernetes/client/resources.js'
import { createRequest } from '../../support/certificate-request.js'
import { playTests, podOf, tools } from '../../support/simulated-cluster.js'
import {
  claimOf,
  classOf,
  creating,
  has,
  hasReady,
  inNamespace,
  inTurn,
  isBound,
  isGone,
  jobOf,
  mounting,
  serviceOf,
  testStall,
  under,
  volumeOf,
} from './stalls.js'
import { workloadOf } from './support.js'

t.setTimeout(300_000)
const seed = process.env.TROUPE_SEED ?? '1'

const deleting = (type, object, options?) => ({
  ask: [type, object.metadata?.name],
  before: (scene) => scene.create(type, object),
  act: (scene) => scene.remove(type, object.metadata?.name ?? 'x', options),
  hasProgressed: isGone,
})
const losingPod = (type) => ({
  ask: [type],
  before: (scene) => scene.create(type, workloadOf('x')),
  act: async (scene) => scene.remove(api.pods, (await scene.list(api.pods))[0].metadata.name),
  hasProgressed: async (_, scene) => (await scene.list(api.pods)).some(has('Ready')),
})
/** Creates a namespace, which has progressed once a controller has put an object of this type in it. */
const newNamespace = (name, type) => {
  const isPopulated = async (_namespace, scene) => {
    const { items } = await scene.client.list(type, { namespace: name })
    return items.length > 0
  }
  return creating(api.namespaces, { metadata: { name } }, isPopulated)
}
const serving = (type, hasProgressed) => ({
  ask: [type],
  before: (scene) => scene.create(api.services, serviceOf()),
  act: (scene) => scene.create(api.deployments, workloadOf('x')),
  hasProgressed,
})
const tainting = (taints) => (scene) => scene.patch(api.nodes, 'node-1', { spec: { taints } })
const hasEndpoint = async (_, scene) => (await scene.list(api.endpointSlices)).some(({ endpoints }) => endpoints?.length)
const isObserved = ({ status }) => status?.observedGeneration
const deploying = creating(api.deployments, workloadOf('x'), hasReady(1))
const { template } = workloadOf('x').spec
const policy = {
  matchConstraints: { resourceRules: [{ apiGroups: [''], apiVersions: ['v1'], resources: ['secrets'], operations: ['CREATE'] }] },
  validations: [{ expression: 'true' }],
}
const { request } = await createRequest('CN=system:node:a, O=system:nodes')
const signing = (name) => ({
  metadata: { name },
  spec: { signerName: 'kubernetes.io/kube-apiserver-client-kubelet', usages: ['digital signature', 'client auth'], request },
})

/** Each entry has a component, and an action that cannot finish while that component is paused. */
const work = [
  [
    'cronjob-controller',
    {
      ask: [api.cronJobs],
      act: (scene) => scene.create(api.cronJobs, { spec: { schedule: '* * * * *', jobTemplate: jobOf() } }).then(() => scene.wait(60)),
      hasProgressed: ({ status }) => status?.lastScheduleTime,
    },
  ],
  ['pod-garbage-collector-controller', creating(api.pods, podOf('x', {}, { nodeName: 'gone' }), isGone)],
  ['deployment-controller', deploying],
  ['replicaset-controller', deploying],
  ['replicaset-controller', losingPod(api.deployments)],
  ['statefulset-controller', losingPod(api.statefulSets)],
  ['daemonset-controller', losingPod(api.daemonSets)],
  ['replicationcontroller-controller', creating(api.replicationControllers, { spec: { template } }, hasReady(1))],
  ['scheduler', deploying],
  ['kubelet-node-1', deploying],
  ['kubelet-node-1', deleting(api.pods, podOf('x'), { gracePeriodSeconds: 1 })],
  ['job-controller', creating(api.jobs, jobOf(), has('Complete'))],
  [
    'ttl-after-finished-controller',
    {
      ask: [api.jobs],
      act: (scene) => scene.create(api.jobs, jobOf({ ttlSecondsAfterFinished: 0 })).then(() => scene.wait(3)),
      hasProgressed: isGone,
    },
  ],
  ['endpointslice-controller', serving(api.services, hasEndpoint)],
  ['endpoints-controller', serving(api.endpoints, ({ subsets }) => subsets?.length)],
  [
    'endpointslice-mirroring-controller',
    {
      ask: [api.services],
      before: (scene) => scene.create(api.services, serviceOf({ selector: undefined })),
      act: (scene) => scene.create(api.endpoints, { subsets: [{ addresses: [{ ip: '192.0.2.1' }], ports: [{ port: 80 }] }] }),
      hasProgressed: hasEndpoint,
    },
  ],
  ['serviceaccount-controller', newNamespace('a', api.serviceAccounts)],
  ['root-ca-certificate-publisher-controller', newNamespace('b', api.configMaps)],
  ['namespace-controller', deleting(api.namespaces, { metadata: { name: 'c' } })],
  ['garbage-collector-controller', deleting(api.deployments, workloadOf('x'), { propagationPolicy: 'Foreground' })],
  ['garbage-collector-controller', { ...deleting(api.statefulSets, workloadOf('x')), ask: [api.pods, 'x-0'] }],
  ['disruption-controller', creating(api.podDisruptionBudgets, { spec: { minAvailable: 1, selector: {} } }, isObserved)],
  ['resourcequota-controller', creating(api.resourceQuotas, { spec: { hard: { pods: '1' } } }, ({ status }) => status?.hard)],
  [
    'horizontal-pod-autoscaler-controller',
    {
      ...creating(
        api.horizontalPodAutoscalers,
        { spec: { minReplicas: 2, maxReplicas: 3, scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'x' } } },
        ({ status }) => status?.desiredReplicas,
      ),
      before: (scene) => scene.create(api.deployments, workloadOf('x', {}, { resources: { requests: { cpu: '1m' } } })),
    },
  ],
  ['persistentvolume-binder-controller', creating(api.persistentVolumes, volumeOf('a'), ({ status }) => status.phase === 'Available')],
  ['persistentvolume-binder-controller', creating(api.persistentVolumeClaims, claimOf({ storageClassName: 'a' }), isBound)],
  ['persistentvolume-protection-controller', deleting(api.persistentVolumes, volumeOf('b'))],
  ['persistentvolumeclaim-protection-controller', deleting(api.persistentVolumeClaims, claimOf())],
  [
    'persistentvolume-expander-controller',
    {
      ask: [api.persistentVolumeClaims],
      before: (scene) =>
        scene
          .create(api.storageClasses, classOf('growing', { allowVolumeExpansion: true }))
          .then(() => scene.create(api.persistentVolumeClaims, claimOf({ storageClassName: 'growing' }))),
      act: (scene) => scene.patch(api.persistentVolumeClaims, 'x', { spec: { resources: { requests: { storage: '2Gi' } } } }),
      hasProgressed: ({ status }) => status.capacity.storage === '2Gi',
    },
  ],
  ['volumeattributesclass-protection-controller', deleting(api.volumeAttributesClasses, { driverName: 'd', parameters: { a: 'b' } })],
  ['ephemeral-volume-controller', creating(api.pods, mounting({ ephemeral: { volumeClaimTemplate: claimOf() } }), has('Ready'))],
  [
    'resourceclaim-controller',
    {
      ...creating(
        api.pods,
        podOf('x', {}, { resourceClaims: [{ name: 'd', resourceClaimTemplateName: 'x' }] }),
        ({ status }) => status.resourceClaimStatuses,
      ),
      before: (scene) => scene.create(api.resourceClaimTemplates, { spec: { spec: {} } }),
    },
  ],
  [
    'serviceaccount-token-controller',
    creating(
      api.secrets,
      { metadata: { annotations: { 'kubernetes.io/service-account.name': 'default' } }, type: 'kubernetes.io/service-account-token' },
      ({ data }) => data?.token,
    ),
  ],
  [
    'clusterrole-aggregation-controller',
    creating(
      api.clusterRoles,
      { aggregationRule: { clusterRoleSelectors: [{ matchLabels: { 'rbac.authorization.k8s.io/aggregate-to-view': 'true' } }] } },
      ({ rules }) => rules?.length,
    ),
  ],
  ['service-cidr-controller', creating(api.serviceCidrs, { spec: { cidrs: ['10.200.0.0/24'] } }, has('Ready'))],
  ['validatingadmissionpolicy-status-controller', creating(api.validatingAdmissionPolicies, { spec: policy }, isObserved)],
  ['certificatesigningrequest-approving-controller', creating(api.certificateSigningRequests, signing('a'), has('Approved'))],
  [
    'node-lifecycle-controller',
    {
      ...deploying,
      act: (scene) => tainting([{ key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' }])(scene).then(() => deploying.act(scene)),
    },
  ],
  ['taint-eviction-controller', { ...deleting(api.pods, podOf('x')), act: tainting([{ key: 'a', effect: 'NoExecute' }]) }],
]

const controller = 'replicaset-controller'
/** Each entry has a fault that stalls a new Deployment, and the text with which `why` must describe its effect. */
const faults = [
  [{ type: 'partition', a: [controller], b: ['apiserver'], direction: 'b-to-a' }, `${controller} is cut off from apiserver`],
  [{ type: 'clog', from: ['scheduler'], to: ['*'] }, 'scheduler is cut off from apiserver'],
  [{ type: 'delay', from: [controller], to: ['apiserver'], delayMs: 3000 }, `${controller} has its messages with apiserver delayed`],
  [{ type: 'slow', actors: [controller], perMessageMs: 3000 }, `${controller} is slowed`],
  [{ type: 'api-error', code: 500, requests: { verb: ['create'], resource: ['po'] } }, `${controller} has its requests rejected`],
  [{ type: 'api-error', code: 503, requests: { resource: ['pods/binding'] } }, 'scheduler has its requests rejected'],
  [{ type: 'api-latency', delayMs: 3000, requests: { user: ['system:kube-scheduler'] } }, 'scheduler has its requests delayed'],
  [{ type: 'view-frozen', requests: { actor: [controller] } }, `${controller} has its view of the cluster frozen`],
  [{ type: 'view-lagging', lagMs: 3000, requests: { actor: ['kubelet'] } }, 'kubelet-node-1 has its view of the cluster delayed'],
  [{ type: 'node-partition', nodes: ['node-1'], mode: 'all' }, 'kubelet-node-1 is cut off from apiserver'],
  [{ type: 'node-stop', nodes: ['node-1'], mode: 'all' }, 'kubelet-node-1 is stopped'],
]

await playTests(t, seed, {
  'why names a paused activator and a stopped component': inTurn({
    'a dormant controller needs the activator': under(
      { type: 'pause', actors: ['activator'] },
      /deployment-controller is dormant.*\n.*activator is paused/,
      deploying,
    ),
    stopped: {
      ...deploying,
      cause: (scene) => scene.supervisor.stopChild('scheduler').then(() => deploying.act(scene)),
      says: /scheduler is stopped$/,
      cure: (scene) => scene.supervisor.restart('scheduler'),
    },
  }),

  async 'why names each type of fault and the component that it affects'(t, given) {
    for (const [fault, text] of faults)
      await testStall(t, given, fault.type, under(fault, new RegExp(`Component ${text} by the ${fault.type} fault "f\\d+"`), deploying))
  },

  async 'why reports a hung scheduler, and a killed one that waits to restart'(t, given) {
    const scene = await inNamespace(given)
    await scene.inject({ type: 'hang', actors: ['scheduler'] })
    await scene.create(api.pods, podOf('x'))
    t.match(await scene.why(api.pods, 'x'), 'scheduler is blocked by the hang fault')
    await scene.wait(3)
    t.ok(has('Ready')(await scene.get(api.pods, 'x')))
    await scene.inject({ type: 'kill', actors: ['scheduler'] })
    await scene.create(api.pods, podOf('y'))
    t.match(await scene.why(api.pods, 'y'), /Waiting:\n.*\n.*scheduler is waiting to start. Its last exit was killed.*$/)
    await scene.wait(3)
  },

  async 'a component that has nothing to do for the object is not named'(t, given) {
    const scene = await inNamespace(given)
    await scene.create(api.deployments, workloadOf('fine'))
    await scene.create(api.services, serviceOf({ selector: { app: 'fine' } }))
    await scene.create(api.deployments, workloadOf('picky', {}, {}, { nodeSelector: { a: 'b' } }))
    await scene.create(api.deployments, workloadOf('typo', {}, { image: 'troupe-missing-image' }))
    await scene.wait(2)
    const pause = await scene.inject({
      type: 'pause',
      actors: ['deployment-controller', controller, 'job-controller', 'scheduler', 'activator', 'proxy'],
    })
    for (const name of ['fine', 'picky', 'typo']) t.notMatch(await scene.why(api.deployments, name), 'Component', name)
    const others = [
      await scene.inject({ type: 'partition', a: ['scheduler'], b: ['store-replica'] }),
      await scene.inject({ type: 'api-error', code: 500, requests: { actor: ['scheduler'], resource: ['secrets'] } }),
      await scene.inject({ type: 'clock-skew', actors: ['scheduler'], offsetMs: -1000 }),
    ]
    await scene.create(api.pods, podOf('x'))
    t.same((await scene.why(api.pods, 'x')).match(/Component.*/g), [`Component scheduler is paused by the pause fault "${pause.id}"`])
    t.match(await scene.why(api.services, 'x'), /Note:\n.*old rules.*\n.*proxy-node-1 is paused/)
    for (const one of [pause, ...others]) await one.heal()
  },

  async 'why names the paused component that each kind of work waits for'(t, given) {
    for (const [name, stall] of work)
      await testStall(
        t,
        given,
        name,
        under({ type: 'pause', actors: [name] }, new RegExp(`Stuck:.*Component ${name} is paused`, 's'), stall),
      )
  },
})

t.test('an outage of the store or the API server is named in the error', async (t) => {
  const { outcome, message } = await simulate({ seed, turn: nextTurn, nodes: 1, replicas: 3 }, async (context) => {
    const scene = await inNamespace(tools(context))
    const ask = () => scene.why(api.nodes, 'node-1')
    for (const [fault, text] of [
      [{ type: 'pause', actors: ['store-1', 'store-2'] }, /no healthy majority.*\n.*store-1 is paused.*\n.*store-2 is paused/],
      [{ type: 'partition', a: ['apiserver'], b: ['store-replica'] }, /store-3 is cut off from apiserver/],
      [{ type: 'drop', from: ['store-*'], to: ['store-*'], probability: 1 }, /store-1 is cut off from store-2 by the drop fault/],
      [{ type: 'pause', actors: ['apiserver'] }, /apiserver is paused/],
    ]) {
      const injection = await scene.inject(fault)
      await t.rejects(ask(), { message: text })
      await injection.heal()
      t.notMatch(await ask(), 'Component')
    }
    await scene.inject({ type: 'pause', actors: ['store-1', 'scheduler'] })
    await scene.wait(3)
    await scene.create(api.pods, podOf('x'))
    t.same((await scene.why(api.pods, 'x')).match(/Component \S+/g), ['Component scheduler'], 'a minority is not blamed')
  })
  t.equal(outcome, 'passed', message)
})
