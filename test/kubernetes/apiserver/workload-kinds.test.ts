/** Validation, defaults and updates of Workloads, PodGroups and StorageVersionMigrations, with the messages of kube-apiserver 1.36. */
import t from 'tap'
import { disabledTables } from '../../../src/kubernetes/api/generated/disabled.js'
import { builtinRegistry } from '../../../src/kubernetes/api/registry.js'
import { refusals } from '../../support/refusals.js'
import { createResourceHarness, patchHeaders } from '../../support/resource-harness.js'

const createHarness = (gatesOn: readonly string[] = [], after: Parameters<typeof createResourceHarness>[0] = {}) =>
  createResourceHarness({ ...after, registry: builtinRegistry({ apisOn: Object.keys(disabledTables), gatesOn }) })
const [workloads, groups] = ['workloads', 'podgroups'].map((name) => `/apis/scheduling.k8s.io/v1alpha2/namespaces/default/${name}`)
const condition = { status: 'True', reason: 'R', message: 'm', lastTransitionTime: '2026-01-01T00:00:00Z' }

t.test('a Workload’s pod group templates and a PodGroup’s template reference are validated', async (t) => {
  const harness = await createHarness()
  const workload = {
    metadata: { name: 'w' },
    spec: {
      controllerRef: { apiGroup: 'batch', kind: 'Job', name: 'j' },
      podGroupTemplates: [
        { name: 'a', schedulingPolicy: { basic: {} } },
        { name: 'b', schedulingPolicy: { gang: { minCount: 2 } } },
      ],
    },
  }
  const fresh = await refusals('Workload', harness, ['POST', `${workloads}`], workload)
  t.strictSame(fresh.said, fresh.expected)
  const made = await harness.must(201, 'POST', `${workloads}`, workload)
  const changed = await refusals('Workload, changed', harness, ['PUT', `${workloads}/w`], made)
  t.strictSame(changed.said, changed.expected)

  const reference = { workload: { workloadName: 'w', podGroupTemplateName: 'a' } }
  const group = { metadata: { name: 'g' }, spec: { podGroupTemplateRef: reference, schedulingPolicy: { gang: { minCount: 2 } } } }
  const freshGroup = await refusals('PodGroup', harness, ['POST', `${groups}`], group)
  t.strictSame(freshGroup.said, freshGroup.expected)
  const resourceClaims = [{ name: 'a', resourceClaimName: 'c' }]
  const madeGroup = await harness.must(201, 'POST', `${groups}`, { ...group, spec: { ...group.spec, priority: 7, resourceClaims } })
  t.same(madeGroup.spec, { ...group.spec, disruptionMode: 'Pod' }, 'fields of disabled feature gates are dropped')
  t.same(madeGroup.metadata.finalizers, ['scheduling.k8s.io/podgroup-protection'])
  const changedGroup = await refusals('PodGroup, changed', harness, ['PUT', `${groups}/g`], madeGroup)
  t.strictSame(changedGroup.said, changedGroup.expected)
  const statusUpdate = await refusals('PodGroup, its status', harness, ['PUT', `${groups}/g/status`], madeGroup)
  t.strictSame(statusUpdate.said, statusUpdate.expected)
  harness.stop()
})

t.test('pod groups accept resource claims when the feature gate is on', async (t) => {
  const harness = await createHarness(['DRAWorkloadResourceClaims'])
  const resourceClaims = [
    { name: 'a', resourceClaimName: 'c' },
    { name: 'b', resourceClaimTemplateName: 't' },
  ]
  const template = { schedulingPolicy: { basic: {} }, resourceClaims }
  for (const [title, path, good] of [
    ['PodGroup with claims', groups, { metadata: { name: 'g' }, spec: template }],
    ['Workload with claims', workloads, { metadata: { name: 'w' }, spec: { podGroupTemplates: [{ name: 't', ...template }] } }],
  ] as const) {
    const fresh = await refusals(title, harness, ['POST', `${path}`], good)
    t.strictSame(fresh.said, fresh.expected)
    const made = await harness.must(201, 'POST', `${path}`, good)
    const changed = await refusals(`${title}, changed`, harness, ['PUT', `${path}/${made.metadata.name}`], made)
    t.strictSame(changed.said, changed.expected)
  }
  const group = await harness.must(200, 'GET', `${groups}/g`)
  const statusUpdate = await refusals('PodGroup with claims, its status', harness, ['PUT', `${groups}/g/status`], group)
  t.strictSame(statusUpdate.said, statusUpdate.expected)
  harness.stop()
})

