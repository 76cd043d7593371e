/** When a simulated run ends: late harm and slow cycles must not pass, and periodic or slow healthy work must not fail. */
import t from 'tap'
import { configMaps, nodes, pods, resourceType, simulate, sleep } from '../../../src/library/sim.js'

const timeout = 600_000
t.setTimeout(timeout)
const plan = { name: 'calm', duration: '100ms', steps: [] }
const namespace = 'default'
const labels = { app: 'web' }
const object = (apiVersion: string, kind: string, spec?: object) => ({ apiVersion, kind, metadata: { name: 'web' }, spec })
const template = (pod = {}, annotations = {}) => ({
  metadata: { labels, annotations },
  spec: { containers: [{ name: 'c', image: 'web' }], ...pod },
})
const workload = (kind: string, spec = {}, pod = {}) =>
  object('apps/v1', kind, { selector: { matchLabels: labels }, template: template(pod), ...spec })
const jobSpec = (code: string) => ({
  backoffLimit: 3,
  template: template({ restartPolicy: 'Never' }, { 'troupe.dev/run-seconds': '5', 'troupe.dev/exit-code': code }),
})
const applying =
  (...objects) =>
  async (sim) => {
    for (const one of objects) {
      await sim.client.apply(resourceType(one.apiVersion, `${one.kind.toLowerCase()}s`, one.kind), one, { namespace, fieldManager: 'me' })
      await sim.settled()
    }
  }
const cluster = (...objects) => ({ topology: 'cluster', run: applying(...objects) })
const tainted = (pod: object) => ({
  topology: 'cluster',
  async run(sim) {
    await sim.until('it is tainted', () =>
      sim.client.patch(nodes, 'node-1', 'merge', { spec: { taints: [{ key: 'x', effect: 'NoExecute' }] } }),
    )
    await applying(workload('Deployment', {}, pod))(sim)
  },
})
const tolerating = (tolerationSeconds: number) =>
  tainted({ tolerations: [{ key: 'x', operator: 'Exists', effect: 'NoExecute', tolerationSeconds }] })
const huge = { containers: [{ name: 'c', image: 'web', resources: { requests: { cpu: '9999' } } }] }
const stuck = (kind: string, spec = {}) => cluster(workload(kind, spec), workload(kind, spec, huge))
const slow = (kind: string, spec: object) => cluster(workload(kind, spec), workload(kind, spec, { hostname: 'new' }))

/** A controller that acts once in each period. */
function every(seconds: number, act: (client, round: number) => unknown, ...objects) {
  let round = 0
  const reconcile = async (client, { name }) => {
    if (name !== 'web') return undefined
    if (round++ > 0) await act(client, round - 1)
    return { requeueAfterMs: seconds * 1000 }
  }
  const run = applying(...objects, object('v1', 'ConfigMap'))
  return { topology: objects.length > 0 ? 'cluster' : 'api', controllers: { mine: { watches: configMaps, reconcile } }, run }
}
const write = (client, value: unknown) =>
  client.apply(
    configMaps,
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'out' }, data: { value: String(value) } },
    { namespace, fieldManager: 'me' },
  )
const flip = (client, round: number) => write(client, round % 2)
const harmAt = (seconds: number, at: number) => ({
  ...every(seconds, (client, round) => round === at && write(client, 'harm')),
  finally: (objects) => objects.flatMap(({ data }) => data?.value ?? []),
})
async function deletePods(client) {
  for (const { metadata } of (await client.list(pods, { namespace })).items) await client.delete(pods, metadata.name, { namespace })
}
const late = [{ objects: ['it'], message: 'is late' }]
const dueAt = (ms: number) => [{ name: 'Mine', begin: () => ({ tick: ({ timeMs }) => (timeMs > ms ? late : []), pending: () => late }) }]
const autoscaler = object('autoscaling/v2', 'HorizontalPodAutoscaler', {
  scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' },
  maxReplicas: 3,
})
const surge = { updateStrategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } } }
const noTimer = /^(?!.*timer)/s

