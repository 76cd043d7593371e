/** What a check assumed and left out while it read its input. */

export interface InputRemarks {
  /** Lines for the result's fields of the same names. */
  readonly assumed: readonly string[]
  readonly notChecked: readonly string[]
  /** Whether the user excluded a path, which may have the object of an accepted finding. */
  readonly hasExclusions?: boolean
}

const namesPerLine = 8

/** Names every item, on as many lines as that takes. */
export const listLines = (title: string, names: readonly string[]): string[] =>
  names.flatMap((_, i) => (i % namesPerLine === 0 ? `${title}: ${names.slice(i, i + namesPerLine).join(', ')}` : []))