t.test('pod groups accept topology constraints, a disruption mode and a priority when the feature gates are on', async (t) => {
  const gatesOn = ['TopologyAwareWorkloadScheduling', 'WorkloadAwarePreemption']
  const harness = await createHarness(gatesOn)
  await harness.must(201, 'POST', '/apis/scheduling.k8s.io/v1/priorityclasses', { metadata: { name: 'high' }, value: 1000 })
  const spec = {
    schedulingPolicy: { gang: { minCount: 2 } },
    schedulingConstraints: { topology: [{ key: 'rack' }] },
    disruptionMode: 'PodGroup',
    priorityClassName: 'high',
  }
  const group = { metadata: { name: 'g' }, spec }
  const fresh = await refusals('PodGroup with constraints', harness, ['POST', `${groups}`], group)
  t.strictSame(fresh.said, fresh.expected)
  const made = await harness.must(201, 'POST', `${groups}`, group)
  t.same(made.spec, { podGroupTemplateRef: null, ...spec, priority: 1000 }, 'the priority is resolved from the PriorityClass')
  const changed = await refusals('PodGroup with constraints, changed', harness, ['PUT', `${groups}/g`], made)
  t.strictSame(changed.said, changed.expected)

  const workload = { metadata: { name: 'w' }, spec: { podGroupTemplates: [{ name: 't', ...spec, priority: 5 }] } }
  const freshWorkload = await refusals('Workload with constraints', harness, ['POST', `${workloads}`], workload)
  t.strictSame(freshWorkload.said, freshWorkload.expected)
  const madeWorkload = await harness.must(201, 'POST', `${workloads}`, workload)
  t.same(madeWorkload.spec, workload.spec, 'a template’s priority is not resolved')
  const changedWorkload = await refusals('Workload with constraints, changed', harness, ['PUT', `${workloads}/w`], madeWorkload)
  t.strictSame(changedWorkload.said, changedWorkload.expected)
  harness.stop()

  const off = await createHarness([], { memory: harness.store, timeline: harness.timeline })
  const kept = await refusals('PodGroup with constraints, gates off again', off, ['PUT', `${groups}/g`], made)
  t.strictSame(kept.said, kept.expected, 'an existing object keeps the gated fields')
  const labelled = await off.must(200, 'PUT', `${groups}/g`, { ...made, metadata: { ...made.metadata, labels: { a: 'b' } } })
  t.same(labelled.spec, made.spec)
  off.stop()
})

t.test('a Pod keeps schedulingGroup only when the PodGroup API is enabled', async (t) => {
  const pod = { metadata: { name: 'p' }, spec: { containers: [{ name: 'c', image: 'i' }], schedulingGroup: { podGroupName: 'g' } } }
  const template = { metadata: { labels: { a: 'b' } }, spec: pod.spec }
  const set = { metadata: { name: 's' }, spec: { selector: { matchLabels: { a: 'b' } }, template } }
  for (const [apisOn, named] of [
    [[], undefined],
    [['scheduling.k8s.io/v1alpha2'], { podGroupName: 'g' }],
  ] as const) {
    const harness = await createResourceHarness({ registry: builtinRegistry({ apisOn }) })
    await harness.must(201, 'POST', '/api/v1/namespaces/default/serviceaccounts', { metadata: { name: 'default' } })
    t.same((await harness.must(201, 'POST', '/api/v1/namespaces/default/pods', pod)).spec.schedulingGroup, named)
    const made = await harness.must(201, 'POST', '/apis/apps/v1/namespaces/default/replicasets', set)
    t.same(made.spec.template.spec.schedulingGroup, named)
    harness.stop()
  }
})

t.test('a StorageVersionMigration’s resource and status are validated', async (t) => {
  const harness = await createHarness()
  const path = '/apis/storagemigration.k8s.io/v1beta1/storageversionmigrations'
  const good = { metadata: { name: 'm' }, spec: { resource: { group: 'apps', resource: 'deployments' } } }
  const fresh = await refusals('StorageVersionMigration', harness, ['POST', path], good)
  t.strictSame(fresh.said, fresh.expected)
  const made = await harness.must(201, 'POST', path, good)
  const changed = await refusals('StorageVersionMigration, changed', harness, ['PUT', `${path}/m`], made)
  t.strictSame(changed.said, changed.expected)
  const statusUpdate = await refusals('StorageVersionMigration, its status', harness, ['PUT', `${path}/m/status`], made)
  t.strictSame(statusUpdate.said, statusUpdate.expected)
  const status = { resourceVersion: '7', conditions: [{ type: 'Succeeded', ...condition }] }
  const done = await harness.must(200, 'PATCH', `${path}/m/status`, { status }, patchHeaders('merge'))
  const later = await refusals('StorageVersionMigration, done', harness, ['PUT', `${path}/m/status`], done)
  t.strictSame(later.said, later.expected)
  harness.stop()
})
