/** The cluster page of an exported site in a browser, compared with `troupe study replay` on Node. */
import t from 'tap'
import { formatLink } from '../../../src/study/playground/link.js'
import { until } from '../../support/cluster.js'
import { openSite, paste, withoutBrowser } from '../../support/study-site.js'
import { troupe } from '../../support/troupe.js'

t.test('the cluster page', { skip: withoutBrowser }, async (t) => {
  // Neither may affect the run.
  const abroad = { timezoneId: 'Asia/Kolkata', locale: 'tr-TR' }
  const { page, problems, screenshot, visit, requests } = await openSite(t, { gzip: true, region: abroad })
  const region = (name) => page.getByRole('region', { name, exact: true })
  const button = (name) => page.getByRole('button', { name, exact: true })
  const feedLine = (hasText) => region('Feed').getByRole('listitem').filter({ hasText })
  const running = region('Nodes').getByRole('button', { name: /Running/ })
  const causes = page.getByRole('list', { name: 'Causes' })
  const hash = page.getByLabel('Hash')
  let link = ''

  await t.test('applies YAML, and explains what the controllers did', async (t) => {
    await visit('cluster?seed=lecture')
    await button('Apply').click()
    await region('Objects').getByText('3/3 ready').nth(1).waitFor()
    t.equal(await running.count(), 3)
    t.ok(requests.reduce((sum, { bytes = 0 }) => sum + bytes, 0) < 2_000_000, 'less than 2 MB is loaded')
    await running.first().click()
    t.match(await causes.textContent(), /kubectl.*created Deployment web.*deployment-controller.*replicaset-controller.*scheduler/s)
    await screenshot('cluster-why')
    await button('YAML').click()
    t.match(await region('Selected object').locator('pre').textContent(), /nodeName: node-\d/)
    await button('Why').click()
    await button('Delete').click()
    await region('Selected object').getByText('Deleted', { exact: true }).waitFor()
    t.match(await causes.textContent(), /kubectl.*deleted Pod web-/s)
    await button('Back to the editor').click()
  })

  await t.test('shows errors, as text', async (t) => {
    const apply = async (yaml) => {
      await paste(page.getByRole('textbox', { name: 'Manifests' }), yaml)
      await button('Apply').click()
    }
    await apply('a: b: c')
    await region('Output').getByText('Cannot apply: yaml: line 1').waitFor()
    await apply('{apiVersion: v1, kind: ConfigMap, metadata: {name: "<img src=x>"}}')
    await region('Output').getByText('Error from server').waitFor()
    t.match(await region('Output').textContent(), 'ConfigMap "<img src=x>" is invalid')
    t.equal(await page.locator('main img').count(), 0)
  })

  await t.test('kills actors, and the cluster recovers', async (t) => {
    await button('Kill store-1').click()
    await button('Kill apiserver').click()
    await feedLine('is running again').nth(1).waitFor()
    await region('Actors').getByText('leader', { exact: true }).waitFor()
    await button('Scale web up').click()
    await region('Objects').getByText('4/4 ready').nth(1).waitFor()
    await button('Pause').click()
    await button('Play').waitFor()
    t.equal(await running.count(), 4)
    await button('Copy link').click()
    const copied = () => page.evaluate(() => navigator.clipboard.readText())
    await until('the link is copied', async () => (await copied()).includes('#/cluster?'))
    link = await copied()
  })

  await t.test('the link replays on Node with the same hash', async (t) => {
    const { code, stdout, stderr } = await troupe(['study', 'replay', link, '--json'], {})
    t.equal(code, 0, stderr)
    t.match(JSON.parse(stdout), { seed: 'lecture', hash: await hash.textContent(), matches: true })
  })

  await t.test('rewinds and steps, and a new action replaces the later ones', async (t) => {
    await feedLine('created ReplicaSet').getByTitle('Rewind to this moment').click()
    await running.first().waitFor({ state: 'detached' })
    const lines = await feedLine('').count()
    await button('Step').click()
    await feedLine('').nth(lines).waitFor()
    const marks = page.getByTitle(/^Go to /)
    t.equal(await marks.count(), 6)
    await button('Stop scheduler').click()
    await button('Start scheduler').waitFor()
    t.equal(await marks.count(), 2)
    await button('Play').click()
    await region('On no node').getByRole('button').first().waitFor()
    await button('Pause').click()
    await button('Play').waitFor()
  })

  await t.test('the link replays in the browser', async (t) => {
    await page.goto(link)
    await page.getByText('same as the link').waitFor()
    t.equal(await running.count(), 4)
    t.equal(await hash.textContent(), new URLSearchParams(link.split('?')[1]).get('hash'))
  })

  await t.test('a wrong hash is reported in both places', async (t) => {
    const wrong = formatLink({ seed: '2', at: 0, actions: [], hash: '0'.repeat(16) })
    const [{ code, stdout }] = await Promise.all([troupe(['study', 'replay', wrong], {}), visit(`cluster?${wrong}`)])
    await page.getByText('This replay differs').waitFor()
    t.equal(code, 1)
    t.match(stdout, `hash ${await hash.textContent()}, but the link has 0000000000000000`)
  })

  await t.test('a run stops at its limit of objects', async (t) => {
    const configMap = (name) => `{apiVersion: v1, kind: ConfigMap, metadata: {name: ${name}}}\n`
    const apply = (at) => ({ at, type: 'apply', yaml: Array.from({ length: 160 }, (_, i) => configMap(`c${at}-${i}`)).join('---\n') })
    await visit(`cluster?${formatLink({ seed: '1', at: 60_000, actions: [apply(1), apply(2)] })}`)
    await page.getByText('A run is limited to 300 objects').waitFor()
    t.equal(await region('Objects').getByRole('listitem').count(), 301)
    t.ok(await button('Play').isDisabled())
    await button('Kill scheduler').click()
    await region('Output').getByText('Cannot kill').waitFor()
    t.equal(await page.getByText('same as the link').count(), 0, 'the page does not open the link that it wrote itself')
    await screenshot('cluster-limit')
  })

  await t.test('a damaged link is refused in both places', async (t) => {
    const damaged = link.slice(0, -9)
    const [{ code, stderr }] = await Promise.all([troupe(['study', 'replay', damaged], {}), page.goto(damaged)])
    t.match(await page.getByRole('alert').textContent(), 'Cannot open the link: its actions are damaged')
    t.match(stderr, 'its actions are damaged')
    t.equal(code, 2)
  })

  t.strictSame(problems, [])
  t.strictSame(
    requests.filter(({ bytes }) => bytes === undefined),
    [],
  )
})
