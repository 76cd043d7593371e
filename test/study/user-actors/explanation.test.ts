/**
 * How the model checker explains a counterexample. It shows what each step changed and which values broke the property. It folds similar
 * steps into one entry, and shows a repeating cycle once. It marks the point of no return (`turningPoint`): the step after which the run
 * was bound to fail.
 */
import t from 'tap'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { check, defineSystem, supervisor, worker } from '../../../src/library/actors.js'
import { checkModel, replayModel } from '../../../src/study/user-actors/model/check.js'
import { explanationLines } from '../../../src/study/user-actors/model/explain/lines.js'
import { heartbeats } from './textbook/heartbeats.js'

const systemOf = (actors, more) =>
  defineSystem({
    root: supervisor(Object.fromEntries(Object.entries(actors).map(([name, actor]) => [name, worker(actor)]))),
    ...{ faults: {}, scenario() {}, ...more },
  })

/**
 * Finds a counterexample and returns its explanation. Also asserts that the explanation covers every step and that its schedule replays.
 */
async function explained(t, system) {
  const { explanation, seed, hash, steps } = (await check(system)).counterexample
  const { counterexample: again } = await replayModel(system, { turn: nextTurn, seed, schedule: explanation.schedule, allSteps: true })
  t.same([again.hash, again.explanation.steps.length], [hash, steps.length], 'the replay shows every step')
  const starts = [...explanation.steps.map(({ first }) => first - 1), explanation.cycle?.last ?? steps.length]
  t.same(starts, [0, ...explanation.steps.map(({ last }) => last)], 'the entries have no gap')
  const lines = explanationLines(explanation)
  return { ...explanation, lines, text: lines.join('\n'), all: steps }
}

/** A system whose one actor starts with the state `create()` and applies `change` once. `holds` is the invariant. */
function changedOnce(create, change, holds) {
  function box({ expose }) {
    const state = create()
    expose(() => state)
    return { change: () => void change(state) }
  }
  return systemOf({ box }, { scenario: ({ actor }) => actor('box').cast('change'), invariants: { fine: ({ box }) => holds(box) } })
}

t.test('a change and the value that broke the property are shown, also deep in arrays, maps and sets', async (t) => {
  const numbers = () => Array.from({ length: 300 }, (_, i) => i)
  for (const [create, change, holds, changes, value] of [
    [() => ({ total: 7000, unread: 1 }), (s) => (s.total += 7), (s) => s.total < 7005, 'total: 7000 → 7007', /^box: total = 7007$/],
    [
      () => ({ log: numbers() }),
      (s) => (s.log[250] = -1),
      (s) => s.log.every((n) => n >= 0),
      'log[250]: 250 → -1',
      /^box: log\[250\] = -1/,
    ],
    [
      () => ({ m: new Map(numbers().entries()) }),
      (s) => s.m.delete(250),
      (s) => s.m.get(250) > 0,
      'm[250]: 250 → unset',
      /m\[250\] = unset/,
    ],
    [() => ({ seen: new Set([1]) }), (s) => s.seen.add('1'), (s) => s.seen.size < 2, 'seen: [1] → [1, "1"]', /seen = \[1, "1"\]/],
    [() => ({ a: { b: 1 } }), (s) => (s.a = null), (s) => s.a.b === 1, 'a: {b: 1} → null', /a = null/],
    [() => ({ n: 1 }), (s) => (s.n = '\x1b'), (s) => structuredClone(s).n === 1, 'n: 1 → "\\u001b"', /\{n: "\\u001b"\}/],
  ]) {
    const { steps, values } = await explained(t, changedOnce(create, change, holds))
    t.equal(steps.at(-1).changes, changes)
    t.match(values.join(), value)
  }
})

/** A system that fails if the primary's only copy to the backup is dropped. `beat` starts the primary's endless heartbeats. */
function lostCopy(beat, heartbeat = () => {}) {
  function primary(context) {
    context.actor('backup').cast('copy', 'apple')
    beat(context, () => context.actor('backup').cast('heartbeat'))
    return {}
  }
  const backup = ({ storage }) => ({ copy: (value) => storage.set('value', value), heartbeat: () => heartbeat(storage) })
  return systemOf({ backup, primary }, { faults: { drops: 1 }, eventually: { copied: ({ backup }) => backup.value === 'apple' } })
}
const steady = ({ every }, send) => every(400, send)

