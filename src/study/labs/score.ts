/** What the command and the study site make of a lab's results. */
import type { Outcome } from '../../base/obligations.js'

interface Result {
  readonly outcome: Outcome
  readonly counterexample?: { readonly steps: readonly unknown[] } | undefined
}

/** Only a pass earns a test's points. An inconclusive check does not. */
export const scoreOf = (points: number, { outcome }: Result): number => (outcome === 'passed' ? points : 0)

/** The index of the test with the shortest failing run, or else of the first that did not pass. -1 if all passed. */
export function shownTest(results: readonly Result[]): number {
  const lengths = results.map(({ counterexample }) => counterexample?.steps.length ?? Number.POSITIVE_INFINITY)
  const shortest = Math.min(...lengths)
  return Number.isFinite(shortest) ? lengths.indexOf(shortest) : results.findIndex(({ outcome }) => outcome !== 'passed')
}
