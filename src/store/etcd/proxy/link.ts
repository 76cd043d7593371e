/** The port through which the store proxy calls an external etcd. drivers/client.ts implements it over gRPC. */
import type { MethodName } from '../call.js'
import type { Sent } from '../codec.js'
import type { Messages, methods, WatchCreateRequest, WatchResponse } from '../generated/messages.js'

export type RequestOf<M extends MethodName> = Sent<Messages[(typeof methods)[M]['request']]>
export type ResponseOf<M extends MethodName> = Messages[(typeof methods)[M]['response']]

/** A connection to any of etcd's endpoints. All methods reject with a LinkFailure. */
export interface EtcdLink {
  /** Calls the endpoint that last responded, or another if it is unreachable. For a streaming method, returns the first response. */
  call<M extends MethodName>(method: M, request: RequestOf<M>): Promise<ResponseOf<M>>
  /** Runs one watch on one connection. It ends without an error only when the signal is aborted. */
  watch(create: Sent<WatchCreateRequest>, signal: AbortSignal): AsyncIterable<WatchResponse>
  close(): void
}

/** etcd's endpoints and TLS credentials, in PEM. */
export interface LinkTarget {
  /** URLs: http://host:port or https://host:port. */
  readonly endpoints: readonly string[]
  /** The CA bundle used to verify the servers. Default: the system's trusted CAs. */
  readonly ca?: string
  readonly certificate?: string
  readonly key?: string
}

/** A failed call. Recognize it by its fields, because its class may come from another bundle. */
export interface LinkFailure extends Error {
  /** The gRPC status code. */
  readonly status: number
  /** Whether the request may have reached etcd. */
  readonly sent: boolean
}
