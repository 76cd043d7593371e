/**
 * Checks manifests. It runs the scenario once for each seed, merges the findings of these runs, and looks for the fewest steps that
 * reproduce each finding. A rehearsal is one run of the scenario in the simulator. README.md in this folder defines the other terms.
 */

import { CodedError } from '../../base/errors.js'
import { isKubernetesVersion, kubernetesVersions } from '../../base/kubernetes-version.js'
import { createLimiter } from '../../base/limiter.js'
import { grouped } from '../../base/lists.js'
import { seedAt } from '../../cluster/sim/seeds.js'
import { count } from '../../faults/verdicts/report/parts.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import { isDns1123Label } from '../../kubernetes/api/validation/names.js'
import { Acceptance } from './accepted.js'
import { findingId } from './finding-id.js'
import { asDelivered, type CheckInput } from './input/gitops.js'
import { type Prepared, prepare } from './input/prepare.js'
import { isWorkload, itemsOf, podSpecOf } from './objects.js'
import type { RehearsalReport, RehearsalResult, RehearsalRun } from './rehearsal-spec.js'
import { resultOf } from './result.js'
import { type Attempt, shorten, type Trial, type Witness } from './shorten.js'
import { checkStepNames, isLater, laterRunsOf, selectSteps } from './steps.js'
import type { AcceptedManifestFinding, ManifestCheckOptions, ManifestResult } from './types.js'

export { type CheckInput, decrypted } from './input/gitops.js'
export { checkObjectCount, checkPodsAndNodes } from './input/size.js'
export { recordingsOf } from './recording.js'
export { checkFailOn } from './rules/catalog.js'

export interface ManifestCheck extends ManifestCheckOptions, CheckInput {
  readonly accepted?: readonly AcceptedManifestFinding[] | undefined
  /** Lets an input pass although no pod ran, if it has no workload that should have pods. */
  readonly mayHaveNoPods?: boolean | undefined
  /** If true, it is not an error when a name in `steps` selects no step, or selects a step that has nothing to act on. */
  readonly skipsAbsentSteps?: boolean | undefined
  /** Calls rehearse() on some thread. A rejection ends the check. */
  readonly execute: (run: RehearsalRun) => Promise<RehearsalResult>
  /** How many runs may be executed at once. */
  readonly concurrency: number
  readonly onProgress?: ((message: string) => void) | undefined
}

/** Above this many pods a run is slow, so by default the check uses two seeds and does not shorten its findings. */
const smallPodsMax = 100
/**
 * With this many pods or fewer, a new thread spends much of its run compiling code, which keeps a second core busy. Fewer runs are then
 * started at once.
 */
const tinyPodsMax = 5
const seedsMax = 1_000

/** Runs a whole check. Rejects with code 'InvalidOption' or 'InvalidManifest'. */
export async function runManifestCheck(check: ManifestCheck): Promise<ManifestResult> {
  checkOptions(check)
  const { manifests, upgradeTo, remarks } = asDelivered(check)
  const prepared = await prepare({ ...check, manifests, upgradeTo }, check)
  const { spec, pods } = prepared
  const defaultSeeds = defaultSeedsOf(prepared)
  const { seed = '1', seeds = defaultSeeds, onProgress } = check
  const named = check.skipsAbsentSteps ? [] : (check.steps ?? [])
  checkStepNames(spec.steps, named)
  const steps = check.steps ? selectSteps(spec, check.steps) : spec.steps
  const attempt = cachedAttempts(check, prepared)

  onProgress?.(`Rehearsing ${count(pods, 'pod')} on ${count(spec.nodes.length, 'node')} under ${count(seeds, 'seed')}`)
  let finished = 0
  const ofEachSeed = steps.filter((step) => !isLater(spec, step))
  const seeded = Promise.all(
    Array.from({ length: seeds }, async (_, i) => {
      // Validation does not depend on the seed, so only the first run does it.
      const trial = await attempt(seedAt(seed, i), i === 0 ? ofEachSeed : ofEachSeed.filter((step) => step !== 'validate'))
      onProgress?.(`Finished ${++finished} of ${count(seeds, 'seed')}`)
      return trial
    }),
  )
  const later = Promise.all(laterRunsOf(prepared.laterSpec, steps).map((one) => attempt(seedAt(seed, 0), one)))
  const [trials, laterTrials] = await Promise.all([seeded, later])

  const { accepted = [], failOn = [] } = check
  const sightings = [...trials, ...laterTrials].flatMap(({ report }) => report.sightings)
  const failing = sightings.filter(({ isNote, rule }) => !isNote || failOn.includes(rule))
  const acceptance = new Acceptance(
    accepted,
    failing.map((one) => ({ ...one, id: findingId(one) })),
  )
  const mayRerun = check.shrink || pods <= smallPodsMax
  const result = resultOf({
    prepared,
    steps,
    trials,
    laterTrials,
    witnesses: await chooseWitnesses(check, [...trials, ...laterTrials], acceptance, mayRerun ? attempt : undefined),
    accepted,
    acceptance,
    remarks,
    failOn,
    named,
    mayHaveNoPods: check.mayHaveNoPods ?? false,
    isDefaultSearch: seed === '1' && seeds >= defaultSeeds,
  })
  if (check.deployers !== 'resolved') return result
  // This loads the schemas, which a check of plain manifests does not need in this thread.
  const { ownObjects } = await import('./own-objects.js')
  return { ...result, objects: ownObjects(prepared.after) }
}

