/** The manifest check of an exported site in a browser, compared with `troupe check`. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { checkExamples } from '../../../src/study/playground/examples.js'
import { limits } from '../../../src/study/playground/limits.js'
import { checkYaml } from '../../../src/study/playground/manifest-check.js'
import { openSite, paste, withoutBrowser } from '../../support/study-site.js'
import { troupe } from '../../support/troupe.js'

t.test('refuses too long a text', (t) =>
  t.rejects(
    checkYaml('#'.repeat(limits.checkCharacters + 1), { turn: nextTurn }, () => {}),
    { code: 'InvalidManifest', message: /more than/ },
  ),
)

t.test('the check page', { skip: withoutBrowser }, async (t) => {
  const { page, problems, screenshot, visit, requests, download } = await openSite(t)
  await page.setViewportSize({ width: 1440, height: 1000 })
  // An emulated scheme would override the one that the frame gets from the page.
  await page.emulateMedia({ colorScheme: null })
  const [drain, rollout] = checkExamples
  const button = (name) => page.getByRole('button', { name, exact: true })
  const open = (name) => page.getByRole('navigation').getByRole('link', { name }).click()
  const editor = page.getByRole('textbox', { name: 'Manifests' })
  const report = page.frameLocator('iframe[title=Report]')
  const verdict = () => report.locator('.verdict').textContent()
  const check = async (yaml) => {
    await paste(editor, yaml)
    await button('Check').click()
  }

  await t.test('cancelling ends the worker', async (t) => {
    await visit('')
    await open('Check manifests')
    await editor.waitFor()
    t.notOk(
      requests.some(({ path }) => path === 'cluster-worker.js'),
      'the simulator loads on demand',
    )
    const [worker] = await Promise.all([page.waitForEvent('worker'), button('Check').click()])
    await page.getByRole('status').filter({ hasNotText: 'Starting the simulator' }).waitFor()
    await screenshot('check-running')
    await Promise.all([new Promise((resolve) => worker.once('close', resolve)), button('Cancel').click()])
    t.equal(await page.getByText('The check was cancelled').count(), 1)
  })

  await t.test('finds a blocked drain, with its line and chart', async (t) => {
    await button('Check').click()
    await open('Lessons and labs')
    await open('Check manifests')
    t.match(await verdict(), 'Failed: The drain of node-1 never finishes')
    const finding = report.locator('.failing')
    t.match(await finding.textContent(), /manifests\.yaml:6.*spec\.minAvailable.*drain-blocked/s)
    t.ok(await finding.locator('rect.cordoned').first().isVisible())
    t.equal(await finding.locator('rect.terminating').count(), 0, 'the blocked pod stays')
    await button('Line 6').click()
    t.equal(await page.evaluate('getSelection().toString().trim()'), 'minAvailable: 3')
    await screenshot('check-drain')
    const saved = await download(button('Download'))
    const dir = t.testdir({ 'manifests.yaml': drain.yaml })
    const [input, output] = [join(dir, 'manifests.yaml'), join(dir, 'report.html')]
    await troupe(['check', input, '--report', output], {})
    const expected = readFileSync(output, 'utf8').replaceAll(input, 'manifests.yaml')
    t.equal(saved, expected, 'the command writes the same report')
  })

  await t.test('marks an outdated result, and follows the theme', async (t) => {
    await page.getByLabel('Example').selectOption(rollout.title)
    await page.getByText('The YAML has changed').waitFor()
    t.equal(await button('Line 6').count(), 0)
    await button('Switch to the dark theme').click()
    await button('Check').click()
    t.match(await report.locator('.failing').textContent(), 'rollout-stuck')
    t.ok(await report.locator('body').evaluate(() => matchMedia('(prefers-color-scheme: dark)').matches))
    await screenshot('check-rollout')
  })

  await t.test('the suggested repairs pass', async (t) => {
    await check(drain.yaml.replace('minAvailable: 3', 'minAvailable: 2'))
    t.match(await verdict(), /^Passed/)
    await check(rollout.yaml.replace('maxUnavailable: 0', 'maxUnavailable: 1'))
    t.match(await verdict(), /^Passed/)
    await screenshot('check-passed')
  })

  await t.test('a duplicate key is a finding', async (t) => {
    await check(drain.yaml.replace('minAvailable: 3', 'minAvailable: 3\n  minAvailable: 2'))
    t.match(await report.locator('.failing').textContent(), /manifests\.yaml:7.*duplicate-key/s)
    await screenshot('check-duplicate')
  })

  await t.test('shows errors with their lines, as text', async (t) => {
    const errors = { 'a: 1\nb: c: d': /line 2/, '# nothing': /no objects/, '\n\napiVersion: v1': /line 3.*kind is missing/ }
    for (const [yaml, expected] of Object.entries(errors)) {
      await check(yaml)
      t.match(await page.getByRole('alert').textContent(), expected)
    }
    await check('{apiVersion: v1, kind: ConfigMap, metadata: {name: "<u>private"}}')
    t.match(await report.locator('.failing').textContent(), '<u>private')
    t.equal(await report.locator('u').count(), 0)
    t.notMatch(await page.evaluate('JSON.stringify([localStorage, sessionStorage, location.href])'), 'private')
  })

  t.same(problems, [])
})
