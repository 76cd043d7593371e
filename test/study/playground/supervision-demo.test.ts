/**
 * The logic of the study site's Supervision page, without a browser.
 *
 * The supervisor `root` has the children `logger` and `shop`. The supervisor `shop` has the workers `database`, `cache` and `web`. A link
 * describes a run: `actions=100.crash.cache&at=3000` crashes `cache` at 100 ms, and runs until 3000 ms.
 */
import t from 'tap'
import { formatDemoLink } from '../../../src/study/playground/demos/link.js'
import { openDemo } from '../../../src/study/playground/demos/session.js'
import { supervisionDemo } from '../../../src/study/playground/demos/supervision/demo.js'

const open = (link: string) => openDemo(supervisionDemo, link, setImmediate)
const flat = (node) => [node, ...node.children.flatMap(flat)]
const nodes = ({ run }) => Object.fromEntries(flat(run.view()).map((node) => [node.name, node]))
const feed = ({ run }) => run.events.map(({ actor, text }) => `${actor} ${text}`).join('\n')

async function stepUntil(session, text: string) {
  while (!feed(session).includes(text)) if (!(await session.step())) throw new Error(`"${text}" is not in:\n${feed(session)}`)
}

t.test('the strategy decides which siblings restart', async (t) => {
  // Each value lists how many times database, cache and web have started after cache has crashed once.
  for (const [strategy, starts] of Object.entries({ 'one-for-one': '1,2,1', 'rest-for-one': '1,2,2', 'one-for-all': '2,2,2' })) {
    const session = await open(`strategy=${strategy}&actions=100.crash.cache&at=3000`)
    const { shop, cache } = nodes(session)
    t.equal(shop.children.map(({ incarnation }) => incarnation).join(), starts)
    t.strictSame([cache.failures, shop.recentRestarts], [[100], 1])
    t.equal(await session.step(), false, 'nothing more happens')
    await session.goTo(12_100)
    t.equal(nodes(session).shop.recentRestarts, 0, 'the period is over')
  }
})

t.test('a broken worker is backed off, escalated and degraded, and recovers once repaired', async (t) => {
  const session = await open('actions=0.break.cache')
  await t.rejects(session.act({ type: 'crash', target: 'cache' }), { message: /not running/ })
  await stepUntil(session, 'escalates to root')
  const { spans } = nodes(session).cache
  const waits = spans.flatMap(({ from, delayMs }, i) => (delayMs ? `${delayMs}=${spans[i + 1].from - from}` : []))
  t.strictSame(waits, ['500=500', '500=500', '1000=1000'], 'each bar is as long as its label says')
  t.equal(nodes(session).shop.recentRestarts, 4)
  await stepUntil(session, 'database is running')
  t.match(feed(session), 'shop has stopped web\nshop has stopped database\nroot will restart shop')
  t.match(nodes(session), { root: { recentRestarts: 1 }, shop: { recentRestarts: 0, incarnation: 2 } })
  await stepUntil(session, 'root is over its limit of 1 restart in 15 s. It marks shop as degraded')
  t.match(nodes(session), { web: { state: 'degraded' }, logger: { state: 'running', incarnation: 1 } })
  await stepUntil(session, 'root keeps shop degraded')
  await session.act({ type: 'repair', target: 'cache' })
  await stepUntil(session, 'shop has recovered')
  t.ok(flat(session.run.view()).every(({ state }) => state === 'running'))
  const { run } = await open(formatDemoLink(session.link()))
  t.strictSame([run.view(), run.events], [session.run.view(), session.run.events], 'the link replays')
})

t.test('with onGiveUp=degrade, a supervisor marks the broken child as degraded and keeps the others running', async (t) => {
  const session = await open('onGiveUp=degrade&actions=0.break.cache&at=20000')
  t.match(feed(session), 'It marks cache as degraded')
  t.match(nodes(session), { web: { state: 'running', incarnation: 1 }, shop: { incarnation: 1 } })
})

t.test('a run is limited to 200 actions and 10 minutes, and an invalid action is refused', async (t) => {
  const session = await open(`actions=${Array(200).fill('0.repair.web').join('_')}`)
  await t.rejects(session.act({ type: 'crash', target: 'web' }), { message: /limited to 200 actions/ })
  await session.goTo(700_000)
  t.strictSame([session.run.at, session.ended()], [600_000, 'A run is limited to 10 virtual minutes'])
  await t.rejects(open('actions=0.crash.root'), { message: /No worker/ })
  await t.rejects(open('actions=0.stop.web'), { message: /no action/ })
})