/** Chooses one run to show for each finding or note. The run of a finding that fails the check is shortened. */
function chooseWitnesses(
  check: ManifestCheck,
  trials: readonly Trial[],
  acceptance: Acceptance,
  attempt: Attempt | undefined,
): Promise<Witness[]> {
  const { shrink = false, onProgress } = check
  const isFinding = ({ sighting }: Witness): boolean => !sighting.isNote
  const all = trials.flatMap((trial) => trial.report.sightings.map((sighting): Witness => ({ trial, sighting })))
  if (all.some(isFinding)) onProgress?.('Looking for the fewest steps to each finding')
  const byId = grouped(all, ({ sighting }) => findingId(sighting))
  const chosen = [...byId].map(([id, candidates]) => {
    const witness = candidates.find(isFinding) ?? (candidates[0] as Witness)
    const isAccepted = acceptance.reasonFor({ ...witness.sighting, id }) !== undefined
    return isFinding(witness) && !isAccepted ? shorten(witness, attempt, shrink) : witness
  })
  return Promise.all(chosen)
}

function defaultSeedsOf({ pods, after }: Prepared): number {
  const isWorthMore = pods <= smallPodsMax && after.some(({ object }) => dependsOnTies(object))
  return isWorthMore ? 4 : 2
}

/** Whether the scheduler's random choice among equal nodes can decide a finding. */
function dependsOnTies(object: KubeObject): boolean {
  const constraints = isWorkload(object) ? itemsOf(podSpecOf(object).topologySpreadConstraints) : []
  return object.kind === 'PriorityClass' || constraints.some(({ whenUnsatisfiable }) => whenUnsatisfiable === 'DoNotSchedule')
}

export function checkOptions({ seeds = 1, namespace = 'default', kubernetesVersion, steps }: ManifestCheckOptions): void {
  const refuse = (option: string, value: unknown, expected: string): never => {
    throw new CodedError('InvalidOption', `Cannot check the manifests: ${option} is ${JSON.stringify(value)}, but must be ${expected}`, {
      details: { option },
    })
  }
  if (!Number.isInteger(seeds) || seeds < 1 || seeds > seedsMax) refuse('seeds', seeds, `an integer from 1 to ${seedsMax}`)
  if (isDns1123Label(namespace).length > 0) refuse('namespace', namespace, 'a DNS label in lower case')
  if (kubernetesVersion !== undefined && !isKubernetesVersion(kubernetesVersion))
    refuse('kubernetesVersion', kubernetesVersion, `one of ${kubernetesVersions.join(', ')}`)
  if (steps?.length === 0) refuse('steps', steps, 'a list with at least one step')
}

/** Returns the function that executes runs. It limits their concurrency, and runs each combination of seed and steps only once. */
function cachedAttempts({ execute, concurrency, seeds = 2 }: ManifestCheck, { spec, laterSpec, pods }: Prepared): Attempt {
  const isMostlyCompiling = pods <= tinyPodsMax && seeds <= 2
  const limited = createLimiter(isMostlyCompiling ? Math.ceil(concurrency / 2) : concurrency)
  const trials = new Map<string, Promise<Trial>>()
  // Once a run has rejected, the queued ones reject with the same error instead of starting.
  let rejected: Promise<RehearsalResult> | undefined
  const run: Attempt = async (seed, steps) => {
    const later = steps.filter((step) => isLater(spec, step))
    const running = rejected ?? execute({ seed, rehearsal: { ...(later.length > 0 ? laterSpec : spec), steps } })
    running.catch(() => void (rejected = running))
    const { outcome, message, rehearsal = emptyReport(seed) } = await running
    const doubts = outcome === 'passed' ? rehearsal.doubts : [`seed ${seed} did not finish: ${message}`, ...rehearsal.doubts]
    // A separate run for later steps repeats the installation. Keep only the problems of those steps, because the main runs report the
    // rest.
    const sightings = rehearsal.sightings.filter(({ step }) => later.length === 0 || later.includes(step))
    return { seed, steps, report: { ...rehearsal, sightings, doubts } }
  }
  return (seed, steps) => {
    const key = JSON.stringify([seed, steps])
    const trial = trials.get(key) ?? limited(() => run(seed, steps))
    trials.set(key, trial)
    return trial
  }
}

function emptyReport(seed: string): RehearsalReport {
  return { sightings: [], timeline: { seed, phases: [], nodes: [], pods: [] }, hits: {}, assumed: [], broken: [], skipped: [], doubts: [] }
}
