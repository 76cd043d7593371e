/** Two etcd API clients for tests: a gRPC client for any server, and an in-process client for the simulator. */
import { Client, type ClientDuplexStream, credentials, Metadata } from '@grpc/grpc-js'
import type { EtcdApi, EtcdCall, MethodName } from '../../src/store/etcd/call.js'
import { decode, encode, type Sent } from '../../src/store/etcd/codec.js'
import { toEtcdError } from '../../src/store/etcd/errors.js'
import { type Messages, methods } from '../../src/store/etcd/generated/messages.js'

export type RequestOf<M extends MethodName> = Sent<Messages[(typeof methods)[M]['request']]>
export type ResponseOf<M extends MethodName> = Messages[(typeof methods)[M]['response']]

export interface EtcdStream<M extends MethodName> {
  send(request: RequestOf<M>): void
  /** Resolves with the next message. Rejects with the error that ended the stream, or with 'the stream has ended'. */
  next(): Promise<ResponseOf<M>>
  close(): void
}

/** An error response. Both clients use this shape. */
export interface Refusal {
  readonly code: number
  readonly details: string
}

export interface EtcdClient {
  /** Rejects with a Refusal. */
  call<M extends MethodName>(method: M, request: RequestOf<M>, metadata?: Readonly<Record<string, string>>): Promise<ResponseOf<M>>
  stream<M extends MethodName>(method: M, first?: RequestOf<M>, metadata?: Readonly<Record<string, string>>): EtcdStream<M>
  sleep(ms: number): Promise<void>
  close(): void
}

/** An asynchronous message queue. */
function inbox<T>(): { push(message: T): void; fail(error: unknown): void; next(): Promise<T> } {
  const messages: T[] = []
  const waiting: { resolve: (message: T) => void; reject: (error: unknown) => void }[] = []
  let failure: { readonly error: unknown } | undefined
  return {
    push(message) {
      const waiter = waiting.shift()
      if (waiter) waiter.resolve(message)
      else messages.push(message)
    },
    fail(error) {
      failure ??= { error }
      for (const { reject } of waiting.splice(0)) reject(error)
    },
    next() {
      const message = messages.shift()
      if (message !== undefined) return Promise.resolve(message)
      if (failure) return Promise.reject(failure.error)
      return new Promise((resolve, reject) => waiting.push({ resolve, reject }))
    },
  }
}

const refusalOf = ({ code, details }: Refusal): Refusal => Object.assign(new Error(`${code} ${details}`), { code, details })
const ended = (): Error => new Error('the stream has ended')

/** Creates a client for the server at host:port. `tls` holds the CA and the client credentials, in PEM. */
export function grpcClient(address: string, tls?: { ca: string; key: string; certificate: string }): EtcdClient {
  const secure = tls
    ? credentials.createSsl(Buffer.from(tls.ca), Buffer.from(tls.key), Buffer.from(tls.certificate))
    : credentials.createInsecure()
  const client = new Client(address, secure, {
    'grpc.max_receive_message_length': -1,
    // Node 26 refuses an IP address as the TLS server name.
    ...(tls && { 'grpc.ssl_target_name_override': 'localhost' }),
    // Killed servers restart quickly, so keep the reconnect backoff short.
    'grpc.initial_reconnect_backoff_ms': 100,
    'grpc.max_reconnect_backoff_ms': 500,
  })
  const metadataOf = (all: Readonly<Record<string, string>> = {}): Metadata => {
    const metadata = new Metadata({ waitForReady: true })
    for (const [name, value] of Object.entries(all)) metadata.set(name, value)
    return metadata
  }
  const forms = <M extends MethodName>(method: M) => {
    const { request, response } = methods[method]
    return {
      path: `/${method}`,
      serialize: (value: RequestOf<M>) => Buffer.from(encode(request, value as never)),
      deserialize: (bytes: Buffer) => decode(response, bytes) as ResponseOf<M>,
    }
  }
  return {
    call: (method, request, metadata) =>
      new Promise((resolve, reject) => {
        const { path, serialize, deserialize } = forms(method)
        client.makeUnaryRequest(
          path,
          serialize,
          deserialize,
          request,
          metadataOf(metadata),
          { deadline: Date.now() + 20_000 },
          (error, response) => (error || !response ? reject(refusalOf(error as Refusal)) : resolve(response)),
        )
      }),
    stream(method, first, metadata) {
      const { path, serialize, deserialize } = forms(method)
      const box = inbox<ResponseOf<typeof method>>()
      const isBoth = methods[method].streams === 'both'
      const call = isBoth
        ? client.makeBidiStreamRequest(path, serialize, deserialize, metadataOf(metadata))
        : client.makeServerStreamRequest(path, serialize, deserialize, first as RequestOf<typeof method>, metadataOf(metadata))
      call.on('data', (message) => box.push(message))
      call.on('error', (error) => box.fail(refusalOf(error as unknown as Refusal)))
      call.on('end', () => box.fail(ended()))
      const send = (request: RequestOf<typeof method>): void => {
        if (isBoth) (call as ClientDuplexStream<RequestOf<typeof method>, ResponseOf<typeof method>>).write(request)
      }
      if (isBoth && first) send(first)
      return { send, next: box.next, close: () => call.cancel() }
    },
    sleep: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
    close: () => client.close(),
  }
}

/** Creates a client that calls the handlers directly. Requests and responses are still encoded and decoded. */
export function localClient(api: () => EtcdApi, sleep: (ms: number) => Promise<void>): EtcdClient {
  type AnyHandler = (...args: unknown[]) => Promise<unknown>
  const callOf = (metadata: Readonly<Record<string, string>> = {}, signal: AbortSignal = new AbortController().signal): EtcdCall => ({
    token: metadata['token'],
    commonName: undefined,
    requireLeader: metadata['hasleader'] === 'true',
    signal,
  })
  const asked = <M extends MethodName>(method: M, request: RequestOf<M>) =>
    decode(methods[method].request, encode(methods[method].request, request as never))
  const answered = <M extends MethodName>(method: M, response: unknown) =>
    decode(methods[method].response, encode(methods[method].response, response as never)) as ResponseOf<M>
  const failed = (error: unknown): Refusal => {
    const { status, message } = toEtcdError(error)
    return refusalOf({ code: status, details: message })
  }
  return {
    call: (method, request, metadata) =>
      (api()[method] as AnyHandler)(asked(method, request), callOf(metadata)).then(
        (response) => answered(method, response),
        (error) => Promise.reject(failed(error)),
      ),
    stream(method, first, metadata) {
      const gone = new AbortController()
      const box = inbox<ResponseOf<typeof method>>()
      const requests = inbox<unknown>()
      const responses = {
        send: async (message: unknown): Promise<void> => {
          if (!gone.signal.aborted) box.push(answered(method, message))
        },
      }
      async function* incoming(): AsyncGenerator<unknown, void, void> {
        try {
          for (;;) yield await requests.next()
        } catch {}
      }
      const send = (request: RequestOf<typeof method>): void => requests.push(asked(method, request))
      const isBoth = methods[method].streams === 'both'
      if (isBoth && first) send(first)
      const call = callOf(metadata, gone.signal)
      const handler = api()[method] as AnyHandler
      handler(isBoth ? incoming() : asked(method, first as RequestOf<typeof method>), responses, call).then(
        () => box.fail(ended()),
        (error) => box.fail(failed(error)),
      )
      return {
        send,
        next: box.next,
        close: () => {
          gone.abort()
          requests.fail(ended())
        },
      }
    },
    sleep,
    close: () => {},
  }
}
