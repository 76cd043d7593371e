/**
 * Checks that settled() lists the timers that the generated sequences seldom or never reach. Each title names the situation that must start
 * a timer. The titles are also the seeds of the runs.
 */
import t from 'tap'
import { sleep } from '../../../src/base/clock.js'
import { componentSettings } from '../../../src/cluster/config/settings.js'
import type { SimulateOptions } from '../../../src/cluster/sim/simulation.js'
import {
  cronJobs,
  endpoints,
  events,
  jobs,
  nodes,
  podDisruptionBudgets,
  pods,
  replicaSets,
  resourceQuotas,
  resourceType,
  services,
} from '../../../src/kubernetes/client/resources.js'
import { podOf } from '../../support/simulated-cluster.js'
import { type Case, directed } from './directed.js'

t.setTimeout(1_200_000)

const namespace = 'default'
/** A pod with a finalizer, which keeps it terminating after its deletion. */
const held = (name: string, spec: object) => ({ ...podOf(name, {}, spec), metadata: { name, finalizers: ['a.test/hold'] } })

/**
 * Registers a test in which `run` creates a situation in an idle cluster. settled() must then list a timer of `actor`. For the next
 * `seconds`, no write may happen before the earliest listed timer is due.
 */
function listed(title: string, actor: string, seconds: number, run: Case, options: Partial<SimulateOptions> = {}): void {
  directed(title, { nodes: 1, ...options }, async (given) => {
    const { t, hand, audit } = given
    t.same((await hand.settled()).timers, [], 'an idle cluster has none')
    await run(given)
    t.ok(
      (await hand.settled()).timers.some((timer) => timer.actor === actor),
      `${actor} has a timer`,
    )
    await audit.check(title, seconds * 1000)
  })
}

listed('a stopped node', 'node-lifecycle-controller', 70, ({ hand }) => hand.supervisor.stopChild('node-1-actors'))

listed('a deleted Node', 'kubelet-node-1', 25, ({ remove }) => remove(nodes, 'node-1'))

listed('a changed label of a Node', 'kubelet-node-1', 15, ({ client }) =>
  client.patch(nodes, 'node-1', 'merge', { metadata: { labels: { 'kubernetes.io/hostname': null } } }),
)

listed('a changed status of a Node', 'kubelet-node-1', 15, ({ client }) =>
  client.patch(nodes, 'node-1', 'merge', { status: { capacity: { pods: '1' } } }, { subresource: 'status' }),
)

listed('the first liveness probe', 'kubelet-node-1', 45, ({ create }) =>
  create(pods, podOf('p', { livenessProbe: { exec: { command: ['false'] } } })),
)

directed(
  'an eviction under node pressure',
  {
    nodes: 1,
    components: componentSettings({ kubelet: { 'eviction-hard': 'memory.available<100Ti' } }, { simulated: true, controllers: [] }),
  },
  async ({ t, audit, create, get }) => {
    await audit.check('the pressure', 30_000)
    await create(pods, podOf('p', {}, { nodeName: 'node-1', tolerations: [{ operator: 'Exists' }] }))
    await audit.check('a pod under pressure', 30_000)
    t.equal((await get(pods, 'p')).status.reason, 'Evicted')
  },
)

const readManifests = async () => [{ file: 'p.yaml', hash: 'abc', pod: podOf('p') }]
const staticNode = { name: 'node-1', staticPodPath: '/pods' }
listed('a deleted mirror pod', 'kubelet-node-1', 10, ({ remove }) => remove(pods, 'p-node-1'), {
  nodes: [staticNode],
  wrapBinding: ({ role }, binding) =>
    role === 'kubelet' ? { ...binding, ports: { ...(binding.ports as object), readManifests } } : binding,
})

listed('a deleted system object', 'apiserver', 25, ({ remove }) => remove(services, 'kubernetes'))

listed('changed endpoints of the API server', 'apiserver', 15, ({ client }) =>
  client.patch(endpoints, 'kubernetes', 'merge', { subsets: [] }, { namespace }),
)

listed('a stopped API server', 'apiserver', 30, ({ hand }) => hand.supervisor.stopChild('apiserver-2'), { apiServers: 2 })

listed('a pod on a missing node, between two sweeps', 'pod-garbage-collector-controller', 90, async ({ hand, create }) => {
  await create(pods, podOf('ended', { command: ['true'] }, { restartPolicy: 'Never' }))
  await hand.settled()
  await create(pods, podOf('p', {}, { nodeName: 'absent' }))
})

