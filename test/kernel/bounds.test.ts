/** Limits on real threads: how long calls stay open after a peer dies, mailbox size and memory. */
import t from 'tap'
import { CodedError } from '../../src/base/errors.js'
import { createRandom } from '../../src/base/random.js'
import type { createThreadHost } from '../../src/kernel/thread/host.js'
import { type KernelHarness, onThreads, tree, worker } from './harness.js'

const seed = Number(process.env['SEED'] ?? 1)
t.comment(`replay with SEED=${seed}`)

const codeOf = (promise: Promise<unknown>) =>
  promise.then(
    () => 'ok',
    (error) => (error instanceof CodedError ? error.code : String(error)),
  )
const incarnationOf = (harness: KernelHarness, name: string) => harness.context.running().find((actor) => actor.name === name)?.incarnation
const back = (harness: KernelHarness, name: string, incarnation: number) =>
  harness.until(`${name}#${incarnation} is back`, () => incarnationOf(harness, name) === incarnation)

t.test('every call settles when actors are killed at random', async (t) => {
  const random = createRandom(seed)
  const names = ['a', 'b', 'c', 'd']
  const shared = { placement: { type: 'shared', thread: 'pair' } } as const
  const spec = tree([worker('a'), worker('b'), worker('c', {}, shared), worker('d', {}, shared)], { intensity: 1_000 })
  await onThreads(spec, { actorMonitor: { poison: { crashes: 0 } } }, async (harness) => {
    const outcomes = new Map<string, number>()
    const calls: Promise<void>[] = []
    const note = (code: string) => void outcomes.set(code, (outcomes.get(code) ?? 0) + 1)
    let going = true
    const load = (async () => {
      while (going) {
        const [from, to] = [random.pick(names), random.pick(names)]
        // A 'never' call has a one-minute deadline, so only the peer's death can settle it in time.
        const method = random.pick(['echo', 'never'] as const)
        const relayed = harness.echo(from).call('relay', { to, method, params: 1 as never, timeoutMs: 60_000 }, { timeoutMs: 60_000 })
        calls.push(
          relayed.then(
            ({ code = 'ok' }) => note(code),
            (error) => note(`direct ${error.code}`),
          ),
        )
        await new Promise((resolve) => setTimeout(resolve, 2))
      }
    })()
    for (let i = 0; i < 15; i++) {
      const victim = random.pick(names)
      if (random.chance(0.3)) void codeOf(harness.echo(victim).call('fail', {}))
      else void harness.kill(victim)
      await new Promise((resolve) => setTimeout(resolve, random.between(30, 150)))
    }
    // On a slow machine, the kills can end before any call has been answered.
    await harness.until('a call succeeds', () => outcomes.has('ok')).finally(() => (going = false))
    await load
    for (const name of names) await harness.kill(name)
    // Every actor was just killed again, so no call can still be waiting for a live peer.
    await Promise.all(calls)
    t.comment(`${calls.length} calls: ${JSON.stringify(Object.fromEntries(outcomes))}`)
    t.ok((outcomes.get('ok') ?? 0) > 0)
    t.notOk(outcomes.has('DeadlineExceeded'), 'the calls settle before their deadlines')
    t.same(
      [...outcomes.keys()].filter((code) => !/^(direct )?(ok|ActorDown|ActorNotRunning|Internal)$/.test(code)),
      [],
    )
  })
})

t.test('a flooded actor rejects messages beyond its mailbox limit and counts them', async (t) => {
  await onThreads(tree([worker('a')]), { hangMs: 0 }, async (harness) => {
    const a = harness.echo('a')
    const busy = a.call('spin', { ms: 700 })
    const flood = Array.from({ length: 12_000 }, () => codeOf(a.call('echo', 'x', { timeoutMs: 60_000 })))
    await busy
    const outcomes = new Map<string, number>()
    for (const code of await Promise.all(flood)) outcomes.set(code, (outcomes.get(code) ?? 0) + 1)
    const health = await harness.supervisor.incarnation('a')?.health()
    t.same([...outcomes.keys()].sort(), ['Overloaded', 'ok'], 'every call succeeds or is rejected')
    t.equal(outcomes.get('Overloaded'), health?.deadLetters['overloaded'])
    t.ok((outcomes.get('ok') ?? 0) + 1 >= 8_192, 'a full mailbox is served, counting the first call')
    t.equal(incarnationOf(harness, 'a'), 1, 'the actor survives')
  })
})

t.test('an actor is killed when it holds too much memory outside the heap', async (t) => {
  const more = { watchdog: { hangMs: 0, externalMiBMax: 80 } }
  await onThreads(tree([worker('a')]), { more }, async (harness) => {
    t.equal(await codeOf(harness.echo('a').call('hoard', { MiB: 40 })), 'ok')
    await harness.until('it is seen from outside', () => (harness.supervisor.incarnation('a')?.usage()?.externalBytes ?? 0) > 40 * 2 ** 20)
    t.equal(incarnationOf(harness, 'a'), 1)
    t.ok((harness.host as ReturnType<typeof createThreadHost>).rssBytes > 40 * 2 ** 20)
    await codeOf(harness.echo('a').call('hoard', { MiB: 80 }))
    await back(harness, 'a', 2)
    t.match(
      harness.events.findLast(({ type }) => type === 'ended'),
      {
        reason: { type: 'out-of-memory', message: /MiB outside the heap are more than 80/ },
      },
    )
  })
})

t.test('an actor that outgrows its heap gets a larger one, up to the maximum', async (t) => {
  await onThreads(tree([worker('a')]), { more: { heapMiBMax: 160, watchdog: { hangMs: 0 } } }, async (harness) => {
    const use = (MiB: number) => codeOf(harness.echo('a').call('leak', { MiB }, { timeoutMs: 60_000 }))
    await harness.host.fault('a', { id: 'fill', layer: 'actor', type: 'out-of-memory' })
    await back(harness, 'a', 2)
    t.equal(await use(120), 'ActorDown', 'an injected fault does not raise the limit')
    await back(harness, 'a', 3)
    t.equal(await use(120), 'ok')
    t.equal(await use(220), 'ActorDown')
  })
})
