/** The listener over HTTP/2, and the limits of both HTTP versions. */
import { once } from 'node:events'
import { type ClientHttp2Session, type ClientHttp2Stream, connect, constants, type OutgoingHttpHeaders } from 'node:http2'
import { connect as connectTls } from 'node:tls'
import { type Test, test } from 'tap'
import { Feed, later, over } from '../../../src/base/feed.js'
import { createPki } from '../../../src/cluster/threads/pki/drivers/pki.js'
import { warningHeaders } from '../../../src/kubernetes/apiserver/pipeline/warnings.js'
import { httpListener } from '../../../src/kubernetes/http/drivers/http.js'
import type { HttpRequest, HttpResponse, Listening, ListenOptions } from '../../../src/kubernetes/http/listener.js'

const pki = createPki({ clusterName: 'x', dnsNames: [], ipAddresses: ['127.0.0.1'] })

interface Fixture {
  readonly session: ClientHttp2Session
  readonly listening: Listening
}

async function listen(t: Test, serve: ListenOptions['serve'], more: Partial<ListenOptions> = {}): Promise<Fixture> {
  const { serverCertificate: certificate, serverKey: key, caCertificate: clientCa } = pki
  const listening = await httpListener.listen({ host: '127.0.0.1', port: 0, certificate, key, clientCa, serve, ...more })
  const session = connect(`https://127.0.0.1:${listening.port}`, { ca: clientCa })
  session.on('error', () => {})
  t.teardown(async () => {
    session.destroy()
    await listening.close(0)
  })
  return { session, listening }
}

interface Received {
  readonly head: Readonly<Record<string, unknown>>
  readonly body: Buffer
}

function send(session: ClientHttp2Session, headers: OutgoingHttpHeaders, body?: Uint8Array): Promise<Received> {
  const stream = session.request(headers, { endStream: body === undefined })
  if (body) stream.end(body)
  return receive(stream)
}

async function receive(stream: ClientHttp2Stream): Promise<Received> {
  let head = {}
  stream.on('response', (headers) => {
    head = headers
  })
  const chunks: Buffer[] = []
  for await (const chunk of stream) chunks.push(chunk as Buffer)
  return { head, body: Buffer.concat(chunks) }
}

const whole = (body: string | Uint8Array, headers = {}): HttpResponse => ({ type: 'whole', status: 200, headers, body })

test('concurrent requests and responses of any size are transferred intact', async (t) => {
  const seen: HttpRequest[] = []
  const { session } = await listen(t, async (incoming) => {
    seen.push(incoming)
    return whole(await incoming.body(), { 'X-Twice': ['a', 'b'] })
  })
  const bodies = [0, 1, 20_000, 3_000_000].map((size) => Buffer.alloc(size, 'x'))
  const requestHeaders = { ':method': 'POST', ':path': '/a?b=c', cookie: ['a=1', 'b=2'], 'x-many': ['1', '2'] }
  const responses = await Promise.all(bodies.map((body) => send(session, requestHeaders, body)))
  for (const [i, { head, body }] of responses.entries()) {
    t.match(head, { ':status': 200, 'content-length': String(bodies[i]?.length), 'x-twice': 'a, b', date: /GMT$/ })
    t.ok(body.equals(bodies[i] as Buffer))
  }
  t.match(seen[0], { method: 'POST', url: '/a?b=c', headers: { host: /^127/, cookie: 'a=1; b=2', 'x-many': '1, 2' }, remote: /^127/ })
  t.strictSame(seen[0]?.values('x-many'), ['1', '2'])
  const head = await send(session, { ':method': 'HEAD', ':path': '/' })
  t.match([head.head['content-length'], head.body.length], ['0', 0])
})

test('a body that does not match its Content-Length is an error, and is not given to the handler', async (t) => {
  for (const length of [4, 5, 6]) {
    let report = (_: string) => {}
    const handled = new Promise((resolve) => (report = resolve))
    const { session } = await listen(t, async (incoming) => {
      report(
        await incoming.body().then(
          ({ length }) => `${length} bytes`,
          () => 'no body',
        ),
      )
      return whole('')
    })
    const response = send(session, { ':method': 'POST', ':path': '/', 'content-length': length }, Buffer.from('12345'))
    if (length === 5) t.match(await response, { head: { ':status': 200 } })
    // A stream error may be treated as a connection error (RFC 9113, section 5.4.1). Node 24.24 does that for a body that is too long.
    else await t.rejects(response, { code: /^ERR_HTTP2_(STREAM|SESSION)_ERROR$/ })
    t.equal(await handled, length === 5 ? '5 bytes' : 'no body')
  }
})

