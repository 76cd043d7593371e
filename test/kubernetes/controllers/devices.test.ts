/** Tests the life of ResourceClaims: creation from templates, allocation, reservation and release. */
import t from 'tap'
import { componentSettings } from '../../../src/cluster/config/settings.js'
import {
  resourceClaims as claims,
  deployments,
  deviceClasses,
  deviceTaintRules,
  events,
  nodes,
  podGroups,
  pods,
  resourceQuotas,
  resourceSlices,
  resourceClaimTemplates as templates,
} from '../../../src/kubernetes/client/resources.js'
import { controllerNames } from '../../../src/kubernetes/controllers/catalog.js'
import { deviceEviction } from '../../../src/kubernetes/controllers/device-taint-eviction/reconcile.js'
import type { Loose } from '../../support/resource-harness.js'
import { playScenarios, podOf, type Tools } from '../../support/simulated-cluster.js'
import { isTestedSince, testedVersion } from '../../support/version.js'

t.setTimeout(120_000)

const spec = { devices: { requests: [{ name: 'one', exactly: { deviceClassName: 'gpu' } }] } }
const result = { request: 'one', driver: 'gpu.example.com', pool: 'node', device: 'gpu-0' }
const allocation = { devices: { results: [result] } }
const finalizers = ['resource.kubernetes.io/delete-protection']
/** Feature gates that are off by default, enabled on every component. Only 1.36 serves these versions of their APIs. */
const gates = { 'feature-gates': 'DRADeviceTaintRules=true,DRAWorkloadResourceClaims=true' }
const components = componentSettings(
  {
    kubeApiServer: { 'runtime-config': 'resource.k8s.io/v1beta2=true,scheduling.k8s.io/v1alpha2=true', ...gates },
    kubeControllerManager: gates,
    kubeScheduler: gates,
    kubelet: gates,
  },
  { read: () => '', simulated: true, controllers: controllerNames },
)
const isRunning = ({ status }: Loose): boolean => status?.phase === 'Running'

/** A pod's claim is created once its template exists, appears in the pod's status, and is deleted with the pod. */
async function claimFromTemplate(t, { hand, client, create, remove, settled, gone }: Tools) {
  await create(pods, podOf('brings', {}, { resourceClaims: [{ name: 'gpu', resourceClaimTemplateName: 'late' }] }))
  const why = 'resource claim template "late": resourceclaimtemplate.resource.k8s.io "late" not found'
  await hand.until('the failure event', async () => {
    const { items } = await client.list(events, { namespace: 'default' })
    return items.some(({ message }) => message === `PodResourceClaim gpu: ${why}`)
  })
  await create(templates, { metadata: { name: 'late' }, spec: { metadata: { labels: { a: 'b' } }, spec } })
  const pod = await settled(pods, 'brings', 'has its claim status', ({ status }) => status?.resourceClaimStatuses)
  const [{ name, resourceClaimName }] = pod.status.resourceClaimStatuses
  t.equal(name, 'gpu')
  t.match(resourceClaimName, /^brings-gpu-[a-z0-9]{5}$/)
  t.match(await settled(claims, resourceClaimName, 'made', () => true), {
    metadata: {
      labels: { a: 'b' },
      annotations: { 'resource.kubernetes.io/pod-claim-name': 'gpu' },
      ownerReferences: [{ kind: 'Pod', name: 'brings', controller: true }],
    },
    spec,
  })
  await remove(pods, 'brings')
  await gone(claims, resourceClaimName)
}

