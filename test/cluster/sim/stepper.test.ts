/** The stepper lists events, steps, chooses, goes back and branches, and produces the same runs as `troupe sim`. */
import { setMaxListeners } from 'node:events'
import t from 'tap'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { executeRun } from '../../../src/cluster/sim/run.js'
import { type CommandResult, parseCommand, perform } from '../../../src/cluster/sim/stepper/commands.js'
import { formatResult } from '../../../src/cluster/sim/stepper/format.js'
import { steppableRun } from '../../../src/cluster/sim/stepper/run-spec.js'
import type { Steppable } from '../../../src/cluster/sim/stepper/session.js'
import { createStepper, type Stepper } from '../../../src/cluster/sim/stepper/stepper.js'
import { formatTrace } from '../../../src/kernel/trace/file.js'
import { lostUpdate } from '../../support/lost-update.js'

setMaxListeners(0)
const seed = process.env['SEED'] ?? '3'
/** A small run with a store, an API server and two tellers. `cluster` below is a whole cluster. */
const small = { turn: nextTurn, scenario: lostUpdate }
const run = steppableRun({ seed }, { ...small, replay: ({ schedule }) => `--schedule '${schedule}'` })
const cluster = steppableRun(
  { seed, scenario: 'crashes' },
  { turn: nextTurn, replay: (one) => `seed ${one.seed} schedule ${one.schedule}` },
)

async function opened(
  t: { teardown(run: () => unknown): unknown },
  { schedule = '', of = run }: { readonly schedule?: string; readonly of?: Steppable } = {},
): Promise<{ stepper: Stepper; say: (line: string) => Promise<CommandResult> }> {
  const stepper = await createStepper(of, { schedule })
  t.teardown(() => stepper.close())
  const execute = async (line: string) => perform(stepper, parseCommand(line), async () => {})
  return { stepper, say: execute }
}

t.test('a stepped run that lacks evidence is inconclusive', async (t) => {
  for (const [measured, outcome, text] of [
    [1, 'passed', 'the run ended without a failure'],
    [0, 'inconclusive', 'the run was inconclusive: no reads'],
  ]) {
    const scenario = { ...lostUpdate, fresh: undefined, run: async (_, { reporter }) => reporter.measured({ measured, unmet: 'no reads' }) }
    const { stepper, say } = await opened(t, { of: steppableRun({ seed }, { turn: nextTurn, scenario, replay: () => '' }) })
    t.has((await stepper.runTo({ type: 'end' })).place.over, { outcome })
    t.equal(formatResult(await say('list')), text)
  }
})

t.test('a stepped run equals the same run without the stepper', async (t) => {
  const { stepper } = await opened(t)
  const { place, happened } = await stepper.step(100)
  t.equal(place.events, 100)
  t.equal(happened.length, 100)
  t.ok(happened.some(({ type }) => type === 'message') && happened.some(({ type }) => type === 'turn'))
  const { place: end, found } = await stepper.runTo({ type: 'end' })
  const result = await executeRun({ seed, schedule: '' }, small)
  t.same(
    [found, end.over?.outcome, end.events, Math.round(end.at)],
    [true, result.outcome, result.events, result.virtualMs],
    `seed ${seed}`,
  )
  t.same(stepper.list(), [], 'no event is left')
  t.same((await stepper.step()).happened, [])
})

t.test('a choice changes the run, back undoes it, and the schedule replays it', async (t) => {
  const { stepper } = await opened(t)
  await stepper.step(40)
  const before = formatTrace(stepper.trace())
  while (stepper.list().length < 3) await stepper.step()
  const { events } = stepper.where()
  const list = stepper.list()
  t.same(
    list.map(({ number }) => number),
    list.map((_, i) => i),
  )
  const { happened } = await stepper.choose(2)
  t.same(happened, [list[2]], 'the move reports the chosen event')
  const left = stepper.list().map(({ at, text }) => `${at} ${text}`)
  t.ok(left.includes(`${list[0]?.at} ${list[0]?.text}`), 'the earliest event is still pending')
  t.notOk(left.includes(`${list[2]?.at} ${list[2]?.text}`), 'the chosen event has run')
  await stepper.step(50)
  const { schedule, replay } = stepper.where()
  t.match(schedule, /^\d+\.2$/)
  t.equal(replay, `--schedule '${schedule}'`)
  const chosen = formatTrace(stepper.trace())
  const at = stepper.where()

  const back = await stepper.back(51)
  t.equal(back.place.events, events)
  t.equal(back.place.schedule, '')
  t.equal(back.place.ahead, schedule, 'the script is kept')
  t.same(stepper.list(), list)
  t.ok(formatTrace(stepper.trace()).startsWith(before))
  t.same(await stepper.step(51).then(({ place }) => place), at, 'stepping follows the script again')
  t.equal(formatTrace(stepper.trace()), chosen)

  const { stepper: other } = await opened(t, { schedule })
  await other.runTo({ type: 'event', number: at.events })
  t.equal(formatTrace(other.trace()), chosen, 'the same schedule gives the same run')
  await stepper.runTo({ type: 'end' })
  const result = await executeRun({ seed, schedule }, small)
  t.equal(result.events, stepper.where().events, 'it also matches the run without the stepper')
})

