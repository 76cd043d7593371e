/** simulateCluster(): runs a test under each seed, and turns the first failure into an error that says how to replay it. */
import { setMaxListeners } from 'node:events'
import { mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { onAbort } from '../../base/abort.js'
import { defined } from '../../base/assert.js'
import { CodedError } from '../../base/errors.js'
import { nextTurn } from '../../base/platform/event-loop.js'
import { withoutWorkflowCommands } from '../../base/platform/workflow-commands.js'
import { executeRun, type RunResult } from '../../cluster/sim/run.js'
import { seedAt } from '../../cluster/sim/seeds.js'
import { simulationHeader } from '../../cluster/sim/simulation.js'
import { Tally } from '../../cluster/sim/tally.js'
import { saveTrace } from '../../kernel/trace/drivers/save.js'
import { keepTrace, type TraceRecorder } from '../../kernel/trace/recorder.js'
import type { ClusterRun, ClusterRuns, ClusterTest, SimulateClusterOptions } from './options.js'
import { testScenario } from './scenario.js'
import type { TestRun } from './test-run.js'

interface Finished {
  readonly result: RunResult
  readonly run: TestRun
}

type RunSeed = (seed: string, trace?: TraceRecorder) => Promise<Finished>

export async function runSeeds<Value>(options: SimulateClusterOptions, test: ClusterTest<Value>): Promise<ClusterRuns<Value>> {
  const runSeed = await prepare(options, test)
  const replayed = process.env['TROUPE_SEED']?.trim()
  const { seed: first, seeds = 1 } = replayed ? { seed: replayed } : options
  const tally = new Tally()
  const runs: ClusterRun<Value>[] = []
  for (let index = 0; index < seeds; index++) {
    const finished = await runSeed(seedAt(String(first ?? 1), index))
    const { result } = finished
    if (result.outcome === 'failed') throw await failureOf(finished, runSeed, replayed ? undefined : `run ${index + 1} of ${seeds}`)
    if (index === 0) mustBeSame(result, (await runSeed(result.seed)).result)
    if (result.escapes) throw doubtOf(finished)
    tally.add('seeds', result)
    runs.push({ ...result, value: result.value as Value })
  }
  const assessment = tally.assess()
  if (assessment.outcome === 'passed') return { ...assessment, runs }
  throw new CodedError('Inconclusive', `No run failed, but the result is inconclusive:\n  ${assessment.notChecked.join('\n  ')}`, {
    details: assessment,
  })
}

async function prepare(options: SimulateClusterOptions, test: ClusterTest<unknown>): Promise<RunSeed> {
  let latest: TestRun | undefined
  const scenario = await testScenario(options, test, (run) => (latest = run))
  const { signal } = options
  const manyListeners = (own: AbortSignal): void => setMaxListeners(0, own)
  return async (seed, trace) => {
    const ended = new AbortController()
    onAbort(signal, () => latest?.fail(signal?.reason), ended.signal)
    const environment = { scenario, signal, manyListeners, turn: nextTurn, ...(trace && { trace }) }
    const result = await executeRun({ seed, keepsValue: true }, environment).finally(() => ended.abort())
    if (signal?.aborted) throw new CodedError('Aborted', 'Cannot simulate a cluster: aborted', { cause: signal.reason })
    return { result, run: defined(latest, 'a run has begun') }
  }
}

function doubtOf({ result, run }: Finished): CodedError {
  const { seed, hash, notChecked, unchecked = notChecked } = result
  const lines = [`Seed ${seed} is inconclusive:`, ...unchecked.map((line) => `  ${line}`)]
  const text = [...lines, `To replay it, run the test again with TROUPE_SEED=${seed}`].join('\n')
  return new CodedError('Inconclusive', withoutWorkflowCommands(run.secrets.mask(text)), { details: { seed, hash } })
}

const differs = (one: RunResult, other: RunResult): boolean => one.hash !== other.hash || one.outcome !== other.outcome
const sharedStateAdvice = 'Check for state that outlasts a run, such as a counter outside the test, and for input from the machine.'

function mustBeSame(first: RunResult, again: RunResult): void {
  if (!differs(first, again)) return
  const message = `Seed ${first.seed} gave two different runs, so it cannot replay the test. ${sharedStateAdvice}`
  throw new CodedError('NotDeterministic', [message, again.message].filter(Boolean).join('\nThe second run failed: '), {
    details: { seed: first.seed },
  })
}

/** `position` says which run of several it was. A replay has none, and saves its trace. */
async function failureOf({ result, run }: Finished, runSeed: RunSeed, position: string | undefined): Promise<CodedError> {
  const { seed, message, faults } = result
  const error = run.failure?.error
  const isDisorder = error instanceof CodedError && error.code === 'NotDeterministic'
  const lines = [`Seed ${seed} failed${position ? ` (${position})` : ''}: ${message}`, ...(faults ? [`Faults: ${faults}`] : [])]
  if (!isDisorder) lines.push(await replayAdvice(result, runSeed, position === undefined))
  const text = withoutWorkflowCommands(run.secrets.mask(lines.join('\n')))
  const details = { seed, hash: result.hash }
  return new CodedError(isDisorder ? 'NotDeterministic' : 'SeedFailed', text, { details, cause: run.secrets.maskError(error) })
}

async function replayAdvice(result: RunResult, runSeed: RunSeed, isReplay: boolean): Promise<string> {
  const { seed } = result
  const trace = isReplay ? keepTrace() : undefined
  const again = await runSeed(seed, trace)
  if (differs(result, again.result)) return `This seed does not replay: its second run was different. ${sharedStateAdvice}`
  const step = `To step through it, export the test as \`test\` from a module, and run: npx troupe step --scenario-file MODULE --seed ${seed}`
  if (!trace) return `To replay it and save its trace, run the test again with TROUPE_SEED=${seed}\n${step}`
  const file = join(await mkdtemp(join(tmpdir(), 'troupe-trace-')), 'trace.html')
  await saveTrace(file, { header: simulationHeader(seed), records: again.run.secrets.maskData(trace.records) })
  return `To see its trace, open ${file}\n${step}`
}
