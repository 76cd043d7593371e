/** A teacher's lab on an exported site, and the errors of a lab's code, in a browser. */
import { join } from 'node:path'
import t from 'tap'
import * as library from '../../../src/library/labs.js'
import { codeBlocks } from '../../support/doc-examples.js'
import { wrongCalls } from '../../support/lab-calls.js'
import { solutionOf } from '../../support/labs.js'
import { openSite, withoutBrowser } from '../../support/study-site.js'

const timeout = 300_000
t.setTimeout(timeout)

t.test("a teacher's lab is graded in the browser", { skip: withoutBrowser, timeout }, async (t) => {
  // Importing every name shows that the browser has them all.
  const lab = codeBlocks('docs/guides/teach.md')[0].text.replace(/\{.*\}(?= from 'troupe\/labs')/, `{ ${Object.keys(library)} }`)
  const { page, url, problems, screenshot } = await openSite(t, { files: [join(t.testdir({ 'lab.mjs': lab }), 'lab.mjs')] })
  const part = (label) => page.getByLabel(label, { exact: true })
  const grade = async () => {
    await page.getByRole('button', { name: 'Grade', exact: true }).click()
    return part('Score').textContent({ timeout })
  }
  await page.goto(url)
  await page.getByRole('link', { name: 'Tickets' }).click()
  await part('Hash').waitFor()
  t.match(await part('Task').textContent(), 'must return the next ticket')
  t.match(await part('Scenario').textContent(), 'Choose: peek')
  t.equal(await grade(), '2 of 10 points')
  t.match(await part('Verdict').textContent(), 'did not return')
  t.match(await part('Grade').textContent(), '8 messages')
  await screenshot('study-site-own-lab')
  await part('Source code').press('ControlOrMeta+a')
  await page.keyboard.insertText(solutionOf('tickets'))
  await part('Score').waitFor({ state: 'detached' })
  t.equal(await grade(), '10 of 10 points')
  t.same(problems, [])
})

t.test('an invalid call in a lab shows the same advice as in Node', { skip: withoutBrowser, timeout }, async (t) => {
  const { page, visit } = await openSite(t)
  const part = (label) => page.getByLabel(label, { exact: true })
  await visit('lesson?name=raft-election')
  await part('Hash').waitFor()
  for (const [call, advice] of wrongCalls) {
    await part('Source code').press('ControlOrMeta+a')
    await page.keyboard.insertText(
      `export const lab = 'raft-election'; export function raft(ctx) { const timer = ctx.after(300, () => {}); ${call}; return {} }`,
    )
    const run = page.getByRole('button', { name: 'Run the code' })
    await run.click()
    await run.waitFor({ state: 'detached' })
    await page.locator('.lesson[aria-busy=false]').waitFor()
    t.match(await part('Verdict').textContent(), advice, call)
  }
})