/** A shared claim is reserved while a scheduled pod uses it, and deallocated when none does. */
async function sharedClaim(t, { client, create, get, remove, settled }: Tools) {
  await create(claims, { metadata: { name: 'shared', finalizers }, spec })
  await client.updateStatus(claims, { ...(await get(claims, 'shared')), status: { allocation } })
  for (const name of ['first', 'second'])
    await create(pods, podOf(name, {}, { resourceClaims: [{ name: 'gpu', resourceClaimName: 'shared' }] }))
  await settled(pods, 'first', 'running', isRunning)
  const users = (count: number) => (claim: Loose) => (claim.status?.reservedFor?.length ?? 0) === count
  const claim = await settled(claims, 'shared', 'reserved for both', users(2))
  t.same(claim.status.reservedFor.map(({ resource, name }: Loose) => `${resource} ${name}`).sort(), ['pods first', 'pods second'])
  await remove(pods, 'first')
  t.match(await settled(claims, 'shared', 'reserved for one', users(1)), { status: { allocation } })
  await remove(pods, 'second')
  const free = await settled(claims, 'shared', 'free', ({ metadata }) => !metadata.finalizers)
  t.notOk(free.status?.allocation ?? free.status?.reservedFor, 'the claim is deallocated')
}

/** A pod bound without the scheduler gets no sandbox until its claim is allocated and reserved for it. */
async function preboundPod(_t, { hand, client, create, get, remove, settled }: Tools) {
  await create(claims, { metadata: { name: 'mine', finalizers }, spec })
  const [node] = (await client.list(nodes)).items
  const nodeName = node?.metadata.name
  const { metadata } = await create(pods, podOf('placed', {}, { nodeName, resourceClaims: [{ name: 'gpu', resourceClaimName: 'mine' }] }))
  const claim = await get(claims, 'mine')
  const rejection = `pod placed (${metadata.uid}) is not allowed to use ResourceClaim mine (${claim.metadata.uid})`
  await hand.until('the failure event', async () => {
    const { items } = await client.list(events, { namespace: 'default' })
    return items.some(
      ({ reason, message }) =>
        reason === 'FailedPrepareDynamicResources' &&
        message === `Failed to prepare dynamic resources: prepare dynamic resources: ${rejection}`,
    )
  })
  await client.updateStatus(claims, { ...claim, status: { allocation } } as never)
  await settled(pods, 'placed', 'running', isRunning)
  await remove(pods, 'placed')
}

/** Only as many pods run as there are devices. Another pod waits until a device is free. */
async function limitedDevices(t, { hand, client, create, get, remove, settled, gone }: Tools) {
  await create(deviceClasses, {
    metadata: { name: 'card' },
    spec: { extendedResourceName: 'example.com/card', selectors: [{ cel: { expression: 'device.driver == "card.example.com"' } }] },
  })
  const pool = { name: 'cards', generation: 1, resourceSliceCount: 1 }
  const devices = [{ name: 'card-0' }, { name: 'card-1' }]
  await create(resourceSlices, { metadata: { name: 'cards' }, spec: { driver: 'card.example.com', pool, allNodes: true, devices } })
  await create(templates, {
    metadata: { name: 'card' },
    spec: { spec: { devices: { requests: [{ name: 'card', exactly: { deviceClassName: 'card' } }] } } },
  })
  const resourceClaims = [{ name: 'card', resourceClaimTemplateName: 'card' }]
  const template = { metadata: { labels: { app: 'cards' } }, spec: podOf('', {}, { resourceClaims }).spec }
  await create(deployments, {
    metadata: { name: 'cards' },
    spec: { replicas: 2, selector: { matchLabels: { app: 'cards' } }, template },
  })
  await settled(deployments, 'cards', 'ready', ({ status }) => status?.readyReplicas === 2)
  const { items } = await client.list(claims, { namespace: 'default' })
  const given = items.flatMap(({ status }) => status?.allocation?.devices?.results ?? []).filter(({ pool }) => pool === 'cards')
  t.strictSame(given.map(({ device }) => device).sort(), ['card-0', 'card-1'], 'each pod has its own device')

  await create(pods, podOf('late', {}, { resourceClaims }))
  const why = ({ status }: Loose): Loose => status?.conditions?.find(({ type }: Loose) => type === 'PodScheduled') ?? {}
  const late = await settled(pods, 'late', 'refused', (pod) => why(pod).status === 'False')
  const rejection = '1 cannot allocate all claims. still not schedulable, preemption: 0/1 nodes are available: 1 Preemption is not helpful'
  t.equal(why(late).message, `0/1 nodes are available: ${rejection} for scheduling.`)
  const deployment = await get(deployments, 'cards')
  await client.update(deployments, { ...deployment, spec: { ...deployment.spec, replicas: 1 } } as never)
  await settled(pods, 'late', 'running', isRunning)
  const claim = await get(claims, (await get(pods, 'late')).status.resourceClaimStatuses[0].resourceClaimName)
  t.match(claim, { metadata: { finalizers }, status: { reservedFor: [{ resource: 'pods', name: 'late' }] } })
  // Device taints and extended resources are off by default before 1.36.
  if (!isTestedSince(36)) return
  // Tainting a device evicts its pod and no other.
  const slice = await get(resourceSlices, 'cards')
  const bad = claim.status.allocation.devices.results[0].device
  const taints = [{ key: 'bad', effect: 'NoExecute' }]
  slice.spec.devices = devices.map((device) => (device.name === bad ? { ...device, taints } : device))
  await client.update(resourceSlices, slice as never)
  await gone(pods, 'late')
  await gone(claims, claim.metadata.name)
  t.equal((await get(deployments, 'cards')).status.readyReplicas, 1)
  await hand.until('the eviction event', async () => {
    const { items } = await client.list(events, { namespace: 'default' })
    return items.some(({ reason, message }) => reason === 'DeviceTaintManagerEviction' && message === 'Marking for deletion')
  })
  await remove(deployments, 'cards')

  // The scheduler creates a claim for a pod that requests the device as an extended resource.
  await create(pods, podOf('plain', { resources: { limits: { 'example.com/card': '1' } } }))
  const { status } = await settled(pods, 'plain', 'running', isRunning)
  const { resourceClaimName, requestMappings } = status.extendedResourceClaimStatus
  t.match(resourceClaimName, /^plain-extended-resources-/)
  t.strictSame(requestMappings, [{ containerName: 'c', requestName: 'container-0-request-0', resourceName: 'example.com/card' }])
  t.match(await get(claims, resourceClaimName), { metadata: { finalizers }, status: { reservedFor: [{ name: 'plain' }] } })
  await remove(pods, 'plain')
  await gone(claims, resourceClaimName)
}

