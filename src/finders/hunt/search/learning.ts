/**
 * Saves the runs without faults (the baseline) as plain data, for a later hunt to reuse. Digests of the inputs cannot detect every change
 * to an operator, so the later hunt first compares the saved runs with fresh runs.
 */
import { Hidden } from '../../../faults/verdicts/hidden.js'
import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import type { SecretEntry } from '../../../faults/verdicts/secrets.js'
import { shapeOfCall } from '../faults/call-places.js'
import type { FieldReader } from '../fields.js'
import { Oracle } from '../oracle.js'
import type { Call, Recording } from '../recording.js'
import { keyOf, symptomsOf } from '../symptoms.js'
import type { Testbed } from '../testbed.js'
import type { Baseline, Reference } from './baseline.js'
import { failuresInEveryRun } from './failing-baseline.js'

export interface Learning {
  readonly runs: readonly Reference[]
  /** A report can quote the runs, so it must mask their Secrets too. */
  readonly secrets: readonly SecretEntry[]
  /** Whether the operator tries to reach the machine's network from a job that lacks it, even without faults. */
  readonly missesNetwork: boolean
  /** The watches that the operator opens when it starts. */
  readonly startupWatches: readonly string[] | undefined
  /** The labels of the writes that the operator makes without being the leader. */
  readonly standbyWrites: readonly string[]
  /** How the operator works in several jobs. Undefined if that was not tried. */
  readonly jobs: 'isolated' | 'shared' | { readonly reasonForOne: string } | undefined
  /** The number of nodes, if hunt raised it. */
  readonly nodes: number | undefined
}

/** Why saved runs cannot be used. */
export interface Mismatch {
  readonly reason: string
  /** True if the objects differed. Timing can explain a different order of requests, but it cannot explain different objects. */
  readonly isOfState?: boolean
}

/** Extracts the data to save from a baseline. It leaves out the live objects that a run refers to, such as its testbed. */
export function learningOf(baseline: Baseline, { operator, observer, settings }: Testbed, jobs: Learning['jobs']): Learning {
  const runs = baseline.references.map(
    (run): Reference => ({
      ...(run.snapshot?.() ?? run),
      states: run.states,
      failures: run.failures,
      checker: { pausesMs: run.checker.pausesMs, unfinished: run.checker.unfinished },
      workload: { longestStepMs: run.workload.longestStepMs },
    }),
  )
  const standbyWrites = baseline.references.flatMap(({ testbed }) => [...(testbed?.operator.standbyWrites ?? [])])
  const { missesNetwork } = baseline
  const { startupWatches } = operator
  return { runs, secrets: observer.secrets.entries(), missesNetwork, startupWatches, standbyWrites, jobs, nodes: settings.cluster?.nodes }
}

/** Fills an empty baseline. */
export function restore({ runs, missesNetwork }: Learning, baseline: Baseline): Baseline {
  for (const run of runs) baseline.add(run)
  baseline.missesNetwork = missesNetwork
  baseline.fixPoints()
  return baseline
}

/** Gives a job's operator the startup watches and standby writes of the saved runs. */
export function teach({ operator }: Testbed, { startupWatches, standbyWrites }: Learning): void {
  operator.startupWatches ??= startupWatches
  for (const label of standbyWrites) operator.standbyWrites.add(label)
}

type Verifier = Pick<Testbed, 'settings' | 'read' | 'observer' | 'notes'>

/**
 * Compares the saved runs with fresh ones, and returns the first mismatch. `record` makes a fresh run without faults. Load or a random
 * choice can make one run differ, so a difference counts only if a second run has it too.
 *
 * A resumed hunt keeps the results of points that were derived from the saved runs. So it also keeps those runs if only the requests differ.
 */
export async function findMismatch({ runs }: Learning, testbed: Verifier, record: () => Promise<Reference>): Promise<Mismatch | undefined> {
  const isResumed = testbed.settings.resume !== undefined
  const first = await record()
  const differences = differencesOf(runs, first, testbed)
  const second = differences.length > 0 ? await record() : undefined
  const repeated = second ? differencesOf(runs, second, testbed) : []
  const mismatch = differences.find(({ reason }) => repeated.some((other) => other.reason === reason))
  if (mismatch) return mismatch
  if (!isResumed) return steadyValue(runs, first, testbed.read, async () => second ?? record())
  const requests = requestMismatch(runs, first)
  if (requests)
    testbed.notes.add(
      `A fresh run without faults left the same objects, but sent other requests (${requests}). If the operator has changed, start without --resume.`,
    )
  return undefined
}

