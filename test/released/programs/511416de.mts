/** A program that compiles against commit 511416de, the release 0.3.0. */
import * as troupe from 'troupe'
import * as actors from 'troupe/actors'
import * as hunting from 'troupe/hunt'
import * as sim from 'troupe/sim'

declare const use: <T>(value: T) => void
declare const signal: AbortSignal

// Stand-ins
const response: troupe.StandInResponse = { method: 'GET', path: '/*', status: 200, headers: { a: 'b' }, body: { up: true } }
const standIns: troupe.StandIn[] = [
  { name: 'api', namespace: 'shop', pod: 'db-*', container: 'db', image: 'db:*', ports: [80], http: [response] },
  { name: 'server', ports: [81], command: ['serve', '{port}'], fresh: true, startSeconds: 5 },
  { name: 'mock', ports: [82], hostPort: 8080 },
  { name: 'version', exec: '* --version', reply: '1', stderr: '', exitCode: 0 },
]
const cluster = await troupe.createCluster({ runtime: 'sim', kubernetesVersion: '1.37', standIns })
use<troupe.ClusterOptions>({ standIns: 'stand-ins.yaml' })

// Test controls
const settled: troupe.Settled = await cluster.settled({ signal, timeoutMs: 1000 })
use<[string, readonly troupe.PendingTimer[]]>([settled.resourceVersion, settled.timers])
for (const { actor, what, inMs } of settled.timers) use<[string, string, number]>([actor, what, inMs])
use((other: troupe.ConnectedCluster | sim.ScenarioContext): Promise<troupe.Settled> => other.settled())
use(({ actor, what }: troupe.BusyActor): string[] => [actor, what])
use(({ object, change, fields, writers }: troupe.ResetDifference): string[] => [object, change, ...fields, ...writers])
const finish: troupe.FinishOptions = { namespace: 'shop', message: 'done', signal, timeoutMs: 1000 }
await cluster.pods.finish('pod/a', finish)
await cluster.pods.crash('pod/a', { message: 'out of disk' })

// Chaos
const selector = { namespaces: 'shop', role: { command: ['ctl', 'role'], container: 'db', output: 'primary', timeout: '2s' } } as const
const faults: troupe.FaultInput[] = [
  { type: 'apply', manifests: 'next.yaml', namespace: 'shop', timeout: '1m' },
  { type: 'rolling-restart', workload: 'deployment/web' },
  { type: 'scale', workload: 'deployment/web', replicas: 3, restore: true },
  { type: 'drain', zones: 'a', force: true, deleteEmptyDirData: true, hold: '1s' },
  { type: 'command', command: ['ctl', 'failover'] },
  { type: 'command', command: ['ctl', 'failover'], pod: { namespace: 'shop', labels: { app: 'db' }, container: 'db' } },
  { type: 'pod-pause', selector },
  { type: 'pod-split', selector: { namespaces: 'shop' }, shape: 'bridge', around: selector },
  { type: 'pod-file-truncate', selector, volume: 'data', path: '*.log', bytes: 8 },
  { type: 'pod-file-bitflip', selector, path: '*.log', bits: 2 },
]
const plan: troupe.PlanInput = {
  name: 'a',
  duration: '5s',
  observe: '1s',
  syncVolumes: false,
  steps: faults.map((fault) => ({ at: 0, fault })),
}
const { candidates, skipped } = await cluster.chaos.searchPlans(plan, { faults: ['pod-kill'], namespaces: ['shop'] })
use<[boolean, ...string[]]>([candidates[0].required, candidates[0].title, ...skipped])
const chaos = await cluster.chaos.run(candidates[0].plan).result
use<[number?, boolean?]>([chaos.plan.observeMs, chaos.plan.syncVolumes])
for (const { status, kind, message, subject, symptom } of chaos.statements ?? [])
  use<['failed' | 'checked' | 'not-checked', string, string, string?, string?]>([status, kind, message, subject, symptom])
if (chaos.observation) {
  const { observedMs, periodMs, quietMs, lastChange } = chaos.observation
  use<[number, number, number, string?]>([observedMs, periodMs, quietMs, lastChange])
}
for (const { loss } of chaos.clients ?? [])
  if (loss) use<[boolean | undefined, ...number[]]>([loss.atLeast, loss.acknowledged, loss.lost, ...loss.lines])
for (const { writes = [], outages, samples } of chaos.application?.sources ?? []) {
  use<number[]>(writes.flatMap(({ acknowledged, lost }) => [acknowledged, lost]))
  use<[number?, number?, boolean?]>([outages[0].evidentMs, samples[0].line, samples[0].wrong])
}

