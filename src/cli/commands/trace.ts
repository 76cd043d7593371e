/** `troupe trace`: exports the messages of a simulated run, a running cluster or a trace file, and compares two traces. */

import { setMaxListeners } from 'node:events'
import { readFile } from 'node:fs/promises'
import { assert } from '../../base/assert.js'
import { CodedError, messageOf } from '../../base/errors.js'
import { nextTurn } from '../../base/platform/event-loop.js'
import { nameCreatedObjects } from '../../kernel/trace/created.js'
import { firstDivergence, formatDivergence } from '../../kernel/trace/difference.js'
import { renderTrace, type TraceFormat, writeText } from '../../kernel/trace/drivers/save.js'
import type { TraceFile, TraceRecord } from '../../kernel/trace/event.js'
import { parseTrace } from '../../kernel/trace/file.js'
import { keepTrace } from '../../kernel/trace/recorder.js'
import { exitCodes } from '../exit-codes.js'
import { find, requireSameVersion } from '../local-clusters/registry.js'
import { openSession } from '../local-clusters/socket/session.js'
import { print } from '../output.js'
import { planOf } from './sim.js'

export interface TraceExportOptions {
  readonly format: TraceFormat
  readonly seed?: string
  /** This and the next six fields need `seed`, and are as in `troupe sim`. */
  readonly scenario?: string
  readonly scenarioFile?: string
  readonly plan?: string
  readonly mutant?: readonly string[]
  readonly strategy?: string
  readonly schedule?: string
  readonly skipFaults?: readonly number[]
  readonly input?: string
  readonly name?: string
  /** How long to record a running cluster, in milliseconds. */
  readonly duration: number
  readonly output?: string
  /** html: a second trace to compare with. */
  readonly compare?: string
  /** mermaid: the maximum number of arrows and notes. */
  readonly lines?: number
}

/** Writes to `output`, or to stdout. */
export async function exportTrace(options: TraceExportOptions): Promise<number> {
  const { format, compare } = options
  if (compare !== undefined && format !== 'html')
    throw new CodedError('InvalidOption', `Cannot export the trace: --compare requires the html format, not ${format}`)
  const file = await sourceOf(options)
  const other = compare === undefined ? undefined : await traceOf(compare, options)
  const text = await renderTrace(file, options, other)
  if (options.output === undefined) await writeOut(text)
  else {
    await writeText(options.output, text)
    process.stderr.write(`Wrote ${file.records.length} events to ${options.output}\n`)
  }
  return exitCodes.ok
}

function sourceOf(options: TraceExportOptions): Promise<TraceFile> {
  const { input, name, duration, scenario, scenarioFile, strategy, schedule, plan, mutant } = options
  const seed = options.seed ?? (scenarioFile !== undefined && input === undefined && name === undefined ? '1' : undefined)
  const refuse = (why: string) => new CodedError('InvalidOption', `Cannot export a trace: ${why}`)
  if ([seed, input, name].filter((source) => source !== undefined).length !== 1)
    throw refuse('specify exactly one of --seed, --input and --name')
  if (scenario !== undefined && scenarioFile !== undefined) throw refuse('use either --scenario or --scenario-file')
  if (seed !== undefined) return recordSimulation(seed, options)
  if ([scenarioFile, plan, mutant, scenario, strategy, schedule].some((value) => value !== undefined))
    throw refuse('--scenario-file, --plan, --mutant, --scenario, --strategy and --schedule require --seed')
  if (options.skipFaults) throw refuse('--skip-faults requires --scenario-file')
  return input === undefined ? recordCluster(name ?? '', duration) : readTrace(input)
}

/** `word` is a file, or seed:S for another seed of the same scenario. */
function traceOf(word: string, { schedule: _, skipFaults: __, ...options }: Partial<TraceExportOptions> = {}): Promise<TraceFile> {
  return word.startsWith('seed:') ? recordSimulation(word.slice('seed:'.length), options) : readTrace(word)
}

