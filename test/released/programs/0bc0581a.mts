/** A program that compiles against commit 0bc0581a. */
import type { V1NetworkPolicy, V1Pod } from '@kubernetes/client-node'
import * as troupe from 'troupe'
import * as actors from 'troupe/actors'
import * as hunting from 'troupe/hunt'
import * as sim from 'troupe/sim'

interface Website {
  apiVersion: 'example.com/v1'
  kind: 'Website'
  metadata: { name: string; labels: { team: string } }
  spec: { html: string; routes?: { path: string; weight?: number }[]; hosts: Record<string, string[]> }
  status?: { visits: number }
}
declare const website: Website
declare const model: V1Pod
declare const command: string[] | undefined
declare const use: <T>(value: T) => void
const cluster = await troupe.createCluster({ kubernetesVersion: '1.35', stopGraceMs: 0, whyHistory: 0 })
const { client } = cluster

// The callbacks have no annotations, so they compile only while the fields keep their types.
const created = await client.create(website, { fieldManager: 'a' })
const ready = await cluster.waitFor(created, ({ spec }) => spec.routes.some((route) => route.weight > 0))
const again = await client.create(await client.update(ready))
use(again.spec.html.split(' ').map((word) => word.length))
use(Object.values(ready.spec.hosts).map((names) => names.map((name) => name.length)))
use<Website[]>([created, ready, again, { ...ready, status: { visits: 1 } }])
use<troupe.Stored<Website>[]>([created, ready, again])
use<{ weight: number }[]>(ready.spec.routes)
use<Website>(await client.create<never, Website>(website))
use<Website>(await client.create<Website, object>({}))
use<string>(await client.create<never, object, string>({}))
use<Website>(await cluster.waitFor<never, Website>(website, 'Ready'))
use((await Promise.resolve(website).then(client.create)).spec.routes.map((route) => route.path))
created.spec.routes.push({ path: '/' })
ready.spec.hosts = { a: [] }
// @ts-expect-error It is a string.
use<number>(ready.spec.html)
export const settle = <T extends troupe.ObjectModel>(object: T): Promise<troupe.Stored<T>> => cluster.waitFor(object, 'Ready')
export const store = async <T extends object>(object: T): Promise<troupe.Stored<T>> => {
  const result = await client.create(object)
  return result
}

const pod = await cluster.waitFor(model, ({ status }) => status.conditions.some((one) => one.type === 'Ready'))
use<string[]>([pod.status.startTime, ...(await client.update(model)).spec.containers.map(({ image }) => image)])
use((await client.create({} as V1NetworkPolicy)).spec.ingress[0].from.map((peer) => peer.ipBlock.cidr))
use<undefined>(await cluster.waitFor(model, '--for=delete'))
await Promise.all([client.get(model), client.delete(model, { preconditions: { uid: 'a' } }), cluster.pods.crash(model)])
use<string[]>([(await client.version()).gitVersion, ...(await client.apiVersions()), await client.raw<string>('/healthz')])
use<string>(troupe.formatExplanation(await cluster.why('pod/web')))
use<[troupe.Status, troupe.ActorCrash[], troupe.ApiResource[]]>([await cluster.status(), cluster.crashes(), await client.apiResources()])
use<troupe.ClientInput>({ name: 'a', model: 'register', command: ['client'], timeout: '1m' })
use<troupe.ProbeInput['check']>({ type: 'tcp', service: 'web', port: 80 })
use<boolean>({} as Awaited<ReturnType<troupe.Cluster['kill']>>)
use<Parameters<troupe.Cluster['stop']>>([{ graceMs: 0 }])
use<troupe.Cluster['stop']>((given) => cluster.stop({ graceMs: given?.graceMs ?? 0 }))
await cluster.stop({ graceMs: 0 })

interface Options extends hunting.HuntOptions {
  team: string
}
const options: Options = { team: 'a', chart: 'chart', sample: website, explore: true, jobs: 2, shard: '1/2' }
const result = await hunting.hunt({ ...options, command, onResult: ({ checked }) => checked.map((line) => line.length) })
use<readonly string[]>(options.command?.map((word) => word.trim()) ?? result.checked)
use<string>(hunting.junitReport(await hunting.hunt({ ...options, resume: result })))

const scenario: sim.OwnScenario = {
  topology: 'api',
  expectedCrashes: [],
  run: async (own) => own.warn(sim.formatExplanation(await own.why('pod/a'))),
}
use(scenario.play ? 'play' : 'run')
use<readonly sim.SimRun[] | undefined>((await sim.sweep(scenario, { seeds: 1, signal: undefined })).inconclusive)

const counter = (context: actors.ActorContext) => {
  context.expose(() => ({ count: 1 }))
  return { read: () => 1 }
}
const system = actors.defineSystem({ root: actors.supervisor({ counter: actors.worker(counter) }), scenario: async () => {} })
const { crashes, warnings, unchecked } = await actors.simulate(system)
use<readonly actors.Crash[]>(crashes)
use<string[]>([...warnings, ...unchecked.filter((line) => line !== '')])
use<actors.CheckResult>(await actors.check(system))

// The exports that this release added.
export {
  type ActorCrash,
  type ApiResource,
  type CauseStep,
  type ChainCut,
  type ClientInput,
  type ClusterPods,
  type CrashOptions,
  type Explanation,
  formatExplanation,
  type ObjectModel,
  type Problem,
  type RawOptions,
  type Status,
  type Stored,
  type VersionInfo,
  type WhyOptions,
} from 'troupe'
export {
  type CheckOptions,
  type CheckResult,
  type Covered,
  type Crash as actorsCrash,
  check,
  type ExpectedCrash as actorsExpectedCrash,
  type FaultBudget,
  type ModelRun,
  type Properties,
  type SequentialSpec,
  type States,
  type SweepOutcome,
  type Verdict,
} from 'troupe/actors'
export { junitReport } from 'troupe/hunt'
export { default as jestTeardownDefault } from 'troupe/jest-teardown'
export {
  type Abortable,
  type CauseStep as simCauseStep,
  type Crash,
  type ExpectedCrash,
  type Explanation as simExplanation,
  formatExplanation as simFormatExplanation,
  type ScenarioContext,
} from 'troupe/sim'
