/**
 * The types on the request path. The pipeline builds an ApiCall from an HTTPS request or an actor message. A Handler turns it into a
 * HandlerResult, which ../response/ encodes in the negotiated format.
 */

import type { Feed } from '../../../base/feed.js'
import type { Address } from '../../../kernel/address.js'
import type { ResetState } from '../../../kernel/resets.js'
import type { Kind, Strategy, Subresource } from '../../api/kind.js'
import type { LeaseTerm } from '../../api/meta/lease-term.js'
import type { KubeObject } from '../../api/meta/object.js'
import type { Status } from '../../api/meta/status.js'
import type { Cause } from '../../why/explanation.js'

/** The requesting user (authentication.k8s.io/v1 UserInfo). */
export interface User {
  readonly name: string
  readonly uid?: string
  readonly groups: readonly string[]
  readonly extra?: Readonly<Record<string, readonly string[]>>
}

export type Verb = 'get' | 'list' | 'watch' | 'create' | 'update' | 'patch' | 'delete' | 'deletecollection' | 'connect'

/** The resolved target of a resource request (apiserver/pkg/endpoints/request RequestInfo). */
export interface ResourceTarget {
  readonly type: 'resource'
  readonly verb: Verb
  readonly kind: Kind
  /** '' for cluster-scoped kinds and for requests across all namespaces. */
  readonly namespace: string
  /** '' for collections. */
  readonly name: string
  readonly subresource?: Subresource
  /** The path after the proxy subresource, without the leading slash. */
  readonly rest: string
}
export interface PathTarget {
  readonly type: 'path'
  /** The lower-case HTTP method, as RBAC's non-resource rules expect. */
  readonly verb: string
  readonly path: string
}

/** Adds an annotation to the request's audit event if the audit level is at least `level` (default: Metadata). */
export type Annotate = (key: string, value: string, level?: 'Request') => void

/** Milliseconds that a request spent waiting. They are excluded from the server's SLI latency metrics. */
export interface Waits {
  /** In a priority and fairness queue. */
  queue: number
  /** For mutating webhooks, which run in sequence. */
  mutating: number
  /** For the slowest validating webhook. */
  validating: number
}

/** The actor that sent a request as a message, and the cause that it named. */
export interface Sender extends Address {
  readonly cause?: Cause
}

export interface ApiCall {
  readonly target: ResourceTarget | PathTarget
  readonly method: string
  /** Without the query. */
  readonly path: string
  readonly query: URLSearchParams
  /** Lower-case names. */
  readonly headers: Readonly<Record<string, string>>
  readonly body: Uint8Array
  readonly user: User
  /** Aborted when the client disconnects or the deadline passes. */
  readonly signal: AbortSignal
  /** Handlers and admission plugins append the texts of Warning headers here. */
  readonly warnings: Set<string>
  /** Absent if the request is not audited. */
  readonly annotate?: Annotate | undefined
  /** Absent if the request's latency is not measured. */
  readonly waits?: Waits | undefined
  /** A page of a list ends after this many bytes, even if that is short of its limit. */
  readonly pageBytesMax?: number | undefined
  /** A fencing token. Writes succeed only while this leader election term lasts. */
  readonly fence?: LeaseTerm | undefined
  /** As it was when the request arrived. */
  readonly resetState?: ResetState | undefined
  /** Absent for an HTTPS request. */
  readonly sender?: Sender | undefined
  /** Absent for the server's own calls. */
  readonly attempt?: Attempt | undefined
}

/** What one attempt at a request has done so far. stale-refusals.ts decides from it whether to make another. */
export interface Attempt {
  /** The watch cache has caught up during the attempt, so a refusal since then was not stale. */
  isCaughtUp: boolean
  /** The attempt must not be repeated: it has sent a write to the store, or passed the request on. */
  isFinal: boolean
  /** The revision of its last write, if it has changed the store. */
  committedRevision?: number
}

/** An object ready to be sent to a client, including its resourceVersion. */
export interface Served {
  readonly object: KubeObject
  /** Compact JSON of `object`. */
  json(): string
  /** The JSON of the metadata alone, if it is available without parsing. */
  metadataJson?(): string
  /** The size of the stored JSON in bytes, for a stored object. */
  readonly size?: number
}

export interface ServedEvent {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK'
  readonly served: Served
}

export type HandlerResult =
  /** One object. It is converted to a Table or PartialObjectMetadata on request. */
  | {
      readonly type: 'object'
      readonly code: number
      readonly served: Served
      readonly kind?: Kind
      /** Table columns for a result that has no registered kind, such as a Scale. */
      readonly columns?: Pick<Strategy, 'columns' | 'row'>
    }
  | {
      readonly type: 'list'
      readonly kind: Kind
      readonly metadata: { resourceVersion: string; continue?: string; remainingItemCount?: number }
      readonly items: readonly Served[]
    }
  /** Batches of events until the feed ends. A thrown ApiError becomes an ERROR event. */
  | { readonly type: 'watch'; readonly kind: Kind; readonly events: Feed<readonly ServedEvent[]>; readonly isCompressible?: boolean }
  | { readonly type: 'status'; readonly status: Status }
  /** A pre-encoded body: health, metrics, discovery or OpenAPI. */
  | { readonly type: 'bytes'; readonly code: number; readonly headers: Readonly<Record<string, string>>; readonly body: Uint8Array }
  /** A streamed body, such as logs. */
  | {
      readonly type: 'stream'
      readonly code: number
      readonly headers: Readonly<Record<string, string>>
      readonly chunks: AsyncIterable<Uint8Array>
    }

/** Throws ApiError to send an error to the client. */
export type Handler = (call: ApiCall) => Promise<HandlerResult>
