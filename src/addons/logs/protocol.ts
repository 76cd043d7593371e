/** Messages and public types of the logs add-on. */
import type { Protocol } from '../../kernel/protocol.js'

/** Where a line came from. A pod's lines have the fields from `namespace` to `labels`, and an actor's have `actor` and `level`. */
export interface LogOrigin {
  readonly source: 'pod' | 'actor'
  readonly namespace?: string
  readonly pod?: string
  readonly uid?: string
  readonly container?: string
  readonly node?: string
  readonly labels?: Readonly<Record<string, string>>
  readonly actor?: string
  readonly level?: string
}

export interface CollectedLog extends LogOrigin {
  /** Milliseconds since the epoch. */
  readonly at: number
  readonly message: string
}

/** A line must match every field that is given. In names, `*` is a wildcard. */
export interface LogQuery {
  /** Text that the line contains, in any case. */
  readonly text?: string | undefined
  /** A regular expression in RE2 syntax. */
  readonly regex?: string | undefined
  readonly source?: 'pod' | 'actor' | undefined
  readonly namespace?: string | undefined
  readonly pod?: string | undefined
  readonly container?: string | undefined
  readonly node?: string | undefined
  readonly actor?: string | undefined
  /** A selector on pod labels, such as 'app=web'. */
  readonly selector?: string | undefined
  /** Milliseconds since the epoch, inclusive. */
  readonly since?: number | undefined
  readonly until?: number | undefined
  /** Default 1,000; at most 10,000. */
  readonly limit?: number | undefined
}

export interface LogSearchResult {
  /** The newest matches, oldest first. */
  readonly records: readonly CollectedLog[]
  /** Whether older matches were left out. */
  readonly truncated: boolean
}

export interface ClusterLogs {
  /** Rejects with 'AddonDisabled' without the logs add-on, and with 'InvalidOption' for an invalid query. */
  search(
    query?: LogQuery & { readonly signal?: AbortSignal | undefined; readonly timeoutMs?: number | undefined },
  ): Promise<LogSearchResult>
}

export interface ActorLine {
  /** Counts up within a session, so that a line that is sent again is stored once. */
  readonly sequence: number
  readonly at: number
  readonly actor: string
  readonly level: string
  readonly message: string
}

export interface LogsProtocol extends Protocol {
  calls: {
    idle: { params: Record<string, never>; result: boolean }
    /** Stores actors' log lines. A session is one run of the cluster. */
    append: { params: { readonly session: string; readonly lines: readonly ActorLine[] }; result: null }
  }
  streams: {
    /** The result in pages. */
    search: { params: LogQuery; down: LogSearchResult; up: never }
  }
}

export const logsActorName = 'logs-addon'
export const lineLengthMax = 64 * 1024