/** A DeviceTaintRule taints devices independently of their driver, and reports the evictions in its status. */
async function taintRules(t, { client, create, get, remove, settled, gone }: Tools) {
  const pool = { name: 'tpus', generation: 1, resourceSliceCount: 1 }
  const devices = [{ name: 'tpu-0' }, { name: 'tpu-1' }]
  await create(resourceSlices, { metadata: { name: 'tpus' }, spec: { driver: 'tpu.example.com', pool, allNodes: true, devices } })
  await create(deviceClasses, {
    metadata: { name: 'tpu' },
    spec: { extendedResourceName: 'example.com/tpu', selectors: [{ cel: { expression: 'device.driver == "tpu.example.com"' } }] },
  })
  const requesting = { resources: { limits: { 'example.com/tpu': '1' } } }
  await create(templates, {
    metadata: { name: 'tpu' },
    spec: { spec: { devices: { requests: [{ name: 'tpu', exactly: { deviceClassName: 'tpu' } }] } } },
  })
  await create(pods, podOf('driven', {}, { resourceClaims: [{ name: 'tpu', resourceClaimTemplateName: 'tpu' }] }))
  await settled(pods, 'driven', 'running', isRunning)

  const condition = ({ status }: Loose): Loose => status?.conditions?.[0] ?? {}
  const conditionWith = async (reason: string): Promise<Loose> =>
    condition(await settled(deviceTaintRules, 'bad', reason, (rule) => condition(rule).reason === reason))
  const spec = { deviceSelector: { driver: 'tpu.example.com' }, taint: { key: 'bad', effect: 'None' } }
  await create(deviceTaintRules, { metadata: { name: 'bad' }, spec })
  t.match(await conditionWith('NoEffect'), {
    type: 'EvictionInProgress',
    status: 'False',
    message:
      '2 published devices selected. 1 allocated device selected. 1 pod would be evicted in 1 namespace if the effect was NoExecute. ' +
      'This information will not be updated again. Recreate the DeviceTaintRule to trigger an update.',
  })
  const rule = await get(deviceTaintRules, 'bad')
  await client.update(deviceTaintRules, { ...rule, spec: { ...spec, taint: { key: 'bad', effect: 'NoExecute' } } } as never)
  t.match(await conditionWith('PodsPendingEviction'), { status: 'True', message: '1 pod needs to be evicted in 1 namespace.' })
  await gone(pods, 'driven')
  t.match(await conditionWith('Completed'), { status: 'False', message: '1 pod evicted since starting the controller.' })

  await create(pods, podOf('kept-away', requesting))
  await settled(pods, 'kept-away', 'refused', ({ status }) => status?.conditions?.some(({ reason }: Loose) => reason === 'Unschedulable'))
  await remove(deviceTaintRules, 'bad')
  await settled(pods, 'kept-away', 'running', isRunning)
}

