/** An etcd client for benchmarks, on one connection without TLS. Requests are encoded in advance and responses are not decoded. */
import { Client, credentials } from '@grpc/grpc-js'
import type { MethodName } from '../../src/store/etcd/call.js'
import { encode, type Sent } from '../../src/store/etcd/codec.js'
import { type Messages, methods } from '../../src/store/etcd/generated/messages.js'

export interface LoadClient {
  /** Resolves when the response arrives. Rejects on an error response or a lost connection. */
  call(request: LoadRequest): Promise<void>
  /** Opens a stream and calls `message` with each response. The bytes are valid only until the callback returns. */
  stream(request: LoadRequest, message: (bytes: Uint8Array) => void): void
  close(): void
}

/** An encoded request. */
export interface LoadRequest {
  readonly path: string
  readonly body: Buffer
}

/** Encodes a request once, so that it can be sent repeatedly. */
export function loadRequest<M extends MethodName>(method: M, request: Sent<Messages[(typeof methods)[M]['request']]>): LoadRequest {
  return { path: `/${method}`, body: encode(methods[method].request, request as never) as Buffer }
}

const raw = (bytes: Buffer): Buffer => bytes

/** Connects to host:port. */
export async function loadClient(address: string): Promise<LoadClient> {
  const client = new Client(address, credentials.createInsecure(), {
    'grpc.use_local_subchannel_pool': 1,
    'grpc.enable_retries': 0,
    'grpc.enable_channelz': 0,
    'grpc.enable_http_proxy': 0,
    'grpc.max_receive_message_length': -1,
    'grpc.initial_reconnect_backoff_ms': 10,
    'grpc.max_reconnect_backoff_ms': 10,
  })
  await new Promise<void>((resolve, reject) => {
    client.waitForReady(Date.now() + 2_000, (error) => {
      if (!error) return resolve()
      client.close()
      reject(error)
    })
  })
  const streams: { cancel(): void }[] = []
  return {
    call: ({ path, body }) =>
      new Promise((resolve, reject) => client.makeUnaryRequest(path, raw, raw, body, (error) => (error ? reject(error) : resolve()))),
    stream({ path, body }, message) {
      const stream = client.makeBidiStreamRequest(path, raw, raw)
      stream.on('data', message).on('error', () => {})
      stream.write(body)
      streams.push(stream)
    },
    close() {
      for (const stream of streams) stream.cancel()
      client.close()
    },
  }
}