// Hunt
const harms: hunting.Harm[] = ['data-loss', 'outage', 'leak', 'misconfiguration', 'unrepaired-edit', 'no-effect']
const hunted = await hunting.hunt({
  command: ['bin/manager'],
  failOn: harms[0],
  cluster: { standIns },
  onProgress: ({ notice, step }) => use<[string?, string?]>([notice, step]),
})
for (const { harm, isBelowThreshold, aliases = [], partIds = [] } of hunted.findings)
  use<[string[], hunting.Harm?, boolean?]>([[...aliases, ...partIds], harm, isBelowThreshold])
use(({ isTolerated }: hunting.PointResult, { cause }: hunting.Failure): [boolean?, string?] => [isTolerated, cause])
use(({ kind, status, subject }: hunting.TimelineEntry): [boolean, number?, string?] => [kind === 'request', status, subject])

// Manifests
const source: sim.ManifestSource = 'k8s/'
const entry: sim.AcceptedManifestFinding = { id: 'drain-blocked/default/poddisruptionbudget/web', reason: 'Moved by hand' }
const options: sim.CheckManifestsOptions = {
  seed: '1',
  seeds: 2,
  steps: ['drain'],
  shrink: false,
  namespace: 'shop',
  kubernetesVersion: '1.37',
  chart: './chart',
  values: ['production.yaml'],
  set: ['replicas=2'],
  release: 'shop',
  upgradeTo: source,
  accepted: [entry],
  signal,
  onProgress: (message) => use<string>(message),
}
const result: sim.ManifestResult = await sim.checkManifests([], options)
use<['passed' | 'failed' | 'inconclusive', number, number, string?]>([result.outcome, result.nodes, result.zones, result.troupeVersion])
use<string[]>([...result.assumed, ...result.checked, ...result.notChecked, ...result.seeds, ...result.workloads])
for (const { id, reason, status, gap } of result.accepted ?? [])
  use<[string, string, 'found' | 'stale' | 'untested', string?]>([id, reason, status, gap])
for (const finding of [...result.findings, ...result.notes]) {
  const { id, rule, field, message, remedy, object, seeds, workloads, story, accepted, why }: sim.ManifestFinding = finding
  use<string[]>([id, field, message, remedy, object.kind, object.namespace, object.name, ...seeds, ...workloads])
  use<sim.ManifestRule[]>([rule, 'drain-blocked', 'rollout-outage'])
  use<[number, string, string?, troupe.Explanation?]>([story[0].atMs, story[0].text, accepted, why])
  const { file, line, renderedBy }: sim.SourceLocation = finding.location
  use<[string, number?, string?]>([file, line, renderedBy])
  const { seed, nodes, pods, phases }: sim.PodTimeline = result.timelines[finding.timeline]
  use<string[]>([seed, nodes[0].zone, pods[0].node, pods[0].workload])
  for (const { name, states } of [...nodes, ...pods]) use<[string, number, string]>([name, states[0].atMs, states[0].state])
  for (const { title, fromMs, toMs } of phases) use<[string, number, number]>([title, fromMs, toMs])
  await sim.checkManifests(source, { ...finding.replay, accepted: 'accepted.yaml' })
}
const report: sim.ManifestReportOptions = { replayHint: 'Pipe it again', replayOf: ({ replay }) => replay.seed }
use<string[]>([sim.manifestReportText(result, report), sim.manifestReportHtml(result), sim.manifestReportJunit(result)])

// The simulator and own actors
use(({ escapes = [] }: sim.RunResult, { fatal }: sim.Crash): [readonly string[], boolean?] => [escapes, fatal])
class Counter {
  #count = 0
  add(amount: number): number {
    this.#count += amount
    return this.#count
  }
}
const counter = () => new Counter()
actors.defineSystem({
  root: actors.supervisor({ counter: actors.worker(counter) }),
  async scenario(system) {
    use<number>(await system.actor<typeof counter>('counter').call('add', 1))
    // @ts-expect-error The amount must be a number.
    system.actor<typeof counter>('counter').cast('add', '1')
  },
})

