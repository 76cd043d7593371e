/** What a check assumed and left out while it read its input. */
import { grouped } from '../../../base/lists.js'
import type { HiddenCount } from '../../../base/obligations.js'

export interface InputRemarks {
  /** Lines to add to the fields `assumed` and `notChecked` of the check's result. */
  readonly assumed: readonly string[]
  readonly notChecked: readonly string[]
  /** Lines about the parts of the input that could not be checked. They prevent a pass. */
  readonly missing: readonly string[]
  /** The assumptions in `assumed`, counted for each filter of src/faults/verdicts/filters.ts. */
  readonly hidden?: readonly HiddenCount[] | undefined
  /** Whether the user excluded a path. An accepted finding that was not seen may then concern an object in that path. */
  readonly hasExclusions?: boolean
}

/** Something that is not checked, such as ['files that are not Kubernetes objects', 'compose.yaml']. */
export type Skipped = readonly [title: string, name: string]

const namesPerLine = 8

/** Formats the items as lines such as 'title: a, b, c'. A title with many names is repeated on further lines. */
export function listLines(items: readonly Skipped[]): string[] {
  return [...grouped(items, ([title]) => title)].flatMap(([title, all]) => {
    const names = [...new Set(all.map(([, name]) => name))].sort()
    return names.flatMap((_, i) => (i % namesPerLine === 0 ? `${title}: ${names.slice(i, i + namesPerLine).join(', ')}` : []))
  })
}