/** Pods share a claim that their PodGroup declares identically: one device serves all of them until the group is deleted. */
async function groupClaim(t, { create, get, remove, settled, gone }: Tools) {
  const pool = { name: 'links', generation: 1, resourceSliceCount: 1 }
  const driver = 'link.example.com'
  await create(resourceSlices, { metadata: { name: 'links' }, spec: { driver, pool, allNodes: true, devices: [{ name: 'link-0' }] } })
  await create(deviceClasses, {
    metadata: { name: 'link' },
    spec: { selectors: [{ cel: { expression: `device.driver == "${driver}"` } }] },
  })
  const requests = [{ name: 'link', exactly: { deviceClassName: 'link' } }]
  await create(templates, { metadata: { name: 'link' }, spec: { spec: { devices: { requests } } } })
  const claiming = { resourceClaims: [{ name: 'link', resourceClaimTemplateName: 'link' }] }
  for (const name of ['linked-1', 'linked-2'])
    await create(pods, podOf(name, {}, { ...claiming, schedulingGroup: { podGroupName: 'linked' } }))
  await create(podGroups, { metadata: { name: 'linked' }, spec: { schedulingPolicy: { basic: {} }, ...claiming } })
  const nameIn = ({ status }: Loose): string => status.resourceClaimStatuses[0].resourceClaimName
  const names = [await settled(pods, 'linked-1', 'running', isRunning), await settled(pods, 'linked-2', 'running', isRunning)].map(nameIn)
  const { metadata, ...group } = await get(podGroups, 'linked')
  t.strictSame(names, [nameIn(group), nameIn(group)])
  t.match(names[0], /^linked-link-/)
  const claim = await get(claims, nameIn(group))
  t.match(claim.metadata.ownerReferences, [{ kind: 'PodGroup', name: 'linked', uid: metadata.uid }])
  t.strictSame(claim.status.reservedFor, [{ apiGroup: 'scheduling.k8s.io', resource: 'podgroups', name: 'linked', uid: metadata.uid }])

  const taint = { key: 'bad', effect: 'NoExecute' }
  await create(deviceTaintRules, { metadata: { name: 'unlinked' }, spec: { deviceSelector: { driver }, taint } })
  const messageOf = ({ status }: Loose): string => status?.conditions?.[0].message
  const both = '2 pods need to be evicted in 1 namespace.'
  await settled(deviceTaintRules, 'unlinked', 'two pods pending eviction', (rule) => messageOf(rule) === both)
  for (const name of ['linked-1', 'linked-2']) await gone(pods, name)
  t.ok((await get(claims, nameIn(group))).status.allocation, 'the group keeps the allocation')
  await remove(podGroups, 'linked')
  await gone(claims, nameIn(group))
}

