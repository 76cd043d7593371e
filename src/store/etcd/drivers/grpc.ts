/** Registers etcd's methods with a @grpc/grpc-js server. */
import {
  Metadata,
  Server,
  type ServerDuplexStream,
  type ServerUnaryCall,
  type ServerWritableStream,
  type sendUnaryData,
} from '@grpc/grpc-js'
import { messageOf } from '../../../base/errors.js'
import type { EtcdApi, EtcdCall, MethodName, Responses } from '../call.js'
import { decode, encode, type MessageName } from '../codec.js'
import { EtcdError, status, toEtcdError } from '../errors.js'
import { methods } from '../generated/messages.js'

/** The store's largest request, plus room for the transaction around it. */
const messageBytesMax = 5 * 1024 * 1024

type UnaryCall = ServerUnaryCall<Buffer, unknown>
type StreamingCall = ServerWritableStream<Buffer, unknown> | ServerDuplexStream<Buffer, unknown>
type Handler = (...args: unknown[]) => Promise<unknown>

/** A server for the API, not yet bound to a port. `commonName` is that of the certificate of all its clients. */
export function createGrpcServer(api: EtcdApi, commonName?: string): Server {
  const server = new Server({ 'grpc.max_receive_message_length': messageBytesMax, 'grpc.enable_channelz': 0 })
  for (const name of Object.keys(methods) as MethodName[]) {
    const { request, response, streams } = methods[name]
    const definition = {
      path: `/${name}`,
      requestStream: streams === 'both',
      responseStream: streams !== 'none',
      // Handlers decode, so that a malformed request gets etcd's status.
      requestSerialize: (bytes: Buffer) => bytes,
      requestDeserialize: (bytes: Buffer) => bytes,
      responseSerialize: (message: object) => encode(response, message) as Buffer,
      responseDeserialize: (bytes: Buffer) => decode(response, bytes),
    }
    server.addService(
      { [name]: definition },
      { [name]: (streams === 'none' ? unary : streaming)(api[name] as Handler, request, commonName) },
    )
  }
  return server
}

function unary(handler: Handler, type: MessageName, commonName: string | undefined) {
  return async (call: UnaryCall, respond: sendUnaryData<unknown>): Promise<void> => {
    try {
      await nextBatch()
      respond(null, await handler(decoded(type, call.request), new Caller(call, commonName)))
    } catch (error) {
      respond(statusOf(error))
    }
  }
}

let batch: Promise<void> | undefined

/** Requests that arrive in one turn of the event loop start together, so that they share a log entry and an fsync. */
function nextBatch(): Promise<void> {
  batch ??= new Promise((resolve) => {
    setImmediate(() => {
      batch = undefined
      resolve()
    })
  })
  return batch
}

function streaming(handler: Handler, type: MessageName, commonName: string | undefined) {
  return async (call: StreamingCall): Promise<void> => {
    try {
      // A client may wait for the response headers before it sends its first message.
      if (!('request' in call)) call.sendMetadata(new Metadata())
      await handler(
        'request' in call ? decoded(type, call.request) : requestsOf(call, type),
        responsesOf(call),
        new Caller(call, commonName),
      )
      call.end()
    } catch (error) {
      call.emit('error', statusOf(error))
    }
  }
}

async function* requestsOf(call: ServerDuplexStream<Buffer, unknown>, type: MessageName): AsyncGenerator<unknown> {
  try {
    // Responses continue after the client has closed its side.
    for await (const bytes of call.iterator({ destroyOnReturn: false })) yield decoded(type, bytes)
  } catch (error) {
    if (!call.cancelled) call.emit('error', statusOf(error))
  }
}

function responsesOf(call: StreamingCall): Responses<unknown> {
  const waiting: (() => void)[] = []
  const release = (): void => {
    for (const resolve of waiting.splice(0)) resolve()
  }
  call.on('drain', release)
  call.on('cancelled', release)
  return {
    async send(message) {
      if (call.writable && !call.cancelled && !call.write(message)) await new Promise<void>((resolve) => waiting.push(resolve))
    },
  }
}

/** Computes each property on demand, because most calls read none. */
class Caller implements EtcdCall {
  readonly commonName: string | undefined
  readonly #call: UnaryCall | StreamingCall
  #abort: AbortController | undefined

  constructor(call: UnaryCall | StreamingCall, commonName: string | undefined) {
    this.commonName = commonName
    this.#call = call
  }

  get token(): string | undefined {
    const { metadata } = this.#call
    return (metadata.get('token')[0] ?? metadata.get('authorization')[0])?.toString()
  }

  get requireLeader(): boolean {
    return this.#call.metadata.get('hasleader')[0] === 'true'
  }

  get signal(): AbortSignal {
    if (this.#abort) return this.#abort.signal
    const abort = (this.#abort = new AbortController())
    if (this.#call.cancelled) abort.abort()
    else (this.#call as UnaryCall).once('cancelled', () => abort.abort())
    return abort.signal
  }
}

function decoded(type: MessageName, bytes: Uint8Array): unknown {
  try {
    return decode(type, bytes)
  } catch (error) {
    throw new EtcdError(status.internal, `grpc: error unmarshalling request: ${messageOf(error)}`)
  }
}

function statusOf(error: unknown): { code: number; details: string } {
  const { status: code, message } = toEtcdError(error)
  return { code, details: message }
}