async function recordSimulation(seed: string, options: Partial<TraceExportOptions>): Promise<TraceFile> {
  const { scenario, scenarioFile, strategy, schedule, mutant: mutants, skipFaults: skip } = options
  const { executeRun } = await import('../../cluster/sim/run.js')
  const { simulationHeader } = await import('../../cluster/sim/simulation.js')
  const own =
    scenarioFile === undefined ? undefined : await (await import('../../library/tasks/drivers/scenario-file.js')).loadScenario(scenarioFile)
  // An actor's stop signal has many listeners, and here all actors are in one thread.
  setMaxListeners(0)
  const trace = keepTrace()
  const spec = { seed, scenario, strategy, schedule, mutants, skip, plan: await planOf(options.plan) }
  const { outcome, message } = await executeRun(spec, { turn: nextTurn, trace, scenario: own })
  if (outcome === 'failed') process.stderr.write(`seed ${seed} FAILED: ${message}\n`)
  return { header: simulationHeader(seed, own?.presentation), records: trace.records }
}

async function recordCluster(name: string, durationMs: number): Promise<TraceFile> {
  const registration = await find(name)
  if (!registration) throw new CodedError('NotRunning', `Cannot record cluster "${name}": it is not running`)
  requireSameVersion(registration)
  process.stderr.write(`Recording cluster "${name}" for ${durationMs / 1000} s\n`)
  const { calls, description, explain, close } = await openSession(registration.socket, durationMs + 10_000)
  const over = new AbortController()
  let timer: NodeJS.Timeout | undefined
  try {
    const recording = calls.subscribe({ method: 'trace', signal: over.signal })
    await recording.result
    assert(description, 'a joined node refuses to be traced')
    timer = setTimeout(() => over.abort(), durationMs)
    const records: TraceRecord[] = []
    for await (const record of calls.items<TraceRecord>(recording)) records.push(record)
    if (!over.signal.aborted) throw new CodedError('NotRunning', 'The cluster stopped during the recording')
    return nameCreatedObjects({ header: description.traceHeader, records })
  } catch (error) {
    throw explain(error)
  } finally {
    clearTimeout(timer)
    close()
  }
}

async function readTrace(path: string): Promise<TraceFile> {
  let text: string
  try {
    text = await readFile(path, 'utf8')
  } catch (error) {
    throw new CodedError('FileUnusable', `Cannot read "${path}": ${messageOf(error)}`, { cause: error })
  }
  try {
    return parseTrace(text)
  } catch (error) {
    throw error instanceof CodedError ? new CodedError(error.code, `${path}: ${error.message}`, { cause: error }) : error
  }
}

/** Resolves when the text has been written, which on a pipe waits for the reader. */
function writeOut(text: string): Promise<void> {
  return new Promise((resolve, reject) => {
    const done = (error?: Error | null) => {
      // It is no failure if the reader closes the pipe early, as `head` does.
      if (error && (error as NodeJS.ErrnoException).code !== 'EPIPE') reject(error)
      else resolve()
    }
    process.stdout.once('error', done)
    process.stdout.write(text, done)
  })
}

export interface TraceDiffOptions {
  readonly json?: boolean
  /** Fields to leave out of the comparison. */
  readonly ignore: readonly ('at' | 'clock' | 'detail' | 'id')[]
}

/** Shows the first difference between two traces. Like diff(1), it exits with 1 if there is one. */
export async function diffTraces(a: string, b: string, { json = false, ignore }: TraceDiffOptions): Promise<number> {
  const one = await traceOf(a)
  const other = await traceOf(b)
  const divergence = firstDivergence(one.records, other.records, ignore)
  print({ same: divergence === undefined, records: [one.records.length, other.records.length], divergence }, json, () =>
    divergence ? formatDivergence(divergence) : `The runs are the same: ${one.records.length} records`,
  )
  return divergence ? exitCodes.failed : exitCodes.ok
}