t.test('switching branches restores each position', async (t) => {
  const { stepper, say: execute } = await opened(t)
  while (stepper.list().length < 2) await stepper.step()
  const main = formatTrace(stepper.trace())
  await execute('fork other')
  await stepper.choose(1)
  await stepper.step(50)
  const other = formatTrace(stepper.trace())
  await execute('switch main')
  t.equal(formatTrace(stepper.trace()), main)
  await stepper.choose(0)
  t.equal(stepper.where().schedule, '')
  await execute('switch other')
  t.equal(formatTrace(stepper.trace()), other)
  t.same(
    stepper.branches().map(({ name, current }) => [name, current]),
    [
      ['main', false],
      ['other', true],
    ],
  )
})

t.test('run-to stops at its target, and keeps the position if the target is never reached', async (t) => {
  const { say: execute } = await opened(t)
  const moved = async (line: string) => (await execute(line)) as CommandResult & { type: 'moved' }
  t.ok((await moved('run-to 20ms')).place.at >= 20)
  const matched = await moved('run-to received call request from ann (PUT')
  t.ok(matched.found)
  t.match(formatResult(matched), /apiserver received call request from ann \(PUT /)
  await t.rejects(execute('state nobody'), { code: 'NoSuchActor', message: /ann, apiserver, ben/ })
  const nothing = await moved('run-to a message that nobody sends')
  t.equal(nothing.found, false)
  t.equal(nothing.place.events, matched.place.events, 'the position is unchanged')
  const violated = await moved('run-to violation')
  t.match(violated.records.at(-1), { kind: 'violation', detail: /NoLostUpdate/ })
  t.equal(violated.place.over, undefined)
  const end = await moved('run-to end')
  t.equal(end.place.over?.outcome, 'failed')
  t.match(formatResult(end), /failed: NoLostUpdate/)
})

t.test('inspecting actors and objects does not advance the run', async (t) => {
  const { stepper, say: execute } = await opened(t, { of: cluster })
  await t.rejects(execute('object Pod web'), { code: 'NoSuchObject', message: /has not started yet/ })
  t.ok(((await execute('run-to cluster received result request from apiserver (201')) as CommandResult & { type: 'moved' }).found)
  const before = formatTrace(stepper.trace())
  const place = stepper.where()
  t.equal(place.replay, `seed ${seed} schedule `)
  for (const name of ['store-1', 'apiserver', 'scheduler']) {
    const state = await stepper.state(name)
    t.equal(state.name, name)
    t.ok(state.handled > 0, `${name} has handled messages`)
  }
  const replica = (await stepper.state('store-2')).shows as { readonly role: string; readonly term: number }
  t.match(replica.role, /leader|follower|candidate/)
  t.ok(replica.term >= 1)
  const web = (await stepper.object('deployment', 'web')) as { readonly spec: { readonly replicas: number } }
  t.equal(web.spec.replicas, 6)
  t.match(formatResult(await execute('why deploy/web default spec.replicas')), /created Deployment web/)
  await t.rejects(execute('why pod/none'), { code: 'NoSuchObject' })
  await t.rejects(stepper.object('Gadget', 'x'), { code: 'NoSuchObject', message: /no such kind/ })
  t.same(stepper.where(), place)
  t.equal(formatTrace(stepper.trace()), before)
})

t.test('invalid commands are rejected and keep the position', async (t) => {
  const { stepper, say: execute } = await opened(t)
  await t.rejects(execute('back'), { code: 'NothingBefore' })
  await stepper.step(30)
  const place = stepper.where()
  for (const line of [
    'jump',
    'step 0',
    'step x',
    'step 1 2',
    'choose',
    'choose -1',
    'run-to',
    'run-to /(/',
    'state',
    'object Pod',
    'fork',
    'list all',
  ])
    await t.rejects(execute(line), { code: 'BadCommand' }, line)
  for (const [line, code] of [
    ['choose 99', 'NoSuchChoice'],
    ['run-to 30', 'Behind'],
    ['run-to 0ms', 'Behind'],
    ['fork main', 'BranchExists'],
    ['switch elsewhere', 'NoSuchBranch'],
    ['state nobody', 'NoSuchActor'],
  ] as const)
    await t.rejects(execute(line), { code }, line)
  t.same(stepper.where(), place)
  await t.rejects(createStepper(run, { schedule: 'soon' }), { code: 'InvalidOption' })
  const unknown = steppableRun({ seed, scenario: 'calm' }, { turn: nextTurn, replay: () => '' })
  await t.rejects(createStepper(unknown), { code: 'InvalidOption' })
  t.match(formatResult(await execute('help')), /run-to TARGET/)
})
