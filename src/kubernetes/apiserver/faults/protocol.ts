/**
 * The API fault specs that an API server receives. Each applies to the requests that its selector matches, from HTTPS clients and actors
 * alike. filter.ts and views.ts implement them.
 */

/** Selects requests. Each field that is set must match one of its globs, in which `*` matches any text. */
export interface RequestSelector {
  /** The sending actor's name or role. An HTTPS request never matches. */
  readonly actor?: readonly string[]
  /** The authenticated user's name. */
  readonly user?: readonly string[]
  /** The request's User-Agent header. */
  readonly userAgent?: readonly string[]
  /** get, list, watch, create, update, patch, delete or deletecollection, or the groups `read` and `write`. */
  readonly verb?: readonly string[]
  /** As for kubectl or RBAC: `pods`, `Pod`, `po`, `deployments.apps`, `pods/status`, `pod/web`. */
  readonly resource?: readonly string[]
  /** The subresource, such as `status` or `scale`. */
  readonly subresource?: readonly string[]
  /** The namespace in the request's URL. */
  readonly namespace?: readonly string[]
  /** A create has no name in its URL, so a selector for a specific name never matches it. */
  readonly name?: readonly string[]
}

/** The first `skip` matching requests are unaffected. After that, the fault hits at most `times` requests. */
interface Common {
  readonly layer: 'api'
  readonly requests: RequestSelector
  /** The probability, from 0 to 1, that the fault hits each remaining request. */
  readonly probability?: number
  readonly skip?: number
  readonly times?: number
}

/** The reads that a stale view affects: only those that the API allows to be stale, or also those for the most recent state. */
export type ViewScope = 'allowed' | 'all'

export type ApiFault = Common &
  (
    | { readonly type: 'error'; readonly code: number; readonly message?: string; readonly retryAfterSeconds?: number }
    | { readonly type: 'latency'; readonly delayMs: number; readonly jitterMs: number }
    /** The request is executed, and then the connection breaks before the response. */
    | { readonly type: 'response-lost' }
    /** The request is executed twice in sequence. `answer` selects the response that the client gets. */
    | { readonly type: 'applied-twice'; readonly answer: 'first' | 'second' }
    /** Breaks open watches at once, and new ones after `afterEvents` or `afterMs`. Without either, new watches are unaffected. */
    | { readonly type: 'watch-cut'; readonly afterEvents?: number; readonly afterMs?: number }
    | { readonly type: 'bookmark-withheld' }
    /** The client sees nothing newer than `revision`. Default: the revision when the fault starts. */
    | { readonly type: 'frozen'; readonly revision?: number; readonly scope: ViewScope }
    | { readonly type: 'lagging'; readonly lagMs: number; readonly scope: ViewScope }
    /** Watches drop events of these types. */
    | { readonly type: 'hidden'; readonly events: readonly ('ADDED' | 'MODIFIED' | 'DELETED')[] }
    /** Open watches end with 410, and lists show the state from this many revisions ago. */
    | { readonly type: 'past'; readonly revisions: number }
    /** Only counts requests, except that every `count`th one is delayed by `holdMs`. */
    | { readonly type: 'observe'; readonly moment: 'before' | 'after'; readonly count: number; readonly holdMs: number }
  )
