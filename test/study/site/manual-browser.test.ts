/** The manual on an exported study site. */
import t from 'tap'
import { openSite, withoutBrowser } from '../../support/study-site.js'

t.test('an exported site has the manual, with working links', { skip: withoutBrowser }, async (t) => {
  const { page, visit, requests, problems, screenshot } = await openSite(t)
  await page.setViewportSize({ width: 1366, height: 768 })
  const link = (name) => page.getByRole('link', { name, exact: true }).first()
  const heading = (name) => page.getByRole('heading', { name, exact: true })
  await visit('')
  await link('Manual').waitFor()
  t.notOk(
    requests.some(({ path }) => path === 'manual.json'),
    'it loads on demand',
  )
  await link('Manual').click()
  await heading('The Troupe manual').waitFor()
  await screenshot('study-site-manual')
  await link('Study').click()
  await link('full control').click()
  await heading('Study tools').waitFor()
  const { y } = await heading('Security').boundingBox()
  t.ok(y > 0 && y < 150, 'a link scrolls to its section')
  await screenshot('study-site-manual-section')
  await visit('manual?page=docs/guides/study.md')
  await link('Troupe installed').click()
  await page.waitForURL(/page=README.md/)
  await visit('manual?page=docs/examples/hunt/crd.yaml')
  await heading('docs/examples/hunt/crd.yaml').waitFor()
  t.match(await page.locator('article pre').textContent(), 'kind: CustomResourceDefinition')
  await visit('manual?page=constructor')
  await page.getByText('No such page').waitFor()
  await link('Lessons and labs').click()
  await page.getByLabel('Labs', { exact: true }).waitFor()
  t.same(problems, [])
})
