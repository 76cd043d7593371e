/** Work that a timer starts follows from the write that set the deadline, while a bystander keeps touching the same objects. */

import { setMaxListeners } from 'node:events'
import t from 'tap'
import type { Clock } from '../../../src/base/clock.js'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { ownControllerActor } from '../../../src/cluster/sim/own-controller.js'
import { simulate } from '../../../src/cluster/sim/simulation.js'
import {
  configMaps,
  cronJobs,
  daemonSets,
  deployments,
  jobs,
  nodes,
  pods,
  resourceQuotas,
  secrets,
  serviceAccounts,
  statefulSets,
} from '../../../src/kubernetes/client/resources.js'
import { formatExplanation } from '../../../src/kubernetes/why/format.js'
import { podOf, tools } from '../../support/simulated-cluster.js'
import { patch, wait, workloadOf } from './support.js'

setMaxListeners(0)
t.setTimeout(300_000)
const namespace = 'default'
let clock: Clock
/** Deletes a ConfigMap at data.expires, and declares no cause. */
const expirer = {
  watches: configMaps,
  async reconcile(client, { name }, cache) {
    const left = Number(cache.get(configMaps, name, namespace)?.data?.expires) - clock.now()
    if (left > 0) return { requeueAfterMs: left }
    if (left <= 0) await client.delete(configMaps, name, { namespace })
  },
}
const own = [ownControllerActor('expirer', expirer, () => (run) => run())]
const template = { metadata: { annotations: { 'troupe.dev/run-seconds': '1000' } }, spec: podOf('', {}, { restartPolicy: 'Never' }).spec }

