/**
 * Conformance tests for scheduling, preemption and taint eviction, on two nodes. Each test is named after the upstream test that it
 * follows.
 */
import t, { type Test } from 'tap'
import { nodes, pods, replicaSets, resourceType } from '../../../src/kubernetes/client/resources.js'
import type { Loose } from '../../support/resource-harness.js'
import { playTests, podOf, type Tools } from '../../support/simulated-cluster.js'
import { collect, update } from './api-operations.js'
import { isReady } from './common.js'

t.setTimeout(120_000)

const namespace = 'default'
const priorityClasses = resourceType('scheduling.k8s.io/v1', 'priorityclasses', 'PriorityClass', false)
const hostname = 'kubernetes.io/hostname'
/** An extended resource that only these tests use. */
const foo = 'scheduling.k8s.io/foo'
const asking = (amount: string) => ({ resources: { requests: { [foo]: amount }, limits: { [foo]: amount } } })
const nodeNames = async ({ client }: Tools): Promise<string[]> => (await client.list(nodes)).items.map(({ metadata }) => metadata.name)
const ready = (pod: Loose): boolean => isReady(pod as never)
const unschedulable = ({ status }: Loose): boolean =>
  (status.conditions ?? []).some((one: Loose) => one.type === 'PodScheduled' && one.status === 'False' && one.reason === 'Unschedulable')

async function run({ create, settled }: Tools, pod: Loose): Promise<Loose> {
  await create(pods, pod)
  return settled(pods, pod.metadata.name, 'ready', ready)
}

async function clear({ client, hand }: Tools): Promise<void> {
  await client.deleteCollection(pods, { namespace })
  await hand.until('all Pods are gone', async () => (await client.list(pods, { namespace })).items.length === 0)
}

/** Sets every node's capacity for the extended resource. `null` removes the resource. */
async function offer({ client }: Tools, amount: string | null): Promise<void> {
  for (const { metadata } of (await client.list(nodes)).items)
    await client.patch(
      nodes,
      metadata.name,
      'strategic',
      { status: { capacity: { [foo]: amount }, allocatable: { [foo]: amount } } },
      { subresource: 'status' },
    )
}

/**
 * Fills two thirds of one node with a low-priority Pod, and of the other with a medium-priority Pod. Checks that a new Pod with the spec
 * fields `comes` preempts only the low-priority Pod.
 */
async function checkPreemption(t: Test, given: Tools, comes: Loose, inNamespace = namespace): Promise<void> {
  const { client, create, get, remove, hand, gone } = given
  await offer(given, '3')
  for (const [name, value] of [
    ['low', 1],
    ['medium', 100],
    ['high', 1000],
  ] as const)
    await create(priorityClasses, { metadata: { name }, value })
  const names = await nodeNames(given)
  for (const [i, priorityClassName] of ['low', 'medium'].entries())
    await run(given, podOf(`victim-${i}`, asking('2'), { priorityClassName, nodeSelector: { [hostname]: names[i] } }))
  await create(pods, { ...podOf('preemptor', asking('2'), comes), metadata: { name: 'preemptor', namespace: inNamespace } })
  await hand.until('it runs', async () => ready(await client.get(pods, 'preemptor', { namespace: inNamespace })))
  t.equal((await client.get(pods, 'preemptor', { namespace: inNamespace })).spec?.nodeName, names[0])
  await gone(pods, 'victim-0')
  t.notOk((await get(pods, 'victim-1')).metadata.deletionTimestamp)
  await client.delete(pods, 'preemptor', { namespace: inNamespace })
  await clear(given)
  for (const name of ['low', 'medium', 'high']) await remove(priorityClasses, name)
  await offer(given, null)
}

const taint = { key: 'kubernetes.io/e2e-evict-taint-key', value: 'evictTaintVal', effect: 'NoExecute' }
const tolerating = (tolerationSeconds: number) => ({ tolerations: [{ ...taint, operator: 'Equal', tolerationSeconds }] })
const withTaints = (given: Tools, name: string, taints: Loose[]) => update(given, nodes, name, ({ spec }) => void (spec.taints = taints))

