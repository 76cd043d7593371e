/** Messages and public types of the logs add-on. */
import type { Protocol } from '../../../kernel/protocol.js'

/** Where a line came from. A pod's lines have the fields from `namespace` to `labels`, and an actor's have `actor` and `level`. */
export interface LogOrigin {
  /** Whether a pod or one of Troupe's actors wrote the line. */
  readonly source: 'pod' | 'actor'
  /** The pod's namespace. */
  readonly namespace?: string
  /** The pod's name. */
  readonly pod?: string
  /** The pod's uid, which tells pods of the same name apart. */
  readonly uid?: string
  /** The container's name. */
  readonly container?: string
  /** The name of the pod's node. */
  readonly node?: string
  /** The pod's labels. */
  readonly labels?: Readonly<Record<string, string>>
  /** The actor's name. */
  readonly actor?: string
  /** The severity of an actor's line. */
  readonly level?: string
}

export interface CollectedLog extends LogOrigin {
  /** Milliseconds since the epoch. */
  readonly at: number
  /** The text of the line. */
  readonly message: string
}

/** A line must match every field that is given. In names, `*` is a wildcard. */
export interface LogQuery {
  /** Text that the line contains, in any case. */
  readonly text?: string | undefined
  /** A regular expression in RE2 syntax. */
  readonly regex?: string | undefined
  /** Searches only pods or only actors. Default: both. */
  readonly source?: 'pod' | 'actor' | undefined
  /** The pod's namespace. Default: all. */
  readonly namespace?: string | undefined
  /** The pod's name. */
  readonly pod?: string | undefined
  /** The container's name. */
  readonly container?: string | undefined
  /** The name of the pod's node. */
  readonly node?: string | undefined
  /** The actor's name. */
  readonly actor?: string | undefined
  /** A selector on pod labels, such as 'app=web'. */
  readonly selector?: string | undefined
  /** The earliest time, in milliseconds since 1970, inclusive. */
  readonly since?: number | undefined
  /** The latest time, in milliseconds since 1970, inclusive. */
  readonly until?: number | undefined
  /** The most lines to return. Default 1,000; at most 10,000. */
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
