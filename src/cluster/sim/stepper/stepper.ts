/**
 * The debugger for simulated runs. It steps forward, runs to a target, steps back and keeps branches.
 *
 * Given the seed, a position is fully determined by a script (the decisions that departed from time order) and a number of events. Stepping
 * back and switching branches therefore replay the run from the start, and nothing is ever undone. Queries do not advance the run: an API
 * object is read in a throwaway replay.
 */

import { CodedError } from '../../../base/errors.js'
import type { TraceFile, TraceRecord } from '../../../kernel/trace/event.js'
import type { Explanation, WhyOptions } from '../../../kubernetes/why/explanation.js'
import { formatDeviations } from '../schedule/script.js'
import type { Deviation } from '../schedule/strategy.js'
import { simulationHeader } from '../simulation.js'
import type { RunEnd } from '../tally.js'
import type { EventSummary } from './event-summary.js'
import { type ActorState, objectQuery, type Query } from './inspect.js'
import { openSession, type Session, type Steppable } from './session.js'
import { matcherOf, type Target } from './target.js'

export interface Position {
  readonly branch: string
  /** The number of events run so far. */
  readonly events: number
  /** Virtual milliseconds. */
  readonly at: number
  /** The deviations made so far, in the format of `--schedule`. */
  readonly schedule: string
  /** The script's remaining deviations. */
  readonly ahead: string
  /** The command line that replays the whole run with the decisions so far. */
  readonly replay: string
  /** The outcome, if the run has ended. */
  readonly over?: RunEnd
}

/** The result of a command that changes the position. */
export interface Move {
  /** The events that ran. Only `step` and `choose` report them. */
  readonly happened: readonly EventSummary[]
  /** The latest trace records that the move produced. */
  readonly records: readonly TraceRecord[]
  readonly place: Position
  /** For `runTo`, whether the target was reached. */
  readonly found?: boolean
}

export interface Branch {
  readonly name: string
  readonly schedule: string
  readonly events: number
  readonly current: boolean
}

/** The most records that a move reports. The trace has all of them. */
const moveRecordsMax = 60

/** Opens the run before its first event. `schedule` is the script to follow, such as the one printed for a failed run. */
export async function createStepper(run: Steppable, { schedule = '' }: { readonly schedule?: string } = {}): Promise<Stepper> {
  const script = await run.parse(schedule)
  return new Stepper(run, script, await openSession(run, script))
}

export class Stepper {
  readonly #run: Steppable
  /** The saved positions of the other branches. */
  readonly #saved = new Map<string, { readonly script: Deviation[]; readonly events: number; readonly schedule: string }>()
  #script: Deviation[]
  #session: Session
  #branch = 'main'

  constructor(run: Steppable, script: Deviation[], session: Session) {
    this.#run = run
    this.#script = script
    this.#session = session
  }

  /** Lists the events that can run next. The list is empty if the run is over. */
  list(): readonly EventSummary[] {
    return this.#session.list()
  }

  /** Runs `count` events, following the script or else time order. */
  async step(count = 1): Promise<Move> {
    const { length } = this.#session.records
    const happened: EventSummary[] = []
    for (let i = 0; i < count; i++) {
      const one = await this.#advance()
      if (!one) break
      happened.push(one)
    }
    return this.#moveSince(length, happened)
  }

  /** Runs this event of list(), and drops the rest of the script. Throws 'NoSuchChoice'. */
  async choose(number: number): Promise<Move> {
    const candidates = this.list()
    const { decision } = this.#session
    if (number >= candidates.length) throw noSuchChoice(number, candidates.length)
    const { length } = this.#session.records
    this.#script = this.#deviationsSoFar()
    if (number > 0) this.#script.push([decision, number])
    const one = await this.#advance(number)
    return this.#moveSince(length, one ? [one] : [])
  }

  /** Goes back by `count` events and keeps the script. Throws 'NothingBefore' at the start. */
  async back(count = 1): Promise<Move> {
    const { events } = this.#session
    if (events === 0) throw new CodedError('NothingBefore', 'Cannot go back: already at the start of the run')
    return this.#replay(this.#script, Math.max(0, events - count))
  }

