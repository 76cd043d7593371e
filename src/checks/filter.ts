/** An entry of the table in filters.ts. */
export interface Filter {
  /** What it counts, in the plural. */
  readonly hides: string
  /** The objects to which it is limited. */
  readonly objects: string
  /** The time to which it is limited. */
  readonly when: string
  readonly why: string
}
