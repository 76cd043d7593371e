/** The summary of a failed run in a browser. */
import t from 'tap'
import { openSite, withoutBrowser } from '../../support/study-site.js'

t.test('a summary shows the changed values, and its entries jump to their steps', { skip: withoutBrowser }, async (t) => {
  const { page, problems, screenshot, visit } = await openSite(t)
  const button = (name) => page.getByRole('button', { name, exact: true })
  await visit('lesson?name=lost-update')
  await button('Check').click()
  await button('Summary').click()
  const summary = page.getByRole('list', { name: 'Summary' })
  const text = await summary.textContent()
  t.match(text, /point of no return.*balance: 10 → 5.*bank: balance = 5/)
  await screenshot('summary')
  for (const name of ['get from ann', 'balance: 10 → 5']) {
    await summary.getByRole('button', { name }).click()
    await summary.locator('[aria-current=true]', { hasText: name }).waitFor()
    t.equal(await summary.textContent(), text, `the summary is unchanged after a click on "${name}"`)
  }
  await page.getByLabel('Seed').fill('2')
  await page.keyboard.press('Enter')
  await button('Summary').waitFor({ state: 'detached' })
  t.same(problems, [])
})
