/** Conformance tests for in-place Pod resize. Each test is named after the upstream test that it follows. */
import t, { type Test } from 'tap'
import { until } from '../../support/cluster.js'
import { execute, isReady, type Loose, podsPath, type RealPods, shell, startRealPods } from '../../support/real-pods.js'

t.setTimeout(600_000)

const strategicPatch = 'application/strategic-merge-patch+json'
const waits = 'trap "exit 0" TERM; while :; do sleep 1; done'
let count = 0

/** CPU in millicores and memory in MiB, each written as `request` or `request/limit`. */
type Amounts = readonly [cpu: string, memory: string]

function resourcesOf([cpu, memory]: Amounts): Loose {
  const list = (i: number) => {
    const [m, mi] = [cpu.split('/')[i], memory.split('/')[i]]
    return { ...(m && { cpu: `${m}m` }), ...(mi && { memory: `${mi}Mi` }) }
  }
  const [requests, limits] = [list(0), list(1)]
  return { ...(Object.keys(requests).length && { requests }), ...(Object.keys(limits).length && { limits }) }
}

const statusesOf = (pod: Loose): Loose[] => pod.status.containerStatuses ?? []
const conditionOf = (pod: Loose, type: string) => pod.status.conditions.find((one: Loose) => one.type === type)
const isDone = (pod: Loose) => !conditionOf(pod, 'PodResizePending') && !conditionOf(pod, 'PodResizeInProgress')

/** Reads a container's cgroup (v1 or v2) limits: the CPU quota in millicores and memory in MiB. 0 means no limit. */
async function limitsInside(pods: RealPods, name: string, container: string): Promise<string> {
  const script = `cd /sys/fs/cgroup; if [ -e memory.max ]; then
      read quota period < cpu.max; [ $quota = max ] && quota=-1; bytes=$(cat memory.max)
    else quota=$(cat cpu/cpu.cfs_quota_us); bytes=$(cat memory/memory.limit_in_bytes); fi
    [ $bytes = max ] || [ $bytes -gt 1000000000000 ] && bytes=0; [ $quota = -1 ] && quota=0
    echo $((quota / 100)) $((bytes / 1048576))`
  return (await execute(pods, name, ['sh', '-c', script], { container })).stdout.trim()
}

/** Checks that every container has these amounts in the spec, in the status and in its cgroup. */
async function has(t: Test, pods: RealPods, name: string, amounts: readonly Amounts[], restarts = 0): Promise<void> {
  const wanted = amounts.map(resourcesOf)
  const isGiven = (pod: Loose) =>
    isDone(pod) &&
    isReady(pod) &&
    statusesOf(pod).every(({ resources }, i) => JSON.stringify(sorted(resources)) === JSON.stringify(sorted(wanted[i])))
  const pod = await pods.settled(name, `has ${amounts.join(' and ')}`, isGiven)
  for (const [i, status] of statusesOf(pod).entries()) {
    t.same(pod.spec.containers[i].resources, wanted[i])
    t.same(status.allocatedResources, wanted[i].requests)
    t.equal(status.restartCount, restarts)
    const [cpu = 0, memory = 0] = amounts[i]?.map((one) => Number(one.split('/')[1] ?? 0)) ?? []
    // The kernel's minimum CPU quota is 10 millicores.
    t.equal(await limitsInside(pods, name, status.name), `${cpu && Math.max(cpu, 10)} ${memory}`)
  }
}
const sorted = (resources: Loose = {}) =>
  ['requests', 'limits'].map((list) => ['cpu', 'memory'].map((name) => resources[list]?.[name] ?? ''))

async function start(pods: RealPods, amounts: readonly Amounts[], more: Loose = {}): Promise<string> {
  const name = `resized-${++count}`
  const containers = amounts.map((one, i) => shell(waits, { name: `c${i + 1}`, resources: resourcesOf(one), ...more }))
  await pods.create(name, { containers })
  return name
}
const resize = ({ must }: RealPods, name: string, amounts: readonly Amounts[]) => {
  const containers = amounts.map((one, i) => ({ name: `c${i + 1}`, resources: resourcesOf(one) }))
  return must(200, 'PATCH', `${podsPath}/${name}/resize`, { spec: { containers } }, strategicPatch)
}

/** Starts a Pod with the `before` amounts and resizes it to `after`, checking both states. */
async function resizes(t: Test, pods: RealPods, before: readonly Amounts[], after: readonly Amounts[]): Promise<void> {
  const name = await start(pods, before)
  await has(t, pods, name, before)
  await resize(pods, name, after)
  await has(t, pods, name, after)
}

const three: readonly Amounts[] = [
  ['20/20', '20/20'],
  ['22/22', '22/22'],
  ['24/24', '24/24'],
]

