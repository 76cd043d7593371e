/** Tests what feature gates change in the API server. feature-gates-upstream.test.ts sends the same requests to upstream's server. */
import t from 'tap'
import { type GatedFields, podSpecFields, resourceFields } from '../../../src/kubernetes/api/gates/fields.js'
import { isGateOn } from '../../../src/kubernetes/api/gates/history.js'
import { builtinRegistry } from '../../../src/kubernetes/api/registry.js'
import { changeable, gateCases, runCase } from '../../support/gate-cases.js'
import { deployment, podSpec } from '../../support/manifests.js'
import { createResourceHarness, patchHeaders } from '../../support/resource-harness.js'

const pods = '/api/v1/namespaces/default/pods'
const pod = (name: string, spec = {}) => ({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec: podSpec(spec) })

async function start(t, gates, more = {}) {
  const harness = await createResourceHarness({ gates, settings: { admissionPluginsOff: ['ServiceAccount'] }, ...more })
  t.teardown(() => harness.stop())
  return harness
}

const [even, odd] = [0, 1].map((parity) => [...new Set(gateCases.map(({ gate }) => gate))].filter((_, i) => i % 2 === parity))
/** These features build on another, so their cases need that one on. */
const bases = {
  DRADeviceBindingConditions: ['DRAResourceClaimDeviceStatus'],
  InPlacePodLevelResourcesVerticalScaling: ['InPlacePodVerticalScaling', 'PodLevelResources'],
  InPlacePodVerticalScalingInitContainers: ['InPlacePodVerticalScaling'],
  MatchLabelKeysInPodTopologySpreadSelectorMerge: ['MatchLabelKeysInPodTopologySpread'],
  RestartAllContainersOnContainerExits: ['ContainerRestartRules'],
}

for (const [title, gates] of Object.entries({
  'the defaults': {},
  'the defaults of 1.34': { kubernetesVersion: '1.34' },
  'every gate of 1.35 off': { kubernetesVersion: '1.35', gatesOff: changeable('1.35', false) },
  'half of the gates off': { gatesOff: even },
  'the other half off': { gatesOff: odd },
  'only the features that build on another off': { gatesOff: Object.keys(bases) },
}))
  t.test(`each response shows the state of its gate, with ${title}`, async (t) => {
    const harness = await start(t, gates)
    const send = (method, path, body, headers) => harness.ask(method, path, body, { headers })
    for (const [i, one] of gateCases.entries()) {
      if (bases[one.gate]?.some((base) => !isGateOn(base, gates))) continue
      const text = JSON.stringify(await runCase(send, one, i))
      const isOn = isGateOn(one.gate, gates) || one.ignoredIn === harness.registry.kubernetesVersion
      t.equal(one.on ? one.on.test(text) : !one.off.test(text), isOn, `${one.gate} is ${isOn ? 'on' : 'off'} in case ${i}`, { text })
    }
  })

t.test("only 1.34 drops a claim's allocationTimestamp with the binding conditions", async (t) => {
  const claims = '/apis/resource.k8s.io/v1/namespaces/default/resourceclaims'
  const allocationTimestamp = '2002-03-04T05:06:07Z'
  for (const [gates, expected] of [
    [{ kubernetesVersion: '1.34' }, undefined],
    [{ gatesOff: ['DRADeviceBindingConditions'] }, allocationTimestamp],
  ] as const) {
    const harness = await start(t, gates)
    await harness.ask('POST', claims, { metadata: { name: 'a' } })
    const { body } = await harness.ask(
      'PATCH',
      `${claims}/a/status`,
      { status: { allocation: { allocationTimestamp } } },
      patchHeaders('merge'),
    )
    t.equal(body.status.allocation.allocationTimestamp, expected)
  }
})

t.test('an object keeps a feature that it used before the gate was turned off, and no other', async (t) => {
  const path = '/apis/apps/v1/namespaces/default/deployments'
  const before = await createResourceHarness()
  await before.must(201, 'POST', path, deployment('web', 1, podSpec({ hostnameOverride: 'a' })))
  before.stop()
  const harness = await start(t, { gatesOff: ['HostnameOverride', 'UserNamespacesSupport'] }, { memory: before.store })
  const patched = async (spec) =>
    (await harness.must(200, 'PATCH', `${path}/web`, { spec: { template: { spec } } }, patchHeaders('merge'))).spec.template.spec
  const { hostnameOverride, hostUsers } = await patched({ hostnameOverride: 'b', hostUsers: false })
  t.strictSame([hostnameOverride, hostUsers], ['b', undefined])
  await patched({ hostnameOverride: null })
  t.notOk((await patched({ hostnameOverride: 'c' })).hostnameOverride, 'once removed, it cannot come back')
})

