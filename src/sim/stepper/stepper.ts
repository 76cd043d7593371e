/**
 * Walks through a simulated run: forward by one happening or to one that is looked for, back, and along branches. A place in a run is
 * a script (the decisions that did not keep the order as it is due) and a number of happenings: whoever has both can be there again, for
 * the seed decides the rest. So going back, and going from branch to branch, is playing from the start; nothing is ever undone.
 *
 * What is asked never moves anything: an object of the API is read in a copy of the world, which is thrown away.
 */
import { CodedError } from '../../base/errors.js'
import type { TraceFile, TraceRecord } from '../../trace/event.js'
import { formatDeviations, parseDeviations } from '../schedule/script.js'
import type { Deviation } from '../schedule/strategy.js'
import { simulationHeader } from '../world.js'
import { type Happening, happeningOf } from './happening.js'
import { type ActorState, readObject, stateOf } from './look.js'
import { openSession, type Session, type Steppable } from './session.js'
import { matcherOf, type Target } from './target.js'

export interface Place {
  readonly branch: string
  /** Happenings so far. */
  readonly events: number
  /** Virtual milliseconds. */
  readonly at: number
  /** Decisions so far that did not keep the order, as `--schedule` takes them. */
  readonly schedule: string
  /** Those of the script that are still to come. */
  readonly ahead: string
  /** The command that plays the run to its end by these decisions. */
  readonly replay: string
  /** How the run ended, when it is over. */
  readonly over?: { readonly ok: boolean; readonly message: string }
}

/** What a move did. */
export interface Move {
  /** What happened last, when the move let things happen one by one. */
  readonly happened: readonly Happening[]
  /** What the actors did meanwhile, as the trace has it. */
  readonly records: readonly TraceRecord[]
  readonly place: Place
  /** Of a run to something: whether it was found. */
  readonly found?: boolean
}

export interface Branch {
  readonly name: string
  readonly schedule: string
  readonly events: number
  readonly current: boolean
}

export interface Stepper {
  /** What may happen next, numbered; one of several is a decision. Empty when the run is over. */
  list(): readonly Happening[]
  /** Lets `count` things happen as they are due, or as the script has it. */
  step(count?: number): Promise<Move>
  /** Lets this one of list() happen next; what the script had for later is dropped. Throws 'NoSuchChoice'. */
  choose(number: number): Promise<Move>
  /** Goes back by `count` happenings; the script stays as it is. Throws 'NothingBefore' at the start. */
  back(count?: number): Promise<Move>
  /** Goes on until it happens, at least by one; stays when it does not happen any more: `found` is false. Throws 'Behind' for a place that is. */
  runTo(target: Target): Promise<Move>
  /** Runs until a new trace record matches, or to the end. */
  forwardTo(matches: (record: TraceRecord, index: number) => boolean): Promise<void>
  /** Goes back to the first or last earlier event that made a matching record. Stays if there is none. */
  backTo(which: 'first' | 'last', matches: (record: TraceRecord) => boolean): Promise<void>
  /** Keeps this place under the branch's name and goes on under a new one. Throws 'BranchExists'. */
  fork(name: string): Place
  /** Goes to where that branch was left. Throws 'NoSuchBranch'. */
  switchTo(name: string): Promise<Move>
  branches(): readonly Branch[]
  where(): Place
  /** What an actor shows of itself. Throws 'NoSuchActor'. */
  state(name: string): Promise<ActorState>
  actors(): readonly string[]
  /** An object, as the API server would give it if it were asked now. Throws 'NoSuchObject'. */
  object(kind: string, name: string, namespace?: string): Promise<unknown>
  /** The trace up to here. */
  trace(): TraceFile
  close(): Promise<void>
}

/** Records that a move tells of; the trace has them all. */
const recordsToldMax = 60