const tests: Readonly<Record<string, (t: Test, pods: RealPods) => Promise<void>>> = {
  'In-place Pod Resize, guaranteed pods with multiple containers, net increase': (t, pods) =>
    resizes(t, pods, three, [
      ['25/25', '25/25'],
      ['27/27', '27/27'],
      ['19/19', '19/19'],
    ]),
  'In-place Pod Resize, guaranteed pods with multiple containers, net decrease': (t, pods) =>
    resizes(t, pods, three, [
      ['25/25', '25/25'],
      ['17/17', '17/17'],
      ['19/19', '19/19'],
    ]),
  'In-place Pod Resize, guaranteed pods with multiple containers, various operations': (t, pods) =>
    resizes(t, pods, three, [
      ['25/25', '20/20'],
      ['17/17', '27/27'],
      ['29/29', '29/29'],
    ]),
  'In-place Pod Resize, burtable pod with multiple containers and various operations': (t, pods) =>
    resizes(
      t,
      pods,
      [
        ['20', ''],
        ['', '20'],
        ['20', '20'],
        ['20', ''],
        ['', '20'],
        ['', ''],
      ],
      [
        ['25/35', ''],
        ['', '25/35'],
        ['20', '15'],
        ['15', '15'],
        ['15', '25'],
        ['20', '20/30'],
      ],
    ),
  'In-place Pod Resize, burstable pod resized with equivalents': (t, pods) => resizes(t, pods, [['2/10', '']], [['1/5', '']]),
  'In-place Pod Resize, read and replace endpoints': async (t, pods) => {
    const name = await start(pods, [['20/30', '20/30']])
    await has(t, pods, name, [['20/30', '20/30']])
    const path = `${podsPath}/${name}`
    const read = await pods.must(200, 'GET', `${path}/resize`)
    read.spec.containers[0].resources = resourcesOf(['25/35', '25/35'])
    await pods.must(200, 'PUT', `${path}/resize`, read)
    await has(t, pods, name, [['25/35', '25/35']])
    t.same(await pods.must(200, 'GET', `${path}/resize`), await pods.must(200, 'GET', path))
  },
  'what needs a restart by its policy gets one': async (t, pods) => {
    const resizePolicy = [
      { resourceName: 'cpu', restartPolicy: 'NotRequired' },
      { resourceName: 'memory', restartPolicy: 'RestartContainer' },
    ]
    const name = await start(pods, [['20', '20/30']], { resizePolicy })
    await resize(pods, name, [['25', '20/30']])
    await has(t, pods, name, [['25', '20/30']])
    await resize(pods, name, [['25', '25/35']])
    await has(t, pods, name, [['25', '25/35']], 1)
  },
  'what a node does not have waits, or is told never to come': async (t, pods) => {
    const [{ status }] = (await pods.must(200, 'GET', '/api/v1/nodes')).items
    const cpus = Number(status.allocatable.cpu) * 1000
    const name = await start(pods, [['20', '']])
    const other = await start(pods, [[String(Math.floor(cpus / 2)), '']])
    await has(t, pods, name, [['20', '']])
    await pods.settled(other, 'ready', isReady)
    const pending = (reason: string) =>
      pods.settled(name, reason, (pod) => conditionOf(pod, 'PodResizePending')?.reason === reason && statusesOf(pod)[0]?.resources)
    await resize(pods, name, [[String(cpus + 1), '']])
    t.match(conditionOf(await pending('Infeasible'), 'PodResizePending').message, /enough capacity: cpu, requested: \d+, capacity: \d+$/)
    const much = String(Math.floor(cpus * 0.6))
    await resize(pods, name, [[much, '']])
    const pod = await pending('Deferred')
    t.match(statusesOf(pod)[0], { resources: { requests: { cpu: '20m' } }, allocatedResources: { cpu: '20m' } })
    await pods.remove(other)
    await has(t, pods, name, [[much, '']])
    t.ok(
      await until('it was told of', async () => {
        const { items } = await pods.must(200, 'GET', `/api/v1/namespaces/default/events?fieldSelector=involvedObject.name%3D${name}`)
        const reasons = items.map(({ reason }: Loose) => reason)
        return ['ResizeInfeasible', 'ResizeDeferred', 'ResizeStarted', 'ResizeCompleted'].every((reason) => reasons.includes(reason))
      }),
    )
  },
}

t.test('in-place Pod resize', async (t) => {
  // Disable the admission check, so that the kubelet is the one to report an infeasible resize.
  const pods = await startRealPods(t, 1, { kubeApiServer: { 'disable-admission-plugins': 'PodResizeValidator' } })
  const name = await start(pods, [['', '20/30']])
  await pods.settled(name, 'ready', isReady)
  await resize(pods, name, [['', '20/31']])
  const pod = await pods.settled(name, 'judged', (one) =>
    isDone(one) ? statusesOf(one)[0]?.resources.limits.memory === '31Mi' : conditionOf(one, 'PodResizePending'),
  )
  if (conditionOf(pod, 'PodResizePending')) {
    t.match(conditionOf(pod, 'PodResizePending'), { reason: 'Infeasible', message: 'In-place pod resize is not supported on this node' })
    return
  }
  for (const [title, run] of Object.entries(tests)) await t.test(title, (t) => run(t, pods))
})
