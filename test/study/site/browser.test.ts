/** The lessons and labs of an exported site, in a browser. */
import { readFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import t from 'tap'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { readLessons, studyFile } from '../../../src/study/drivers/lesson-files.js'
import { playModel } from '../../../src/study/user-actors/model/play.js'
import { until } from '../../support/cluster.js'
import { solutionOf } from '../../support/labs.js'
import { isFirefox, openSite, paste, withoutBrowser, writeLesson } from '../../support/study-site.js'
import { troupe } from '../../support/troupe.js'

const timeout = 600_000
t.setTimeout(timeout)

t.test('the study site', { skip: withoutBrowser, timeout }, async (t) => {
  const file = writeLesson(t.testdir())
  const source = readFileSync(file, 'utf8')
  const { page, url, visit, requests, problems, screenshot } = await openSite(t, { files: [file] })
  const idle = () => page.locator('.lesson[aria-busy=false]').waitFor({ timeout })
  const button = (name, within = page) => within.getByRole('button', { name, exact: true })
  const click = async (name, within = page) => {
    await button(name, within).first().click()
    await idle()
  }
  const open = async (route) => {
    await visit('')
    await page.locator('.home').waitFor()
    await visit(route)
    await page.getByLabel('Hash').waitFor()
  }
  const part = (label) => page.getByLabel(label, { exact: true })
  const text = (label) => part(label).textContent()
  const type = (code) => paste(part('Source code'), code)
  const share = async () => {
    await click('Share')
    const link = await part('Link').inputValue()
    await page.keyboard.press('Escape')
    return link
  }
  const workerCount = (count) => until(`${count} workers`, () => page.workers().length === count)

  await t.test("a lecturer's lesson is listed, and its text stays text", async (t) => {
    await page.goto(url)
    await part('Course lessons').getByRole('link', { name: 'The till' }).click()
    await part('Hash').waitFor()
    t.match(await text('Story'), `A customer pays once. <img src="/tracker.png"`)
    t.equal(await part('Story').locator('img, a').count(), 0)
    t.notMatch(await page.locator('body').textContent(), 'idempotent', 'the answer is hidden')
    t.equal(await button('Fixed').count(), 0)
    await click('Show the answer')
    t.match(await text('Answer'), 'A retry is not idempotent.')
    await click('Hide the answer')
  })

  await t.test('the student causes the bug in several ways', async (t) => {
    const message = (method) => part('Messages in flight').getByRole('listitem').filter({ hasText: method })
    await click('Deliver', message('start'))
    await click('Duplicate', message('pay'))
    await click('Deliver', message('pay'))
    t.equal(await part('till').locator('mark').textContent(), '10', 'marks the change')
    t.match(await message('receipt').textContent(), '"<b>thanks</b>"')
    await click('Deliver', message('pay'))
    t.match(await text('Verdict'), /^You caused the bug.*paidOnce.*Next: fix the code, and press Check/)
    const hash = await text('Hash')
    await page.keyboard.press('b')
    await idle()
    t.same([await part('Verdict').count(), await text('Position')], [0, 'Step 3'])
    await page.keyboard.press('s')
    await idle()
    t.equal(await text('Hash'), hash, 'Step redoes what Back undid')

    await click('Reset')
    await click('Deliver', message('start'))
    await click('till', part('Partitions'))
    await click('Heal')
    await click('Drop', message('pay'))
    await click('Deliver', message('start'))
    await click('Fire')
    await click('Deliver', message('pay'))
    await click('Crash', part('During the last step'))
    t.match(await text('till'), /down.*total 10/)
    t.equal(await message('receipt').count(), 0, 'it crashed between the store and the send')
    await click('Restart')
    await click('Run to end')
    t.match(await text('Verdict'), 'paidOnce')
  })

  await t.test('Check finds the bug, and passes the fix, which survives a reload', async (t) => {
    await click('Reset')
    await click('Check')
    t.match(await text('Check result'), 'Found a bug')
    t.match(await text('Verdict'), /^This run failed.*paidOnce/, 'the student did not cause this one')
    await type(source.replace("(storage.get('total') ?? 0) + amount", 'amount'))
    t.equal(await part('Check result').count(), 0, 'the result of other code is not shown')
    await click('Check')
    t.match(await text('Check result'), /^No bug found.*\d+ runs.*Next: The lost update/)
    t.match(await text('Verdict'), 'passed')
    const hash = await text('Hash')
    await page.reload()
    t.equal(await text('Hash'), hash)
    t.match(await text('Source code'), "storage.set('total', amount)")
  })

  await t.test('the code of a link runs only when asked', async (t) => {
    const [link, hash] = [await share(), await text('Hash')]
    await type('// My later work')
    await page.goto(link)
    await button('Run this code').waitFor()
    await part('Source code').press('ControlOrMeta+Enter')
    await page.keyboard.type('x')
    await click('From the link')
    await workerCount(0)
    t.equal(await page.locator('iframe').count(), 0)
    await click('Run this code')
    t.equal(await text('Hash'), hash)
    await page.reload()
    await click('Your edit')
    t.equal(await text('Source code'), '// My later work')
    await page.goto(link.slice(0, -9))
    t.match(await page.getByRole('alert').textContent(), 'damaged')
  })

  await t.test('bad code is explained, and an endless loop can be stopped', async (t) => {
    await open('lesson?name=till')
    await click('Your edit')
    const cases = [
      [`${source.split('\n')[0]}\nimport fs from 'node:fs'`, `Line 2: cannot import 'node:fs'`],
      ["import { simulate } from 'troupe/actors'", 'has no "simulate"'],
      ['// One\n// Two\nlet = = 1', 'Line 3: SyntaxError'],
      ['// One\nnull.x', 'Line 2: TypeError'],
    ]
    for (const [code, error] of cases) {
      await type(code)
      await click('Check')
      t.match(await page.getByRole('alert').textContent(), error)
    }
    await type(source.replace('async scenario({ actor, sleep, random }) {', '$& void (async () => assert.fail("not awaited"))()\n return;'))
    await click('Check')
    t.match(await text('Verdict'), 'not awaited', 'an unhandled rejection fails the run')
    await type('console.log("looping"); for (;;);')
    await Promise.all([page.waitForEvent('console', (line) => line.text() === 'looping'), button('Check').click()])
    await click('Stop the check')
    await workerCount(0)
    t.match(await text('Run'), 'stopped, so it has no result')
    // Firefox logs the lesson's own rejection, although the worker has handled the event.
    const unexpected = problems.filter((problem) => !(isFirefox && problem.includes('not awaited')))
    t.same(unexpected, [])
  })

  await t.test('a handler that never returns gets a hint, and is then stopped', async (t) => {
    await type(source.replace('pay({ amount }, from) {', '$& while (amount > 0);'))
    await button('Check').click()
    await page.getByRole('status').filter({ hasText: 'Does a handler have an endless loop?' }).waitFor()
    await screenshot('study-site-loop')
    t.match(await page.getByRole('alert').textContent(), 'The code blocked for 20 s')
    await workerCount(0)
  })

  await t.test('ordinary JavaScript works or is named', async (t) => {
    const cases = [
      ['new Lock()', '!a.value?.held', /Invariant "one" does not hold/],
      ['new Set([1])', '!a.value?.length', /reads Set.length, which never existed/],
      ['new Date()', 'a.value !== 0', /used new Date\(\), which a seed cannot replay/],
      ['(chosen ??= name)', 'a.value !== 0', /must not share state/],
    ]
    for (const [value, holds, expected] of cases) {
      await type(`import { defineSystem, supervisor, worker } from 'troupe/actors'
let chosen
class Lock { #held = true; get held() { return this.#held } }
const site = worker(({ name, expose }) => { const value = ${value}; expose(() => ({ value })); return {} })
export default defineSystem({ root: supervisor({ a: site, b: site }), faults: {}, scenario() {}, invariants: { one: ({ a }) => ${holds} } })`)
      await click('Check')
      t.match(await page.locator('.lesson').textContent(), expected, value)
    }
  })

  await t.test('edited code reaches neither the server nor the storage', async (t) => {
    await type(`const url = '${url}icon.svg?from-worker'
const attempts = [() => fetch(url, { mode: 'no-cors' }), () => importScripts(url), () => eval('import(url)'), () => indexedDB.open('a')]
throw new Error((await Promise.allSettled(attempts.map(async (attempt) => attempt()))).map(({ status }) => status))`)
    await click('Check')
    t.match(await page.getByRole('alert').textContent(), 'rejected,rejected,rejected,rejected')
    t.same(
      requests.filter(({ bytes }) => bytes === undefined),
      [],
      'nothing asked for a file that the site lacks',
    )
    t.notOk(
      requests.some(({ path }) => path.includes('cluster')),
      'a lesson does not load the cluster',
    )
    problems.length = 0
  })

  await t.test('the built-in lessons replay with the same hash as on Node', async (t) => {
    const lessons = readLessons()
    t.ok(lessons.length > 0)
    for (const { name, schedule } of lessons) {
      const { default: system } = await import(pathToFileURL(studyFile(`${name}.mjs`)).href)
      const onNode = await playModel(system, { seed: '7', schedule, complete: true, lenient: true, turn: nextTurn })
      await open(`lesson?${new URLSearchParams({ name, seed: '7', schedule: onNode.schedule, hash: onNode.hash })}`)
      t.equal(await text('Hash'), onNode.hash, name)
      t.notMatch(await text('Run'), 'differs')
    }
    await open('lesson?name=lost-update&hash=0123')
    t.match(await text('Run'), 'This run differs from the linked one')
    await screenshot('study-site-lesson')
    await click('Show the answer')
    await click('Replay the bug')
    t.match(await text('Verdict'), 'This run failed')
    const shared = new URLSearchParams((await share()).split('?')[1])
    const { stdout } = await troupe(
      ['study', 'run', 'lost-update', '--seed', shared.get('seed'), '--schedule', shared.get('schedule'), '--json'],
      {},
    )
    t.equal(JSON.parse(stdout).hash, shared.get('hash'), 'the command line replays a link')
    await click('Show the fix')
    await click('Run the fixed code')
    t.match(await text('Verdict'), 'This run passed')
    t.same(problems, [])
  })

  await t.test('the default order is no success, and a stale read is drawn after the write that it missed', async (t) => {
    await open('lesson?name=split-brain')
    await click('Run to end')
    t.match(await text('Verdict'), /^No bug in this run.*try another order/)
    t.equal(await button('Timeline').count(), 0)
    await click('Check')
    const rows = part('Timeline').getByRole('listitem')
    t.match(await rows.allTextContents(), [/write:."two" → done1/, /read:."s1" → "one" expected "two"✕/])
    const [write, read] = await Promise.all([0, 1].map((i) => rows.nth(i).locator('.period').boundingBox()))
    t.ok(write.width > 20 && write.x + write.width < read.x)
    await screenshot('study-site-timeline')
  })

  await t.test('at 1024 pixels, Figure 8 shows its task, and whole labels beside the arrows', async (t) => {
    const { name, schedule } = readLessons().find((one) => one.name === 'figure-8')
    await open(`lesson?${new URLSearchParams({ name, schedule })}`)
    await screenshot('study-site-figure-8')
    t.ok(
      await part('Story')
        .locator('.scroll')
        .evaluate((story) => story.scrollHeight <= story.clientHeight),
    )
    await page.evaluate(() => {
      const { fillText } = CanvasRenderingContext2D.prototype
      globalThis.drawn = []
      CanvasRenderingContext2D.prototype.fillText = function (words, x, y) {
        globalThis.drawn.push({ words, x })
        fillText.call(this, words, x, y)
      }
    })
    await click('Back')
    await click('Step')
    await page.waitForFunction(() => globalThis.drawn.some(({ words }) => words.startsWith('violation')))
    const drawn = await page.evaluate(() => globalThis.drawn)
    const lastLane = drawn.findLast(({ words }) => words === 'scenario').x
    const labels = drawn.filter(({ words }) => /vote|append|term|log|role|committed/i.test(words))
    t.ok(labels.some(({ words }) => words.endsWith('[1, 3, 5]')))
    t.same(
      labels.filter(({ words, x }) => x < lastLane || words.includes('…')),
      [],
    )
  })

  await t.test('a lab is read, edited and graded, and its counterexample can be stepped through', async (t) => {
    const solution = solutionOf('exactly-once')
    await visit('')
    await part('Labs').getByRole('link', { name: 'Exactly-once RPC' }).click()
    await part('Hash').waitFor()
    t.match(await text('Task'), 'A server holds a text')
    await type(solution.replace("storage.set('state', state)", "storage.set('state', { ...state, last: {} })"))
    await click('Grade')
    t.equal(await text('Score'), '55 of 100 points')
    t.match(await text('Verdict'), /^This run failed.*not linearizable/)
    t.match(await text('Timeline'), 'expected')
    await screenshot('study-site-lab')
    await part('Grade').getByRole('button', { name: 'all faults' }).click()
    const hash = await text('Hash')
    await click('Back')
    t.equal(await part('Verdict').count(), 0)
    await click('Step')
    t.equal(await text('Hash'), hash)
    await page.reload()
    t.equal(await text('Hash'), hash, 'the address has the test')

    await type(solution.replace('every(200,', 'every(200 + Math.random(),'))
    await click('Grade')
    t.equal(await text('Score'), '0 of 100 points')
    t.match(await text('Run'), 'Math.random')
    await type(solutionOf('paxos'))
    t.equal(await part('Score').count(), 0, 'the score of other code is not shown')
    await click('Grade')
    t.match(await page.getByRole('alert').textContent(), "lab = 'exactly-once'")
    await type(solution)
    await click('Grade')
    t.match(await text('Grade'), /^100 of 100 pointsNext: Primary-backup/)
    t.same(problems, [])
  })
})
