/** Predetermined schedules: a script of recorded deviations, for replay and shrinking, and the enumeration of all schedules. */
import { CodedError } from '../../../base/errors.js'
import type { Candidate, Deviation, Schedule, Strategy } from './strategy.js'

/** Returns a strategy that makes exactly these deviations. An out-of-range choice falls back to time order. */
export function createScript(deviations: readonly Deviation[]): Strategy {
  const choices = new Map(deviations)
  return {
    choose(candidates, step) {
      const choice = choices.get(step) ?? 0
      return choice < candidates.length ? choice : 0
    },
  }
}

/** Wraps a strategy, and records its deviations from time order in `deviations`. */
export function recorded(strategy: Strategy): Strategy & { readonly deviations: Deviation[] } {
  const deviations: Deviation[] = []
  return {
    deviations,
    choose(candidates, step) {
      const choice = strategy.choose(candidates, step)
      if (choice !== 0) deviations.push([step, choice])
      return choice
    },
  }
}

/** Formats deviations as STEP.CHOICE pairs, such as `12.1,40.3`. */
export function formatDeviations(deviations: readonly Deviation[]): string {
  return deviations.map(([step, choice]) => `${step}.${choice}`).join(',')
}

/** The inverse of formatDeviations. Throws 'InvalidOption' for malformed text. */
export function parseDeviations(text: string): Deviation[] {
  if (text === '') return []
  return text.split(',').map((one) => {
    const match = /^(\d+)\.(\d+)$/.exec(one)
    if (!match) throw new CodedError('InvalidOption', `Invalid schedule entry "${one}": expected STEP.CHOICE, such as 12.1`)
    return [Number(match[1]), Number(match[2])]
  })
}

export interface Exploration {
  /** Returns the schedule of the next run, or undefined when all have been tried. */
  next(): Schedule | undefined
  /** The number of runs started so far. */
  readonly runs: number
  /** Whether any run had more than `depth` decisions. */
  readonly cutShort: boolean
  /** The number of leading decisions whose schedules had all run before the last call to `next`. */
  readonly covered: number
}

/** Selects the indexes of the candidates to branch on. */
export type Among = (candidates: readonly Candidate[]) => readonly number[]

/**
 * Branches only on the events of the first candidate's actor. Actors share no state, so events of different actors commute, and only the
 * order in which each actor receives its messages matters.
 */
export const ofOneActor: Among = (candidates) => candidates.flatMap(({ actor }, at) => (actor === candidates[0]?.actor ? [at] : []))

/**
 * Enumerates all schedules of the first `depth` decisions that `counts` accepts: those of the first decision, then those of the first two,
 * and so on, so that a search that ends early is complete to some depth. The first run is in time order. Each run must finish before the
 * next call to `next`.
 */
export function createExploration({
  depth,
  windowMs,
  counts = () => true,
  among = (candidates) => candidates.map((_, at) => at),
}: {
  readonly depth: number
  readonly windowMs: number
  readonly counts?: (candidates: readonly Candidate[]) => boolean
  readonly among?: Among
}): Exploration {
  /** The untried prefixes of choices, by length. A run continues in time order after its prefix. */
  const untried: (number[][] | undefined)[] = [[[]]]
  let length = 0
  let runs = 0
  let cutShort = false
  return {
    get runs() {
      return runs
    },
    get cutShort() {
      return cutShort
    },
    get covered() {
      return Math.max(0, length - 1)
    },
    next() {
      while (length < untried.length && !untried[length]?.length) length++
      const taken = untried[length]?.pop()
      if (!taken) return undefined
      runs++
      let at = 0
      return {
        windowMs,
        strategy: {
          choose(candidates) {
            if (!counts(candidates)) return 0
            const open = among(candidates)
            if (open.length < 2) return 0
            if (at >= depth) {
              cutShort = true
              return 0
            }
            const known = taken[at++]
            if (known !== undefined) return open[Math.min(known, open.length - 1)] ?? 0
            const alike = (untried[at] ??= [])
            for (let choice = 1; choice < open.length; choice++) alike.push([...taken, choice])
            taken.push(0)
            return 0
          },
        },
      }
    },
  }
}
