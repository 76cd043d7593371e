/**
 * Orders given in advance: a recorded run's deviations, to replay or to shrink it, and all orders of a small scenario, one
 * after the other.
 */
import { CodedError } from '../../base/errors.js'
import type { Candidate, Deviation, Schedule, Strategy } from './strategy.js'

/** Makes these deviations and no other. A choice that is not there keeps the order. */
export function createScript(deviations: readonly Deviation[]): Strategy {
  const choices = new Map(deviations)
  return {
    choose(candidates, step) {
      const choice = choices.get(step) ?? 0
      return choice < candidates.length ? choice : 0
    },
  }
}

/** The same strategy; `deviations` tells afterwards what it decided. */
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

/** Deviations as text, short and the same for the same ones: `12.1,40.3`. */
export function formatDeviations(deviations: readonly Deviation[]): string {
  return deviations.map(([step, choice]) => `${step}.${choice}`).join(',')
}

/** Reads it back. Throws CodedError 'InvalidOption' where it is something else. */
export function parseDeviations(text: string): Deviation[] {
  if (text === '') return []
  return text.split(',').map((one) => {
    const match = /^(\d+)\.(\d+)$/.exec(one)
    if (!match) throw new CodedError('InvalidOption', `Invalid schedule entry "${one}": expected STEP.CHOICE, such as 12.1`)
    return [Number(match[1]), Number(match[2])]
  })
}

export interface Exploration {
  /** The schedule of the next run; undefined when all orders were tried. */
  next(): Schedule | undefined
  /** Runs begun so far. */
  readonly runs: number
  /** Whether some run had more decisions than it may explore. */
  readonly cutShort: boolean
}

/** What may come in place of the first: by default any other. */
export type Among = (candidates: readonly Candidate[]) => readonly number[]

/**
 * Only what happens to the same actor: actors share nothing, so what happens to two of them is the same in either order, and
 * an order is the order in which each receives what is on its way to it.
 */
export const ofOneActor: Among = (candidates) => candidates.flatMap(({ actor }, at) => (actor === candidates[0]?.actor ? [at] : []))

/**
 * All orders of the first `depth` decisions that `counts` picks out (by default all of them), depth first: the run that
 * keeps the order comes first. Each run must be over before the next is asked for.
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
  /** The choices of the last run, and how many there were to choose from. */
  let path: { choice: number; of: number }[] | undefined
  let runs = 0
  let cutShort = false
  return {
    get runs() {
      return runs
    },
    get cutShort() {
      return cutShort
    },
    next() {
      if (path) {
        // The deepest decision with something untried; what came after it is open again.
        while (path.length > 0 && (path.at(-1)?.choice ?? 0) + 1 >= (path.at(-1)?.of ?? 0)) path.pop()
        const last = path.at(-1)
        if (!last) return undefined
        last.choice++
      }
      runs++
      const taken = path ?? []
      path = taken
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
            if (known) return open[Math.min(known.choice, open.length - 1)] ?? 0
            taken.push({ choice: 0, of: open.length })
            return 0
          },
        },
      }
    },
  }
}
