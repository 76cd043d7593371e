/** A program that compiles against commit 86567b78, the release 0.2.0. */
import * as troupe from 'troupe'
import * as actors from 'troupe/actors'
import * as hunting from 'troupe/hunt'
import * as jest from 'troupe/jest'
import * as nodeTest from 'troupe/node-test'
import startPool from 'troupe/pool'
import * as sim from 'troupe/sim'
import * as vitest from 'troupe/vitest'

declare const use: <T>(value: T) => void
declare const signal: AbortSignal

/** The fields that all results share. */
interface Assessed {
  readonly outcome: 'passed' | 'failed' | 'inconclusive'
  readonly checked: readonly string[]
  readonly notChecked: readonly string[]
  readonly troupeVersion?: string
}

const cluster = await troupe.createCluster({
  fsync: true,
  nodeLabels: ['node-1:tier=db'],
  nodeTaints: ['node-1:dedicated=db:NoSchedule'],
  kubelet: { 'container-log-max-files': 2, 'container-log-max-size': '1Mi' },
})

// Test runners
use<void>(startPool())
const shared: nodeTest.UseClusterOptions = { pool: false, reset: false, fsync: true, nodeLabels: [], nodeTaints: [] }
use<troupe.Cluster[]>([nodeTest.useCluster(), await nodeTest.useCluster(shared)])
use<troupe.Cluster[]>([vitest.useCluster({ pool: true }), jest.useCluster({ pool: true })])

// The control API
const connection: troupe.ConnectOptions = { kubeconfig: cluster.kubeconfig, context: undefined, timeoutMs: 1000, signal }
const remote: troupe.ConnectedCluster = await troupe.connectCluster(connection)
await remote.reset(await remote.checkpoint({ signal }))
await remote.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' } })
await remote.waitFor('pod/web', ({ status }) => status?.phase === 'Running')
await Promise.all([remote.delete('manifests'), remote.kill('scheduler'), remote.restart('scheduler')])
use<string[]>([remote.name, remote.server, remote.kubeconfig, remote.kubernetesVersion, remote.state, await remote.diagnostics()])
use<[troupe.Status, troupe.ActorInfo[], troupe.ActorCrash[]]>([await remote.status(), await remote.actors(), remote.crashes()])
use<Pick<troupe.Cluster, 'client' | 'chaos' | 'clock' | 'cloud' | 'nodes' | 'pods' | 'store' | 'logs' | 'tokens' | 'webhooks'>>(remote)
use<Pick<troupe.Cluster, 'events' | 'journal' | 'trace' | 'why' | 'federation' | 'kubeconfigFor' | 'runtime'>>(remote)
await (await troupe.connectCluster()).close()

// Chaos
const injected: troupe.InjectedFault = await remote.chaos.inject({ type: 'power-loss', nodes: 'node-1' } satisfies troupe.FaultInput)
use<[string, readonly string[], number]>([injected.id, injected.actors, await injected.hits()])
const plan: troupe.PlanInput = {
  name: 'a',
  duration: '5s',
  steps: [{ at: '1s', optional: true, fault: { type: 'power-loss', nodes: 'node-1' } }],
}
const chaos = await cluster.chaos.run(plan).result
use<[Assessed['outcome']?, string?, (readonly string[])?]>([chaos.outcome, chaos.troupeVersion, chaos.plan.warnings])
for (const step of chaos.steps) use<[number?, number?, boolean?]>([step.inForceMs, step.plannedMs, step.optional])
for (const client of chaos.clients ?? []) use<[(readonly string[])?, string?]>([client.checked, client.troupeVersion])
if (chaos.application) {
  const { total, underFaults, withoutFaults, steps, sources, workloads, workloadsWatched } = chaos.application
  for (const figures of [total, underFaults, withoutFaults, ...steps]) {
    use<number[]>([figures.ms, figures.containerRestarts, figures.longestUnreadyMs, figures.podsLost, figures.podsReplaced])
    for (const { source, ok, failed, longestOutageMs, medianMs = 0, p99Ms = 0 } of figures.operations)
      use<[string, ...number[]]>([source, ok, failed, longestOutageMs, medianMs, p99Ms])
  }
  use<[number, ...string[]]>([workloadsWatched, ...steps.map(({ step }) => step), ...sources.map(({ source }) => source)])
  for (const { atMs, ms, ok, kind, afterPause } of sources[0].samples)
    use<[number, number, boolean, string?, boolean?]>([atMs, ms, ok, kind, afterPause])
  for (const { fromMs, toMs, ongoing, endUnknown } of [...sources[0].outages, ...workloads[0].outages])
    use<[number, number, boolean?, boolean?]>([fromMs, toMs, ongoing, endUnknown])
  for (const { atMs, type, what } of workloads[0].incidents) use<[number, ...string[]]>([atMs, type, what, workloads[0].workload])
}

