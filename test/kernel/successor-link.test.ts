import { MessageChannel } from 'node:worker_threads'
import t from 'tap'
import { nextTurn } from '../../src/base/platform/event-loop.js'
import { linkCloseGraceMs } from '../../src/kernel/peers.js'
import { Session } from '../../src/kernel/session.js'
import { joinAsGuest } from '../../src/kernel/thread/guest.js'
import { createTracer } from '../../src/kernel/tracer.js'

const peer = (incarnation: number) => ({ role: 'test', name: 'peer', incarnation })

/** An actor whose host answers connection requests only when the test does. */
async function start(t) {
  let context = null
  const requests = []
  const behaviour = {
    role: 'test',
    init(own) {
      context = own
      return { calls: {} }
    },
  }
  const directory = { running: () => [peer(1)], connect: (_, request) => requests.push(request), recording() {}, trace() {}, waiting() {} }
  const guest = await joinAsGuest(behaviour, { address: { role: 'test', name: 'caller', incarnation: 1 }, slot: 0, seed: '1', directory })
  // The guest's timers do not keep the process alive.
  const alive = setInterval(() => {}, 1_000)
  t.teardown(() => guest.leave().finally(() => clearInterval(alive)))
  const call = () =>
    context
      .actor('peer')
      .call('ping', {})
      .catch(({ code }) => code)
  const announce = (type, incarnation) => guest.post({ type: 'directory', event: { type, address: peer(incarnation), reason: 'killed' } })
  return { guest, requests, call, announce, clock: context.clock }
}

t.test('a session that is still connecting fails when its peer dies', async (t) => {
  const { call, announce } = await start(t)
  const outcome = call()
  announce('down', 1)
  t.equal(await outcome, 'ActorNotRunning')
})

t.test('a death does not close a session that is connecting to the successor, which would take the caller for dead', async (t) => {
  const { guest, requests, call, announce, clock } = await start(t)
  const first = call()
  announce('down', 1)
  guest.post({ type: 'connected', request: requests[0] })
  await first
  announce('up', 2)
  void call()
  // Timers fire in order, so the clean-up after the death has run by then.
  await new Promise((resolve) => clock.after(linkCloseGraceMs * 2, resolve))
  const { port1, port2 } = new MessageChannel()
  guest.post({ type: 'connected', request: requests[1], peer: peer(2), port: port1 })
  t.equal(await new Promise((resolve) => port2.once('message', () => resolve('called')).once('close', () => resolve('closed'))), 'called')
})

t.test('a call after a restart reaches the successor, and a call before it does not', async (t) => {
  const { guest, requests, call, announce } = await start(t)
  const before = call()
  announce('down', 1)
  announce('up', 2)
  void call()
  t.equal(requests.length, 2, 'the successor gets a session of its own')
  guest.post({ type: 'connected', request: requests[0] })
  t.equal(await before, 'ActorNotRunning')
  const { port1, port2 } = new MessageChannel()
  guest.post({ type: 'connected', request: requests[1], peer: peer(2), port: port1 })
  t.equal(await new Promise((resolve) => port2.once('message', () => resolve('called')).once('close', () => resolve('closed'))), 'called')
})

t.test('no stream outlives its opener, even if the request was still in the mailbox when the opener died', async (t) => {
  for (const diesFirst of [false, true]) {
    const streams = new Set()
    const open = (_session, _envelope, stream) => streams.add(stream) && stream.closed.then(() => streams.delete(stream))
    const session = new Session({ open, closed() {}, tracer: createTracer(0, 1, () => 0) } as never, 'peer', 1)
    session.attach({ peer: peer(1), send() {}, listen() {}, close() {} })
    const steps = [
      () => session.handle({ type: 'open', id: 1, method: 'watch', params: {}, credit: 1 } as never),
      () => session.shut('ActorDown', 'it died'),
    ]
    for (const step of diesFirst ? steps.toReversed() : steps) step()
    await new Promise(nextTurn)
    t.equal(streams.size, 0)
  }
})