/** A quota counts devices by class, and charges the largest of a request's alternatives. */
async function deviceQuota(t, { create, remove, settled, refused }: Tools) {
  const quota = 'fpga.deviceclass.resource.k8s.io/devices'
  const used = (count: string) => (object: Loose) => object.status?.used?.[quota] === count
  await create(resourceQuotas, { metadata: { name: 'devices' }, spec: { hard: { [quota]: '3' } } })
  await settled(resourceQuotas, 'devices', 'counted', used('0'))
  const either = [
    { name: 'a', deviceClassName: 'fpga', count: 2 },
    { name: 'b', deviceClassName: 'fpga' },
  ]
  await create(claims, { metadata: { name: 'two' }, spec: { devices: { requests: [{ name: 'r', firstAvailable: either }] } } })
  await settled(resourceQuotas, 'devices', 'charged', used('2'))
  const all = { exactly: { deviceClassName: 'fpga', allocationMode: 'All' } }
  const more = create(claims, { metadata: { name: 'all' }, spec: { devices: { requests: [{ name: 'r', ...all }] } } })
  t.match(await refused(more), `exceeded quota: devices, requested: ${quota}=32, used: ${quota}=2, limited: ${quota}=3`)
  await remove(claims, 'two')
  await settled(resourceQuotas, 'devices', 'released', used('0'))
}

t.test('ResourceClaims', async (t) => {
  const scenarios = [
    claimFromTemplate,
    sharedClaim,
    preboundPod,
    limitedDevices,
    ...(testedVersion === '1.36' ? [taintRules, groupClaim] : []),
    deviceQuota,
  ]
  await playScenarios(
    'devices',
    scenarios.map((scenario) => (tools) => scenario(t, tools)),
    1,
    testedVersion === '1.36' ? components : undefined,
  )
})

t.test('device taints and tolerations determine the eviction time', async (t) => {
  const added = '2026-01-01T00:00:00Z'
  const at = (seconds: number): number => Date.parse(added) + seconds * 1000
  const bad = { key: 'bad', effect: 'NoExecute', timeAdded: added }
  const tolerates = (more: Loose = {}): Loose => ({ key: 'bad', operator: 'Exists', effect: 'NoExecute', ...more })
  const table: [string, Loose[], Loose[], number | undefined][] = [
    ['at once', [bad], [], at(0)],
    ['NoSchedule does not evict', [{ ...bad, effect: 'NoSchedule' }], [], undefined],
    ['never, tolerated for ever', [bad], [tolerates()], undefined],
    ['later, tolerated for a time', [bad], [tolerates({ tolerationSeconds: 60 }), tolerates({ tolerationSeconds: 30 })], at(30)],
    ['at once by another taint', [bad, { ...bad, key: 'worse' }], [tolerates()], at(0)],
    ['at once if the toleration has no effect', [bad], [tolerates({ effect: undefined })], at(0)],
  ]
  for (const [what, taints, tolerations, expected] of table) {
    const pod = { ...podOf('p', {}, { nodeName: 'n', resourceClaims: [{ name: 'r', resourceClaimName: 'c' }] }) }
    pod.metadata = { name: 'p', namespace: 'default', uid: 'u' }
    const status = {
      allocation: { devices: { results: [{ ...result, tolerations }] } },
      reservedFor: [{ resource: 'pods', name: 'p', uid: 'u' }],
    }
    const slice = (generation: number, device: Loose): Loose => ({
      spec: { pool: { generation }, devices: [{ name: 'gpu-0', ...device }] },
    })
    const slices = [slice(1, { taints: [bad] }), slice(2, { taints })]
    const observed = { claim: () => ({ metadata: {}, status }) as never, slices: () => slices as never, rules: () => [], withGroups: false }
    t.equal(deviceEviction(pod as never, observed)?.at, expected, what)
  }
})

t.test('replacing one deleted claim keeps the status of the others', async (t) => {
  await playScenarios('replaced claim', [
    async ({ create, remove, settled }) => {
      await create(templates, { metadata: { name: 'gpu' }, spec: { spec } })
      await create(pods, podOf('p', {}, { resourceClaims: ['a', 'b'].map((name) => ({ name, resourceClaimTemplateName: 'gpu' })) }))
      const namesIn = ({ status }) => (status.resourceClaimStatuses ?? []).map((one) => one.resourceClaimName).sort()
      const [deleted, kept] = namesIn(await settled(pods, 'p', 'has both claims', (pod) => namesIn(pod).length === 2))
      await remove(claims, deleted)
      t.match(namesIn(await settled(pods, 'p', 'has a new claim', (pod) => !namesIn(pod).includes(deleted))), [/^p-a-/, kept])
    },
  ])
})
