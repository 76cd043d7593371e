/** What a check assumed and left out while it read its input. */
import { grouped } from '../../base/lists.js'
import type { HiddenCount } from '../../base/obligations.js'

export interface InputRemarks {
  /** Lines for the result's fields of the same names. */
  readonly assumed: readonly string[]
  readonly notChecked: readonly string[]
  /** The filters of the `assumed` lines. */
  readonly hidden?: readonly HiddenCount[] | undefined
  /** Whether the user excluded a path, which may have the object of an accepted finding. */
  readonly hasExclusions?: boolean
}

/** Something that is not checked, such as ['files that are not Kubernetes objects', 'compose.yaml']. */
export type Skipped = readonly [title: string, name: string]

const namesPerLine = 8

/** Names every item after its title, on as many lines as that takes. */
export function listLines(items: readonly Skipped[]): string[] {
  return [...grouped(items, ([title]) => title)].flatMap(([title, all]) => {
    const names = [...new Set(all.map(([, name]) => name))].sort()
    return names.flatMap((_, i) => (i % namesPerLine === 0 ? `${title}: ${names.slice(i, i + namesPerLine).join(', ')}` : []))
  })
}