/** The ways in which a fresh run differs from the saved runs, with those of its objects first. */
function differencesOf(runs: readonly Reference[], fresh: Reference, testbed: Verifier): Mismatch[] {
  const differing = (what: string): Mismatch => ({ reason: `a fresh run without faults differed from it (${what})` })
  const ofState = stateMismatches(runs, fresh, testbed.read).map((what) => ({ ...differing(what), isOfState: true }))
  const checks = failuresInEveryRun([fresh], testbed).map(({ check }) => check)
  const requests = testbed.settings.resume === undefined ? requestMismatch(runs, fresh) : undefined
  return [...ofState, ...[checks, fresh.checker.unfinished ?? [], requests ?? []].flat().map(differing)]
}

/**
 * The saved runs exclude varying values from all comparisons. If such a value has become constant, it would wrongly stay excluded. `record`
 * is called only if the operator generates values.
 */
async function steadyValue(
  runs: readonly Reference[],
  fresh: Reference,
  read: FieldReader,
  record: () => Promise<Reference>,
): Promise<Mismatch | undefined> {
  const isOfOperator = belongsToOperator([...runs, fresh])
  const varyingIn = (some: readonly Reference[]): Set<string> => oracleOf(some, read).varying
  const [first = [], ...others] = runs.flatMap((run, i) => runs.slice(0, i).map((other) => varyingIn([run, other])))
  const generated = [...first].filter((key) => isOfOperator(key) && !key.startsWith('Pod ') && others.every((keys) => keys.has(key)))
  if (generated.length === 0) return undefined
  const varying = varyingIn([fresh, await record()])
  const steady = generated.find((key) => !varying.has(key))
  return steady === undefined ? undefined : { reason: `a value no longer varies between runs without faults (${steady})` }
}

const oracleOf = (runs: readonly Reference[], read: FieldReader): Oracle =>
  new Oracle(
    runs.map(({ states }) => states),
    read,
  )

/**
 * Returns a filter for keys that name an object or one of its fields. The filter rejects objects that each cluster creates for itself, such
 * as the ConfigMap with its certificate.
 */
function belongsToOperator(runs: readonly Reference[]): (key: string) => boolean {
  const touched = new Set(runs.flatMap(({ events }) => events.map(({ object }) => describeObject(object))))
  const [first = [], ...others] = runs.map(({ states }) => (states[0]?.objects ?? []).filter((one) => one.metadata.uid).map(describeObject))
  const given = new Set(first.filter((id) => !touched.has(id) && others.every((ids) => ids.includes(id))))
  return (key) => !given.has(key.replace(/: .*/s, ''))
}

function stateMismatches(runs: readonly Reference[], fresh: Reference, read: FieldReader): string[] {
  if (runs.every(({ states }) => states.length !== fresh.states.length)) return ['the number of changes']
  const isOfOperator = belongsToOperator([...runs, fresh])
  const oracle = oracleOf(runs, read)
  const differences = fresh.states.flatMap((state, stage) => [
    ...oracle.compare(stage, state),
    ...oracle.skippedActions(stage, state, new Hidden()),
  ])
  return symptomsOf(differences.filter(({ object }) => isOfOperator(object))).map(keyOf)
}

const shapeOf = (call: Call): string => `service ${shapeOfCall(call)}`

/**
 * Describes the first way in which the fresh run's requests differ, where all saved runs agree. Faults are placed at requests, so the saved
 * runs would yield the wrong faults after such a change.
 */
function requestMismatch(runs: readonly Recording[], fresh: Recording): string | undefined {
  const differs = (measure: (run: Recording) => unknown): boolean => {
    const usual = new Set(runs.map(measure))
    return usual.size === 1 && !usual.has(measure(fresh))
  }
  for (let change = 0; change <= fresh.changes.length; change++) {
    const place = change === 0 ? 'at the start' : `in change ${change}`
    const isHere = (one: { readonly change: number }): boolean => one.change === change
    const writesOf = ({ writes, calls }: Recording): string[] =>
      [
        ...calls.flatMap((call) => (isHere(call) && call.isWrite && !call.isRepeat ? { at: call.writesBefore, label: shapeOf(call) } : [])),
        ...writes.flatMap((write, at) => (isHere(write) ? { at, label: write.request.label } : [])),
      ]
        .sort((a, b) => a.at - b.at)
        .map(({ label }) => label)
    const labelsOf = ({ requests, calls }: Recording): string[] => [
      ...requests.filter(isHere).map(({ request }) => request.label),
      ...calls.filter(isHere).map(shapeOf),
    ]
    const label = [...new Set([...runs, fresh].flatMap((run) => [...writesOf(run), ...labelsOf(run)]))].find(
      (one) => differs((run) => writesOf(run).filter((other) => other === one).length) || differs((run) => labelsOf(run).includes(one)),
    )
    if (label) return `"${label}" ${place}`
    if (differs((run) => writesOf(run).join())) return `the order of the writes ${place}`
  }
  return undefined
}
