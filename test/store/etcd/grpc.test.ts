/** The gRPC server, called with a plain HTTP/2 client. */
import { once } from 'node:events'
import { type ClientHttp2Session, type ClientHttp2Stream, connect as connectHttp2, type IncomingHttpHeaders } from 'node:http2'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { ServerCredentials } from '@grpc/grpc-js'
import { type Test, test } from 'tap'
import type { EtcdApi, EtcdCall, Responses } from '../../../src/store/etcd/call.js'
import { decode, encode } from '../../../src/store/etcd/codec.js'
import { createGrpcServer } from '../../../src/store/etcd/drivers/grpc.js'
import { etcdError } from '../../../src/store/etcd/errors.js'
import type { RangeRequest, WatchRequest, WatchResponse } from '../../../src/store/etcd/generated/messages.js'

interface FakeServer {
  readonly session: ClientHttp2Session
  readonly port: number
  /** The Watch calls received, each with its signal and the number of responses sent. */
  readonly watches: { readonly signal: AbortSignal; sent: number }[]
}

/** Starts a fake server. Range echoes the key as the value, and Watch sends as many responses as the request's start revision. */
async function startFakeServer(t: Test): Promise<FakeServer> {
  const watches: FakeServer['watches'] = []
  const api = {
    'etcdserverpb.KV/Range': async ({ key, limit }: RangeRequest, call: EtcdCall) => {
      if (limit === 1) throw etcdError(`etcdserver: 100 % größer than "${call.token}"`)
      return { kvs: [{ value: key }], count: key.length }
    },
    'etcdserverpb.Watch/Watch': async (
      requests: AsyncIterable<WatchRequest>,
      responses: Responses<Partial<WatchResponse>>,
      call: EtcdCall,
    ) => {
      const watch = { signal: call.signal, sent: 0 }
      watches.push(watch)
      for await (const { create_request: wanted } of requests)
        for (let i = 0; i < (wanted?.start_revision ?? 0); i++) {
          await responses.send({ watch_id: i, cancel_reason: 'x'.repeat(10_000) })
          watch.sent++
        }
    },
  } as unknown as EtcdApi
  const grpc = createGrpcServer(api).createConnectionInjector(ServerCredentials.createInsecure())
  const sockets = new Set<Socket>()
  const server = createServer((socket) => {
    sockets.add(socket)
    grpc.injectConnection(socket)
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const session = connectHttp2(`http://127.0.0.1:${port}`)
  t.teardown(() => {
    session.destroy()
    for (const socket of sockets) socket.destroy()
    server.close()
  })
  return { session, port, watches }
}

const framed = (message: Uint8Array): Buffer => {
  const prefix = Buffer.alloc(5)
  prefix.writeUInt32BE(message.length, 1)
  return Buffer.concat([prefix, message])
}

function begin(session: ClientHttp2Session, path: string, more: Record<string, string> = {}): ClientHttp2Stream {
  return session.request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc', te: 'trailers', ...more })
}

/** Reads a whole response. The status is in the trailers, or in the headers if there are no messages. */
async function readResponse(stream: ClientHttp2Stream): Promise<{ body: Buffer; status: unknown; text: unknown }> {
  const pieces: Buffer[] = []
  let last: IncomingHttpHeaders = {}
  stream.on('response', (headers) => {
    last = headers
  })
  stream.on('trailers', (headers) => {
    last = headers
  })
  for await (const piece of stream) pieces.push(piece as Buffer)
  return { body: Buffer.concat(pieces), status: last['grpc-status'], text: last['grpc-message'] }
}

function ask(session: ClientHttp2Session, body: Buffer, path = '/etcdserverpb.KV/Range', more: Record<string, string> = {}) {
  const stream = begin(session, path, more)
  stream.end(body)
  return readResponse(stream)
}

test('concurrent messages of all sizes are served', async (t) => {
  const { session } = await startFakeServer(t)
  const sizes = [1, 100, 16_384, 70_000, 3_000_000, ...Array.from({ length: 60 }, (_, i) => i * 1_000)]
  await Promise.all(
    sizes.map(async (size, i) => {
      const { body, status } = await ask(session, framed(encode('RangeRequest', { key: new Uint8Array(size).fill(i) })))
      t.equal(status, '0')
      t.equal(body.readUInt32BE(1), body.length - 5)
      const { kvs, count } = decode('RangeResponse', body.subarray(5))
      t.ok(count === size && kvs[0]?.value.length === size && kvs[0].value.every((byte) => byte === i), `${size} bytes are echoed intact`)
    }),
  )
})

test('a fragmented message is reassembled, and invalid messages get gRPC errors', async (t) => {
  const { session } = await startFakeServer(t)
  const whole = framed(encode('RangeRequest', { key: new Uint8Array(20_000).fill(7) }))
  const stream = begin(session, '/etcdserverpb.KV/Range')
  for (const at of [0, 2, 4, 5, 9, 15_000]) {
    stream.write(
      whole.subarray(
        at,
        [2, 4, 5, 9, 15_000, whole.length].find((end) => end > at),
      ),
    )
    await new Promise((resolve) => session.ping(resolve))
  }
  stream.end()
  t.equal((await readResponse(stream)).status, '0')

  const refusals: readonly [Buffer, string, RegExp][] = [
    [framed(Uint8Array.of(10, 200)), '13', /^grpc: error unmarshalling request: /],
    [Buffer.of(0, 0x7f, 0, 0, 0), '8', /message larger than max/],
    [framed(encode('RangeRequest', { limit: 1 })), '3', /^etcdserver: 100 % größer than "me"$/],
  ]
  for (const [body, code, text] of refusals) {
    const answer = await ask(session, body, undefined, { token: 'me' })
    t.equal(answer.status, code)
    t.match(decodeURIComponent(String(answer.text)), text)
  }
  t.equal((await ask(session, framed(new Uint8Array()), '/etcdserverpb.KV/Rang')).status, '12')
})

test('a stream applies backpressure to a slow reader, and is aborted when the client leaves', async (t) => {
  const { session, watches } = await startFakeServer(t)
  const stream = begin(session, '/etcdserverpb.Watch/Watch')
  stream.pause()
  stream.write(framed(encode('WatchRequest', { create_request: { start_revision: 1_000 } })))
  // The headers arrive before the first message.
  await once(stream, 'response')
  await new Promise((resolve) => session.ping(resolve))
  const [watch] = watches
  t.ok(watch && watch.sent < 1_000, `${watch?.sent} of 1000 were sent`)
  let bytes = 0
  for await (const piece of stream) {
    bytes += (piece as Buffer).length
    if (watch?.sent === 1_000 && !stream.writableEnded) stream.end()
  }
  t.ok(bytes > 10_000_000, 'all responses arrive')

  const left = begin(session, '/etcdserverpb.Watch/Watch')
  await once(left, 'response')
  const gone = new Promise((resolve) => watches[1]?.signal.addEventListener('abort', resolve))
  left.destroy()
  await gone
  t.ok(watches[1]?.signal.aborted)
})
