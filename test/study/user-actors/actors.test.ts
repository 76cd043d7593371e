import { EventEmitter } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { troupeVersion } from '../../../src/base/version.js'
import { parseTrace } from '../../../src/kernel/trace/file.js'
import { readRun } from '../../../src/kernel/trace/run.js'
import { defineSystem, runOnThreads, simulate, supervisor, sweep, worker } from '../../../src/library/actors.js'

const timeout = 180_000
t.setTimeout(timeout)
const tour = new URL('../../support/actor-tour.js', import.meta.url)
const idle = () => ({ ping() {} })
const systemOf = (actor, scenario, options) => defineSystem({ root: supervisor({ a: worker(actor) }, options), scenario })

t.test('the same system passes on threads and in the simulator', { timeout }, async (t) => {
  const trace = join(t.testdir(), 'run.ndjson')
  const values = []
  for (const run of [simulate, runOnThreads]) {
    const { message, value } = await run(tour, { seed: 5, trace })
    t.equal(message, '', run.name)
    values.push(value)
    const { header, records } = parseTrace(readFileSync(trace, 'utf8'))
    const ordered = readRun(header, records)
    t.equal(header.title, 'Tour')
    t.same(
      records.filter(({ kind }) => kind === 'crashed').map(({ actor }) => actor),
      ['a', 'left', 'right', 'b'],
    )
    t.same(
      ordered.records.filter(({ kind }, i) => kind === 'received' && ordered.partner[i] < 0),
      [],
      "a killed actor's last sends are recorded",
    )
  }
  t.type(values[0], 'number')
  t.equal(values[0], values[1], 'the scenario draws the same random numbers')
})

t.test('a seed decides the run', { timeout }, async (t) => {
  const hash = async (seed) => (await simulate(tour, { seed })).hash
  t.equal(await hash(1), await hash('1'))
  t.not(await hash(1), await hash(2))
  const { checked: _, notChecked: __, values, ...swept } = await sweep(tour, { seeds: 20, strategy: 'portfolio' })
  t.same(swept, { outcome: 'passed', runs: 20, failed: [], troupeVersion })
  t.equal(new Set(values).size, 20)
})

t.test('a failed run names its cause', async (t) => {
  const broken = () => JSON.parse('{')
  for (const [system, message] of [
    [systemOf(broken, () => {}), /a crashed: init failed: .*JSON/],
    [
      systemOf(
        () => {},
        () => {},
      ),
      /must be an object of message handlers/,
    ],
    [systemOf(idle, (system) => system.kill('b')), /Unknown actor "b"; the actors are: a/],
    [systemOf(idle, (system) => system.drop('a', 'a', 2)), /from 0 to 1/],
    [systemOf(idle, (system) => system.until('never', () => false)), /Timed out after 10000 ms waiting until never/],
    [systemOf(idle, (system) => system.kill('a').then(() => system.sleep(10)), { maxRestarts: 0 }), /root supervisor gave up/],
  ])
    t.match(await simulate(system), { outcome: 'failed', message })
})

t.test('an unhandled rejection stays within its actor or scenario', async (t) => {
  const forget = () => void Promise.reject(new Error('forgotten'))
  const wait = (system) => system.sleep(10)
  const systems = [
    systemOf(() => forget() ?? {}, wait, { maxRestarts: 0 }),
    systemOf(({ after }) => after(1, forget) && {}, wait, { maxRestarts: 0 }),
    systemOf(idle, (system) => forget() ?? wait(system)),
    systemOf(idle, wait),
  ]
  t.match(await Promise.all(systems.map((system) => simulate(system))), [
    { outcome: 'failed', message: /a crashed: .*forgotten/ },
    { outcome: 'failed', message: /a crashed: .*forgotten/ },
    { outcome: 'failed', message: /^Unhandled rejection in the scenario: forgotten$/ },
    { outcome: 'passed' },
  ])
  await new Promise(setImmediate)
  t.equal(process.listenerCount('unhandledRejection'), 0)
})

t.test('until() times out while its check is blocked', async (t) => {
  const scenario = (system) => system.until('it returns', () => new Promise(() => {}), { timeoutMs: 700 })
  t.match(await simulate(systemOf(idle, scenario)), { message: /Timed out after 700 ms waiting until it returns/ })
})

t.test('a text trace that is saved from a terminal has no colour codes', async (t) => {
  const trace = join(t.testdir(), 'run.txt')
  t.intercept(process.stdout, 'isTTY', { value: true })
  await simulate(
    systemOf(idle, (system) => system.kill('a')),
    { trace },
  )
  t.notOk(readFileSync(trace, 'utf8').includes('\x1b'))
})

t.test('a retry loop waits out the restart delay', async (t) => {
  const scenario = async ({ kill, actor, now }) => {
    const before = now()
    await kill('a')
    while (
      await actor('a')
        .call('ping')
        .catch(() => true)
    );
    return now() - before
  }
  const { value } = await simulate(systemOf(idle, scenario, { restartDelayMs: 500 }))
  t.ok(value >= 500 && value < 600, `${value} ms`)
})

t.test('a signal ends a run', { timeout }, async (t) => {
  for (const run of [simulate, runOnThreads]) {
    const controller = new AbortController()
    await t.rejects(run(tour, { signal: controller.signal, onLog: ({ message }) => message === 'begin' && controller.abort() }), {
      code: 'Aborted',
    })
  }
})

t.test('bad input is refused', async (t) => {
  const define = (children) => () => defineSystem({ root: supervisor(children), scenario() {} })
  t.throws(define({ a: idle }), /"a" must be made by worker\(\) or supervisor\(\)/)
  t.throws(define({ a: supervisor({ a: worker(idle) }) }), /"a" is used twice/)
  t.throws(define({ scenario: worker(idle) }), /reserved/)
  t.throws(() => worker(idle, { restart: 'always' }), /restart must be one of/)
  t.throws(() => worker(idle, { config: idle }), /plain data/)
  await t.rejects(runOnThreads(tour, { strategy: 'random' }), /unknown option "strategy"/)
  await t.rejects(runOnThreads(systemOf(idle, () => {})), /path or URL/)
  await t.rejects(runOnThreads(import.meta.url), /main program/)
  await t.rejects(simulate('missing.mjs'), { code: 'FileUnusable' })
  await t.rejects(simulate(tour, { trace: 'run.pdf' }), { code: 'InvalidOption' })
})

t.test("simulate() leaves the process's listener limit alone, and does not warn", async (t) => {
  const warnings = t.capture(process, 'emitWarning')
  const { outcome } = await simulate(systemOf(idle, (context) => Promise.all(Array.from({ length: 30 }, () => context.sleep(10)))))
  t.same([outcome, EventEmitter.defaultMaxListeners, warnings()], ['passed', 10, []])
})

t.test('a run on threads says why it cannot check invariants', async (t) => {
  const source = `import { defineSystem, supervisor, worker } from '${new URL('../../../src/library/actors.js', import.meta.url)}'
    export default defineSystem({ root: supervisor({ a: worker(() => ({})) }), scenario() {}, invariants: { holds: ({ a }) => !a.x } })`
  const result = await runOnThreads(`${t.testdir({ 'system.mjs': source })}/system.mjs`)
  t.match(result, { outcome: 'inconclusive', message: /^`invariants` applies only to a simulation.*Use simulate\(\)/ })
})
