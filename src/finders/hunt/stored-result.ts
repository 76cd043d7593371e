/** Reads a hunt's result in the form in which any release stored it. */
import type { Outcome } from '../../base/obligations.js'
import type { HuntResult } from './types.js'

/** Up to 0.5.0, a result had a `verdict`. The earliest releases had no `outcome` beside it, and no `notChecked`. */
type StoredResult = Omit<HuntResult, 'outcome' | 'checked' | 'notChecked'> &
  Partial<Pick<HuntResult, 'checked' | 'notChecked'>> &
  ({ readonly outcome: Outcome; readonly verdict?: undefined } | { readonly outcome?: Outcome; readonly verdict: Outcome })

/** Returns the result in today's form, which it leaves as it is. Every public function that takes a result calls it first. */
export function migrateResult(stored: StoredResult): HuntResult {
  const { verdict: _, checked = [], notChecked, ...rest } = stored
  const outcome = stored.verdict === undefined ? stored.outcome : stored.verdict
  if (notChecked) return { ...rest, outcome, checked, notChecked }
  // `checked` then held sentences on both what was checked and what was not.
  return { ...rest, outcome, checked: [], notChecked: [], notes: checked.length > 0 ? checked.concat(rest.notes) : rest.notes }
}
