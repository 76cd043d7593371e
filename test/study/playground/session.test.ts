import { setMaxListeners } from 'node:events'
import t from 'tap'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { detailsOf } from '../../../src/study/playground/details.js'
import { examples } from '../../../src/study/playground/examples.js'
import { Feed } from '../../../src/study/playground/feed.js'
import { openSession } from '../../../src/study/playground/session.js'
import { viewOf } from '../../../src/study/playground/view.js'
import { waitsOf } from '../../../src/study/playground/waits.js'

setMaxListeners(0)

// The cases continue one session.
const session = await openSession({ seed: '1', actions: [] }, { turn: nextTurn })
t.teardown(() => session.close())

const web = { apiVersion: 'apps/v1', kind: 'Deployment', namespace: 'default', name: 'web' }
const play = (ms) => session.goTo(session.run.at + ms)
const output = () => session.run.feed.lastAction.output
const pods = async () => (await viewOf(session)).pods
const why = (object, field?) => detailsOf(session, { object, field }).found.why
const whoAndVerb = ({ lines }) => lines.map(({ step }) => `${step?.actor} ${step?.verb} ${step?.object.kind}`)
let running = session.link()

t.test('the controllers react to an apply, one step at a time', async (t) => {
  await session.act({ type: 'apply', yaml: examples[0].yaml })
  t.strictSame(output(), [{ ok: true, text: 'deployment/web applied' }])
  const { entries } = session.run.feed
  while (!entries.some(({ object }) => object?.kind === 'ReplicaSet')) await session.step()
  t.match(entries.at(-1), { actor: 'deployment-controller', verb: 'created' })
  t.strictSame(await pods(), [])
  await play(600)
  const view = await viewOf(session)
  t.strictSame(
    view.pods.map(({ status }) => status.text),
    ['Running', 'Running', 'Running'],
  )
  t.strictSame(
    view.workloads.map(({ ref, depth, status }) => `${depth} ${ref.kind} ${status.text}`),
    ['0 Deployment 3/3 ready', '1 ReplicaSet 3/3 ready'],
  )
  t.equal(view.actors.filter(({ state }) => state === 'leader').length, 1)
  running = session.link()
})

t.test('why explains a pod, a deleted pod and a field, even without an API server', async (t) => {
  const [{ ref }] = await pods()
  t.strictSame(whoAndVerb(why(ref)), [
    'kubectl created Deployment',
    'deployment-controller created ReplicaSet',
    'replicaset-controller created Pod',
    'scheduler bound Pod',
  ])
  await session.act({ type: 'scale', object: web, replicas: 0 })
  await play(400)
  await session.act({ type: 'stop', actor: 'apiserver' })
  await play(50)
  t.match(detailsOf(session, { object: ref }).found, { isDeleted: true, yaml: /^kind: Pod$/m, why: { question: 'deletion' } })
  t.match(whoAndVerb(why(ref)).join('\n'), /^kubectl patched Deployment\n.*replicaset-controller deleted Pod/s)
  t.strictSame(whoAndVerb(why(web, 'spec.replicas')), ['kubectl patched Deployment'])
  t.match(why(web, 'spec.nothing'), { error: /has no field spec.nothing/ })
  await session.act({ type: 'start', actor: 'apiserver' })
})

t.test('errors of the API server are output, and other objects are still applied', async (t) => {
  const yaml = [
    examples[0].yaml.replace('replicas: 3', 'replicas: -1'),
    examples[0].yaml.replace('replicas:', 'replica:'),
    '{apiVersion: example.org/v1, kind: Widget, metadata: {name: a}}\n',
    '{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}\n',
  ].join('---\n')
  await session.act({ type: 'apply', yaml })
  await play(100)
  t.match(output(), [
    { ok: false, text: /\(Invalid\).*spec.replicas: Invalid value: -1/ },
    { ok: false, text: /spec.replica\b/ },
    { ok: false, text: /no matches for kind "Widget"/ },
    { ok: true, text: 'configmap/a applied' },
  ])
  await session.act({ type: 'kill', actor: 'nobody' })
  t.match(output(), [{ ok: false, text: /no such actor/ }])
})

t.test('an action that is refused changes nothing', async (t) => {
  const before = session.link()
  await t.rejects(session.act({ type: 'apply', yaml: 'a: b: c' }), { code: 'InvalidManifest' })
  await t.rejects(session.act({ type: 'apply', yaml: '#'.repeat(16_001) }), { message: /at most 16000 characters/ })
  await t.rejects(session.act({ type: 'apply', yaml: `${examples[0].yaml}# ${'\u20ac'.repeat(15_700)}` }), {
    message: /a link holds at most/,
  })
  t.strictSame(session.link(), before)
})

t.test('the feed explains the time without a leader', async (t) => {
  const leader = async () => (await viewOf(session)).actors.find(({ state }) => state === 'leader').name
  const linesAfter = async (type, actor) => {
    const { entries } = session.run.feed
    const { length } = entries
    await session.act({ type, actor })
    await play(1_500)
    return entries
      .slice(length)
      .flatMap((entry) => (entry.type === 'raft' ? `${entry.actor} ${entry.text}` : []))
      .join('\n')
  }
  const first = await leader()
  const election = await linesAfter('stop', first)
  const second = await leader()
  const steps = [`^${first} was the leader`, 'pre-vote', `${second} starts an election`, `votes for ${second}`, `${second} has a majority`]
  t.match(election, new RegExp(steps.join('.*'), 's'))
  t.match(await linesAfter('stop', second), 'no majority with 1 of 3 members running')
  t.match(await linesAfter('start', first), /has a majority again.*is the leader of term/s)
})

t.test('a replay gives the same hashes, however it is divided and whatever was looked at', async (t) => {
  const end = session.link()
  const feed = structuredClone(session.run.feed.entries)
  await session.goTo(running.at)
  t.equal(session.link().hash, running.hash)
  t.not(running.hash, end.hash)
  t.equal((await pods()).length, 3)
  t.strictSame(detailsOf(session, { object: { apiVersion: 'v1', kind: 'ConfigMap', namespace: 'default', name: 'a' } }).found, undefined)
  while (session.run.at < end.at) await session.goTo(end.at, () => true)
  t.strictSame(session.link(), end)
  t.strictSame(session.run.feed.entries, feed)
})

t.test('a write whose writer was never recorded is still listed', async (t) => {
  const timers = []
  const feed = new Feed({ after: (_, run) => timers.push(run) }, () => 5)
  feed.addChange({ type: 'ADDED', ref: web, object: { ...web, metadata: { name: 'web', resourceVersion: '7' } } })
  t.strictSame(feed.entries, [])
  timers[0]()
  t.match(feed.entries, [{ actor: '(not recorded)', verb: 'created', object: web }])
})

t.test('why names a stopped component', async (t) => {
  const own = await openSession({ seed: '1', actions: [] }, { turn: nextTurn })
  t.teardown(() => own.close())
  await own.act({ type: 'stop', actor: 'scheduler' })
  await own.act({ type: 'apply', yaml: examples[0].yaml })
  await own.goTo(own.run.at + 600)
  t.strictSame((await waitsOf(own, web)).at(-1), { depth: 4, text: 'Component scheduler is stopped' })
  await own.act({ type: 'start', actor: 'scheduler' })
  await own.goTo(own.run.at + 1500)
  t.strictSame(await waitsOf(own, web), [])
})
