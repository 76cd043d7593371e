/** A program that compiles against commit bb0764e. */
import { after } from 'node:test'
import * as troupe from 'troupe'
import * as sim from 'troupe/sim'

declare const use: <T>(value: T) => void
declare const signal: AbortSignal
declare const parsed: unknown

interface Options extends troupe.ClusterOptions {
  team: string
}
const options: Options = {
  team: 'a',
  name: 'a',
  nodes: 1,
  runtime: 'auto',
  replicas: 3,
  host: '127.0.0.1',
  port: 0,
  apiServers: 2,
  etcdPort: 0,
  store: { etcd: { endpoints: [], ca: '', certificate: '', key: '', prefix: '' } },
  dataDir: 'data',
  kubeconfig: 'config',
  seed: '1',
  signal,
  hangMs: 1,
  spares: 0,
  processes: ['scheduler'],
  raftProfile: 'fast',
  chaos: true,
  onLog: ({ at, level, actor, message }) => use<[number, ...string[]]>([at, level, actor, message]),
}
await using cluster = await troupe.createCluster(options, ({ done, of }) => use(done / of))
use<string[]>([
  cluster.name,
  cluster.server,
  ...cluster.servers,
  cluster.kubeconfig,
  cluster.kubeconfigPath,
  cluster.dataDir,
  cluster.state,
])
const names = (await cluster.actors()).map(({ name }) => name)
for await (const event of cluster.events) use<string>(event.type)
use<troupe.TraceRecording>(cluster.trace())
if (parsed instanceof troupe.CodedError) use<string>(parsed.code)

use<Promise<void>>(cluster.kill('scheduler'))
use<Promise<void>[]>(names.map((name) => cluster.kill(name)))
use(async (): Promise<void> => await cluster.kill('scheduler'))
use<((name: string) => Promise<void>)[]>([cluster.kill, cluster.restart])
after(cluster.stop)
use<(signal: NodeJS.Signals) => void>(cluster.stop)
await cluster.restart('scheduler').then(cluster.stop)

const run = cluster.chaos.run(parsed, { signal })
for await (const event of run) use<troupe.ChaosEvent>(event)
use<troupe.ChaosResult>(await run.result)
use<number>(await cluster.chaos.heal((await cluster.chaos.inject(parsed)).id))
await cluster.chaos.install()

await using store = await troupe.createStore({ replicas: 1, etcdPort: 0 })
use<Promise<void>[]>([store.kill('store-0'), store.stop()])

const reconcile: sim.Reconcile = async (client, { name, namespace }, cache) => {
  if (cache.get(sim.configMaps, name, namespace)) await client.delete(sim.secrets, name, { namespace })
  return { requeueAfterMs: cache.list(sim.pods, { labels: { a: 'b' } }).length }
}
const scenario = {
  name: 'a',
  cast: 'cluster',
  nodes: 1,
  replicas: 3,
  faultsMs: 1,
  mask: { kinds: [], paths: [] },
  controllers: { copier: { watches: sim.configMaps, owns: [sim.secrets], reads: [sim.pods], reconcile } },
  async play(hand) {
    hand.kill(await hand.leader())
    hand.powerCut(hand.replicas)
    hand.stage.kill('copier', 'a test')
    await sim.sleep(hand.context.clock, 1)
    await hand.until('no pods', async () => (await hand.client.list(sim.pods)).items.length === 0)
  },
  finally: (objects) => objects.map((object) => String(object.kind)),
} satisfies sim.OwnScenario
const twice = { ...scenario, play: (hand: sim.Stagehand) => scenario.play(hand).then(() => scenario.play(hand)) }
use<boolean>((await sim.simulate(twice, { seed: '1', strategy: 'random', plan: parsed })).ok)
const { failed } = await sim.sweep('election', { seeds: 2, untilFail: true, onRun: (one) => use<sim.RunResult>(one) })
use<sim.SimOptions[]>(failed.map(({ replay }) => replay))
use<sim.SimRuns[]>([{ runs: 1, failed }, await sim.directed(scenario, { points: 1 })])
use<sim.Exhausted>(await sim.exhaustive(scenario, { depth: 1, ordersMax: 1 }))

// The exports that this release added.
export {
  type ActorInfo,
  type ChaosEvent,
  type ChaosResult,
  type ChaosRun,
  type ChildState,
  type Cluster,
  type ClusterChaos,
  type ClusterErrorCode,
  type ClusterEvent,
  type ClusterOptions,
  CodedError,
  createCluster,
  createStore,
  type ExitReason,
  type ExternalEtcd,
  type HostEvent,
  type LogRecord,
  type Progress,
  type Store,
  type StoreOptions,
  type SupervisionEvent,
  type TraceHeader,
  type TraceOptions,
  type TraceRecord,
  type TraceRecording,
  type Verdict,
} from 'troupe'
export {
  type AnyScenario,
  type CachedReader,
  type Client,
  CodedError as simCodedError,
  configMaps,
  cronJobs,
  daemonSets,
  deployments,
  directed,
  type Exhausted,
  endpointSlices,
  exhaustive,
  type Invariant,
  jobs,
  type KubeObject,
  leases,
  type ManyOptions,
  namespaces,
  nodes,
  type OwnController,
  type OwnScenario,
  pods,
  type Reconcile,
  type ReconcileRequest,
  type ReconcileResult,
  type ResourceType,
  type RunResult,
  replicaSets,
  resourceType,
  type SimOptions,
  type SimRun,
  type SimRuns,
  type Stagehand,
  secrets,
  serviceAccounts,
  services,
  simulate,
  sleep,
  statefulSets,
  sweep,
} from 'troupe/sim'
