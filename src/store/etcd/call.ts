/**
 * The types of the API's methods. Each is a function of the request and the caller. drivers/grpc.ts serves them over gRPC, and tests and
 * simulations call them directly.
 */
import type { Sent } from './codec.js'
import type { Messages, methods } from './generated/messages.js'

export type MethodName = keyof typeof methods
type RequestOf<M extends MethodName> = Messages[(typeof methods)[M]['request']]
type ResponseOf<M extends MethodName> = Sent<Messages[(typeof methods)[M]['response']]>

/** The caller's identity and options. */
export interface EtcdCall {
  /** The token that Authenticate returned. */
  readonly token: string | undefined
  /** The common name of the client's certificate. */
  readonly commonName: string | undefined
  /** The client wants an error if the replica has no leader (metadata `hasleader`). */
  readonly requireLeader: boolean
  /** Aborted when the client disconnects or cancels. */
  readonly signal: AbortSignal
}

/** The response side of a streaming call. */
export interface Responses<T> {
  /** Resolves when the stream can take another message. */
  send(message: T): Promise<void>
}

type Handler<M extends MethodName> = (typeof methods)[M]['streams'] extends 'both'
  ? (requests: AsyncIterable<RequestOf<M>>, responses: Responses<ResponseOf<M>>, call: EtcdCall) => Promise<void>
  : (typeof methods)[M]['streams'] extends 'responses'
    ? (request: RequestOf<M>, responses: Responses<ResponseOf<M>>, call: EtcdCall) => Promise<void>
    : (request: RequestOf<M>, call: EtcdCall) => Promise<ResponseOf<M>>

/** The handlers of all methods, by full name. */
export type EtcdApi = { readonly [M in MethodName]: Handler<M> }

/** The handlers of one service. */
export type ServiceApi<S extends string> = { readonly [M in Extract<MethodName, `${S}/${string}`>]: Handler<M> }
