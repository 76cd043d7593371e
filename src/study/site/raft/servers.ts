/** The servers of a Raft lab at one step of a run: their own variables, and what they have passed to announce() and apply(). */
import { isRecord } from '../../../base/records.js'
import { parseValue } from '../../../kernel/trace/value.js'
import { historyOf, type Leadership } from '../../labs/raft/observer.js'
import type { ActorView, ModelRun } from '../../user-actors/model/protocol.js'
import { type LogEntry, type Variables, variablesOf } from './variables.js'

export interface LabServer extends Omit<Variables, 'log' | 'commitIndex'> {
  readonly name: string
  /** 'stopped' means that the grader stopped the server at the end of the run. */
  readonly status: 'running' | 'crashed' | 'stopped'
  /** Whether partitions separate the server from a majority. */
  readonly isCutOff: boolean
  /** The server's announcement with the highest term, including those from before a crash. */
  readonly announced: Leadership | undefined
  readonly log: readonly LogEntry[] | undefined
  readonly omitted: number
  /** The number of entries that the server believes are committed. */
  readonly commit: number
  readonly applied: readonly string[]
}

type Run = Pick<ModelRun, 'actors' | 'cuts' | 'trace'>

/** Returns the actors that have the grader's history, which are a Raft lab's servers but not its clients. Empty for other systems. */
export const serverNamesOf = ({ actors }: Pick<ModelRun, 'actors'>): string[] =>
  actors.filter(({ hiddenState }) => historyOf(hiddenState) !== historyOf(undefined)).map(({ name }) => name)

export const isCut = ({ cuts = [] }: Pick<ModelRun, 'cuts'>, one: string, other: string): boolean =>
  cuts.some((link) => link.includes(one) && link.includes(other))

function announcedBy({ hiddenState }: ActorView): Leadership | undefined {
  const all = Object.entries(historyOf(hiddenState).leaders).map(([term, leader]) => ({ term: Number(term), leader }))
  return all.filter(({ term }) => !Number.isNaN(term)).sort((a, b) => b.term - a.term)[0]
}

/** A solution whose commit index starts at -1 counts its entries from 0. */
function countsFromZero({ trace }: Run, servers: readonly string[]): boolean {
  const first = parseValue(trace.records.find(({ kind, actor }) => kind === 'state' && servers.includes(actor))?.value ?? '')
  return isRecord(first) && variablesOf(first, servers).commitIndex === -1
}

const hasStopped = ({ trace }: Run, name: string): boolean =>
  trace.records.findLast(({ actor, kind }) => actor === name && (kind === 'stopped' || kind === 'crashed'))?.kind === 'stopped'

/** The length of the log's prefix that contains the applied commands. Entries without a command are skipped. */
function appliedLength(log: readonly LogEntry[], applied: readonly string[]): number {
  let length = 0
  let count = 0
  for (const [i, { value }] of log.entries()) {
    if (value === '') continue
    if (value !== applied[count++]) break
    length = i + 1
  }
  return length
}

export function serversOf(run: Run): LabServer[] {
  const names = serverNamesOf(run)
  const offset = countsFromZero(run, names) ? 1 : 0
  return run.actors
    .filter(({ name }) => names.includes(name))
    .map((actor) => {
      const { name, up, state, hiddenState } = actor
      const { log, commitIndex, ...variables } = variablesOf(state, names)
      const applied = historyOf(hiddenState).applied.map(String)
      return {
        ...variables,
        ...{ name, applied },
        status: up ? 'running' : hasStopped(run, name) ? 'stopped' : 'crashed',
        isCutOff: 2 * names.filter((other) => other === name || !isCut(run, name, other)).length <= names.length,
        announced: announcedBy(actor),
        log: log?.entries,
        omitted: log?.omitted ?? 0,
        commit: commitIndex === undefined ? appliedLength(log?.entries ?? [], applied) : commitIndex + offset,
      }
    })
}

/**
 * Returns the Raft variables that no server exposes in any of these states. A server that is down exposes nothing, so the result is empty
 * if no server is running.
 */
export function missingVariables(runs: readonly Pick<ModelRun, 'actors'>[], needsLog: boolean): (keyof Variables)[] {
  if (!runs.some((run) => run.actors.some(({ name, up }) => up && serverNamesOf(run).includes(name)))) return []
  const found = runs.flatMap((run) => run.actors.map(({ state }) => variablesOf(state, serverNamesOf(run))))
  const wanted = ['term', 'role', 'votedFor', ...(needsLog ? (['log', 'commitIndex'] as const) : [])] as const
  return wanted.filter((name) => found.every((variables) => variables[name] === undefined))
}

/** The first index, from 1, at which two of the sequences have different entries. */
export function firstConflict(sequences: readonly (readonly LogEntry[])[]): number | undefined {
  const length = Math.max(0, ...sequences.map((entries) => entries.length))
  for (let i = 0; i < length; i++) {
    const [first, ...others] = sequences.flatMap((entries) => entries[i] ?? [])
    if (others.some(({ term, value }) => term !== first?.term || value !== first?.value)) return i + 1
  }
  return undefined
}
