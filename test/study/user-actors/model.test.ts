/** The model checker: each kind of fault, supervision, verdicts, and the soundness of its reductions. */
import t from 'tap'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { createRandom } from '../../../src/base/random.js'
import { check, defineSystem, simulate, supervisor, worker } from '../../../src/library/actors.js'
import { explore } from '../../../src/study/user-actors/model/exhaustive/explore.js'
import { withModel } from '../../../src/study/user-actors/model/model.js'

t.setTimeout(120_000)
const exhaust = (options) => check(defineSystem({ scenario() {}, faults: {}, ...options }), { exhaustive: true })
const tree = (actors, options) =>
  supervisor(Object.fromEntries(Object.entries(actors).map(([name, actor]) => [name, worker(actor)])), options)
const log = ({ storage }) => ({ put: (item) => storage.set('log', `${storage.get('log') ?? ''}${item}`) })

/** Every value that `read` has at the end of some run. */
async function endings(options, read = ({ rx }) => rx.log ?? '') {
  const seen = new Set()
  const { outcome, summary } = await exhaust({ ...options, eventually: { note: (states) => Boolean(seen.add(read(states))) } })
  return outcome === 'passed' ? [...seen].sort() : summary
}

t.test('each fault allows exactly its own outcomes', async (t) => {
  const tx = ({ actor, storage }) => ({
    go() {
      storage.set('sent', true)
      for (const item of 'ab') actor('rx').cast('put', item)
    },
  })
  const of = (faults) => endings({ root: tree({ tx, rx: log }), faults, scenario: (system) => system.actor('tx').cast('go') })
  t.same(await of({}), ['ab'])
  t.same(await of({ delays: 1, optional: ['delays'] }), ['ab'])
  t.same(await of({ drops: 1 }), ['a', 'ab', 'b'])
  t.same(await of({ duplicates: 1 }), ['aab', 'ab', 'aba', 'abb'])
  t.same(await of({ reorders: 1 }), ['ab', 'ba'])
  t.same(await of({ partitions: 1 }), ['', 'ab'])
  t.same(await of({ crashes: 1, crashable: ['tx'] }), ['', 'a', 'ab'], 'between two sends')
  t.same(await of({ crashes: 1, crashable: ['rx'] }), ['', 'a', 'ab', 'b'])
})

t.test("calls are never repeated or reordered, and the scenario's messages are not lost either", async (t) => {
  const faults = { drops: 1, duplicates: 1, reorders: 1, partitions: 1, optional: ['drops', 'duplicates', 'reorders', 'partitions'] }
  const tx = ({ actor }) => ({ go: () => Promise.all([...'ab'].map((item) => actor('rx').call('put', item))) })
  t.same(
    await endings({ root: tree({ tx, rx: log }), faults: { ...faults, drops: 0 }, scenario: (system) => system.actor('tx').call('go') }),
    ['ab'],
  )
  t.same(
    await endings({ root: tree({ rx: log }), faults, scenario: (system) => [...'ab'].map((item) => system.actor('rx').cast('put', item)) }),
    ['ab'],
  )
})

t.test('a timer overtakes a message only with a delay, and only within longestMs', async (t) => {
  const rx = (context) => {
    const handlers = log(context)
    context.after(500, () => handlers.put('t'))
    return handlers
  }
  const of = (faults) =>
    endings({ root: tree({ rx }), faults, scenario: (system) => [system.actor('rx').cast('put', 'm')] && system.sleep(600) })
  t.same(await of({}), ['mt'])
  t.same(await of({ delays: 1 }), ['mt', 'tm'])
  t.same(await of({ delays: 2, longestMs: 499, optional: ['delays'] }), ['mt'])
})

t.test('a crash fails the calls to the actor, and monitors report it', async (t) => {
  const rx = (context) => {
    const handlers = log(context)
    context.monitor('slow', (state) => handlers.put(state[0]))
    return {
      go: () =>
        context
          .actor('slow')
          .call('work')
          .then(
            () => 'ok',
            ({ code }) => code,
          )
          .then((end) => context.storage.set('end', end)),
    }
  }
  const system = { root: tree({ slow: ({ sleep }) => ({ work: () => sleep(5) }), rx }), faults: { crashes: 1, crashable: ['slow'] } }
  const scenario = (own) => own.actor('rx').call('go')
  t.same(await endings({ ...system, scenario }, ({ rx }) => rx.end), ['ActorDown', 'ActorNotRunning', 'ok'])
  t.same(await endings({ ...system, scenario }), ['u', 'udu'])
})

