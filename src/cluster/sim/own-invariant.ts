/** Measures whether a user's invariant was evaluated. */
import type { Obligation } from '../../base/obligations.js'
import type { Finding, Invariant } from '../../faults/verdicts/invariants/invariant.js'

export interface CountedInvariant extends Invariant {
  /** Call it at the end of the run. */
  obligations(): Obligation[]
}

/** Wraps the invariant for one run. */
export function countEvaluations(invariant: Invariant): CountedInvariant {
  const { name, description, source } = invariant
  let evaluations = 0
  return {
    name,
    description,
    source,
    begin(bounds) {
      const checker = invariant.begin(bounds)
      const counted =
        <Args extends unknown[], Result>(method: ((...args: Args) => Result) | undefined) =>
        (...args: Args): Result | undefined => {
          if (method) evaluations++
          return method?.apply(checker, args)
        }
      const pending = (): readonly Finding[] => checker.pending?.() ?? []
      return { observe: counted(checker.observe), tick: counted(checker.tick), finish: counted(checker.finish), pending }
    },
    obligations: () => [
      {
        measured: evaluations,
        met: `invariant "${name}" (evaluations: ${evaluations})`,
        unmet: `Invariant "${name}" was never evaluated. Its begin() must return an object with observe(), tick() or finish().`,
      },
    ],
  }
}
