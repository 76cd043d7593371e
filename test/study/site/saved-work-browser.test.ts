/** A student's code, YAML and results outlast clicks, reloads and other tabs. */
import { join } from 'node:path'
import t from 'tap'
import { checkExamples, examples } from '../../../src/study/playground/examples.js'
import { codeBlocks } from '../../support/doc-examples.js'
import { solutionOf } from '../../support/labs.js'
import { openSite, withoutBrowser, writeLesson } from '../../support/study-site.js'

const timeout = 300_000
t.setTimeout(timeout)

function controlsOf(page) {
  const part = (label) => page.getByLabel(label, { exact: true })
  const button = (name) => page.getByRole('button', { name, exact: true })
  const idle = () => page.locator('.lesson[aria-busy=false]').waitFor({ timeout })
  return {
    part,
    button,
    text: (label) => part(label).textContent(),
    tab: (name) => page.getByRole('navigation').getByRole('link', { name }).click(),
    async click(name) {
      await button(name).click()
      await idle()
    },
    async type(text, label = 'Source code') {
      await part(label).press('ControlOrMeta+a')
      await page.keyboard.insertText(text)
    },
    asksBeforeLeaving: () => page.evaluate(() => !dispatchEvent(new Event('beforeunload', { cancelable: true }))),
  }
}