t.test('supervisors restart as they do in the simulator', async (t) => {
  const counter = ({ storage, incarnation, stop }) => {
    storage.set('starts', incarnation)
    return { stop }
  }
  for (const strategy of ['one-for-one', 'rest-for-one', 'one-for-all'])
    for (const restart of ['permanent', 'transient', 'temporary'])
      for (const end of [(system) => system.kill('b'), (system) => system.actor('b').cast('stop')]) {
        const root = supervisor(
          { a: worker(counter), b: worker(counter, { restart }), c: worker(counter) },
          { strategy, restartDelayMs: 20 },
        )
        const options = { root, scenario: async (system) => [await end(system), await system.sleep(100)] }
        const read = ({ a, b, c }) => `${a.starts}${b.starts}${c.starts}`
        let simulated = ''
        await simulate(defineSystem({ ...options, eventually: { note: (states) => Boolean((simulated = read(states))) } }))
        t.same(await endings(options, read), [simulated], `${strategy} ${restart}`)
      }
  const broken = () => {
    throw new Error('no disk')
  }
  t.match((await exhaust({ root: tree({ broken }) })).counterexample.verdict.message, 'root supervisor gave up')
})

t.test("the scenario's own faults act", async (t) => {
  const tx = ({ actor }) => ({ go: (item) => actor('rx').cast('put', item) })
  const of = (inject) =>
    endings({
      root: tree({ tx, rx: log }),
      async scenario(system) {
        const heal = await inject(system)
        await system.actor('tx').call('go', 'a')
        await system.sleep(10)
        system.actor('rx').cast('put', 's')
        await system.sleep(10)
        await heal()
      },
    })
  t.same(await of((system) => system.drop('tx', 'rx')), ['s'])
  t.same(await of((system) => system.partition('tx', 'rx')), ['s'])
  t.same(await of((system) => system.duplicate('tx', 'rx')), ['aas'])
  t.same(await of((system) => system.delay('tx', 'rx', 15)), ['sa'])
  t.same(await of((system) => system.pause('rx')), ['as', 'sa'])
})

/** Three actors that pass random messages on. Their state is complete, and forgets most of the history. */
function randomSystem(seed, seen) {
  const random = createRandom(seed)
  const names = ['x', 'y', 'z']
  const table = Array.from({ length: 9 }, () => ({ next: random.below(3), to: random.shuffle(names).slice(random.between(1, 3)) }))
  const node = ({ actor, storage, expose, after }) => {
    let state = 0
    expose(() => ({ state }))
    const poke = (hops) => {
      const { next, to } = table[state * 3 + hops]
      state = next
      if (next === 1) storage.set('hops', hops)
      if (next === 2 && hops === 2) after(10, () => poke(0))
      if (hops > 0) for (const name of to) actor(name).cast('poke', hops - 1)
    }
    return { poke }
  }
  return defineSystem({
    root: tree({ x: node, y: node, z: node }),
    faults: { [random.pick(['drops', 'duplicates', 'reorders', 'delays', 'crashes'])]: 1, crashable: ['y'] },
    scenario: (system) => [system.actor('x').cast('poke', 2), system.actor('y').cast('poke', 1)],
    invariants: { note: (states) => Boolean(seen.add(JSON.stringify(states))) },
  })
}

t.test('sleep sets and merging lose no state that the plain search or a random run reaches', async (t) => {
  let [skipped, merged] = [0, 0]
  for (let seed = 1; seed <= 8; seed++) {
    const search = async (merge, unreduced) => {
      const seen = new Set()
      const covered = await withModel(randomSystem(seed, seen), { seed: '1', turn: nextTurn, merge }, (model) =>
        explore(model, { reductions: { sleepSets: !unreduced } }),
      )
      return { ...covered, seen: [...seen].sort() }
    }
    const [plain, reduced, both] = [await search(false, true), await search(false, false), await search(true, false)]
    t.same(
      [reduced.states, reduced.runs, reduced.seen, both.seen, plain.limit],
      [plain.states, plain.runs, plain.seen, plain.seen, undefined],
      `seed ${seed}`,
    )
    const sampled = new Set()
    await check(randomSystem(seed, sampled), { seeds: 20 })
    t.same(
      [...sampled].filter((state) => !plain.seen.includes(state)),
      [],
    )
    skipped += plain.transitions - reduced.transitions
    merged += reduced.states - both.states
  }
  t.ok(skipped > 0 && merged > 0, `${skipped} transitions and ${merged} states saved`)
})

