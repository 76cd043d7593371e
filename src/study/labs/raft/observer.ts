/** Records what a student's server announces and applies, and states Raft's safety properties over those records. */
import type { Properties, StableStorage, States } from '../../user-actors/types.js'
import { violation } from '../violation.js'

/** What a server has reported over all its incarnations. It is kept in the server's storage under `grader`, so it survives crashes. */
export interface History {
  /** The announced leader of each term. */
  readonly leaders: Readonly<Record<string, string>>
  /** The longest sequence of commands that any incarnation has applied. */
  readonly applied: readonly unknown[]
  /** Set if the server has contradicted itself. */
  readonly mistake: string | null
}

export interface Leadership {
  readonly term: number
  readonly leader: string
}

const empty: History = { leaders: {}, applied: [], mistake: null }

export const historyOf = (state: States[string] | undefined): History => state?.['grader'] ?? empty

const quoted = (value: unknown): string => JSON.stringify(value)

/** Describes a step's calls of announce() and apply(). The text follows the server's name, as in "s1 applies x01". */
export function describeReports(before: History = empty, after: History = empty, server: string): string {
  const announced = Object.entries(after.leaders).filter(([term]) => !(term in before.leaders))
  const applied = after.applied.slice(before.applied.length)
  return [
    ...announced.map(([term, leader]) => `announces ${leader === server ? 'itself' : leader} as the leader of term ${term}`),
    ...(applied.length > 0 ? [`applies ${applied.join(', ')}`] : []),
  ].join(' and ')
}

/** Observes one incarnation. */
export class Observer {
  latest: Leadership | undefined
  readonly applied: unknown[] = []
  readonly #storage: StableStorage
  readonly #servers: readonly string[]
  #history: History

  constructor(storage: StableStorage, servers: readonly string[]) {
    this.#storage = storage
    this.#servers = servers
    this.#history = storage.get('grader') ?? empty
    this.#record({})
  }

  /** The storage for the server's own code, through which it cannot change its history. */
  readonly storage: StableStorage = {
    get: (key) => this.#storage.get(key),
    set: (key, value) => {
      // A function under `toJSON` would replace all stored values.
      if (key === 'grader' || key === 'toJSON') throw new TypeError(`The storage key "${key}" is reserved. Choose another`)
      const before = this.#history
      this.#storage.set(key, value)
      // A getter of the value has made a report, which this store has overwritten.
      if (this.#history !== before) this.#storage.set('grader', this.#history)
    },
  }

  readonly announce = (term: number, leader: string): void => {
    if (!Number.isSafeInteger(term) || !this.#servers.includes(leader))
      throw new TypeError(`announce() takes a term and a server's name, not ${quoted(term)} and ${quoted(leader)}`)
    if (this.latest?.term === term && this.latest.leader === leader) return
    this.latest = { term, leader }
    const { leaders } = this.#history
    const highest = Math.max(...Object.keys(leaders).map(Number))
    if (term > highest) this.#record({ leaders: { ...leaders, [term]: leader } })
    else if (term < highest) this.#record({ mistake: `announced term ${term} after term ${highest}` })
    else if (leaders[term] !== leader) this.#record({ mistake: `announced both ${leaders[term]} and ${leader} for term ${term}` })
  }

  readonly apply = (command: unknown): void => {
    if (typeof command !== 'string') throw new TypeError(`apply() takes a submitted command, not ${quoted(command)}`)
    const count = this.applied.push(command)
    const before = this.#history.applied[count - 1]
    if (before === undefined) this.#record({ applied: [...this.applied] })
    else if (before !== command) this.#record({ mistake: `applied "${command}" as command ${count}, but "${before}" before it restarted` })
  }

  #record(change: Partial<History>): void {
    if (this.#history.mistake) return
    this.#history = { ...this.#history, ...change }
    this.#storage.set('grader', this.#history)
  }
}

/** Throws if two servers have different values for one key of a field. */
function agreeOn(states: States, servers: readonly string[], field: 'leaders' | 'applied', describe: (key: string) => string): true {
  const first = new Map<string, { readonly name: string; readonly value: unknown }>()
  for (const name of servers)
    for (const [key, value] of Object.entries(historyOf(states[name])[field])) {
      const other = first.get(key)
      if (!other) first.set(key, { name, value })
      else if (other.value !== value) {
        const leaders = field === 'leaders' ? [String(other.value), String(value)] : []
        throw violation(`${describe(key)} is "${other.value}" at ${other.name}, but "${value}" at ${name}`, [other.name, name, ...leaders])
      }
    }
  return true
}

export const safetyOf = (servers: readonly string[]): Properties => ({
  ElectionSafety: (states) => agreeOn(states, servers, 'leaders', (term) => `the leader of term ${term}`),
  StateMachineSafety: (states) => agreeOn(states, servers, 'applied', (index) => `command ${Number(index) + 1}`),
  SelfConsistency(states) {
    for (const name of servers) {
      const { mistake } = historyOf(states[name])
      if (mistake) throw violation(`${name} ${mistake}`, [name])
    }
    return true
  },
})
