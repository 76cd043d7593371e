/**
 * The shapes that pass along the request path. The door (HTTPS or messages) makes an ApiCall; stages judge and handle
 * it; the handler gives an Answer; negotiation turns the Answer into bytes.
 */

import type { Kind, Strategy, Subresource } from '../../api/kind.js'
import type { LeaseTerm } from '../../api/meta/lease-term.js'
import type { KubeObject } from '../../api/meta/object.js'
import type { Status } from '../../api/meta/status.js'
import type { Feed } from '../../base/feed.js'

/** Who asks (authentication.k8s.io/v1 UserInfo). */
export interface User {
  readonly name: string
  readonly uid?: string
  readonly groups: readonly string[]
  readonly extra?: Readonly<Record<string, readonly string[]>>
}

export type Verb = 'get' | 'list' | 'watch' | 'create' | 'update' | 'patch' | 'delete' | 'deletecollection' | 'connect'

/** What a request is about (apiserver/pkg/endpoints/request RequestInfo). */
export interface ResourceTarget {
  readonly type: 'resource'
  readonly verb: Verb
  readonly kind: Kind
  /** '' for cluster-scoped kinds and for requests across all namespaces. */
  readonly namespace: string
  /** '' for collections. */
  readonly name: string
  readonly subresource?: Subresource
  /** What follows the subresource in the path (proxy); without the leading slash. */
  readonly rest: string
}
export interface PathTarget {
  readonly type: 'path'
  /** Lower-case HTTP method, as RBAC's nonResourceURLs are judged. */
  readonly verb: string
  readonly path: string
}

/** Notes something about a request in its audit event, from the given level on (default Metadata). */
export type Annotate = (key: string, value: string, level?: 'Request') => void

/** Milliseconds for which a request has waited for others: they are not counted where the server's own pace is measured. */
export interface Waits {
  /** For its turn. */
  queue: number
  /** For webhooks that change it, one after the other. */
  mutating: number
  /** For the slowest of the webhooks that judge it. */
  validating: number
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
  /** Aborted when the client is gone or the request's deadline has passed. */
  readonly signal: AbortSignal
  /** Texts for Warning headers; stages add to it. */
  readonly warnings: string[]
  /** Absent when nothing is recorded. */
  readonly annotate?: Annotate | undefined
  /** Absent where nobody measures. */
  readonly waits?: Waits | undefined
  /** A page of a list ends after this many bytes, even if that is short of its limit. */
  readonly pageBytesMax?: number | undefined
  /** Writes are stored only while this term lasts. */
  readonly fence?: LeaseTerm | undefined
}

/** An object as it is served: with its resourceVersion. */
export interface Served {
  readonly object: KubeObject
  /** Compact JSON of `object`. */
  json(): string
  /** That of its metadata, where it can be had without parsing. */
  metadataJson?(): string
  /** Bytes of its stored JSON, if it is stored. */
  readonly size?: number
}

export interface ServedEvent {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK'
  readonly served: Served
}

export type Answer =
  /** One object; Table and PartialObjectMetadata are made of it on demand. */
  | {
      readonly type: 'object'
      readonly code: number
      readonly served: Served
      readonly kind?: Kind
      /** How a Table shows what is no object of a kind: a Scale. */
      readonly columns?: Pick<Strategy, 'columns' | 'row'>
    }
  | {
      readonly type: 'list'
      readonly kind: Kind
      readonly metadata: { resourceVersion: string; continue?: string; remainingItemCount?: number }
      readonly items: readonly Served[]
    }
  /** Batches of events until the feed is over; a thrown ApiError becomes an ERROR event. */
  | { readonly type: 'watch'; readonly kind: Kind; readonly events: Feed<readonly ServedEvent[]> }
  | { readonly type: 'status'; readonly status: Status }
  /** Ready-made bytes: health, metrics, discovery, OpenAPI. */
  | { readonly type: 'bytes'; readonly code: number; readonly headers: Readonly<Record<string, string>>; readonly body: Uint8Array }
  /** Bytes as they come: logs. */
  | {
      readonly type: 'stream'
      readonly code: number
      readonly headers: Readonly<Record<string, string>>
      readonly chunks: AsyncIterable<Uint8Array>
    }

/** A stage's or handler's work; throws ApiError for what the client is to be told. */
export type Handler = (call: ApiCall) => Promise<Answer>