// Objects with declared types, whose results had none
interface Site {
  apiVersion: 'example.com/v1'
  kind: 'Site'
  metadata: { name: string }
  spec: { html: string; replicas?: number; routes: { path: string; weight?: number }[] }
  status?: { visits: number }
}
interface SiteList {
  apiVersion: string
  kind: 'SiteList'
  metadata: object
  items: Site[]
}
declare const site: Site
declare const siteList: SiteList
declare const patchOptions: troupe.PatchOptions
const { client } = cluster
const read = await client.get(site)
use<[number, string, string?]>([read.status.visits, read.spec.undeclared, read.metadata.uid])
read.spec.replicas++
read.status = { other: true }
use<troupe.Unstructured[]>([read, await client.update(read), await client.patch(site, {}, patchOptions), ...(await cluster.apply(site))])
use<boolean>((await client.patch(site, {}, { subresource: 'scale' })).kind === 'Scale')
use<boolean>((await cluster.apply(siteList))[1].kind === 'Site')
use<Site[]>([await client.get<Site>(site), await client.get<Site, string>('site/a'), await client.patch<Site, Site>(site, {})])
use<Site[]>([read as Site, ...((await cluster.apply([site])) as Site[])])
const applied = await cluster.apply([site, { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' } }])
use<string[]>([applied[1].data.key, applied[2].kind, ...applied.map(({ spec }) => spec.html)])
const toDelete = await cluster.apply(site)
toDelete.push(...(await cluster.apply('more.yaml')))
let latest = await cluster.apply([{ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' } }])
latest = await cluster.apply('more.yaml')
use((await cluster.apply([])).concat(latest).map(({ spec }) => spec))
use((await cluster.apply(JSON.parse('{}'))).map(({ spec }) => spec))
use((await Promise.resolve('a.yaml').then(cluster.apply))[0].spec)
use((all: Awaited<ReturnType<troupe.Cluster['apply']>>): string => all[0].spec.html)
use<troupe.Cluster['apply']>((source: troupe.ManifestSource) => cluster.apply(source))
use<troupe.Cluster['apply']>((source, options) => cluster.apply(source, options))
use<troupe.ClusterClient['get']>((ref, options) => client.get(ref, options))
use<troupe.ClusterClient['patch']>((ref, patch, options) => client.patch(ref, patch, options))
use(<T extends object>(object: T): Promise<troupe.Unstructured[]> => cluster.apply(object))
use(async <T extends Site>(object: T) => [(await cluster.apply(object))[0].status.visits, (await client.get(object)).metadata.uid])
use(async <T extends Site>(object: T): Promise<number> => (await client.get(object)).status.visits)
use(<T extends Site>(object: T): Promise<troupe.Unstructured> => client.patch(object, {}))
use(<T extends troupe.ObjectModel>(object: T): Promise<troupe.ObjectOf<T>> => client.get(object))
use(<Ref extends troupe.ObjectRef>(ref: Ref): Promise<troupe.ObjectOf<Ref>> => client.get(ref))
delete read.spec.replicas
delete (await client.get(await client.create(site))).spec.replicas
read.spec.routes = [{ path: '/' }, ...site.spec.routes]
read.spec.replicas = undefined

// A test double of a scenario's context
type Context = sim.ScenarioContext['context']
declare const values: Pick<Context, 'self' | 'clock' | 'random' | 'ids' | 'log' | 'metrics' | 'signal' | 'actor'>
const double: Context = { ...values, running: () => [], monitor: () => ({ cancel() {} }), spawn() {}, crash() {} }
use<Context>({ ...double, faults: { of: () => [], onChange: () => ({ cancel() {} }), hit() {} } })
use((own: sim.OwnScenario, real: sim.ScenarioContext) => own.run?.({ ...real, context: double }))
use((behaviour: Parameters<sim.ScenarioContext['join']>[1]) => behaviour.init(double, undefined, undefined))

// A variable that holds the result for a typed object takes any other result.
let reused = await client.get(site)
reused = await client.get('site/home')
reused = await client.patch('configmap/a', {})
reused = await client.patch(siteList, {})
reused = await client.create({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' } })
reused = await cluster.waitFor('deployment/web', 'Available')
reused = await cluster.waitFor('site/home', (one) => one.status.undeclared === 1)
;[reused] = await cluster.apply('site.yaml')
let maybe = reused.spec.replicas ? reused : undefined
maybe = await client.get('site/home')
let several = [reused, maybe]
several = await client.list('sites')
let typedItems = await cluster.apply([site, site])
typedItems = await cluster.apply('more.yaml')
let typedItem = await cluster.apply(site)
typedItem = await cluster.apply('more.yaml')
use([several, typedItems, typedItem])
reused.spec.routes.push({ weight: 1 })
