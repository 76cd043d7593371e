/** The first runs without faults. Made on several jobs at once, they also show whether the operator works that way. */
import { sleep } from '../../../base/clock.js'
import { codeOf, messageOf } from '../../../base/errors.js'
import type { Unstructured } from '../../../cluster/threads/handle/kinds.js'
import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import { orderKey } from '../fields.js'
import { Oracle } from '../oracle.js'
import type { Run } from '../run.js'
import { isAmong, keyOf, symptomsOf } from '../symptoms.js'
import type { Testbed } from '../testbed.js'
import { longRunMs, referenceRuns } from './baseline.js'
import { findCallback } from './job-count.js'
import { isReferenceFailure, type Runner } from './runner.js'

/** A failure can be the machine's, and a random value can disagree by chance. */
const attemptsMax = { failure: 2, disagreement: 3 }
const pollMs = 20

/** The runs, or why they cannot be used. */
export type Trial = Run[] | string
export type Runners = readonly [Runner, ...Runner[]]

/** Why a loopback of its own is not enough for the operator, as far as its cluster and its connections show. */
export function needForNetwork({ observer, network }: Testbed): string | undefined {
  const callback = findCallback(observer.objects() as Unstructured[])
  if (callback) return `the API server may call the operator for ${describeObject(callback)}`
  return network?.hasFailed('refused') ? "the operator connects to a port on the machine's loopback" : undefined
}

/** A run of job 1. It leaves the machine's network only if the operator's port is taken there, as by another replica or hunt. */
export async function recordFirst(runner: Runner): Promise<Run> {
  const { network } = runner.testbed
  try {
    return await runner.record()
  } catch (error) {
    const isPortTaken = /address (already )?in use|EADDRINUSE/i.test(messageOf(error))
    if (!isPortTaken || !network || network.isIsolated || (await network.isolate())) throw error
    const run = await runner.record()
    if (needForNetwork(runner.testbed)) throw error
    return run
  }
}

/** All jobs have the same kind of network. */
export async function trySharing(runners: Runners, onRun: () => void): Promise<Trial> {
  const runs = await recordTogether(runners, (runner) => {
    onRun()
    return runner.record()
  })
  if (typeof runs === 'string' || runs.length >= referenceRuns) return runs
  onRun()
  return [...runs, await runners[0].record()]
}

/** The jobs after the first are isolated, and their runs must agree with the first job's. */
export async function tryIsolation(runners: Runners, onRun: () => void): Promise<Trial> {
  const [first] = runners
  const own: Run[] = []
  const isolated: Run[] = []
  for (let attempt = 1; ; attempt++) {
    const began = first.testbed.clock.monotonic()
    const runs = await recordTogether(runners, (runner) => {
      onRun()
      return runner === first ? recordFirst(runner) : runner.record()
    })
    const need = runners.map(({ testbed }) => needForNetwork(testbed)).find(Boolean)
    if (need || typeof runs === 'string') return need ?? runs
    own.push(...runs.slice(0, 1))
    isolated.push(...runs.slice(1))
    if (runs.length < referenceRuns) {
      onRun()
      const run = await recordIsolated(first).catch(describeFailure)
      if (typeof run === 'string') return run
      isolated.push(run)
    }
    const symptom = disagreement(own, isolated, first.testbed.read)
    // Long runs are not repeated for a disagreement, unless a connection failed that could explain it.
    const isChance =
      first.testbed.clock.monotonic() - began > longRunMs && !runners.some(({ testbed }) => testbed.network?.hasFailed('unreachable'))
    if (symptom && isChance)
      first.testbed.notes.add(`${symptom} differed between job 1 and the others, so it counts as varying. --jobs 1 may compare it.`)
    if (!symptom || isChance) return [...own, ...isolated]
    if (attempt === attemptsMax.disagreement) return `the operator acts differently without the machine's network (${symptom})`
  }
}

/** Isolated runs must come from two clusters, or what differs between clusters would count as a disagreement. */
async function recordIsolated(runner: Runner): Promise<Run> {
  const { network } = runner.testbed
  if (network?.isIsolated) return runner.record()
  await network?.isolate()
  return runner.record().finally(() => network?.share())
}

/** Something in which each of `runs` differs from all of `others`, although those agree on it. */
function disagreement(runs: readonly Run[], others: readonly Run[], read: Testbed['read']): string | undefined {
  const oracle = new Oracle(
    others.map(({ states }) => states),
    read,
  )
  for (const stage of runs[0]?.states.keys() ?? []) {
    const [symptoms = [], ...later] = runs.map(({ states: { [stage]: state } }) =>
      symptomsOf(state ? oracle.compare(stage, state).filter(({ type }) => ['missing', 'extra', 'changed'].includes(type)) : []),
    )
    const symptom = symptoms.find((one) => !one.detail.endsWith(orderKey) && later.every((some) => isAmong(one, some)))
    if (symptom) return keyOf(symptom)
  }
  return undefined
}

/** One run on each job. Operators that take turns with a lock file all succeed, so they must also be seen at work at the same time. */
async function recordTogether(runners: Runners, record: (runner: Runner) => Promise<Run>): Promise<Trial> {
  const { clock, system } = runners[0].testbed
  for (let attempt = 1; ; attempt++) {
    let isOver = false
    let haveMet = false
    const recordings = runners.map(record)
    Promise.all(recordings).catch((error: unknown) => isReferenceFailure(error) && announceRetry(runners[0].testbed, error))
    const settled = Promise.allSettled(recordings).finally(() => (isOver = true))
    for (; !isOver && !haveMet; await sleep(clock, pollMs))
      haveMet = runners.filter(({ testbed }) => testbed.operator.isConnected).length > 1
    const results = await settled
    system.signal.throwIfAborted()
    const runs = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []))
    const [failure] = results.flatMap((result) => (result.status === 'rejected' ? [describeFailure(result.reason)] : []))
    if (!failure && haveMet) return runs
    const isCertain = runs.length === 0 || runners.some(({ testbed }) => testbed.network?.hasFailed('refused'))
    if (isCertain || attempt === attemptsMax.failure) return failure ?? 'the operator waits until its other processes have ended'
  }
}

/** The next attempt can take as long again, and the user may be able to mend the cause meanwhile. */
function announceRetry({ settings }: Testbed, error: unknown): void {
  const notice = `A run without faults failed. Hunt will try again, in case its parallel jobs are the cause.\n  ${messageOf(error).replaceAll('\n', '\n  ')}`
  settings.onProgress?.({ phase: 'learning', done: 0, of: referenceRuns, findings: 0, description: 'Run without faults', notice })
}

function describeFailure(error: unknown): string {
  if (!isReferenceFailure(error) && codeOf(error) !== 'ResetFailed') throw error
  const [summary, ...output] = messageOf(error).split('\n')
  return `a run failed with several jobs (${[summary, output.at(-1)?.trim() ?? []].flat().join(': ')})`
}
