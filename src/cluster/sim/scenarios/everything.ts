/**
 * The main search for bugs in Troupe's own actors, modelled on TigerBeetle's VOPR simulator. The seed chooses the store alone, a slice or a
 * whole cluster, its limits and a subset of the faults that Troupe must survive (everything/shape.ts). Every check that applies then runs.
 * See src/cluster/sim/README.md.
 *
 * 1. Clients and workloads run under a plan of faults, and under further faults that Raft events trigger, such as an election.
 * 2. Everything must recover, and all histories must be legal. Restarting the controllers at rest must change nothing.
 * 3. Some seeds then reset the cluster or restore it from a backup, while its watchers stay connected.
 * 4. Some seeds finally break a minority of the store's replicas for good, and check that the cluster keeps serving.
 */
import { allContests } from '../../../faults/contention/contention.js'
import { runPlan } from '../../../faults/nemesis.js'
import { lyingReplicaOf } from '../../../faults/plan/episodes.js'
import type { Plan } from '../../../faults/plan/plan.js'
import { loadComponents } from '../mutants/load.js'
import { runChecked } from './checkers.js'
import { administer } from './everything/administration.js'
import { probeAllocation } from './everything/allocation-probes.js'
import { checkAllocations } from './everything/allocations.js'
import { checkBareParts } from './everything/bare-parts.js'
import { CommitLog } from './everything/commit-log.js'
import { invariantsBesideGenerated } from './everything/generated/run.js'
import { startInformers } from './everything/informers.js'
import { OwnFaults } from './everything/own-faults.js'
import { drawPlan } from './everything/plan.js'
import { prepareRarePaths } from './everything/rare-paths.js'
import { Readers } from './everything/readers.js'
import { prepareRequests } from './everything/requests/run.js'
import { review } from './everything/requests/webhooks.js'
import { mustRest } from './everything/rest.js'
import { prepareRewind } from './everything/rewinds.js'
import { type Run, untilViolation } from './everything/run.js'
import { shapeOf, usualCompactionMs } from './everything/shape.js'
import { StoreClients } from './everything/store-clients.js'
import { checkStoredText } from './everything/stray-values.js'
import { playVolumeLives } from './everything/volumes/run.js'
import { deploy, deploymentName, prepareSlice, runWorkloads, scale } from './everything/workloads.js'
import { clusterMustServe } from './liveness/cluster.js'
import { pickMinority } from './liveness/minority.js'
import { storeMustServe } from './liveness/store.js'
import { mustPass, type Scenario, type ScenarioOptions } from './scenario.js'
import { fewestVoters, recovered } from './store/checks.js'
import { unwatchedMembers, watchMembers } from './store/members.js'

/** The time allowed for recovery. A replica that has crashed repeatedly waits up to 12 s for its restart, and may then have to rejoin. */
const recoveryMs = 30_000

export const everything: Scenario = {
  name: 'everything',
  description: 'the seed chooses the cluster, its limits and its faults; runs all clients, workloads and checks',
  topology: 'cluster',
  skippable: true,
  expectedCrashes: [{ code: 'DiskFull' }, { code: 'DiskFailed' }],
  settings: (seed) => ({ ...shapeOf(seed).settings, surroundings: { respond: review } }),
  async run(sim, options) {
    const shape = shapeOf(options.seed)
    const log = new CommitLog(sim)
    const plan = options.plan ?? drawPlan(sim, options.seed, shape)
    const restored = new AbortController()
    // A slice's only replica leaves Raft nothing to decide.
    const members = shape.slice
      ? unwatchedMembers(sim)
      : watchMembers(sim, { signal: restored.signal, hasLyingDisk: lyingReplicaOf(plan.steps) !== undefined })
    const components = await loadComponents(options.mutants)
    await untilViolation(sim, members, (fail) => {
      const run: Run = { sim, options, shape, log, members, components, fail }
      return shape.kind === 'store' ? runStore(run, plan) : runCluster(run, plan, () => restored.abort())
    })
  },
}

/**
 * Runs the store's clients and the faults of own-faults.ts for the duration of the plan. Returns a function that waits for both to end, and
 * then checks the store's recovery and the clients' history.
 */
function startStoreLoad(run: Run, plan: Plan): () => Promise<void> {
  const clients = new StoreClients(run)
  const faults = new OwnFaults(run, plan)
  const working = Promise.all([clients.run(plan.durationMs), faults.run()])
  working.catch((error: unknown) => run.sim.context.crash(error))
  return async () => {
    await working
    await recovered(run.sim, run.members, recoveryMs, run.shape.membership === 'raft')
    await clients.finish()
  }
}

async function runStore(run: Run, plan: Plan): Promise<void> {
  const { sim, options, shape, members } = run
  options.reporter.planStarted(plan)
  await checkBareParts(run)
  const switchOnRarePaths = prepareRarePaths(run, plan)
  await sim.leader()
  switchOnRarePaths()
  const finishLoad = startStoreLoad(run, plan)
  const result = await runPlan(sim.faultTarget, plan, { workload: false, mayIdle: !options.plan })
  options.reporter.planFinished(result)
  mustPass(result)
  await finishLoad()
  if (shape.membership !== 'raft') await administer(run)
  if (shape.breaksMinority && plan.steps.length > 0) await storeMustServe(sim, await pickMinority(sim, options.seed, fewestVoters(members)))
}

async function runCluster(run: Run, plan: Plan, onRestore: () => void): Promise<void> {
  const { sim, options, shape, log } = run
  const { slice } = shape
  await (slice ? prepareSlice(sim) : deploy(sim))
  if (shape.hasVolumeLives) await playVolumeLives(run, options.seed)
  const switchOnRarePaths = prepareRarePaths(run, plan)
  const sendRequests = await prepareRequests(run, plan)
  const rewind = await prepareRewind(run, onRestore)
  const readers = new Readers(run)
  const checkInformers = startInformers(run)
  let beginFaults = (): void => {}
  const begun = new Promise<void>((resolve) => (beginFaults = resolve))
  const withPlan: ScenarioOptions = { ...options, plan: { contention: slice?.contests.length !== 0, ...plan } }
  await runChecked(sim, withPlan, {
    faultsMs: plan.durationMs,
    workload: false,
    catalog: invariantsBesideGenerated,
    contests: slice?.contests ?? allContests.map(({ name }) => name),
    mayIdle: !options.plan,
    observeChanges: (listener) => log.replayAndFollow(listener),
    onFaultsBegin: beginFaults,
    async work() {
      await begun
      switchOnRarePaths()
      await Promise.all([slice ? undefined : startStoreLoad(run, plan)(), runWorkloads(run, plan), sendRequests()])
    },
  })
  log.stopFollowing()
  await mustRest(run, plan)
  checkStoredText(run)
  checkAllocations(run)
  if (rewind) {
    await rewind()
    await scale(sim, 3)
    checkAllocations(run)
  }
  await Promise.all([readers.finish(), checkInformers()])
  if (slice?.controllers.length === 0) await probeAllocation(run)
  if (!shape.breaksMinority || plan.steps.length === 0) return
  const watchMayEnd = shape.settings.apiServer?.compactionMs !== usualCompactionMs
  await clusterMustServe(sim, await pickMinority(sim, options.seed), deploymentName, { watchMayEnd })
}
