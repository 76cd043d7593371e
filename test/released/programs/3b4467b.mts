/** A program that compiles against commit 3b4467b. */
import type { V1ConfigMap, V1Deployment, V1DeploymentSpec, V1Pod, V1PodStatus } from '@kubernetes/client-node'
import type { Cluster, ObjectOf, ObjectRef, Unstructured, WaitCondition } from 'troupe'
import * as troupe from 'troupe'
import * as actors from 'troupe/actors'
import * as dashboard from 'troupe/dashboard'
import * as hunting from 'troupe/hunt'
import * as jest from 'troupe/jest'
import * as joining from 'troupe/join'
import * as vitest from 'troupe/vitest'

interface Website {
  apiVersion: string
  kind: string
  metadata: { name: string }
  spec: { html: string }
}
declare const cluster: Cluster
declare const website: Website
declare const model: V1Pod
declare const anything: ReturnType<typeof JSON.parse>
declare const use: <T>(value: T) => void
const { client } = cluster

const literal = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' }, data: { a: '1' } }
const created = await client.create(literal)
created.data = { b: created.binaryData.c }
use(created.metadata.uid)
use((await cluster.waitFor(literal, (one) => one.data.later)).data.later)
use((await client.create(anything)).status.phase)
use((await cluster.waitFor(anything, (one) => one.status.phase)).status.phase)
use((await client.create(literal as object)).data.a)

use<Website>(await client.create<Website>({ kind: 'Website' }))
use<V1ConfigMap>(await client.create(literal))
use<V1Pod>(await client.create(model))
use<string>((await client.create(model)).metadata.name)
use<string>((await client.create(model)).spec.containers[0].image)
use<Website>(await cluster.waitFor<Website>(literal, (one) => one.spec.html))
use<Website>(await cluster.waitFor<Website>('website/home', (one) => one.spec.html))
use<Unstructured>(await cluster.waitFor(website, (one: Unstructured) => one.status.ready))
use((await cluster.waitFor(website, (one) => one.status.ready)).metadata.uid)

const pod = await client.get('pod/web')
const running = await cluster.waitFor(pod, (one) => one.status.containerStatuses[0].restartCount > 0)
use<string>(running.status.podIP)
running.spec.tolerations.push({ key: 'a' })
running.spec.nodeName = 'other'
running.status = { phase: 'Failed' }
running.metadata.labels = { a: 'b' }
delete running.metadata.resourceVersion
use<Unstructured>(await client.update(running))
use<typeof pod>(await client.update(pod))
use<undefined>(await cluster.waitFor(pod, 'deleted'))
use((await client.get(pod)).status.anything)
for (const applied of await cluster.apply('web.yaml')) use((await cluster.waitFor(applied, 'Ready')).status.anything)

export const nameOf = (ref: ObjectRef): string => (typeof ref === 'string' ? ref : ref.metadata.name)
export const waitFor = (ref: ObjectRef, condition: WaitCondition<Unstructured>): Promise<Unstructured> => cluster.waitFor(ref, condition)
export const ready = <Ref extends ObjectRef>(ref: Ref): Promise<ObjectOf<Ref>> => cluster.waitFor(ref, 'Ready')
export const create = <T extends object>(object: T): Promise<T> => client.create(object)
export const createAny = async <T extends object>(object: T) => (await client.create(object)).metadata.name
export const settled = async <T extends Website>(object: T) => (await cluster.waitFor(object, 'Ready')).metadata.uid
export const createAs = <T,>(object: object): Promise<T> => client.create<T>(object)
export const htmlOf = async <T extends Website>(object: T): Promise<T['spec']> => (await client.create<T>(object)).spec
export const colourOf = async <T extends Website>(object: T) => (await client.create(object)).spec.colour
export const phaseOf = async <T extends object>(object: T) => (await client.create(object)).status.phase
export const untyped = <T extends Website>(object: T): Promise<Unstructured> => cluster.waitFor(object, (one) => one.status.ready)
export const inferred = async <Ref extends Website>(ref: Ref) => (await cluster.waitFor(ref, 'Ready')).status.ready

// Fields that the object's type does not declare, at every depth.
interface Shop extends Website {
  spec: { html: string; tls: { on: boolean }; routes: { path: string }[]; values: Record<string, unknown>; extra: object; raw: unknown }
  status?: { visits: number }
}
declare const shop: Shop
const stored = await client.create(shop)
for (const one of [stored, await cluster.waitFor(shop, 'Ready'), await cluster.waitFor(stored, 'Ready'), await client.update(stored)]) {
  use<string[]>([one.data.a, one.spec.colour, one.spec.tls.issuer, one.spec.routes[0].method, one.status.conditions[0].type])
  use<string[]>([one.spec.values.a.b, one.spec.extra.a, one.spec.raw.a, one.spec[String(anything)]])
  one.spec.colour = 'red'
  one.spec.tls = { on: true, issuer: 'a' }
  one.spec.routes.push({ path: '/', method: 'GET' })
  delete one.spec.colour
  use<Record<string, unknown>>(one)
}
await cluster.waitFor(shop, ({ spec, status }) => status.observed === spec.revision)
use<V1PodStatus>((await client.create(model)).status)
use<V1DeploymentSpec>((await client.create({} as V1Deployment)).spec)
use((await Promise.resolve(website).then(client.create)).spec.colour)
use<typeof pod>(await client.get('pod/web').then(client.update))
use<Website[]>(await client.list<Website>('websites', { allNamespaces: true, labelSelector: 'a' }))
use<Website>(await client.patch<Website, string>('website/home', {}, { type: 'merge', subresource: 'status' }))
use<Website>(await cluster.waitFor<Website, ObjectRef>(website, 'Ready', { timeoutMs: 1 }))