test('an oversized body is rejected before it is sent', async (t) => {
  const { session } = await listen(t, async (incoming) => {
    const error = await incoming.body().then(
      () => undefined,
      (error) => error,
    )
    return { type: 'whole', status: error.status.code, headers: {}, body: error.status.reason }
  })
  const requestHeaders = { ':method': 'POST', ':path': '/', 'content-length': 2 ** 30 }
  const stream = session.request(requestHeaders, { endStream: false })
  const { head, body } = await receive(stream)
  t.match([head[':status'], String(body)], [413, 'RequestEntityTooLarge'])
})

test('a streamed response is sent incrementally, and aborted on error or cancellation', async (t) => {
  const gone: AbortSignal[] = []
  const { session } = await listen(t, async ({ url, signal }) => {
    gone.push(signal)
    async function* chunks() {
      yield 'one'
      yield new Uint8Array([33])
      if (url === '/breaks') throw new Error('broken')
      if (url === '/stays') await new Promise((resolve) => signal.addEventListener('abort', resolve))
    }
    return url === '/cut' ? { type: 'cut' } : { type: 'stream', status: 200, headers: {}, chunks: chunks() }
  })
  t.equal(String((await send(session, { ':path': '/' })).body), 'one!')
  for (const path of ['/breaks', '/cut']) {
    const stream = session.request({ ':path': path })
    await t.rejects(receive(stream), { code: 'ERR_HTTP2_STREAM_ERROR' })
    t.equal(stream.rstCode, constants.NGHTTP2_INTERNAL_ERROR, 'the client sees that the response is incomplete')
  }
  const stream = session.request({ ':path': '/stays' })
  await new Promise((resolve) => stream.once('data', resolve))
  const signal = gone.at(-1) as AbortSignal
  const aborted = new Promise((resolve) => signal.addEventListener('abort', resolve))
  stream.close(constants.NGHTTP2_CANCEL)
  await aborted
  t.equal(String((await send(session, { ':path': '/' })).body), 'one!', 'other requests on the connection still work')
})

class Numbers extends Feed<string> {
  readonly #numbers: (number | Error)[] = []
  #wake = () => {}
  closed = 0

  add(...numbers: readonly (number | Error)[]): void {
    this.#numbers.push(...numbers)
    this.#wake()
  }

  take(wake: () => void): string | typeof later | typeof over {
    this.#wake = wake
    const next = this.#numbers.shift()
    if (next instanceof Error) throw next
    return next === undefined ? later : next === 0 ? over : String(next)
  }

  close(): void {
    this.closed++
  }
}

test('a feed is drained, and closed exactly once however it ends', async (t) => {
  const feeds: Numbers[] = []
  const { session } = await listen(t, async () => {
    feeds.push(new Numbers())
    return { type: 'stream', status: 200, headers: {}, chunks: feeds.at(-1) as Numbers }
  })
  const open = async (): Promise<{ readonly stream: ClientHttp2Stream; readonly feed: Numbers }> => {
    const stream = session.request({ ':path': '/' })
    await new Promise((resolve) => stream.once('response', resolve))
    return { stream, feed: feeds.at(-1) as Numbers }
  }
  const ended = await open()
  const response = receive(ended.stream)
  ended.feed.add(1, 2)
  ended.feed.add(3, 0)
  t.equal(String((await response).body), '123')
  const broken = await open()
  broken.feed.add(1, new Error('broken'))
  await t.rejects(receive(broken.stream))
  const left = await open()
  left.stream.close(constants.NGHTTP2_CANCEL)
  while (left.feed.closed === 0) await new Promise((resolve) => setImmediate(resolve))
  t.strictSame(
    feeds.map(({ closed }) => closed),
    [1, 1, 1],
  )
  const alone = new Numbers()
  alone.add(1, 2, 0)
  const all: string[] = []
  for await (const number of alone) all.push(number)
  t.strictSame([all, alone.closed], [['1', '2'], 1], 'it is an AsyncIterable too')
})

test('a closing server ends a watch, cuts any other stream, and finishes a response', async (t) => {
  let finish = () => {}
  const { session, listening } = await listen(t, async ({ url, signal }) => {
    async function* chunks() {
      yield 'begun'
      await new Promise((resolve) => signal.addEventListener('abort', resolve))
    }
    if (url !== '/') return { type: 'stream', status: 200, headers: {}, chunks: chunks(), isResumable: url === '/watch' }
    await new Promise<void>((resolve) => {
      finish = resolve
    })
    return whole('done')
  })
  const watch = session.request({ ':path': '/watch' })
  const watched = receive(watch)
  await new Promise((resolve) => watch.once('response', resolve))
  const log = session.request({ ':path': '/log' })
  const cut = t.rejects(receive(log), /NGHTTP2_INTERNAL_ERROR/, 'an incomplete log does not look complete')
  await once(log, 'response')
  const slow = send(session, { ':path': '/' })
  await new Promise((resolve) => session.ping(resolve))
  const closed = listening.close(60_000)
  t.equal(String((await watched).body), 'begun', 'a watch ends normally')
  await cut
  finish()
  t.equal(String((await slow).body), 'done')
  await closed
})