const { message } = await simulate({ seed: process.env.TROUPE_SEED ?? '1', turn: nextTurn, nodes: 2, replicas: 1, own }, async (sim) => {
  const given = tools(sim)
  const { client, create, get, remove, settled } = given
  clock = sim.context.clock
  await settled(serviceAccounts, 'default', 'exists', () => true)
  /** Labels and annotates the object until it is gone or `isDone`. */
  async function pester(resource, name, isDone = (_) => false, everySeconds = 0.7) {
    for (let i = 0; i < 150; i++) {
      await wait(given, everySeconds)
      const marks = { bystander: String(Math.round(clock.now())) }
      const object = await patch(given, resource, name, { metadata: { labels: marks, annotations: marks } }).catch(() => undefined)
      if (!object || (await isDone(object))) return
    }
    throw new Error(`nothing happened to ${name}`)
  }
  /** Checks that the chain starts at the write that produced `origin`, and has no echo. */
  async function follows(t, origin, object, field?) {
    const explanation = await sim.why(object, { field })
    const text = formatExplanation(explanation, { all: true })
    const chain = explanation.steps.filter(({ link }) => link !== 'later')
    t.same([chain[0]?.object.resourceVersion, explanation.cut], [origin.metadata.resourceVersion, undefined], object, { text })
    t.notOk(
      chain.some(({ actor }, i) => actor === chain[i + 1]?.actor),
      'no echo',
      { text },
    )
    return text
  }
  const podsOf = async (labelSelector) => (await client.list(pods, { namespace, labelSelector })).items

  await t.test("a Job's deadline and its TTL", async (t) => {
    const job = await create(jobs, { metadata: { name: 'j' }, spec: { activeDeadlineSeconds: 4, ttlSecondsAfterFinished: 4, template } })
    await wait(given, 1)
    await patch(given, jobs, 'j', { spec: { backoffLimit: 9 } })
    const [pod] = await podsOf('job-name=j')
    await pester(jobs, 'j')
    t.match(await follows(t, job, 'job/j'), /activeDeadlineSeconds had passed.*\n.*ttlSecondsAfterFinished had passed/)
    await follows(t, job, `pod/${pod.metadata.name}`)
    await create(jobs, { metadata: { name: 'k' }, spec: { activeDeadlineSeconds: 1, ttlSecondsAfterFinished: 900, template } })
    await pester(jobs, 'k', ({ status }) => status.conditions?.some(({ type }) => type === 'Failed'))
    const shortened = await patch(given, jobs, 'k', { spec: { ttlSecondsAfterFinished: 4 } })
    await pester(jobs, 'k')
    await follows(t, shortened, 'job/k')
  })

  await t.test("a Job's backoff", async (t) => {
    const metadata = { annotations: { 'troupe.dev/run-seconds': '1', 'troupe.dev/exit-code': '1' } }
    const job = await create(jobs, {
      metadata: { name: 'b' },
      spec: { backoffLimit: 1, activeDeadlineSeconds: 99, template: { ...template, metadata } },
    })
    await pester(jobs, 'b', async () => (await podsOf('job-name=b')).length === 2)
    for (const pod of await podsOf('job-name=b')) await follows(t, job, `pod/${pod.metadata.name}`)
  })

  await t.test('a deadline that is moved later or earlier follows the mover', async (t) => {
    for (const [name, first, second] of [
      ['kept', 3],
      ['later', 3, 5],
      ['earlier', 60, 2],
    ]) {
      const expiry = (seconds) => ({ metadata: { name }, data: { expires: String(clock.now() + seconds * 1000) } })
      const created = await create(configMaps, expiry(first))
      await wait(given, 1)
      const origin = second ? await patch(given, configMaps, name, expiry(second)) : created
      await wait(given, 0.2)
      await patch(given, configMaps, name, { data: { other: 'x' } })
      await pester(configMaps, name)
      t.match(await follows(t, origin, `cm/${name}`), '[timer]')
    }
  })

  await t.test('a bootstrap token expires', async (t) => {
    const metadata = { name: 'bootstrap-token-abcdef', namespace: 'kube-system' }
    const stringData = { 'token-id': 'abcdef', expiration: new Date(clock.now() + 4000).toISOString() }
    await create(secrets, { metadata, type: 'bootstrap.kubernetes.io/token', stringData })
    await wait(given, 1)
    await patch(given, secrets, metadata.name, { stringData: { description: 'x' } }, { namespace: metadata.namespace })
    await wait(given, 4)
    const { steps } = await sim.why(`secret/${metadata.name}`, metadata)
    t.same(
      steps.map(({ verb }) => verb),
      ['created', 'deleted'],
    )
  })

  await t.test('minReadySeconds', async (t) => {
    for (const [resource, field] of [
      [deployments, 'availableReplicas'],
      [statefulSets, 'availableReplicas'],
      [daemonSets, 'numberAvailable'],
    ]) {
      const name = resource.resource
      const created = await create(resource, workloadOf(name, { minReadySeconds: 3 }))
      await pester(resource, name, ({ status }) => status[field] > 0)
      t.match(await follows(t, created, `${name}/${name}`, `status.${field}`), 'minReadySeconds had passed')
      await remove(resource, name)
    }
  })

  await t.test('a progress deadline', async (t) => {
    const created = await create(deployments, workloadOf('slow', { progressDeadlineSeconds: 4 }, { image: 'troupe-missing-image' }))
    await pester(deployments, 'slow', ({ status }) => status.conditions.some(({ reason }) => reason === 'ProgressDeadlineExceeded'))
    await follows(t, created, 'deploy/slow', 'status.conditions[Progressing]')
    await remove(deployments, 'slow')
  })

  await t.test('a retry', async (t) => {
    await create(resourceQuotas, { metadata: { name: 'none' }, spec: { hard: { pods: '0' } } })
    await settled(resourceQuotas, 'none', 'counts', ({ status }) => status?.used)
    const created = await create(deployments, workloadOf('refused'))
    await pester(deployments, 'refused', () => true)
    await remove(resourceQuotas, 'none')
    await pester(deployments, 'refused', ({ status }) => status.replicas)
    t.match(await follows(t, created, `pod/${(await podsOf('app=refused'))[0].metadata.name}`), '[retry]')
    await remove(deployments, 'refused')
  })

  await t.test("a pod's deadline in the kubelet", async (t) => {
    const created = await create(pods, podOf('brief', {}, { activeDeadlineSeconds: 3 }))
    await wait(given, 1)
    await patch(given, pods, 'brief', { spec: { tolerations: [...created.spec.tolerations, { key: 'bystander', operator: 'Exists' }] } })
    await pester(pods, 'brief', ({ status }) => status.phase === 'Failed')
    await follows(t, created, 'pod/brief', 'status.phase')
  })

  await t.test('a second attempt to schedule', async (t) => {
    await create(pods, podOf('picky', {}, { nodeSelector: { disk: 'ssd' } }))
    await settled(pods, 'picky', 'is rejected', ({ status }) => status.conditions?.length)
    const labelled = await patch(given, nodes, 'node-1', { metadata: { labels: { disk: 'ssd' } } })
    await pester(pods, 'picky', ({ spec }) => spec.nodeName)
    await follows(t, labelled, 'pod/picky', 'spec.nodeName')
  })

  await t.test('a toleration runs out, also if the controller restarts meanwhile', async (t) => {
    const taint = { key: 'x', effect: 'NoExecute' }
    const tolerations = [
      { ...taint, operator: 'Exists', tolerationSeconds: 4 },
      { key: 'tolerated', operator: 'Exists' },
    ]
    for (const restarts of [false, true]) {
      await create(pods, podOf('p', {}, { nodeName: 'node-1', tolerations }))
      const tainted = await patch(given, nodes, 'node-1', { spec: { taints: [taint] } })
      await wait(given, 1)
      await patch(given, nodes, 'node-1', {
        spec: { taints: [{ key: 'a', effect: 'PreferNoSchedule' }, { ...taint, key: 'tolerated' }, taint] },
      })
      if (restarts) await sim.supervisor.restart('taint-eviction-controller')
      await pester(pods, 'p')
      await follows(t, tainted, 'pod/p')
      await patch(given, nodes, 'node-1', { spec: { taints: null } })
    }
  })

  await t.test('a schedule, missed heartbeats and a deleted node', async (t) => {
    const cronJob = await create(cronJobs, {
      metadata: { name: 'c' },
      spec: { schedule: '* * * * *', jobTemplate: { spec: { template } } },
    })
    await patch(given, cronJobs, 'c', { spec: { failedJobsHistoryLimit: 7 } })
    const tolerations = [{ key: 'node.kubernetes.io/unreachable', operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 3 }]
    await create(pods, podOf('stranded', {}, { nodeName: 'node-2', tolerations, terminationGracePeriodSeconds: 1 }))
    await create(pods, podOf('orphan', {}, { nodeName: 'node-2' }))
    await settled(pods, 'orphan', 'runs', ({ status }) => status.phase === 'Running')
    await sim.supervisor.stopChild('kubelet-node-2')
    await pester(nodes, 'node-2', async () => (await get(pods, 'stranded')).metadata.deletionTimestamp, 2)
    const stranded = await sim.why('pod/stranded')
    t.match(stranded.steps, [{ reason: 'its kubelet had stopped sending heartbeats' }, { verb: 'patched' }, { verb: 'deleted' }])
    t.match(stranded, { stuck: true, blockers: [{ reason: 'Stopping', blockers: [{ reason: 'NodeNotReady' }] }] })
    await remove(nodes, 'node-2')
    await pester(pods, 'orphan', undefined, 5)
    t.match((await sim.why('pod/orphan')).steps, [{ verb: 'deleted', object: { name: 'node-2' } }, { reason: 'its node was gone' }])
    await pester(cronJobs, 'c', ({ status }) => status.active?.length > 1, 5)
    for (const { name } of (await get(cronJobs, 'c')).status.active) await follows(t, cronJob, `job/${name}`)
  })
})
t.equal(message, '')
