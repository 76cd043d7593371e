/** Checks when and where rare paths are taken. rare-paths.test.ts shows that they find bugs. */
import t from 'tap'
import { rareClock } from '../../../src/cluster/sim/rare-paths/ports.js'
import { RarePaths } from '../../../src/cluster/sim/rare-paths/switches.js'
import { createTimeline } from '../../../src/cluster/sim/timeline.js'
import { parsePlan } from '../../../src/faults/plan/parse-plan.js'
import { injectedCodes } from '../../../src/faults/plan/plan.js'

const sites = Array.from({ length: 100 }, (_, i) => `site-${i}`)

function switchedOn(name) {
  const timeline = createTimeline({ seed: process.env['SEED'] ?? '1', turn: setImmediate })
  const paths = new RarePaths(timeline.clock, timeline.random)
  paths.switchOn([{ name, probability: 1, delayMs: 300 }], 1_000)
  const runUntil = (atMs) => {
    timeline.clock.after(atMs - timeline.clock.monotonic(), () => {})
    return timeline.run(() => timeline.clock.monotonic() >= atMs, { virtualMs: 10_000 })
  }
  return { timeline, paths, runUntil }
}

t.test('a path is on at the same few sites throughout its period, and no pause outlasts that', async (t) => {
  const { paths, runUntil } = switchedOn('write-paused')
  const pausedSites = (name = 'write-paused') => sites.filter((site) => paths.pauseMs(name, site) > 0)
  const first = pausedSites()
  t.ok(first.length > 20 && first.length < 90, `${first.length} sites`)
  t.strictSame(pausedSites('response-late'), [])
  await runUntil(990)
  t.strictSame(pausedSites(), first)
  t.equal(Math.max(...sites.map((site) => paths.pauseMs('write-paused', site))), 10)
  await runUntil(1_000)
  t.notOk(sites.some((site) => paths.take('write-paused', site)))
})

t.test('late timers keep their order, can be cancelled, and are on time after the period', async (t) => {
  const { timeline, paths, runUntil } = switchedOn('timers-late')
  const actor = sites.find((site) => paths.take('timers-late', site))
  const clock = rareClock(timeline.clock, paths, actor)
  const fired = []
  const set = (dueMs) => clock.after(dueMs, () => fired.push([dueMs, Math.round(clock.monotonic())]))
  for (const dueMs of [250, 10, 20, 310, 950, 1_010]) set(dueMs)
  const cancelled = set(30)
  await runUntil(100)
  cancelled.cancel()
  await runUntil(2_000)
  t.equal(fired.join(' '), '10,300 20,300 250,300 310,600 950,950 1010,1010')
})

t.test("in the simulator, an error that only a controller gets excuses no response to the test's clients", async (t) => {
  const errorFor = (requests, code) => ({ at: 0, fault: { type: 'api-error', requests, code } })
  const steps = [errorFor({ actor: ['controller'] }, 409), errorFor({ actor: ['clu*'] }, 410), errorFor({ verb: ['write'] }, 429)]
  t.strictSame(injectedCodes(parsePlan({ name: 'p', stage: 'sim', duration: 1, steps })), [410, 429])
  t.strictSame(injectedCodes(parsePlan({ name: 'p', duration: 1, steps })), [409, 410, 429])
})
