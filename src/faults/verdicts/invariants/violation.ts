/** A violation of an invariant, as plain data. */

export interface Violation {
  /** The invariant's name. */
  readonly invariant: string
  /** The objects involved, such as `Pod default/web-0`, `replica 2` or `client a`. */
  readonly objects: readonly string[]
  /** Describes what was observed and what was expected. */
  readonly message: string
  /** For JobSucceeds: the name of the Job. `objects` has its workload, which may be a CronJob. */
  readonly job?: string | undefined
  /** The resourceVersion or store revision of the first violating event, if there is one. */
  readonly resourceVersion?: string
  /** The time of the violation, in milliseconds on the clock of the history or stream. */
  readonly timeMs?: number
}

/** Formats a violation for logs and reports. */
export function describeViolation({ invariant, objects, message, resourceVersion, timeMs }: Violation): string {
  const position = [
    ...(resourceVersion === undefined ? [] : [`at resourceVersion ${resourceVersion}`]),
    ...(timeMs === undefined ? [] : [`at ${Math.round(timeMs)} ms`]),
  ]
  return `${invariant}: ${objects.join(', ')}: ${message}${position.length > 0 ? ` (${position.join(', ')})` : ''}`
}
