/** Every engine requires `eventually` to hold at the end, and waits as long as the system's timers need. */
import t from 'tap'
import { check, defineSystem, simulate, supervisor, worker } from '../../../src/library/actors.js'

t.setTimeout(300_000)
const eventually = { converged: ({ a, b }) => a.value === b.value }

/** Both replicas begin at 0. `start` runs in `a`, with functions that change its value and send it to `b`. */
function replicas(start, options = {}) {
  function replica(context) {
    let value = 0
    const set = (next) => void (value = next)
    context.expose(() => ({ value }))
    if (context.name === 'a') start({ ...context, set, sync: (sent = value) => context.actor('b').cast('set', sent) })
    return { set, hang: () => new Promise(() => {}) }
  }
  const root = supervisor({ a: worker(replica), b: worker(replica) }, { restartDelayMs: 60_000 })
  return defineSystem({ root, scenario() {}, eventually, ...options })
}

async function outcomes(start, options = {}) {
  const checked = replicas(start, { ...options, faults: {} })
  return [
    await simulate(replicas(start, options)),
    await simulate(checked, { seed: 2 }),
    await check(checked, { seeds: 2 }),
    await check(checked, { exhaustive: true }),
  ].map(({ outcome }) => outcome)
}

const idle = () => {}
const backOff = async (sleep) => {
  for (let ms = 100; ; ms *= 2) await sleep(ms)
}
const systems = {
  passed: {
    'syncs every minute': ({ set, every, sync }) => [set(1), every(60_000, sync)],
    'syncs every ten minutes beside a heartbeat': ({ set, every, sync }) => [set(1), every(600_000, sync), every(5_000, idle)],
    'needs thirty rounds': ({ set, every, sync }, n = 0) => [set(30), every(60_000, () => sync(Math.min(30, ++n)))],
    'differs for a while': ({ set, after, every, sync }) => [after(2_000, () => set(1)), every(60_000, sync)],
    'differs only while a message is in flight': ({ set, every, sync }, n = 0) => every(1_000, () => [set(++n), sync()]),
    'syncs when a call times out': ({ set, actor, after, sync }) => [
      set(1),
      after(50, () =>
        actor('b')
          .call('hang', 0, { timeoutMs: 90_000 })
          .catch(() => sync()),
      ),
    ],
    'backs off for ever': ({ sleep }) => backOff(sleep),
  },
  failed: {
    'agrees only before the work': ({ set, every }) => every(2_000, () => set(1)),
    'diverges after an hour': ({ set, after }) => after(3_600_000, () => set(1)),
    'diverges by a timer that is set later': ({ set, after, every }) => [
      every(2_000, idle),
      after(5_000, () => after(90_000, () => set(1))),
    ],
    'oscillates slowly': ({ set, every }, n = 0) => every(600_000, () => set(++n % 2)),
    'differs in every fifth round': ({ set, every }, n = 0) => every(60_000, () => set(Number(++n % 5 === 0))),
    'never syncs, and backs off for ever': ({ set, sleep }) => [set(1), backOff(sleep)],
    'never syncs, and renews a watchdog': ({ set, every, after }, timer) => [
      set(1),
      every(500, () => (timer = timer?.cancel() ?? after(3_600_000, idle))),
    ],
  },
}

for (const [outcome, all] of Object.entries(systems))
  for (const [name, start] of Object.entries(all)) t.test(name, async (t) => t.same(await outcomes(start), Array(4).fill(outcome)))

t.test('delayed messages and restarts are awaited', async (t) => {
  const late = ({ after, every, sync }) => [after(500, () => sync(1)), every(2_000, idle)]
  const scenario = (system) => system.delay('a', 'b', 90_000).then(() => system.sleep(1_000))
  t.same(await outcomes(late, { scenario }), Array(4).fill('failed'))
  t.same(await outcomes(idle, { scenario: (system) => system.kill('b') }), Array(4).fill('passed'))
})

t.test('a race long after the faults is found, and replays', async (t) => {
  const race = ({ every, after, actor }) => [every(900, idle), after(5_000, () => ['b', 'c'].map((name) => actor(name).cast('ask')))]
  const first = (context) => race(context) && { answer: (_, from) => context.storage.set('last', from) }
  const other = worker(({ actor }) => ({ ask: () => actor('a').cast('answer') }))
  const root = supervisor({ a: worker(first), b: other, c: other })
  const system = defineSystem({ root, scenario() {}, faults: {}, eventually: { ordered: ({ a }) => a.last !== 'b' } })
  for (const options of [{ exhaustive: true }, { seeds: 20 }]) {
    const { schedule, seed, hash } = (await check(system, options)).counterexample
    t.match(await simulate(system, { schedule, seed }), { hash, message: /^"ordered" does not hold at the end.*`sometimes`/ })
  }
})

t.test('a timer beyond the limit of steps decides nothing', async (t) => {
  const far =
    (value) =>
    ({ set, every, sync }) => [set(value), every(10, idle), every(600_000, sync)]
  for (const value of [0, 1])
    t.match(await simulate(replicas(far(value), { faults: {} })), { outcome: 'inconclusive', notChecked: [/600000 ms/] })
  t.has(await simulate(replicas(far(0), { faults: { optional: ['timers'] } })), { outcome: 'passed' })
})