t.test('the explanation of a liveness failure ends with one round of the repeating steps', async (t) => {
  const { text, lines, cycle, turningPoint, all } = await explained(t, lostCopy(steady))
  t.equal(all[turningPoint.step - 1].type, 'drop')
  t.equal(cycle.last - cycle.first, 1)
  t.match(text, /The cycle begins:\n.*Fire the timer of primary.*\n.*Deliver heartbeat.*\n +Back to step [^⇒]*backup: value = unset$/)
  t.ok(lines.length < 15, text)
})

t.test("rounds that change a counter are folded into a cycle, which still shows the counter's change", async (t) => {
  const count = (storage) => storage.set('beats', (storage.get('beats') ?? 0) + 1)
  const { text, lines, cycle } = await explained(t, lostCopy(steady, count))
  t.match(cycle.text, /⇒ backup.beats: \d+ → \d+/)
  t.notMatch(text, /heartbeat.*change no value/)
  t.ok(lines.length < 15, text)
})

t.test('rounds in a random order are not called an exact cycle', async (t) => {
  const fitful = ({ every, random }, send) => every(100, () => random.chance(0.5) && send())
  t.match((await explained(t, lostCopy(fitful))).cycle.text, /^Steps of these kinds repeat in varying order/)
})

t.test('the point of no return is the lost race, and not the later damage', async (t) => {
  function door({ storage, after }) {
    return {
      open: () => storage.set('isOpen', true),
      enter: () => void (storage.get('isOpen') || after(10, () => storage.set('isBroken', true))),
    }
  }
  const sender = (method) => (context) => ({ go: () => context.actor('door').cast(method) })
  const race = (...names) =>
    systemOf(
      { door, host: sender('open'), guest: sender('enter') },
      {
        scenario: ({ actor }) => names.forEach((name) => void actor(name).cast('go')),
        invariants: { whole: ({ door }) => !door.isBroken },
      },
    )
  const { all, turningPoint } = await explained(t, race('host', 'guest'))
  t.equal(all[turningPoint.step - 1].text, 'Deliver enter from guest to door')
  t.equal((await explained(t, race('guest'))).turningPoint, undefined, 'there is none if every run fails')
})

t.test('a partition that can still heal in time is no point of no return', async (t) => {
  const system = heartbeats.SWIM(true)
  const { steps, explanation } = (await replayModel(system, { turn: nextTurn, schedule: '+14,partition:n2,+17' })).counterexample
  const ids = steps.map(({ id }) => id)
  const schedule = ids.slice(0, explanation.turningPoint.step).join()
  t.equal((await replayModel(system, { turn: nextTurn, schedule })).outcome, 'failed', 'the default order heals at once')
})

t.test("the scenario's own faults are shown, also before the first step", async (t) => {
  async function scenario({ partition, sleep }) {
    const heal = await partition('a', 'b')
    await sleep(10)
    await heal()
    throw new Error('the end')
  }
  const idle = () => ({})
  t.match((await explained(t, systemOf({ a: idle, b: idle }, { scenario }))).text, /Faults at the start: .+\n.*; end of /)
})

t.test('a time budget ends the search, and fewer than 500 runs are inconclusive', async (t) => {
  const system = (limit) =>
    changedOnce(
      () => ({ n: 0 }),
      (s) => s.n++,
      (s) => s.n < limit,
    )
  function within(runsMax, limit = 2) {
    let runs = 0
    return checkModel(system(limit), { turn: nextTurn, onProgress: (count) => (runs = count), isOutOfTime: () => runs >= runsMax })
  }
  t.match(await within(499), { outcome: 'inconclusive', runs: 499, summary: /needs 500 runs/ })
  t.match(await within(500), { outcome: 'passed', runs: 500, summary: /time budget ended/ })
  t.match(await within(0, 1), { outcome: 'failed', summary: /until the time budget ended/ })
})

t.test('the operation that is not linearizable is not folded away among many similar ones', async (t) => {
  function register({ storage }) {
    let reads = 0
    return { write: (value) => storage.set('value', value), read: () => (++reads === 6 ? 0 : storage.get('value')) }
  }
  async function scenario({ actor, record }) {
    for (let i = 0; i < 60; i++) {
      await record(i % 2, () => actor('register').call('write', i % 2))
      await record('read', () => actor('register').call('read'))
    }
  }
  const linearizable = { initial: 0, apply: (state, input) => (input === 'read' ? { state, output: state } : { state: input }) }
  const { steps } = await explained(t, systemOf({ register }, { scenario, linearizable }))
  const shown = steps.filter(({ first, last }) => first === last).map(({ first }) => first)
  // Each round has four steps. The sixth read is served in step 23.
  t.strictSame(shown.slice(-4), [21, 22, 23, 24])
})
