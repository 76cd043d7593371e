/**
 * What a method of the API is to whoever carries it: a function of the request and of who calls. drivers/grpc.ts carries it on threads,
 * nothing at all in a test or a simulation.
 */
import type { Sent } from './codec.js'
import type { Messages, methods } from './generated/messages.js'

export type MethodName = keyof typeof methods
type RequestOf<M extends MethodName> = Messages[(typeof methods)[M]['request']]
type ResponseOf<M extends MethodName> = Sent<Messages[(typeof methods)[M]['response']]>

/** Who calls, and how. */
export interface EtcdCall {
  /** What authenticate() gave the user. */
  readonly token: string | undefined
  /** The common name of the client's certificate. */
  readonly commonName: string | undefined
  /** The client wants no answer from a replica without a leader (metadata `hasleader`). */
  readonly requireLeader: boolean
  /** Aborted when the client is gone or does not wait any more. */
  readonly signal: AbortSignal
}

/** Where the messages of a stream go. */
export interface Responses<T> {
  /** Resolves when there is room for another. */
  send(message: T): Promise<void>
}

type Handler<M extends MethodName> = (typeof methods)[M]['streams'] extends 'both'
  ? (requests: AsyncIterable<RequestOf<M>>, responses: Responses<ResponseOf<M>>, call: EtcdCall) => Promise<void>
  : (typeof methods)[M]['streams'] extends 'responses'
    ? (request: RequestOf<M>, responses: Responses<ResponseOf<M>>, call: EtcdCall) => Promise<void>
    : (request: RequestOf<M>, call: EtcdCall) => Promise<ResponseOf<M>>

/** Every method by its name. */
export type EtcdApi = { readonly [M in MethodName]: Handler<M> }

/** The methods of one service. */
export type ServiceApi<S extends string> = { readonly [M in Extract<MethodName, `${S}/${string}`>]: Handler<M> }
