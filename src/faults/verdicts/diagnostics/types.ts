/** What is kept of a cluster after a failure, as plain JSON. The values of Secrets are masked in it. */

/** The output of one run of a container. */
export interface ContainerLog {
  /** NAMESPACE/NAME. */
  readonly pod: string
  /** The container's name. */
  readonly container: string
  /** When this run began, in RFC 3339. */
  readonly startedAt?: string | undefined
  /** When it ended. */
  readonly finishedAt?: string | undefined
  /** Its exit code, if it has ended. */
  readonly exitCode?: number | undefined
  /** The log's lines, each starting with its timestamp. Of a long log, only the first and the last lines are kept. */
  readonly lines: readonly string[]
}

export interface Diagnostics {
  /** The last state of each pod, also of those that were deleted. */
  readonly pods: readonly string[]
  /** The latest Events, oldest first. */
  readonly events: readonly string[]
  /** The containers' logs, also from before a restart or a deletion. */
  readonly logs: readonly ContainerLog[]
  /** What is missing, and why. */
  readonly gaps: readonly string[]
}
