/** The stepper: what may happen next, one thing at a time, a choice, back, branches, and that none of it is another run than `sim` plays. */
import { setMaxListeners } from 'node:events'
import t from 'tap'
import { nextTurn } from '../../src/kernel/thread/platform.js'
import { type Answer, parseCommand, perform } from '../../src/sim/stepper/commands.js'
import { steppableRun } from '../../src/sim/stepper/run-spec.js'
import type { Steppable } from '../../src/sim/stepper/session.js'
import { createStepper, type Stepper } from '../../src/sim/stepper/stepper.js'
import { formatAnswer } from '../../src/sim/stepper/text.js'
import { lessonOf } from '../../src/study/catalogue.js'
import { playLesson, steppableLesson } from '../../src/study/play.js'
import { formatTrace } from '../../src/trace/file.js'

setMaxListeners(0)
const seed = process.env['SEED'] ?? '3'
/** A small run: a store, an API server and two tellers; and the whole cluster. */
const small = lessonOf('lost-update')
const run = steppableLesson(small, { seed }, nextTurn)
const cluster = steppableRun(
  { seed, scenario: 'crashes' },
  { turn: nextTurn, replay: (one) => `seed ${one.seed} schedule ${one.schedule}` },
)

async function opened(
  t: { teardown(run: () => unknown): unknown },
  { schedule = '', of = run }: { readonly schedule?: string; readonly of?: Steppable } = {},
): Promise<{ stepper: Stepper; say: (line: string) => Promise<Answer> }> {
  const stepper = await createStepper(of, { schedule })
  t.teardown(() => stepper.close())
  const say = async (line: string) => perform(stepper, parseCommand(line), async () => {})
  return { stepper, say }
}

t.test('a run that is stepped is the run that is played', async (t) => {
  const { stepper } = await opened(t)
  const { place, happened } = await stepper.step(100)
  t.equal(place.events, 100)
  t.equal(happened.length, 100)
  t.ok(happened.some(({ type }) => type === 'message') && happened.some(({ type }) => type === 'turn'))
  const { place: end, found } = await stepper.runTo({ type: 'end' })
  const played = await playLesson(small, { seed }, { turn: nextTurn })
  t.same([found, end.over?.ok, end.events, Math.round(end.at)], [true, played.ok, played.events, played.virtualMs], `seed ${seed}`)
  t.same(stepper.list(), [], 'nothing is left')
  t.same((await stepper.step()).happened, [])
})

t.test('a choice makes another run; back undoes it; the schedule replays it', async (t) => {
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
  t.same(happened, [list[2]], 'what was chosen is told')
  const left = stepper.list().map(({ at, text }) => `${at} ${text}`)
  t.ok(left.includes(`${list[0]?.at} ${list[0]?.text}`), 'what was due first waits')
  t.notOk(left.includes(`${list[2]?.at} ${list[2]?.text}`), 'what was chosen has happened')
  await stepper.step(50)
  const { schedule, replay } = stepper.where()
  t.match(schedule, /^\d+\.2$/)
  t.equal(replay, `troupe study run lost-update --seed ${seed} --schedule '${schedule}'`)
  const chosen = formatTrace(stepper.trace())
  const at = stepper.where()

  const back = await stepper.back(51)
  t.equal(back.place.events, events)
  t.equal(back.place.schedule, '')
  t.equal(back.place.ahead, schedule, 'the script stays')
  t.same(stepper.list(), list)
  t.ok(formatTrace(stepper.trace()).startsWith(before))
  t.same(await stepper.step(51).then(({ place }) => place), at, 'it is followed again')
  t.equal(formatTrace(stepper.trace()), chosen)

  const { stepper: other } = await opened(t, { schedule })
  await other.runTo({ type: 'event', number: at.events })
  t.equal(formatTrace(other.trace()), chosen, 'the same schedule is the same run')
  await stepper.runTo({ type: 'end' })
  const played = await playLesson(small, { seed, schedule }, { turn: nextTurn })
  t.equal(played.events, stepper.where().events, 'and the one that is played without a stepper')
})

t.test('branches are left and found again', async (t) => {
  const { stepper, say } = await opened(t)
  while (stepper.list().length < 2) await stepper.step()
  const main = formatTrace(stepper.trace())
  await say('fork other')
  await stepper.choose(1)
  await stepper.step(50)
  const other = formatTrace(stepper.trace())
  await say('switch main')
  t.equal(formatTrace(stepper.trace()), main)
  await stepper.choose(0)
  t.equal(stepper.where().schedule, '')
  await say('switch other')
  t.equal(formatTrace(stepper.trace()), other)
  t.same(
    stepper.branches().map(({ name, current }) => [name, current]),
    [
      ['main', false],
      ['other', true],
    ],
  )
})

t.test('a run goes to what is looked for, and stays when it does not come', async (t) => {
  const { say } = await opened(t)
  const moved = async (line: string) => (await say(line)) as Answer & { type: 'moved' }
  t.ok((await moved('run-to 20ms')).place.at >= 20)
  const asked = await moved('run-to received call request from ann (PUT')
  t.ok(asked.found)
  t.match(formatAnswer(asked), /apiserver received call request from ann \(PUT /)
  await t.rejects(say('state nobody'), { code: 'NoSuchActor', message: /ann, apiserver, ben/ })
  const nothing = await moved('run-to a message that nobody sends')
  t.equal(nothing.found, false)
  t.equal(nothing.place.events, asked.place.events, 'it stays')
  const violated = await moved('run-to violation')
  t.match(violated.records.at(-1), { kind: 'violation', detail: /NoLostUpdate/ })
  t.equal(violated.place.over, undefined)
  const end = await moved('run-to end')
  t.equal(end.place.over?.ok, false)
  t.match(formatAnswer(end), /failed: NoLostUpdate/)
})

t.test('actors and objects are looked at, and nothing moves', async (t) => {
  const { stepper, say } = await opened(t, { of: cluster })
  await t.rejects(say('object Pod web'), { code: 'NoSuchObject', message: /has not started yet/ })
  t.ok(((await say('run-to cluster received result request from apiserver (201')) as Answer & { type: 'moved' }).found)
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
  await t.rejects(stepper.object('Gadget', 'x'), { code: 'NoSuchObject', message: /no such kind/ })
  t.same(stepper.where(), place)
  t.equal(formatTrace(stepper.trace()), before)
})

t.test('what cannot be read or done is refused, and nothing moves', async (t) => {
  const { stepper, say } = await opened(t)
  await t.rejects(say('back'), { code: 'NothingBefore' })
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
    await t.rejects(say(line), { code: 'BadCommand' }, line)
  for (const [line, code] of [
    ['choose 99', 'NoSuchChoice'],
    ['run-to 30', 'Behind'],
    ['run-to 0ms', 'Behind'],
    ['fork main', 'BranchExists'],
    ['switch elsewhere', 'NoSuchBranch'],
    ['state nobody', 'NoSuchActor'],
  ] as const)
    await t.rejects(say(line), { code }, line)
  t.same(stepper.where(), place)
  await t.rejects(createStepper(run, { schedule: 'soon' }), { code: 'InvalidOption' })
  const unknown = steppableRun({ seed, scenario: 'calm' }, { turn: nextTurn, replay: () => '' })
  await t.rejects(createStepper(unknown), { code: 'InvalidOption' })
  t.match(formatAnswer(await say('help')), /run-to TARGET/)
})