  /**
   * Runs at least one event, until the target is reached. If it is never reached, the position is unchanged and `found` is false. Throws
   * 'Behind' for a target in the past.
   */
  async runTo(target: Target): Promise<Move> {
    const session = this.#session
    const { length } = session.records
    const { events } = session
    const stopped = await session.run(matcherOf(target, session))
    const found = stopped || (target.type === 'end' ? session.over() !== undefined : isFoundAtEnd(target, session, length))
    return { ...(found ? this.#moveSince(length, []) : await this.#replay(this.#script, events)), found }
  }

  /** Runs until a new trace record matches, or to the end. */
  async forwardTo(matches: (record: TraceRecord, index: number) => boolean): Promise<void> {
    const { records } = this.#session
    let seen = records.length
    await this.#session.run(() => records.slice(seen).some((record) => matches(record, seen++)))
  }

  /** Goes back to the first or last earlier event that made a matching record. Stays if there is none. */
  async backTo(which: 'first' | 'last', matches: (record: TraceRecord) => boolean): Promise<void> {
    const session = this.#session
    const earlier = session.recordedAt.filter((events, i) => events < session.events && matches(session.records[i] as TraceRecord))
    const events = earlier.at(which === 'first' ? 0 : -1)
    if (events !== undefined) await this.#replay(this.#script, events)
  }

  /** Saves the position under the current branch and continues in a new branch. Throws 'BranchExists'. */
  fork(name: string): Position {
    if (name === this.#branch || this.#saved.has(name))
      throw new CodedError('BranchExists', `Cannot fork "${name}": the branch already exists`)
    this.#saved.set(this.#branch, this.#bookmark())
    this.#branch = name
    return this.where()
  }

  /** Goes to a branch's saved position. Throws 'NoSuchBranch'. */
  async switchTo(name: string): Promise<Move> {
    if (name === this.#branch) return this.#moveSince(this.#session.records.length, [])
    const other = this.#saved.get(name)
    if (!other) {
      const names = [this.#branch, ...this.#saved.keys()].join(', ')
      throw new CodedError('NoSuchBranch', `Unknown branch "${name}"; available branches: ${names}`)
    }
    const current = this.#bookmark()
    await this.#replay(other.script, other.events)
    this.#saved.set(this.#branch, current)
    this.#saved.delete(name)
    this.#branch = name
    return this.#moveSince(this.#session.records.length, [])
  }

  branches(): readonly Branch[] {
    return [
      { name: this.#branch, schedule: this.#session.schedule(this.#deviationsSoFar()), events: this.#session.events, current: true },
      ...[...this.#saved].map(([name, { schedule, events }]) => ({ name, schedule, events, current: false })),
    ].sort((a, b) => (a.name < b.name ? -1 : 1))
  }

  where(): Position {
    const { events, at } = this.#session
    const over = this.#session.over()
    const made = this.#deviationsSoFar()
    const schedule = this.#session.schedule(made)
    const ahead = formatDeviations(this.#script.slice(made.length))
    return { branch: this.#branch, events, at, schedule, ahead, replay: this.#run.replay(schedule), ...(over ? { over } : {}) }
  }

  /** Returns an actor's state. Throws 'NoSuchActor'. */
  state(name: string): Promise<ActorState> {
    return this.#session.state(name)
  }

  actors(): readonly string[] {
    return this.#session.actors()
  }

  /** Returns an object as the API server would serve it at this position. Throws 'NoSuchObject'. */
  object(kind: string, name: string, namespace?: string): Promise<unknown> {
    return this.#query(objectQuery(kind, name, namespace))
  }

  /** Explains an object such as 'pod/web' at this position. Throws 'NoSuchObject'. */
  why(object: string, options: WhyOptions): Promise<Explanation> {
    return this.#query({ what: `explain ${object}`, ask: (sim) => sim.why(object, options) })
  }

  async #query<T>(query: Query<T>): Promise<T> {
    const copy = await openSession(this.#run, this.#script, this.#session.events)
    return copy.query(query).finally(() => copy.close())
  }

  /** Returns the trace up to this position. */
  trace(): TraceFile {
    return { header: simulationHeader(this.#run.seed, this.#run.presentation), records: [...this.#session.records] }
  }

  close(): Promise<void> {
    return this.#session.close()
  }

  #bookmark() {
    return { script: [...this.#script], events: this.#session.events, schedule: this.#session.schedule(this.#script) }
  }

  #deviationsSoFar(): Deviation[] {
    const { decision } = this.#session
    return this.#script.filter(([step]) => step < decision)
  }

  /** Describes a move that started when the trace had `length` records. */
  #moveSince(length: number, happened: readonly EventSummary[]): Move {
    const { records } = this.#session
    return { happened, records: records.slice(Math.max(length, records.length - moveRecordsMax)), place: this.where() }
  }

  /** Runs one event and returns its description, or undefined if the run is over. */
  async #advance(choice?: number): Promise<EventSummary | undefined> {
    // Describe the events first, because the receiver takes ownership of the frame.
    const candidates = this.list()
    const summary = candidates[choice ?? (candidates.length > 1 ? scripted(this.#script, this.#session.decision, candidates.length) : 0)]
    return (await this.#session.step(choice)) ? summary : undefined
  }

  /** Replaces the session with a replay of the first `events` events under `script`. */
  async #replay(script: readonly Deviation[], events: number): Promise<Move> {
    const next = await openSession(this.#run, script, events)
    await this.#session.close()
    this.#session = next
    this.#script = [...script]
    return this.#moveSince(next.records.length, [])
  }
}

/** Returns the script's choice for a decision. As in createScript, an out-of-range choice falls back to time order. */
function scripted(script: readonly Deviation[], decision: number, candidates: number): number {
  const choice = script.find(([step]) => step === decision)?.[1] ?? 0
  return choice < candidates ? choice : 0
}

function noSuchChoice(number: number, candidates: number): CodedError {
  const there =
    candidates === 0 ? 'the run has ended' : candidates === 1 ? 'the only choice is 0' : `the choices are 0 to ${candidates - 1}`
  return new CodedError('NoSuchChoice', `Cannot choose ${number}: ${there}`)
}

/** A failed run records its violation as it ends, which counts as reaching the target. */
function isFoundAtEnd(target: Target, { records }: Session, since: number): boolean {
  return target.type === 'violation' && records.slice(since).some(({ kind }) => kind === 'violation')
}
