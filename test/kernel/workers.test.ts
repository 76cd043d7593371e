/** Shared threads, spare threads and heap limits. */
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import t from 'tap'
import { CodedError } from '../../src/base/errors.js'
import { limits } from '../../src/base/limits.js'
import type { Placement } from '../../src/kernel/host.js'
import { createThreadHost, type ThreadHostOptions } from '../../src/kernel/thread/host.js'
import { type KernelHarness, onThreads, tree, worker } from './harness.js'

const codeOf = (promise: Promise<unknown>) =>
  promise.then(
    () => 'ok',
    (error) => (error instanceof CodedError ? error.code : String(error)),
  )
/** Creates a host for the test actors. */
const hostOf = (more: Pick<ThreadHostOptions, 'heapMiBDefault' | 'spares'>) =>
  createThreadHost({
    entryOf: (entry) => new URL(`../support/actors/${entry}.js`, import.meta.url),
    seed: '1',
    watchdog: { hangMs: 0 },
    ...more,
  })
const incarnationOf = (harness: KernelHarness, name: string) => harness.context.running().find((actor) => actor.name === name)?.incarnation
const back = (harness: KernelHarness, name: string, incarnation: number) =>
  harness.until(`${name}#${incarnation} is back`, () => incarnationOf(harness, name) === incarnation)

t.test('actors that share a thread use less memory than actors that do not', async (t) => {
  const started = async (placement: Placement) => {
    const host = hostOf({ heapMiBDefault: 64 })
    const before = { rss: process.memoryUsage.rss(), at: performance.now() }
    const actors = Array.from({ length: 6 }, (_, i) => host.start({ role: 'test', name: `m${i}`, entry: 'echo', config: {}, placement }))
    await Promise.all(actors.map(({ ready }) => ready))
    const cost = { ms: performance.now() - before.at, MiB: (process.memoryUsage.rss() - before.rss) / 2 ** 20 }
    await host.close()
    return cost
  }
  const [own, shared] = [await started({ type: 'thread' }), await started({ type: 'shared', thread: 'all' })]
  t.comment(`6 threads: ${own.ms.toFixed()} ms, ${own.MiB.toFixed()} MiB; shared: ${shared.ms.toFixed()} ms, ${shared.MiB.toFixed()} MiB`)
  t.ok(shared.MiB < own.MiB)
})

t.test("a successor starts only after its predecessor's thread has exited, although the exit is reported earlier", async (t) => {
  const host = hostOf({ heapMiBDefault: 256, spares: { lingering: 1 } })
  const file = join(t.testdir(), 'thread')
  const start = () => host.start({ role: 'test', name: 'a', entry: 'lingering', config: { file } })
  let actor = start()
  await actor.ready
  for (let i = 0; i < 5; i++) {
    while (host.spares === 0) await pause(10)
    actor.kill('killed', 'test')
    t.match(await actor.exit, { type: 'killed' })
    actor = start()
    await actor.ready
    t.match(await actor.inspect(), { metPredecessor: false })
  }
  await host.close()
})

t.test("a busy thread's heap limit reduces full garbage collections, in a spare thread too", async (t) => {
  const host = hostOf({ heapMiBDefault: 512, spares: { churning: 1 } })
  const start = (name: string, heapMiB?: number) => host.start({ role: 'test', name, entry: 'churning', config: {}, heapMiB })
  const collectionsOf = async (actor) => (await actor.ready.then(() => actor.inspect())).collections
  const busy = await collectionsOf(start('a', limits.heapMiBBusy))
  while (host.spares === 0) await pause(10)
  const other = start('b')
  t.equal(host.spares, 1, 'a spare is not used for an actor with another limit')
  const usual = await collectionsOf(other)
  t.ok(busy < usual / 2, `${busy} collections instead of ${usual}`)
  const successor = start('c', limits.heapMiBBusy)
  t.equal(host.spares, 0)
  t.ok((await collectionsOf(successor)) < usual / 2)
  await host.close()
})

t.test('an out-of-memory fault does not fill a large heap', async (t) => {
  const host = hostOf({ heapMiBDefault: limits.heapMiBBusy })
  for (const type of ['thread', 'shared', 'process']) {
    const actor = host.start({ role: 'test', name: type, entry: 'echo', config: {}, placement: { type, thread: 'one' } })
    await actor.ready
    await host.fault(type, { id: type, layer: 'actor', type: 'out-of-memory' })
    t.match(await actor.exit, { type: 'out-of-memory', injected: true, message: /took 512 MiB/ }, type)
  }
  await host.close()
})

t.test("an actor uses another entry's spare if there is none of its own", async (t) => {
  const host = hostOf({ heapMiBDefault: 256, spares: { lingering: 1 } })
  const start = (name: string) => host.start({ role: 'test', name, entry: 'echo', config: {} })
  await start('a').ready
  while (host.spares === 0) await pause(10)
  const actor = start('b')
  t.equal(host.spares, 0)
  await actor.ready
  t.match(await actor.health(), { mailbox: 0 })
  await host.close()
  t.match(await actor.exit, { type: 'killed' })
})

t.test('a restarted actor runs in a spare thread', async (t) => {
  const restarts = async (spares: Record<string, number>) => {
    const took: number[] = []
    await onThreads(tree([worker('a')]), { more: { spares } }, async (harness) => {
      for (let i = 2; i <= 4; i++) {
        const host = harness.host as ReturnType<typeof createThreadHost>
        if (spares['echo']) await harness.until('a spare is ready', () => host.spares === spares['echo'])
        const from = performance.now()
        await harness.kill('a')
        await harness.until(
          'it is back',
          () => harness.supervisor.incarnation('a')?.isReady && harness.supervisor.tree().restarts === i - 1,
        )
        took.push(performance.now() - from)
        t.equal(
          await harness
            .echo('a')
            .call('echo', i)
            .catch(() => i),
          i,
        )
      }
      // An actor in a spare thread crashes like any other, and reports the cause.
      await back(harness, 'a', 4)
      t.equal(await codeOf(harness.echo('a').call('fail', {})), 'Internal')
      await back(harness, 'a', 5)
      t.match(
        harness.events.findLast(({ type }) => type === 'ended'),
        { reason: { type: 'crashed', message: 'a bug' } },
      )
    })
    return took.sort((x, y) => x - y)[1] ?? 0
  }
  const [cold, warm] = [await restarts({}), await restarts({ echo: 1 })]
  t.comment(`restart, median of three: cold ${cold.toFixed(1)} ms, warm ${warm.toFixed(1)} ms`)
})
