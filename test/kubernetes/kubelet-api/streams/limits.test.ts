/** What waits for a peer that does not read is bounded, in size or in time. */
import { EventEmitter } from 'node:events'
import { PassThrough } from 'node:stream'
import { text } from 'node:stream/consumers'
import { setImmediate as turn } from 'node:timers/promises'
import t from 'tap'
import { createLogWriter } from '../../../../src/base/platform/log-writer.js'
import { createRandom } from '../../../../src/base/random.js'
import { respondToPings } from '../../../../src/base/websocket-pings.js'
import { forwardActorLogs } from '../../../../src/cluster/threads/handle/collected-logs.js'
import { Journal } from '../../../../src/cluster/threads/handle/journal.js'
import { createStreamEnd } from '../../../../src/kernel/stream-end.js'
import { createBackend } from '../../../../src/kubernetes/apiserver/audit/backend.js'
import { createEventRecorder } from '../../../../src/kubernetes/client/events.js'
import { ByteQueue } from '../../../../src/kubernetes/http/byte-queue.js'
import { readFrames, writeFrame } from '../../../../src/kubernetes/node/dns/drivers/frames.js'
import { serveConnection, serveSession } from '../../../../src/kubernetes/node/kubelet/stream-relay.js'
import { createWatch } from '../../../../src/store/etcd/watch.js'
import { nullHost } from '../../../support/null-host.js'

function manualContext() {
  const timers = new Set()
  const logged = []
  let now = 0
  const after = (ms, run) => {
    const timer = { at: now + ms, run, cancel: () => timers.delete(timer) }
    timers.add(timer)
    return timer
  }
  const advance = async (ms) => {
    await turn()
    now += ms
    for (const timer of timers) if (timer.at <= now && timer.cancel()) timer.run()
    await turn()
  }
  const log = (message) => logged.push(message)
  return { clock: { after, monotonic: () => now, now: () => now }, log: { warn: log, error: log }, logged, advance }
}

/** A write finishes when the test lets the peer read it. */
function stalledPeer() {
  const waiting = []
  const received = []
  const write = (item) => new Promise((resolve) => received.push(item) && waiting.push(resolve))
  const read = async () => {
    for (const resolve of waiting.splice(0)) resolve()
    await turn()
  }
  const readAll = async () => {
    while (waiting.length > 0) await read()
  }
  return { received, write, read, readAll }
}

t.test('each audit event is sent in order, or counted because the buffer is full', async (t) => {
  const random = createRandom(process.env.TROUPE_SEED ?? '1')
  for (let run = 0; run < 20; run++) {
    const [context, peer] = [manualContext(), stalledPeer()]
    const batching = { mode: 'batch', bufferEvents: 1 + random.below(12), batchEventsMax: 1 + random.below(8), batchWaitMs: 10 }
    let lost = 0
    const backend = createBackend({ ...context, batching, sink: peer.write, lost: (count) => (lost += count) })
    const accepted = []
    for (let event = 0; event < 100; event++) {
      if (accepted.length - peer.received.flat().length < batching.bufferEvents) accepted.push(event)
      backend.record(event)
      if (random.below(8) === 0) await peer.read()
      if (random.below(8) === 0) await context.advance(7)
    }
    await context.advance(10)
    await peer.readAll()
    const oversized = peer.received.filter((batch) => batch.length > batching.batchEventsMax)
    t.same([peer.received.flat(), lost, context.logged.length, oversized], [accepted, 100 - accepted.length, Math.min(lost, 1), []])
  }
})

t.test('the blocking audit modes hold 10,000 events', async (t) => {
  for (const mode of ['blocking', 'blocking-strict']) {
    const peer = stalledPeer()
    let lost = 0
    const backend = createBackend({ ...manualContext(), batching: { mode }, sink: peer.write, lost: (count) => (lost += count) })
    for (let event = 0; event < 10_000; event++) backend.record(event)
    const refusal = await Promise.race([backend.record('over')?.catch(({ code }) => code), turn('waits')])
    t.equal(refusal, mode === 'blocking' ? undefined : 'Overloaded')
    await turn().then(peer.read)
    backend.record('fits')
    t.equal(lost, 1)
  }
})

t.test('an etcd watch stream takes no requests while its responses are unread', async (t) => {
  const peer = stalledPeer()
  const service = createWatch({ store: { revision: 1, progress() {} }, header: () => ({}) })
  void service['etcdserverpb.Watch/Watch'](Array(1_000).fill({ progress_request: {} }), { send: peer.write }, {})
  await turn()
  t.equal(peer.received.length, 128)
  await peer.readAll()
  t.equal(peer.received.length, 1_000)
})

