/** What outside tools rely on in the controllers' and the scheduler's writes: field managers, events, and the meaning of a status. */
import t from 'tap'
import * as api from '../../../src/kubernetes/client/resources.js'
import { playTests, podOf } from '../../support/simulated-cluster.js'

const workload = (app) => ({ selector: { matchLabels: { app } }, template: { metadata: { labels: { app } }, spec: podOf('').spec } })
const managersOf = ({ metadata }) => [...new Set(metadata.managedFields.map(({ manager, operation }) => `${manager} ${operation}`))].sort()
const conditionOf = ({ status }, type) => status.conditions?.find((one) => one.type === type)
const namespace = 'default'
/** Its pods stay pending until the test ends them. */
const jobOf = (name, spec) => ({
  metadata: { name },
  spec: { ...spec, template: { spec: podOf('', {}, { restartPolicy: 'Never', schedulerName: 'none' }).spec } },
})

async function succeed({ client }, job, isChosen = (_pod) => true) {
  const { items } = await client.list(api.pods, { labelSelector: `job-name=${job}` })
  for (const { metadata } of items.filter(isChosen))
    await client.patch(api.pods, metadata.name, 'merge', { status: { phase: 'Succeeded' } }, { namespace, subresource: 'status' })
}

t.test('in a cluster', { timeout: 300_000 }, (t) =>
  playTests(t, 'conventions', {
    async 'controllers write as kube-controller-manager, and apply under their own names'(t, { create, settled, client }) {
      await create(api.deployments, { metadata: { name: 'web' }, spec: workload('web') })
      const web = await settled(api.deployments, 'web', 'is ready', ({ status }) => status.readyReplicas === 1)
      t.strictSame(managersOf(web), ['kube-controller-manager Update', 'scenario Update'])
      t.strictSame(managersOf((await client.list(api.replicaSets)).items[0]), ['kube-controller-manager Update'])
      await create(api.serviceCidrs, { metadata: { name: 'more' }, spec: { cidrs: ['10.200.0.0/24'] } })
      const range = await settled(api.serviceCidrs, 'more', 'is ready', (one) => conditionOf(one, 'Ready'))
      t.strictSame(managersOf(range), ['kube-controller-manager Update', 'scenario Update', 'service-cidr-controller Apply'])
    },
    async "a policy's warnings go, even if an earlier release applied them"(t, { create, settled, client }) {
      const policies = api.validatingAdmissionPolicies
      const resourceRules = [{ apiGroups: ['apps'], apiVersions: ['v1'], resources: ['deployments'], operations: ['CREATE'] }]
      const spec = { matchConstraints: { resourceRules }, validations: [{ expression: 'object.nothing > 1' }] }
      await create(policies, { metadata: { name: 'typo' }, spec })
      const { apiVersion, kind, status } = await settled(policies, 'typo', 'warns', ({ status }) => status.typeChecking.expressionWarnings)
      const old = { subresource: 'status', fieldManager: 'validatingadmissionpolicy-status-controller' }
      await client.apply(policies, { apiVersion, kind, metadata: { name: 'typo' }, status }, old)
      await client.patch(policies, 'typo', 'merge', { spec: { validations: [{ expression: 'true' }] } })
      const fixed = await settled(policies, 'typo', 'is checked', ({ status }) => status.observedGeneration === 2)
      t.equal(fixed.status.typeChecking?.expressionWarnings, undefined)
      t.strictSame(managersOf(fixed), ['scenario Update', 'validatingadmissionpolicy-status Apply'])
    },
    async "the scheduler's events have an eventTime and an action, and no count"(t, { client }) {
      const [event] = (await client.list(api.events, { fieldSelector: 'reason=Scheduled' })).items
      t.match(event, { action: 'Binding', eventTime: /\.\d{6}Z$/, reportingComponent: 'default-scheduler', message: /^Successfully/ })
      t.strictSame([event.count, event.lastTimestamp ?? undefined, event.source?.component], [undefined, undefined, undefined])
    },
    async 'a binding replaces the PodScheduled condition'(t, { create, settled, client, get }) {
      await create(api.pods, podOf('waiting', {}, { nodeSelector: { no: 'such' } }))
      await settled(api.pods, 'waiting', 'is refused', (pod) => conditionOf(pod, 'PodScheduled')?.reason === 'Unschedulable')
      const binding = { apiVersion: 'v1', kind: 'Binding', metadata: { name: 'waiting', namespace }, target: { name: 'elsewhere' } }
      await client.create(api.pods, binding, { name: 'waiting', subresource: 'binding' })
      const { lastTransitionTime: _, lastProbeTime: _probed, ...condition } = conditionOf(await get(api.pods, 'waiting'), 'PodScheduled')
      t.strictSame(condition, { type: 'PodScheduled', status: 'True' })
    },
    async 'a Deployment whose ReplicaSet is refused has not observed its generation'(t, { create, settled, client, remove }) {
      await create(api.resourceQuotas, { metadata: { name: 'sets' }, spec: { hard: { 'count/replicasets.apps': '1' } } })
      await settled(api.resourceQuotas, 'sets', 'counts', ({ status }) => status.used['count/replicasets.apps'] === '1')
      await client.patch(api.deployments, 'web', 'merge', { spec: { template: { metadata: { labels: { v: '2' } } } } }, { namespace })
      const web = await settled(api.deployments, 'web', 'fails', (one) => conditionOf(one, 'Progressing').status === 'False')
      t.strictSame([web.metadata.generation, web.status.observedGeneration], [2, 1])
      await remove(api.resourceQuotas, 'sets')
      await settled(api.deployments, 'web', 'recovers', ({ status }) => status.observedGeneration === 2)
    },
    async 'a Job that is suspended while it runs completes after it is resumed'(t, tools) {
      const { create, settled, client, hand } = tools
      await create(api.jobs, jobOf('paused', {}))
      const first = await settled(api.jobs, 'paused', 'runs', ({ status }) => status.active === 1)
      await client.patch(api.jobs, 'paused', 'merge', { spec: { suspend: true } }, { namespace })
      await settled(api.jobs, 'paused', 'is suspended', (job) => conditionOf(job, 'Suspended'))
      await hand.until('a second has passed', async () => hand.context.clock.now() > Date.parse(first.status.startTime) + 2000)
      await client.patch(api.jobs, 'paused', 'merge', { spec: { suspend: false } }, { namespace })
      await settled(api.jobs, 'paused', 'runs again', ({ status }) => status.active === 1)
      await succeed(tools, 'paused')
      const done = await settled(api.jobs, 'paused', 'completes', (job) => conditionOf(job, 'Complete'))
      t.ok(done.status.startTime > first.status.startTime)
    },
    async 'an Indexed Job that is scaled down past its succeeded indexes completes'(t, tools) {
      const { create, settled, client } = tools
      await create(api.jobs, jobOf('elastic', { completionMode: 'Indexed', completions: 3, parallelism: 3 }))
      await settled(api.jobs, 'elastic', 'runs', ({ status }) => status.active === 3)
      await succeed(tools, 'elastic', ({ metadata }) => !metadata.name.startsWith('elastic-0'))
      await settled(api.jobs, 'elastic', 'counts two', ({ status }) => status.succeeded === 2)
      await client.patch(api.jobs, 'elastic', 'merge', { spec: { completions: 1, parallelism: 1 } }, { namespace })
      await settled(api.jobs, 'elastic', 'forgets them', ({ status }) => !status.succeeded)
      await succeed(tools, 'elastic', ({ metadata }) => metadata.name.startsWith('elastic-0'))
      const done = await settled(api.jobs, 'elastic', 'completes', (job) => conditionOf(job, 'Complete'))
      t.match(done.status, { succeeded: 1, completedIndexes: '0' })
    },
  }),
)