t.test('a failure is shrunk to the fault and the messages that matter, and replays', async (t) => {
  const tx = ({ actor }) => ({ go: () => [...'abcdef'].map((item) => ['noise', 'rx'].map((name) => actor(name).cast('put', item))) })
  const system = defineSystem({
    root: tree({ tx, rx: log, noise: log }),
    faults: { drops: 3, duplicates: 3, delays: 1, crashes: 2, crashable: ['noise'] },
    scenario: (own) => own.actor('tx').cast('go'),
    invariants: { once: ({ rx }) => !/b.*b/.test(rx.log) },
  })
  const { seed, schedule, hash, steps, verdict } = (await check(system)).counterexample
  t.same([steps.length, steps.flatMap(({ cost }) => cost ?? [])], [5, ['duplicates']], schedule)
  t.has(await simulate(system, { seed, schedule }), { outcome: 'failed', hash, message: verdict.message })
  await t.rejects(simulate(system, { schedule: 'crash:rx' }), {
    code: 'InvalidOption',
    message: /step 1 .* the choices are scenario>tx:go/,
  })
})

t.test('what cannot be checked is never a pass', async (t) => {
  const idle = () => ({ ping() {} })
  const verdict = async (options) => {
    const { outcome, summary, counterexample } = await exhaust({ root: tree({ a: idle }), ...options })
    return `${outcome}: ${counterexample?.verdict.message ?? summary}`
  }
  t.match(await verdict({}), /^passed: .* No failure in every run with no faults/)
  t.match(await verdict({ invariants: { typo: ({ a }) => a.missing } }), /^failed: .*returned undefined/)
  t.match(await verdict({ invariants: { later: async () => false } }), /^failed: .*must be synchronous/)
  t.match(await verdict({ eventually: { never: () => false } }), /^failed: "never"/)
  t.match(await verdict({ scenario: () => new Promise(() => {}) }), /^failed: The scenario is still waiting/)
  t.match(await verdict({ scenario: (system) => system.actor('a').cast('pong') }), /^failed: a crashed: .*no handler "pong"/)
  t.match(await verdict({ root: tree({ a: ({ expose }) => [expose(() => 1)] && {} }) }), /^failed: .*must return an object/)
  t.match(await verdict({ linearizable: { apply: (state) => ({ state }) } }), /^inconclusive: .*no recorded operation/)
  t.match(await verdict({ scenario: () => void setTimeout(() => {}) }), /^inconclusive: .*real timer/)
  const short = defineSystem({ root: tree({ a: idle }), scenario: (system) => system.sleep(1), eventually: { never: () => false } })
  t.equal((await check(short, { exhaustive: true, depth: 1 })).outcome, 'inconclusive')
  const loop = ({ actor }) => ({ ping: () => actor('a').cast('ping') })
  for (const completeState of [false, true])
    t.match(
      await verdict({ root: tree({ a: loop }), scenario: (system) => system.actor('a').cast('ping'), completeState }),
      /^inconclusive/,
    )
})

t.test('hidden state is reported', async (t) => {
  const sender =
    (item) =>
    ({ actor }) =>
      [actor('rx').cast('put', item)] && {}
  const rootWith = (rx) => tree({ rx, a: sender(1), b: sender(2), c: sender(3) })
  let shared = 0
  const usesModule = ({ storage }) => ({ put: () => storage.set('count', shared++) })
  await t.rejects(exhaust({ root: rootWith(usesModule) }), { code: 'NotDeterministic' })
  const hides = ({ storage }) => {
    const items = []
    return { put: (item) => items.push(item) === 3 && storage.set('first', items[0]) }
  }
  t.equal((await exhaust({ root: rootWith(hides), invariants: { first: ({ rx }) => rx.first !== 3 } })).outcome, 'failed')
  await t.rejects(exhaust({ root: rootWith(hides), completeState: true }), { code: 'NotDeterministic', message: /completeState/ })
})

t.test('invalid options are refused, and a search can be aborted', async (t) => {
  const base = { root: tree({ rx: log }), scenario() {} }
  for (const options of [
    { faults: { drop: 1 } },
    { faults: { drops: -1 } },
    { faults: { crashable: ['tx'] } },
    { invariants: [() => true] },
    { linearizable: {} },
  ])
    t.throws(() => defineSystem({ ...base, ...options }), { code: 'InvalidOption' }, JSON.stringify(options))
  const system = defineSystem({ ...base, faults: {} })
  await t.rejects(check(system, { depth: 3 }), /depth requires exhaustive/)
  await t.rejects(simulate(system, { strategy: 'pct:2' }), { code: 'InvalidOption' })
  await t.rejects(check(system, { seeds: 1e6, signal: AbortSignal.timeout(1) }), { code: 'Aborted' })
})