/** Each has a scenario, its outcome, what it must report, and the range of virtual seconds in which it must end. */
const cases: Record<string, readonly [object, string, RegExp, number, number]> = {
  'nothing pending': [cluster(workload('Deployment')), 'passed', noTimer, 3, 6],
  'a pending rule': [{ run: applying(), invariants: dueAt(400_000) }, 'failed', /Mine: it: is late/, 400, 402],
  'a violation during the workload': [
    { run: ({ context }) => sleep(context.clock, 600_000), invariants: dueAt(2000) },
    'failed',
    /Mine/,
    2,
    4,
  ],
  'harm after a requeue': [harmAt(60, 1), 'failed', /Finally.*harm/, 60, 500],
  'harm after many polls': [harmAt(10, 30), 'failed', /Finally.*harm/, 300, 750],
  'harm beyond the limit': [harmAt(3600, 1), 'passed', /due after the run's time limit \(mine: reconciling default\/web/, 3, 6],
  'a reconcile that blocks later': [every(60, () => new Promise(() => {})), 'inconclusive', /unfinished.*mine/, 60, 100],
  'a requeue that changes nothing': [every(30, (client) => write(client, 1)), 'passed', /periodic work \(mine/, 300, 450],
  'a timestamp as a heartbeat': [
    every(30, (client, round) => write(client, new Date(round * 1000).toISOString())),
    'passed',
    /periodic/,
    300,
    450,
  ],
  'a few flips': [every(20, (client, round) => round < 8 && flip(client, round)), 'passed', /periodic/, 400, 600],
  'a flip every 20 s': [every(20, flip), 'failed', /idle: ConfigMap default\/out keeps changing/, 100, 500],
  'a masked flip': [{ ...every(20, flip), mask: { paths: ['data.value'] } }, 'passed', /periodic/, 300, 450],
  'a fast counter': [every(1, write), 'failed', /still writing/, 120, 130],
  'a slow counter': [every(400, write), 'inconclusive', /still changing.*ConfigMap default\/out/, 800, 1210],
  'a stuck Deployment': [stuck('Deployment'), 'failed', /Converges: Deployment/, 120, 130],
  'a stuck StatefulSet': [stuck('StatefulSet'), 'failed', /Converges: StatefulSet/, 120, 130],
  'a stuck DaemonSet': [stuck('DaemonSet', surge), 'failed', /Converges: DaemonSet.*0 updated/, 120, 130],
  'a slow Deployment': [slow('Deployment', { replicas: 2, minReadySeconds: 130 }), 'passed', noTimer, 130, 450],
  'a slow StatefulSet': [slow('StatefulSet', { replicas: 4, minReadySeconds: 60 }), 'passed', noTimer, 240, 500],
  'a taint against nodeName': [tainted({ nodeName: 'node-1' }), 'failed', /NoPodChurn: ReplicaSet.*Deployment default\/web/, 0, 3],
  'a toleration of 10 s': [tolerating(10), 'failed', /NoPodChurn/, 30, 60],
  'a toleration of 300 s': [tolerating(300), 'failed', /NoPodChurn/, 890, 910],
  'pods deleted every 300 s': [every(300, deletePods, workload('Deployment')), 'failed', /web.* keeps changing/, 900, 1210],
  "a Job's backoff": [cluster(object('batch/v1', 'Job', jobSpec('1'))), 'passed', noTimer, 70, 120],
  'a CronJob': [
    cluster(object('batch/v1', 'CronJob', { schedule: '* * * * *', jobTemplate: { spec: jobSpec('0') } })),
    'passed',
    /periodic/,
    120,
    450,
  ],
  'an idle autoscaler': [cluster(workload('Deployment'), autoscaler), 'passed', /periodic/, 300, 500],
}

for (const [name, [scenario, outcome, says, from, to]] of Object.entries(cases))
  t.test(name, { timeout }, async (t) => {
    const result = await simulate({ replicas: 1, ...scenario }, { plan })
    const report = [result.message, ...result.notChecked].join('\n')
    t.match({ outcome: result.outcome, report }, { outcome, report: says })
    t.ok(result.virtualMs >= from * 1000 && result.virtualMs <= to * 1000, `it ends after ${result.virtualMs} ms`)
  })