/** Opens the run before anything has happened. `schedule` is the script to follow, as a failed run was told. */
export async function createStepper(run: Steppable, { schedule = '' }: { readonly schedule?: string } = {}): Promise<Stepper> {
  let script: Deviation[] = parseDeviations(schedule)
  let branch = 'main'
  let session = await openSession(run, script)
  const left = new Map<string, { readonly script: Deviation[]; readonly events: number }>()

  const made = (): Deviation[] => {
    const { decision } = session.upcoming()
    return script.filter(([step]) => step < decision)
  }
  const where = (): Place => {
    const over = session.world.over()
    const sofar = made()
    return {
      branch,
      events: session.events,
      at: session.at,
      schedule: formatDeviations(sofar),
      ahead: formatDeviations(script.slice(sofar.length)),
      replay: run.replay(formatDeviations(sofar)),
      ...(over ? { over } : {}),
    }
  }
  const since = (length: number, happened: readonly Happening[], found?: boolean): Move => ({
    happened,
    records: session.records.slice(Math.max(length, session.records.length - recordsToldMax)),
    place: where(),
    ...(found === undefined ? {} : { found }),
  })
  /** Lets one thing happen; undefined when the run is over. */
  const advance = async (choice?: number): Promise<Happening | undefined> => {
    const { candidates, decision } = session.upcoming()
    const number = choice ?? (candidates.length > 1 ? scripted(script, decision, candidates.length) : 0)
    const candidate = candidates[number]
    // What it says is read before it happens: a frame's bytes are the actor's afterwards.
    const happening = candidate && happeningOf(candidate, number)
    return (await session.step(choice)) ? happening : undefined
  }
  const goTo = async (to: readonly Deviation[], events: number): Promise<Move> => {
    const next = await openSession(run, to, events)
    await session.close()
    session = next
    script = [...to]
    return since(session.records.length, [])
  }
  return {
    list: () => session.upcoming().candidates.map(happeningOf),
    async step(count = 1) {
      const { length } = session.records
      const happened: Happening[] = []
      for (let i = 0; i < count; i++) {
        const one = await advance()
        if (!one) break
        happened.push(one)
      }
      return since(length, happened)
    },
    async choose(number) {
      const { candidates, decision } = session.upcoming()
      if (number >= candidates.length) throw noSuchChoice(number, candidates.length)
      const { length } = session.records
      script = made()
      if (number > 0) script.push([decision, number])
      const one = await advance(number)
      return since(length, one ? [one] : [])
    },
    async back(count = 1) {
      if (session.events === 0) throw new CodedError('NothingBefore', 'Cannot go back: already at the start of the run')
      return goTo(script, Math.max(0, session.events - count))
    },
    async runTo(target) {
      const { length } = session.records
      const { events } = session
      const stopped = await session.run(matcherOf(target, session))
      const found = stopped || (target.type === 'end' ? session.world.over() !== undefined : isFoundAtEnd(target, session, length))
      if (found) return since(length, [], true)
      // It is not to come: one is where one was.
      return { ...(await goTo(script, events)), found }
    },
    async forwardTo(matches) {
      let seen = session.records.length
      await session.run(() => session.records.slice(seen).some((record) => matches(record, seen++)))
    },
    async backTo(which, matches) {
      const earlier = session.recordedAt.filter((events, i) => events < session.events && matches(session.records[i] as TraceRecord))
      const events = earlier.at(which === 'first' ? 0 : -1)
      if (events !== undefined) await goTo(script, events)
    },
    fork(name) {
      if (name === branch || left.has(name)) throw new CodedError('BranchExists', `Cannot fork "${name}": the branch already exists`)
      left.set(branch, { script: [...script], events: session.events })
      branch = name
      return where()
    },
    async switchTo(name) {
      const other = left.get(name)
      if (name === branch) return since(session.records.length, [])
      if (!other)
        throw new CodedError('NoSuchBranch', `Unknown branch "${name}"; available branches: ${[branch, ...left.keys()].join(', ')}`)
      const own = { script: [...script], events: session.events }
      await goTo(other.script, other.events)
      left.set(branch, own)
      left.delete(name)
      branch = name
      return since(session.records.length, [])
    },
    branches: () =>
      [
        { name: branch, schedule: formatDeviations(made()), events: session.events, current: true },
        ...[...left].map(([name, one]) => ({ name, schedule: formatDeviations(one.script), events: one.events, current: false })),
      ].sort((a, b) => (a.name < b.name ? -1 : 1)),
    where,
    state: (name) => stateOf(session, name),
    actors: () => session.world.host.living().map(({ address }) => address.name),
    object: (kind, name, namespace) => readObject(() => openSession(run, script, session.events), { kind, name, namespace }),
    trace: () => ({
      header: simulationHeader(run.seed, run.presentation),
      records: [...session.records],
    }),
    close: () => session.close(),
  }
}

/** What the script decides, as the simulator reads it: a choice that is not there keeps the order. */
function scripted(script: readonly Deviation[], decision: number, candidates: number): number {
  const choice = script.find(([step]) => step === decision)?.[1] ?? 0
  return choice < candidates ? choice : 0
}

function noSuchChoice(number: number, candidates: number): CodedError {
  const there =
    candidates === 0 ? 'the run has ended' : candidates === 1 ? 'the only choice is 0' : `the choices are 0 to ${candidates - 1}`
  return new CodedError('NoSuchChoice', `Cannot choose ${number}: ${there}`)
}

/** The verdict of a run comes with its end: it counts as found. */
function isFoundAtEnd(target: Target, { records }: Session, since: number): boolean {
  return target.type === 'violation' && records.slice(since).some(({ kind }) => kind === 'violation')
}
