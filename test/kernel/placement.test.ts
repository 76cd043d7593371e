/** Actors behave the same in their own thread, a shared thread and a child process. */
import t from 'tap'
import { CodedError } from '../../src/base/errors.js'
import type { Placement } from '../../src/kernel/host.js'
import { type KernelHarness, onThreads, tree, worker } from './harness.js'

const codeOf = (promise: Promise<unknown>) =>
  promise.then(
    () => 'ok',
    (error) => (error instanceof CodedError ? error.code : String(error)),
  )
const incarnationOf = (harness: KernelHarness, name: string) => harness.context.running().find((actor) => actor.name === name)?.incarnation
const back = (harness: KernelHarness, name: string, incarnation: number) =>
  harness.until(`${name}#${incarnation} is back`, () => incarnationOf(harness, name) === incarnation)
const exits = (harness: KernelHarness, name: string) =>
  harness.events.flatMap((event) => (event.type === 'ended' && event.name === name ? [event.reason?.type] : []))

const placements: readonly Placement[] = [{ type: 'thread' }, { type: 'shared', thread: 'together' }, { type: 'process' }]
for (const placement of placements) {
  const spec = tree(['a', 'b'].map((name) => worker(name, {}, { placement })))

  t.test(`calls, streams, crashes, kills, stops: ${placement.type}`, async (t) => {
    await onThreads(spec, {}, async (harness) => {
      const [a, b] = [harness.echo('a'), harness.echo('b')]
      t.same(await a.call('echo', { n: 1, bytes: new Uint8Array([7]) }), { n: 1, bytes: new Uint8Array([7]) })
      t.match(await a.call('relay', { to: 'b', method: 'echo', params: 'via' }), { ok: 'via' })
      t.equal((await a.call('read', { to: 'b', items: 300, of: 1000 })).items.length, 300)
      // A crash.
      t.equal(await codeOf(a.call('fail', {})), 'Internal')
      await back(harness, 'a', 2)
      t.equal(await harness.echo('b').call('echo', 'untouched'), 'untouched')
      t.equal(incarnationOf(harness, 'b'), 1)
      await harness.until('a reaches b', async () => (await a.call('relay', { to: 'b', method: 'echo', params: 1 })).ok === 1)
      // A kill, with calls in flight from the test and from another actor.
      const hanging = [codeOf(b.call('never', {})), a.call('relay', { to: 'b', method: 'never', params: {} }).then(({ code }) => code)]
      // These follow the other calls on the same links, so their responses show that those have arrived.
      await b.call('echo', 1)
      await a.call('relay', { to: 'b', method: 'echo', params: 1 })
      await harness.kill('b')
      t.same(await Promise.all(hanging), ['ActorDown', 'ActorDown'])
      await back(harness, 'b', 2)
      // A voluntary exit.
      await codeOf(a.call('finish', {}))
      await back(harness, 'a', 3)
      t.same(exits(harness, 'a'), ['crashed', 'shutdown'])
      // A full heap.
      await codeOf(harness.echo('a').call('leak', {}))
      await back(harness, 'a', 4)
      t.equal(exits(harness, 'a').at(-1), 'out-of-memory')
      await harness.until('b is there', () => incarnationOf(harness, 'b') !== undefined)
      t.equal(await harness.echo('a').call('echo', 'alive'), 'alive')
    })
  })

  // A short hang limit would also end an actor that is collecting a full heap, so it has a test of its own.
  t.test(`a hang ends the actors of its thread, and no other: ${placement.type}`, async (t) => {
    await onThreads(spec, { hangMs: 300 }, async (harness) => {
      const innocent = codeOf(harness.echo('b').call('never', {}))
      t.equal(await codeOf(harness.echo('a').call('spin', { ms: 600_000 })), 'ActorDown')
      await back(harness, 'a', 2)
      t.same(exits(harness, 'a'), ['hung'])
      if (placement.type === 'shared') {
        t.equal(await innocent, 'ActorDown')
        await back(harness, 'b', 2)
      } else t.equal(incarnationOf(harness, 'b'), 1)
      t.equal(await harness.echo('a').call('echo', 'alive'), 'alive')
    })
  })
}

t.test('a hung shared thread is terminated once, and all its actors restart', async (t) => {
  const warnings: string[] = []
  const warned = ({ message }: Error): void => void warnings.push(message)
  process.on('warning', warned)
  t.teardown(() => process.off('warning', warned))
  const names = Array.from({ length: 12 }, (_, i) => `m${i}`)
  const spec = tree(
    names.map((name) => worker(name, {}, { placement: { type: 'shared', thread: 'together' } })),
    { intensity: 100 },
  )
  await onThreads(spec, { hangMs: 300 }, async (harness) => {
    // This stops the heartbeats of every actor in the thread.
    t.equal(await codeOf(harness.echo('m0').call('spin', { ms: 600_000 })), 'ActorDown')
    for (const name of names) await back(harness, name, 2)
  })
  t.same(warnings, [])
})