t.test('saved work', { skip: withoutBrowser, timeout }, async (t) => {
  const dir = t.testdir({ 'lab.mjs': codeBlocks('docs/guides/teach.md')[0].text })
  const { page, url, visit, problems, screenshot } = await openSite(t, { files: [writeLesson(dir), join(dir, 'lab.mjs')] })
  await page.setViewportSize({ width: 1366, height: 768 })
  const { part, button, text, tab, click, type, asksBeforeLeaving } = controlsOf(page)
  const entry = (name) => page.getByRole('listitem').getByRole('link', { name })
  const open = async (name) => {
    await tab('Lessons and labs')
    await entry(name).click()
    await part('Source code').waitFor()
  }
  const statusOf = async (name) => {
    await tab('Lessons and labs')
    await entry(name).waitFor()
    return entry(name).locator('.badge').allTextContents()
  }
  /** Drafts have had this key since the first release. */
  const draftKey = (name) => `troupe.study:${new URL(url).pathname}:${name}`
  const savedDraft = (name) => page.evaluate((key) => localStorage.getItem(key), draftKey(name))
  /** A tab gets no storage event for its own write, so this is a write that the page has missed. */
  const saveUnnoticed = (name, code) => page.evaluate(([key, value]) => localStorage.setItem(key, value), [draftKey(name), code])

  await t.test('typing in a second tab continues the work of the first', async (t) => {
    const second = await page.context().newPage()
    const other = controlsOf(second)
    await Promise.all([visit('lesson?name=paxos'), second.goto(`${url}#/lesson?name=paxos`)])
    await other.part('Source code').waitFor()
    await page.bringToFront()
    await type('// An hour of work')
    await second.bringToFront()
    await other.part('Source code').getByText('An hour of work').waitFor()
    await other.part('Source code').press('ControlOrMeta+End')
    await second.keyboard.type('!')
    await page.bringToFront()
    await part('Source code').getByText('An hour of work!').waitFor()
    await second.close()
    await page.reload()
    t.equal(await text('Source code'), '// An hour of work!')
    t.notOk(await asksBeforeLeaving())
  })

  await t.test('a tab that has missed a change keeps both versions', async (t) => {
    await saveUnnoticed('paxos', '// Theirs')
    await type('// Mine')
    await page.getByText('another tab has saved a different one').waitFor()
    await screenshot('study-site-unsaved')
    t.equal(await savedDraft('paxos'), '// Theirs')
    t.ok(await asksBeforeLeaving())
    await open('Paxos')
    t.equal(await text('Source code'), '// Mine')
    await button('Discard').click()
    await click('Discard my edit')
    t.same([await text('Source code'), await savedDraft('paxos')], ['// Theirs', '// Theirs'])
    t.notOk(await asksBeforeLeaving())
  })

  await t.test('an edit that the storage refuses stays until it can be saved', async (t) => {
    await page.evaluate(() => {
      try {
        for (let i = 0; ; i++) localStorage.setItem(`filler ${i}`, 'x'.repeat(10_000))
      } catch {}
    })
    await type(`// Long ${'work '.repeat(3_000)}`)
    await page.getByText('storage is full').waitFor()
    t.ok(await asksBeforeLeaving())
    await open('Paxos')
    t.match(await text('Source code'), /^\/\/ Long/)
    await page.evaluate(() => localStorage.removeItem('filler 0'))
    await type('// Short')
    t.equal(await savedDraft('paxos'), '// Short')
    t.notOk(await asksBeforeLeaving())
    await page.evaluate(() => localStorage.clear())
  })

  await t.test("a lesson is passed by the student's code, and not by the answer", async (t) => {
    await open('The till')
    await click('Check')
    await click('Show the answer')
    await click('Show the fix')
    await click('Run the fixed code')
    await click('Check')
    t.match(await text('Check result'), /^No bug found/)
    const site = await (await fetch(`${url}lessons.json`)).json()
    t.same(await statusOf('The till'), [])
    await open('The till')
    await type(`${site.own[0].fixedCode}// Mine`)
    await click('Check')
    await page.reload()
    t.match(await text('Check result'), /^No bug found/)
    t.same(await statusOf('The till'), ['Passed'])
    t.match(await text('Progress'), /^1 of \d+ passed/)
    await page.getByRole('link', { name: 'Continue: Tickets' }).click()
    await part('Task').waitFor()
  })

  await t.test('a score and its failing run are shown again, but only for their code', async (t) => {
    await click('Grade')
    const [grade, verdict] = [await text('Grade'), await text('Verdict')]
    t.match(grade, /^2 of 10 points/)
    await page.reload()
    t.equal(await text('Grade'), grade)
    t.same(await statusOf('Tickets'), ['2 of 10 points'])
    await open('Tickets')
    await part('Grade').getByRole('button', { name: 'failed' }).first().click()
    t.equal(await text('Verdict'), verdict)
    await screenshot('study-site-saved-score')

    await type(solutionOf('tickets'))
    await part('Score').waitFor({ state: 'detached' })
    await click('Grade')
    await page.reload()
    t.equal(await text('Score'), '10 of 10 points')
    await click('Original')
    t.equal(await text('Score'), '2 of 10 points')
    t.same(await statusOf('Tickets'), ['Passed'])

    await open('Tickets')
    await type(`${solutionOf('tickets')}\n// Changed`)
    await page.reload()
    await part('Hash').waitFor()
    t.equal(await part('Score').count(), 0)
    t.same(await statusOf('Tickets'), ['An earlier version passed', 'Edited'])
    await screenshot('study-site-progress')
  })

  for (const [name, [first, second]] of [
    ['Check manifests', checkExamples],
    ['Kubernetes cluster', examples],
  ] as const)
    await t.test(`${name} keeps each of the user's texts, and asks before a reload`, async (t) => {
      await visit('')
      await page.reload()
      await tab(name)
      await part('Example').selectOption(second.title)
      t.notOk(await asksBeforeLeaving())
      await type('a: first', 'Manifests')
      await part('Example').selectOption(first.title)
      await part('Manifests').getByText('apiVersion').first().waitFor()
      await type('a: second', 'Manifests')
      await tab('Lessons and labs')
      await part('Labs').waitFor()
      await tab(name)
      t.equal(await text('Manifests'), 'a: second')
      await part('Example').selectOption('Your YAML')
      await part('Manifests').getByText('a: first').waitFor()
      await screenshot(`study-site-own-yaml-${first.title}`)
      t.ok(await asksBeforeLeaving())
    })

  t.same(problems, [])
})