listed('a terminating pod without a node, between two sweeps', 'pod-garbage-collector-controller', 30, async ({ hand, create, remove }) => {
  await create(pods, podOf('ended', { command: ['true'] }, { restartPolicy: 'Never' }))
  await create(pods, held('p', { schedulerName: 'none' }))
  await hand.settled()
  await remove(pods, 'p')
})

listed('a quota with a pod that is stuck terminating', 'resourcequota-controller', 5, async ({ hand, create, remove }) => {
  await create(pods, podOf('p', {}, { terminationGracePeriodSeconds: 30 }))
  await create(resourceQuotas, { metadata: { name: 'q' }, spec: { hard: { pods: '9' } } })
  await hand.settled()
  await hand.supervisor.stopChild('node-1-actors')
  await remove(pods, 'p')
})

listed('an unschedulable pod, and the count of its Event', 'scheduler', 400, async ({ audit, create, remove }) => {
  await create(pods, podOf('p', {}, { nodeSelector: { no: 'node' } }))
  await audit.check('three more attempts', 1_000_000)
  await remove(pods, 'p')
})

listed('a retry that an earlier back-off brings forward', 'replicaset-controller', 30, async ({ hand, client, create }) => {
  const labels = { app: 'a' }
  const template = { ...podOf('', {}, { serviceAccountName: 'absent' }), metadata: { labels } }
  await create(replicaSets, { metadata: { name: 'a' }, spec: { selector: { matchLabels: labels }, template } })
  await sleep(hand.context.clock, 6_000)
  await client.patch(replicaSets, 'a', 'merge', { spec: { replicas: 2 } }, { namespace })
})

listed('an obsolete timer that repeats a warning', 'cronjob-controller', 70, async ({ hand, client, create }) => {
  const jobTemplate = { spec: { template: { spec: podOf('', {}, { restartPolicy: 'Never' }).spec } } }
  const { metadata } = await create(cronJobs, { metadata: { name: 'a' }, spec: { schedule: '* * * * *', jobTemplate } })
  await hand.settled()
  await client.patch(cronJobs, 'a', 'merge', { spec: { suspend: true } }, { namespace })
  const ownerReferences = [{ apiVersion: 'batch/v1', kind: 'CronJob', name: 'a', uid: metadata.uid, controller: true }]
  await create(jobs, { metadata: { name: 'manual', ownerReferences }, spec: { ...jobTemplate.spec, suspend: true } })
})

listed('an obsolete timer that finds an unwatched change', 'disruption-controller', 130, async ({ hand, client, create }) => {
  const labels = { app: 'a' }
  await create(pods, { ...podOf('p'), metadata: { name: 'p', labels } })
  await create(podDisruptionBudgets, { metadata: { name: 'a' }, spec: { minAvailable: 1, selector: { matchLabels: labels } } })
  for (const disruptedPods of [{ p: new Date(hand.context.clock.now()).toISOString() }, null]) {
    await client.patch(podDisruptionBudgets, 'a', 'merge', { status: { disruptedPods } }, { namespace, subresource: 'status' })
    await hand.settled()
  }
  await client.patch(pods, 'p', 'merge', { metadata: { labels: null } }, { namespace })
})

listed('an unavailable APIService', 'apiserver', 5, ({ create }) =>
  create(resourceType('apiregistration.k8s.io/v1', 'apiservices', 'APIService', false), {
    metadata: { name: 'v1.a.test' },
    spec: { group: 'a.test', version: 'v1', service: { namespace, name: 'absent' }, groupPriorityMinimum: 1, versionPriority: 1 },
  }),
)

directed('the expiry of Events is reported beside the timers', { nodes: 0 }, async ({ t, hand, audit, client, create }) => {
  t.equal((await hand.settled()).eventsExpireInMs, undefined)
  for (const name of ['older', 'newer']) {
    await create(events, { metadata: { name }, involvedObject: { kind: 'Pod', namespace, name } })
    await sleep(hand.context.clock, 300_000)
  }
  const { timers, eventsExpireInMs } = await hand.settled()
  t.strictSame([timers, Math.round(eventsExpireInMs / 60_000)], [[], 50])
  await audit.check('an Event', 3_100_000)
  t.match(await client.list(events, { namespace }), { items: [{ metadata: { name: 'newer' } }] })
})

directed('a timer counts from the end of a slow barrier', { nodes: 1 }, async ({ hand, audit, create }) => {
  await create(pods, podOf('p', { command: ['sleep', '5'] }, { restartPolicy: 'Never' }))
  await hand.settled()
  const scheduler = hand.supervisor.incarnation('scheduler')
  const report = scheduler.activity.bind(scheduler)
  scheduler.activity = (query) => sleep(hand.context.clock, 1_000).then(() => report(query))
  await audit.check('a slow report', 10_000)
})