t.test('scheduling', async (t) => {
  await playTests(
    t,
    'conformance/scheduling',
    {
      'Conformance tests minimum number of nodes.': async (t, { client, hand }) => {
        const usable = async () => (await client.list(nodes)).items.filter(({ spec }) => !spec?.taints?.length && !spec?.unschedulable)
        await t.resolves(hand.until('two nodes have lost their not-ready taint', async () => (await usable()).length >= 2))
      },
      'Scheduler, resource limits': async (t, given) => {
        const [first = ''] = await nodeNames(given)
        const fitting = (name: string, cpu: number) =>
          podOf(name, { resources: { requests: { cpu: `${cpu}m` }, limits: { cpu: `${cpu}m` } } }, { nodeSelector: { [hostname]: first } })
        const { allocatable } = (await given.get(nodes, first)).status
        const free = Number(allocatable.cpu) * 1000
        await run(given, fitting('filler', free * 0.7))
        await given.create(pods, fitting('additional', free * 0.5))
        const { status } = await given.settled(pods, 'additional', 'unschedulable', unschedulable)
        t.match(status.conditions, [{ message: /Insufficient cpu/ }])
        await clear(given)
      },
      'Scheduler, node selector matching': async (t, given) => {
        const [, second = ''] = await nodeNames(given)
        await given.client.patch(nodes, second, 'merge', { metadata: { labels: { e2e: '42' } } })
        const { spec } = await run(given, podOf('matching', {}, { nodeSelector: { e2e: '42' } }))
        t.equal(spec.nodeName, second)
        await given.client.patch(nodes, second, 'merge', { metadata: { labels: { e2e: null } } })
        await clear(given)
      },
      'Scheduler, node selector not matching': async (t, given) => {
        await given.create(pods, podOf('restricted', {}, { nodeSelector: { label: 'nonempty' } }))
        const { spec, status } = await given.settled(pods, 'restricted', 'unschedulable', unschedulable)
        t.notOk(spec.nodeName)
        t.match(status.conditions, [{ message: /didn't match Pod's node affinity\/selector/ }])
        await clear(given)
      },
      'Scheduling, HostPort and Protocol match, HostIPs different but one is default HostIP (0.0.0.0)': async (t, given) => {
        const [first = ''] = await nodeNames(given)
        const at = (name: string, hostIP?: string) =>
          podOf(name, { ports: [{ containerPort: 80, hostPort: 54322, protocol: 'TCP', hostIP }] }, { nodeSelector: { [hostname]: first } })
        await run(given, at('everywhere'))
        await given.create(pods, at('somewhere', '127.0.0.1'))
        const { spec, status } = await given.settled(pods, 'somewhere', 'unschedulable', unschedulable)
        t.notOk(spec.nodeName)
        t.match(status.conditions, [{ message: /didn't have free ports for the requested pod ports/ }])
        await clear(given)
      },

      'Scheduler, Basic Preemption': (t, given) => checkPreemption(t, given, { priorityClassName: 'high' }),
      'Scheduler, Preemption for critical pod': (t, given) =>
        checkPreemption(t, given, { priorityClassName: 'system-cluster-critical' }, 'kube-system'),
      'Verify the DisruptionTarget condition is added to the preempted pod': async (t, given) => {
        const [first = ''] = await nodeNames(given)
        await offer(given, '1')
        await given.create(priorityClasses, { metadata: { name: 'high' }, value: 1000 })
        const whole = (name: string, spec: Loose = {}) => podOf(name, asking('1'), { nodeSelector: { [hostname]: first }, ...spec })
        await run(given, { ...whole('victim'), metadata: { name: 'victim', finalizers: ['example.com/test-finalizer'] } })
        await given.create(pods, whole('preemptor', { priorityClassName: 'high' }))
        const { metadata, status } = await given.settled(pods, 'victim', 'preempted', ({ metadata }) => Boolean(metadata.deletionTimestamp))
        t.match(
          status.conditions.find(({ type }: Loose) => type === 'DisruptionTarget'),
          { status: 'True', reason: 'PreemptionByScheduler' },
        )
        t.same(metadata.finalizers, ['example.com/test-finalizer'])
        await update(given, pods, 'victim', (one) => void (one.metadata.finalizers = []))
        await given.gone(pods, 'victim')
        await given.settled(pods, 'preemptor', 'ready', ready)
        await clear(given)
        await given.remove(priorityClasses, 'high')
      },
      'Pod preemption verification': async (t, given) => {
        const { client, create, remove, hand, settled } = given
        const [first = ''] = await nodeNames(given)
        await offer(given, '1000')
        for (const value of [1, 2, 3, 4]) await create(priorityClasses, { metadata: { name: `p${value}` }, value })
        const { resourceVersion } = await client.list(pods, { namespace })
        const seen = collect(given, await client.watch(pods, { namespace, resourceVersion }))
        const made = () =>
          [1, 2, 3].map((i) => seen.filter(({ type, object }) => type === 'ADDED' && object.metadata.name.startsWith(`rs${i}-`)).length)
        const asked = (i: number, amount: string) =>
          podOf('', asking(amount), { priorityClassName: `p${i}`, nodeSelector: { [hostname]: first } }).spec
        for (const [i, amount] of [
          [1, '200'],
          [2, '300'],
          [3, '450'],
        ] as const) {
          const labels = { name: `rs${i}` }
          await create(replicaSets, {
            metadata: labels,
            spec: { replicas: 1, selector: { matchLabels: labels }, template: { metadata: { labels }, spec: asked(i, amount) } },
          })
          await settled(replicaSets, `rs${i}`, 'available', ({ status }) => status.availableReplicas === 1)
        }
        await create(pods, { metadata: { name: 'preemptor' }, spec: asked(4, '500') })
        await settled(pods, 'preemptor', 'ready', ready)
        // The Pods of rs1 and rs2 are each preempted once. The Pod of rs3 has the highest priority of the three and stays.
        await hand.until('replaced', async () => `${made()}` === '2,2,1')
        await given.settled(replicaSets, 'rs1', 'left without a place', ({ status }) => !status.availableReplicas)
        t.same(made(), [2, 2, 1])
        for (const i of [1, 2, 3]) await remove(replicaSets, `rs${i}`)
        await clear(given)
        for (const i of [1, 2, 3, 4]) await remove(priorityClasses, `p${i}`)
        await offer(given, null)
      },

      'Pod Eviction, Toleration limits': async (t, given) => {
        const { hand, gone } = given
        const { nodeName } = (await run(given, podOf('short', {}, tolerating(5)))).spec
        await run(given, podOf('long', {}, { ...tolerating(25), nodeSelector: { [hostname]: nodeName } }))
        const begun = hand.context.clock.monotonic()
        await withTaints(given, nodeName, [taint])
        const lasted: number[] = []
        for (const name of ['short', 'long']) {
          await gone(pods, name)
          lasted.push(Math.floor((hand.context.clock.monotonic() - begun) / 5_000))
        }
        t.same(lasted, [1, 5], 'each Pod is evicted after its tolerationSeconds')
        await withTaints(given, nodeName, [])
      },
      'Taint, Pod Eviction on taint removal': async (t, given) => {
        const { clock } = given.hand.context
        const { nodeName } = (await run(given, podOf('saved', {}, tolerating(150)))).spec
        const wait = (ms: number) => new Promise<void>((resolve) => void clock.after(ms, resolve))
        await withTaints(given, nodeName, [taint])
        await wait(75_000)
        await withTaints(given, nodeName, [])
        await wait(290_000)
        t.notOk((await given.get(pods, 'saved')).metadata.deletionTimestamp)
        await clear(given)
      },
    },
    2,
  )
})