t.test('a WebSocket that is not read queues few pongs, and responds to the last ping', async (t) => {
  const peer = stalledPeer()
  const socket = Object.assign(new EventEmitter(), { pong: (data, _, done) => peer.write(String(data)).then(done) })
  respondToPings(socket)
  for (let ping = 1; ping <= 1_000; ping++) socket.emit('ping', Buffer.from(String(ping)))
  await peer.readAll()
  t.same(peer.received.slice(63), ['64', '1000'])
})

t.test('DNS over TCP takes no queries while its responses are unread', async (t) => {
  const [queries, responses] = [new PassThrough(), new PassThrough()]
  readFrames(queries, () => writeFrame(responses, Buffer.alloc(998), queries))
  for (let query = 0; query < 1_000; query++) queries.write(Buffer.of(0, 1, 0))
  queries.end().once('end', () => responses.end())
  await turn()
  t.ok(responses.writableLength < 100_000)
  t.equal((await text(responses)).length, 1_000_000)
})

t.test('a slow follower of the journal learns how many entries it missed', async (t) => {
  const journal = new Journal()
  const entries = journal.read({ follow: true, actor: 'a' })
  const first = entries.next()
  for (let at = 0; at < 10_007; at++) journal.log({ at, level: 'info', actor: 'a', message: '' })
  t.match((await first).value, { type: 'dropped', message: /^7 entries/ })
  t.equal((await entries.next()).value.at, 7)
})

t.test('Events beyond the queue are counted', async (t) => {
  const [peer, counts, { signal }] = [stalledPeer(), [], new AbortController()]
  const log = { warn: (_, { count }) => counts.push(count) }
  const manual = manualContext()
  const context = { ...nullHost(manual.clock), ...manual, log, signal, random: createRandom('1'), spawn: (_, run) => run() }
  const recorder = createEventRecorder({ context, client: { create: peer.write }, component: 'test' })
  for (let pod = 0; pod < 1_007; pod++) recorder.event({ kind: 'Pod', name: `p${pod}`, namespace: 'default' }, 'Normal', 'Seen', '')
  await turn().then(peer.readAll)
  t.same([peer.received.length, counts], [1_000, [7]])
})

t.test("actors' lines that the logs add-on cannot take are counted", async (t) => {
  const peer = stalledPeer()
  const context = { ...manualContext(), actor: () => ({ call: (_, { lines }) => peer.write(lines) }) }
  const read = () => Array.from({ length: 10_007 }, (_, at) => ({ kind: 'log', at, level: 'info', actor: 'a', message: '' }))
  await forwardActorLogs({ context, journal: { read } }, new AbortController().signal)
  await peer.readAll()
  t.match(peer.received.flat().slice(9_999), { 0: { at: 9_999 }, 1: { message: /^7 entries/ }, length: 2 })
})

t.test('log lines beyond 4 MiB of unread output are counted', async (t) => {
  const output = new PassThrough()
  const write = createLogWriter(output)
  for (let line = 0; line < 10; line++) write('x'.repeat(2 ** 20))
  const lines = (await text(output.once('drain', () => output.end()))).split('\n')
  t.match(lines[4].slice(0, 80), /^Warning: 6 log lines were dropped/)
})

t.test('a full byte queue releases all its writers', async (t) => {
  const queue = new ByteQueue()
  const written = Promise.all([queue.put(Buffer.alloc(2 ** 21)), queue.put(Buffer.alloc(1))])
  await queue[Symbol.asyncIterator]().next()
  t.ok(await Promise.race([written, turn(false)]))
})

const relays = {
  connection: serveConnection,
  session: (context, session, stream) => serveSession(context, session, { stdin: true }, stream),
}
for (const [name, serve] of Object.entries(relays)) {
  /** The client has sent three items and closed. */
  async function afterClose(error?) {
    const [context, peer, silence] = [manualContext(), stalledPeer(), new ByteQueue()]
    const end = () => peer.received.push('end')
    const stream = createStreamEnd({ credit() {}, end() {}, close() {} }, { credit: 8, window: 8 })
    void serve(context, { input: silence, output: silence, write: peer.write, end, detach: end, close: () => silence.end() }, stream)
    for (const bytes of 'abc') stream.incoming.item({ type: 'stdin', bytes })
    stream.incoming.close(error)
    await turn()
    return { ...context, ...peer, isReleased: () => silence.isEnded }
  }

  t.test(`a ${name} outlives its client only while the container reads`, async (t) => {
    const slow = await afterClose()
    for (const _ of 'abc') await slow.advance(299_000).then(slow.read)
    t.same([slow.received, slow.isReleased(), slow.logged], [[...'abc', 'end'], false, []])
    await slow.advance(300_000)
    t.ok(slow.isReleased(), 'a container that ignores the end')

    const deaf = await afterClose()
    await deaf.advance(300_000)
    t.match([deaf.isReleased(), deaf.logged], [true, [/read nothing for 300 s/]])
    t.ok((await afterClose({ code: 'Cancelled', message: '' })).isReleased(), 'an abort does not wait')
  })
}