for await (const { object } of client.watch('pods')) use<typeof pod>(object)
use<string[]>([await client.logs(pod), (await client.exec(pod, ['true'])).stdout, (await cluster.tokens.create({ ttlMs: 0 })).token])
use<troupe.PortForward>(await client.portForward('service/web', 'http', { localPort: 0 }))
use<string[]>((await cluster.logs.search({ pod: 'web', since: 0 })).records.map(({ message }) => message))
await cluster.reset(await cluster.checkpoint())
const killed = await cluster.kill('scheduler')
use<boolean[]>([killed, ...(await Promise.all(['a'].map(cluster.kill)))])
use<Pick<Cluster, 'kill' | 'stop'>>({ kill: async (name) => name === 'a', stop: async () => {} })
use<troupe.FaultInput>({ type: 'restart-storm', actors: 'scheduler', everyMs: '1s' })
use<string>((await (await troupe.openImageStore()).acquire('busybox')).rootfs)
use<Cluster[]>([jest.useCluster({ reset: false }), vitest.useCluster({ runtime: ['oci', 'sim'], addons: ['logs'] })])
use<string>((await dashboard.startDashboard(cluster, { port: 0 })).singleUseUrl())
await using node = await joining.joinCluster({ server: [cluster.server], token: '', caCertHash: '', runtime: 'sim' })
use<string>(await joining.leaveCluster({ dataDir: node.dataDir }))

const options: hunting.HuntOptions = { command: ['operator'], workload: [{ apply: website }, { wait: 'website/home', for: 'Ready' }] }
const { findings, points } = await hunting.hunt({ ...options, command: ['operator', '-v'], setup: (own) => own.apply('a.yaml') })
const merged = {
  verdict: 'failed' as const,
  command: ['operator'],
  findings,
  points,
  varying: [],
  notes: [],
  durationMs: 1,
  pointsPerMinute: 1,
}
use<string[]>([hunting.textReport(merged), hunting.htmlReport(merged)])
use<hunting.HuntPlan>({ kind: 'HuntPlan', description: '', point: { fault: 'missed-event', change: 1, through: 2 } })

const adder = (_: actors.ActorContext, base: number) => ({ add: (amount: number) => base + amount })
const system = actors.defineSystem({
  root: actors.supervisor({ ten: actors.worker(adder, { config: 10 }) }),
  scenario: async (own) => use<number>(await own.actor<typeof adder>('ten').call('add', 5)),
})
use<actors.Outcome[]>([
  await actors.simulate(system),
  await actors.runOnThreads('a.mjs'),
  ...(await actors.sweep(system, { seeds: 1 })).failed,
])

// The exports that this release added.
export {
  type ApplyOptions,
  type CallOptions,
  type ChaosRunOptions,
  type Checkpoint,
  type CloudInstance,
  type ClusterClient,
  type ClusterClock,
  type ClusterCloud,
  type ClusterLogs,
  type ClusterMonitor,
  type ClusterNodes,
  type ClusterRuntime,
  type ClusterTokens,
  type ClusterWebhooks,
  type CollectedLog,
  type CreatedToken,
  type DeleteManifestOptions,
  type DeleteOptions,
  type ExecOptions,
  type ExecResult,
  type Fault,
  type FaultInput,
  type FaultType,
  type Federation,
  type FederationMember,
  type FederationOptions,
  type Identity,
  type Image,
  type ImageConfig,
  type ImageLease,
  type ImageProgress,
  type ImageRemoval,
  type ImageStore,
  type ImageStoreOptions,
  type ImportOptions,
  type JoinMemberOptions,
  type JournalEntry,
  type JournalQuery,
  type ListOptions,
  type LogOptions,
  type LogQuery,
  type LogSearchResult,
  type ManifestSource,
  type NamespaceOptions,
  type NodeOptions,
  type ObjectEvent,
  type ObjectOf,
  type ObjectOptions,
  type ObjectRef,
  openImageStore,
  type PatchOptions,
  type Plan,
  type PlanInput,
  type PodSelector,
  type PortForward,
  type ProbeInput,
  type PullOptions,
  type RegistryCredential,
  type RuntimeName,
  type RuntimePreference,
  type StepInput,
  type TokenInfo,
  type TokenOptions,
  type UnjoinMemberOptions,
  type Unstructured,
  type WaitCondition,
  type WebhookServing,
} from 'troupe'
export {
  type Actor,
  type ActorContext,
  type ActorRef,
  CodedError,
  defineSystem,
  type Heal,
  type Outcome,
  type RunOptions,
  runOnThreads,
  type SimulatedOutcome,
  type SimulateOptions,
  type StableStorage,
  type SupervisorDefinition,
  type SupervisorOptions,
  type SweepOptions,
  type System,
  type SystemDefinition,
  type SystemOptions,
  simulate,
  supervisor,
  sweep,
  type WorkerDefinition,
  type WorkerOptions,
  worker,
} from 'troupe/actors'
export { type Dashboard, type DashboardOptions, startDashboard } from 'troupe/dashboard'
export {
  type Difference,
  type Failure,
  type Finding,
  type HuntFault,
  type HuntOptions,
  type HuntPlan,
  type HuntProgress,
  type HuntResult,
  htmlReport,
  hunt,
  type PointResult,
  type TimelineEntry,
  textReport,
  type WorkloadStep,
} from 'troupe/hunt'
export { type UseClusterOptions as jestUseClusterOptions, useCluster as jestUseCluster } from 'troupe/jest'
export { default as jestEnvironmentDefault } from 'troupe/jest-environment'
export { type JoinedNode, type JoinOptions, joinCluster, leaveCluster } from 'troupe/join'
export { type UseClusterOptions, useCluster } from 'troupe/vitest'