test("settings are upstream's, and headers may span several frames", async (t) => {
  const { session } = await listen(t, async ({ headers }) => whole('', { echo: headers['large'], 'transfer-encoding': 'chunked' }))
  const large = '~'.repeat(50_000)
  const many = Array.from({ length: 200 }, String)
  t.equal((await send(session, { ':path': '/', large, many })).head['echo'], large)
  t.match(session.remoteSettings, { maxConcurrentStreams: 100, initialWindowSize: 262_144, maxHeaderListSize: 1_048_576 })
})

test('a large unread response does not block other requests on the connection', async (t) => {
  const { session } = await listen(t, async ({ url }) => whole(url === '/large' ? Buffer.alloc(30_000_000) : 'small'))
  await once(session.request({ ':path': '/large' }), 'response')
  t.equal(String((await send(session, { ':path': '/' })).body), 'small')
})

test('an idle connection is closed, but not while a request is open', async (t) => {
  const slow = () => new Promise<HttpResponse>((resolve) => setTimeout(resolve, 1_200, whole('done')))
  const { session } = await listen(t, slow, { idleTimeoutMs: 1_000 })
  const goaway = once(session, 'goaway')
  t.equal(String((await send(session, { ':path': '/' })).body), 'done')
  t.equal((await goaway)[0], constants.NGHTTP2_NO_ERROR)
})

test('HTTP/1.1: a request that arrives while the server is busy is not lost to the idle timeout', async (t) => {
  const { listening } = await listen(t, async () => whole('ok'), { idleTimeoutMs: 100 })
  const socket = connectTls({ port: listening.port, host: '127.0.0.1', ca: pki.caCertificate })
  const request = `GET / HTTP/1.1\r\nhost: x\r\nlarge: ${'x'.repeat(20_000)}\r\n\r\n`
  socket.write(request)
  t.match(String(await once(socket, 'data')), /200 OK/)
  await new Promise(setImmediate)
  socket.write(request)
  // Blocks the event loop past the timeout, to which Node adds a second.
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1_200)
  t.match(String(await socket.toArray()), /200 OK/)
})

test('HTTP/1.1: a large request that arrives before the previous response has drained is served', async (t) => {
  let arrived = () => {}
  const { listening } = await listen(t, async (incoming) => {
    if (incoming.method === 'GET') return whole(Buffer.alloc(20_000_000))
    arrived()
    return whole(`got ${(await incoming.body().catch(() => '')).length}`)
  })
  const socket = connectTls({ port: listening.port, host: '127.0.0.1', ca: pki.caCertificate })
  socket.write('GET / HTTP/1.1\r\nhost: x\r\n\r\n')
  await once(socket, 'readable')
  socket.write(`PATCH / HTTP/1.1\r\nhost: x\r\nconnection: close\r\ncontent-length: 60000\r\n\r\n${'x'.repeat(60_000)}`)
  await new Promise<void>((resolve) => {
    arrived = resolve
  })
  t.equal(String(Buffer.concat(await socket.toArray()).subarray(-9)), 'got 60000')
})

test('a client that resets requests faster than they finish is disconnected', async (t) => {
  const { session } = await listen(t, () => new Promise(() => {}), { streamsMax: 2 })
  await once(session, 'remoteSettings')
  let sent = 0
  for (; sent < 100 && !session.destroyed && !session.closed; sent++) {
    const stream = session.request({ ':path': '/' }).on('error', () => {})
    await new Promise((resolve) => session.ping(resolve))
    stream.close(constants.NGHTTP2_CANCEL)
  }
  t.ok(sent > 8 && sent < 100, `after ${sent} requests`)
})

test('warnings are quoted, and truncated beyond 4,096 characters', async (t) => {
  const lengths = (warnings: string[]) => warningHeaders(new Set(warnings)).map((header) => header.length - '299 - ""'.length)
  t.strictSame(warningHeaders(new Set(['a "b"', ''])), ['299 - "a \\"b\\""'])
  t.strictSame(lengths(['x'.repeat(4_096)]), [4_096])
  t.strictSame(lengths(['x'.repeat(4_096), 'y']), [256, 1])
  t.strictSame(lengths(Array.from({ length: 500 }, (_, i) => String(i).padEnd(1_000))), Array(16).fill(256))
})