t.test('PodTopologyLabelsAdmission and ClearingNominatedNodeNameAfterBinding decide what a binding does', async (t) => {
  for (const gatesOff of [[], ['PodTopologyLabelsAdmission', 'ClearingNominatedNodeNameAfterBinding']]) {
    const harness = await start(t, { gatesOff })
    const labels = { 'topology.kubernetes.io/zone': 'a' }
    await harness.must(201, 'POST', '/api/v1/nodes', { apiVersion: 'v1', kind: 'Node', metadata: { name: 'n', labels } })
    await harness.must(201, 'POST', pods, pod('p'))
    await harness.must(200, 'PATCH', `${pods}/p/status`, { status: { nominatedNodeName: 'n' } }, patchHeaders('merge'))
    const binding = { apiVersion: 'v1', kind: 'Binding', metadata: { name: 'p', labels: { b: 'c' } }, target: { kind: 'Node', name: 'n' } }
    await harness.must(201, 'POST', `${pods}/p/binding`, binding)
    const { metadata, status } = await harness.must(200, 'GET', `${pods}/p`)
    t.strictSame([metadata.labels, status.nominatedNodeName], gatesOff.length > 0 ? [undefined, 'n'] : [{ b: 'c', ...labels }, undefined])
  }
})

t.test('without WatchList, a watch still begins with the existing objects', async (t) => {
  const harness = await start(t, { gatesOff: ['WatchList'] })
  const { body } = await harness.ask('GET', `${pods}?watch=1&sendInitialEvents=true&resourceVersionMatch=NotOlderThan`)
  t.match(body.message, /sendInitialEvents is forbidden for watch unless the WatchList feature gate is enabled/)
  await harness.must(201, 'POST', pods, pod('old'))
  const watch = await harness.watch(`${pods}?watch=1&allowWatchBookmarks=true`)
  const first = await watch.next()
  await harness.must(201, 'POST', pods, pod('new'))
  const events = [...first, ...(await watch.next())].map(({ type, object }) => `${type} ${object.metadata.name}`)
  t.strictSame(events, ['ADDED old', 'ADDED new'], 'and no bookmark comes between')
  watch.close()
})

t.test('APIServerIdentity decides whether a server has an identity Lease, from its start on', async (t) => {
  const path = '/apis/coordination.k8s.io/v1/leases?labelSelector=apiserver.kubernetes.io/identity'
  const count = async (gatesOff) => (await (await start(t, { gatesOff })).must(200, 'GET', path)).items.length
  t.strictSame([await count([]), await count(['APIServerIdentity'])], [1, 0])
})

t.test('the fields of v1beta1 devices are dropped too', async (t) => {
  const registry = builtinRegistry({ apisOn: ['resource.k8s.io/v1beta1'], gatesOff: ['DRADeviceTaints'] })
  const harness = await start(t, {}, { registry })
  const devices = [{ name: 'd', basic: { bindsToNode: true, taints: [{ key: 'a', effect: 'NoSchedule' }] } }]
  const spec = { driver: 'a.com', nodeName: 'n', pool: { name: 'p', resourceSliceCount: 1 }, devices }
  const slice = { apiVersion: 'resource.k8s.io/v1beta1', kind: 'ResourceSlice', metadata: { name: 's' }, spec }
  const created = await harness.must(201, 'POST', '/apis/resource.k8s.io/v1beta1/resourceslices', slice)
  t.strictSame(created.spec.devices, [{ name: 'd', basic: { bindsToNode: true } }])
})

t.test('a gate that is turned off takes its resources out of a served version', async (t) => {
  const plurals = (gatesOff) =>
    builtinRegistry({ apisOn: ['certificates.k8s.io/v1beta1'], gatesOff })
      .kindsOf('certificates.k8s.io', 'v1beta1')
      .map(({ plural }) => plural)
  t.strictSame(plurals([]), ['clustertrustbundles', 'podcertificaterequests'])
  t.strictSame(plurals(['ClusterTrustBundle']), ['podcertificaterequests'])
})

t.test('every path of a gated field exists in the schema', async (t) => {
  const registry = builtinRegistry({ kubernetesVersion: '1.37', apisOn: ['resource.k8s.io/v1alpha3'] })
  const exists = (type, [step, ...rest]: string[]): boolean => {
    if (!type || step === undefined) return Boolean(type)
    if (step === '*') return exists(type.items ?? type.values, rest)
    const member = (name: string) => type.object?.fields.get(name)?.type
    if (step.endsWith('?')) return exists(member(step.slice(0, -1)) ?? type, rest)
    return step.split('|').every((name) => exists(member(name), rest))
  }
  const missing = (object, list: readonly GatedFields<never>[]) =>
    list
      .flatMap(({ paths, keptBy }) => [...paths, ...(Array.isArray(keptBy) ? keptBy : [])])
      .filter((path) => !exists({ object }, path.split('.')))
  t.strictSame(missing(registry.schemas.object('io.k8s.api.core.v1.PodSpec'), podSpecFields), [])
  for (const [resource, list] of Object.entries(resourceFields)) {
    const kind = [...registry.kinds()].find(
      ({ group, plural, version, storedAs }) => `${group}/${plural}` === resource && version === storedAs.version,
    )
    t.strictSame(missing(kind.schema, list), [], resource)
  }
})