// Explanations
const { blockers = [], notChecked = [], stuck } = await cluster.why('namespace/shop')
const reasonsOf = (one: troupe.Blocker): string[] => [one.reason, one.message, one.by?.user ?? '', ...one.blockers.flatMap(reasonsOf)]
use<string[]>([...blockers.flatMap(reasonsOf), ...notChecked])
use<[boolean | undefined, boolean, string, number?]>([stuck, blockers[0].stuck, blockers[0].object.name, blockers[0].more])
use<readonly sim.Blocker[]>(blockers)
use<readonly string[] | undefined>(({} as troupe.CauseStep).fields)

// Hunt
const entry: hunting.AcceptedFinding = { id: 'interrupted-1528061aede2', reason: 'A fix is planned', fault: 'crash-after' }
const sampleChanges: hunting.SampleChange[] = [{ path: ['spec', 'ports', 0], value: 80 }, { path: ['spec', 'debug'] }]
const plans: hunting.HuntPlan[] = [
  { kind: 'HuntPlan', description: 'a', point: { fault: 'slow-response', change: 1, request: 'create pods', occurrence: 1 } },
  {
    kind: 'HuntPlan',
    description: 'b',
    point: { fault: 'stale-view', change: 1, resources: 'all', view: 'before', through: 2 },
    sampleChanges,
  },
]
const result = await hunting.hunt({
  command: ['bin/manager'],
  project: '.',
  accepted: [entry],
  allowPartial: true,
  wholeRuns: true,
  repairTimeoutMs: 1000,
  faults: ['slow-response'],
  plan: plans[0],
  cluster: { nodeLabels: ['node-1:tier=db'] },
  onProject: (choices) => choices.map((choice) => choice.length),
  onCluster: ({ client }, stopped) => stopped.aborted || client.version(),
  onProgress: ({ remainingMs }) => remainingMs?.toFixed(),
})
use<Assessed>(result)
use<[number?, string?, (readonly hunting.SampleChange[])?]>([result.jobs, result.troupeVersion, result.sampleChanges])
for (const { id, accepted, differences } of result.findings)
  use<[boolean, string?, string?]>([differences[0].type === 'transient', id, accepted])
for (const { isShort, effects = [] } of result.points) use<[string, number, boolean?]>([effects[0].fault, effects[0].measured, isShort])
const reviewed: readonly hunting.AcceptedResult[] = result.accepted ?? []
use<hunting.AcceptedFinding[]>(reviewed.filter(({ status, gap }) => status === 'found' || (status === 'untested' && gap?.length)))
use<hunting.AcceptedResult['status']>('stale')
// A result of 0.1.0 lacks the shared fields.
declare const earlier: Omit<hunting.HuntResult, keyof Assessed>
use<string[]>([hunting.textReport(earlier), hunting.htmlReport(earlier), hunting.junitReport(earlier)])
await hunting.hunt({ command: ['bin/manager'], accepted: 'hunt-accepted.yaml', resume: earlier })

// The simulator
const scenario: sim.OwnScenario = { topology: 'api', run: async () => {} }
const run = await sim.simulate(scenario)
const searches = [await sim.sweep(scenario, { seeds: 1 }), await sim.directed(scenario), await sim.exhaustive(scenario)]
for (const one of [run, ...searches]) use<[Assessed, string?]>([one, one.troupeVersion])
for (const { measured, needed, met, unmet, optional } of run.goals ?? [])
  use<[number, string, number?, string?, boolean?]>([measured, unmet, needed, met, optional])
// A test double may leave the shared fields out.
use<[sim.SimRuns, actors.SweepOutcome]>([
  { runs: 0, failed: [] },
  { runs: 0, failed: [] },
])

// Actors and the model checker
const counter = (context: actors.ActorContext) => {
  context.expose(() => ({ count: 1 }))
  return { read: () => 1 }
}
const system = actors.defineSystem({
  root: actors.supervisor({ counter: actors.worker(counter) }),
  scenario: async () => {},
  sometimes: { counted: ({ counter }) => counter.count > 0 },
})
use<actors.FaultBudget>({ crashes: 1, optional: ['crashes', 'timers', 'scenario'] })
const runs = [await actors.simulate(system), await actors.runOnThreads('system.mjs'), await actors.sweep(system, { seeds: 1 })]
for (const one of [...runs, await actors.check(system)]) use<[Assessed, string?]>([one, one.troupeVersion])
for (const { call, input, output, expected } of ({} as actors.Verdict).operations ?? [])
  use<[number, string, string?, string?]>([call, input, output, expected])
