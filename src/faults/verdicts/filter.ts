/** Describes a rule by which a bug finder skips a fault or ignores a difference. filters.ts has the table of all filters. */
export interface Filter {
  /** What the filter hides, as a plural noun phrase. A result prints it before the count. */
  readonly hides: string
  /** The objects to which the filter applies. */
  readonly objects: string
  /** The time or condition in which the filter applies. */
  readonly when: string
  readonly why: string
}
