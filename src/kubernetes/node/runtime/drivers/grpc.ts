/** gRPC on the unix sockets of container runtimes and kubelet plugins. */
import type { Duplex } from 'node:stream'
import { Client, credentials, type handleUnaryCall, Server, ServerCredentials, type ServiceError, status } from '@grpc/grpc-js'
import protobuf from 'protobufjs/light.js'
import { CodedError, codeOf, messageOf } from '../../../../base/errors.js'
import type { Call, MessageTable, Received, Sent, ServedService, ServiceTable } from '../message-table.js'

/** Upstream's kubelet uses this for both CRI and CSI. */
export const requestTimeoutMs = 120_000

const channelOptions = {
  'grpc.default_authority': 'localhost',
  'grpc.max_receive_message_length': 16 * 2 ** 20,
  'grpc.initial_reconnect_backoff_ms': 100,
  'grpc.max_reconnect_backoff_ms': 500,
  'grpc.use_local_subchannel_pool': 1,
  'grpc.enable_http_proxy': 0,
  'grpc.enable_channelz': 0,
  'grpc.enable_retries': 0,
}

const root = new protobuf.Root()
const types = new Map<MessageTable, protobuf.Type>()

function typeOf(table: MessageTable): protobuf.Type {
  const known = types.get(table)
  if (known) return known
  const fields = Object.entries(table).map(([name, [id, type, rule]]) => [
    name,
    type === 'map' ? { id, keyType: 'string', type: 'string' } : { id, rule, type: typeof type === 'string' ? type : typeOf(type).name },
  ])
  const type = protobuf.Type.fromJSON(`Message${types.size}`, { fields: Object.fromEntries(fields) })
  types.set(table, type)
  root.add(type).resolveAll()
  return type
}

export const encoderOf =
  (table: MessageTable) =>
  (message: unknown): Buffer =>
    Buffer.from(
      typeOf(table)
        .encode(message as object)
        .finish(),
    )

export const decoderOf =
  <T extends MessageTable>(table: T) =>
  (bytes: Buffer): Received<T> =>
    typeOf(table).toObject(typeOf(table).decode(bytes), { defaults: true, longs: Number }) as Received<T>

function codedError({ code, details }: ServiceError): CodedError {
  // grpc-js reports a connection that ends during a call as an internal error.
  if (details.startsWith('Received RST_STREAM')) return new CodedError('Unavailable', details)
  const name = (status[code] ?? 'UNKNOWN').toLowerCase().replace(/(?:^|_)(.)/g, (_, first: string) => first.toUpperCase())
  return new CodedError(name, details)
}

/** A failed call in the words of Go's gRPC client, which upstream's events quote. */
export const rpcErrorText = (error: unknown): string => `rpc error: code = ${codeOf(error)} desc = ${messageOf(error)}`

/** It connects on first use, and again whenever the server restarts. */
export class GrpcChannel {
  readonly #client: Client
  readonly #streams = new Set<{ cancel(): void }>()

  constructor(socket: string) {
    this.#client = new Client(`unix:${socket}`, credentials.createInsecure(), channelOptions)
  }

  service<S extends ServiceTable>({ name, methods }: S): Call<S> {
    return (method, request, timeoutMs = requestTimeoutMs) =>
      new Promise((resolve, reject) => {
        const [sent, received] = methods[method] as S['methods'][string]
        const options = { deadline: Date.now() + timeoutMs }
        this.#client.makeUnaryRequest(`/${name}/${method}`, encoderOf(sent), decoderOf(received), request, options, (error, response) =>
          error ? reject(codedError(error)) : resolve(response as never),
        )
      })
  }

  /** Calls a method that streams its responses. */
  stream<Request extends MessageTable, Response extends MessageTable>(
    method: { readonly path: string; readonly request: Request; readonly response: Response },
    request: Sent<Request>,
  ): AsyncIterable<Received<Response>> {
    const stream = this.#client.makeServerStreamRequest(method.path, encoderOf(method.request), decoderOf(method.response), request)
    this.#streams.add(stream)
    return stream.once('status', () => this.#streams.delete(stream))
  }

  close(): void {
    for (const stream of this.#streams) stream.cancel()
    this.#client.close()
  }
}

/** Serves unary methods until `signal`. Returns the function that takes accepted connections. */
export function serveGrpc(services: readonly ServedService[], signal: AbortSignal): (connection: Duplex) => void {
  const server = new Server({ 'grpc.enable_channelz': 0 })
  for (const { name, methods, handlers } of services)
    for (const [method, [received, sent]] of Object.entries(methods)) {
      const respond: handleUnaryCall<unknown, unknown> = ({ request }, done) =>
        handlers[method]?.(request as never).then(
          (response) => done(null, response),
          (error: unknown) => done({ code: status.UNKNOWN, details: messageOf(error) }),
        )
      server.register(`/${name}/${method}`, respond, encoderOf(sent), decoderOf(received), 'unary')
    }
  signal.addEventListener('abort', () => server.forceShutdown(), { once: true })
  return server.createConnectionInjector(ServerCredentials.createInsecure()).injectConnection
}
