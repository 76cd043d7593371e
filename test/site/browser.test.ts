/** Builds the manual's site below a base path, and uses it in Chromium. */
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { extname, join, resolve } from 'node:path'
import { promisify } from 'node:util'
import t from 'tap'
import { openPage, withoutChromium } from '../support/dashboard.js'
import { questions } from './questions.js'

const root = resolve(import.meta.dirname, '../../..')
const base = '/team/manual/'
const types = { '.html': 'text/html', '.js': 'text/javascript', '.css': 'text/css', '.svg': 'image/svg+xml' }

async function buildSite(t, repository: string) {
  const out = mkdtempSync(join(tmpdir(), 'troupe-manual-'))
  t.teardown(() => rmSync(out, { recursive: true }))
  const args = [join(import.meta.dirname, 'main.js'), '--out', out, '--base', base]
  const { code = 0, stderr } = await promisify(execFile)(process.execPath, args, { cwd: repository }).catch((error) => error)
  return { code, stderr, out }
}

/** Serves `dir` below the base path. `missing` collects the requests for anything else. */
async function serve(t, dir: string) {
  const missing: string[] = []
  const server = createServer(({ url }, response) => {
    const file = join(dir, url.slice(base.length).replace(/(?<=^|\/)$/, 'index.html'))
    if (url.startsWith(base) && statSync(file, { throwIfNoEntry: false })?.isFile()) {
      response.writeHead(200, { 'content-type': types[extname(file)] ?? 'application/octet-stream' }).end(readFileSync(file))
    } else {
      missing.push(url)
      response.writeHead(404).end()
    }
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close().closeAllConnections())
  return { url: `http://127.0.0.1:${server.address().port}${base}`, missing }
}

/** The search box must be open. */
async function missedQuestions(page): Promise<string[]> {
  const results = page.locator('.VPLocalSearchBox a.result')
  const missed: string[] = []
  for (const [question, answers] of Object.entries(questions)) {
    await page.getByRole('searchbox').fill('')
    await results.first().waitFor({ state: 'detached' })
    await page.getByRole('searchbox').fill(question)
    await results.first().waitFor()
    const links = await results.evaluateAll((all) => all.slice(0, 3).map((link) => link.getAttribute('href')))
    if (!links.some((link) => answers.some((answer) => link.includes(`/docs/${answer}.html`)))) missed.push(`${question} (${links})`)
  }
  return missed
}

t.test('a broken link, a broken anchor and an image from another host each fail the build', async (t) => {
  const repository = t.testdir({
    'package.json': '{ "version": "1.0.0" }',
    test: { site: { 'index.md': '# Home' } },
    src: { 'code.ts': 'export {}' },
    docs: {
      'README.md': `# Manual

[Fine](reference/cli.md#1-the---json-flag-and-a_b), [fine](reference/cli.md#again-1), [fine](../src/code.ts#L1), [fine](../src), \`{{ a.b }}\`

[No page](gone.md), [no file](../src/gone.ts), [no anchor](reference/cli.md#gone), [no line](../src/code.ts#L2), [no anchor here](#absent), ![far](https://example.invalid/a.png)`,
      reference: { 'cli.md': '# Command\n\n## 1. The `--json` flag, and a_b\n\n## Again\n\n## Again', 'library.md': '# Library' },
    },
  })
  const { code, stderr, out } = await buildSite(t, repository)
  t.equal(code, 1)
  t.same(stderr.match(/^ {2}\S.*?(?= \(in .*docs\/README\.html)/gm)?.sort(), [
    '  #absent has no such anchor',
    `  ${base}docs/gone.html does not exist`,
    `  ${base}docs/reference/cli.html#gone has no such anchor`,
    `  ${base}src/code.ts.html#L2 has no such anchor`,
    `  ${base}src/gone.ts.html does not exist`,
    '  https://example.invalid/a.png is loaded from another host',
  ])
  t.notOk(existsSync(join(out, 'index.html')), 'no site is written')
})

t.test('the site of the manual works in Chromium', { skip: withoutChromium }, async (t) => {
  const { code, stderr, out } = await buildSite(t, root)
  if (!t.equal(code, 0, 'it builds', { stderr })) return
  const [{ url, missing }, { page, problems }] = await Promise.all([serve(t, out), openPage(t)])
  const heading = (name: string | RegExp) => page.getByRole('heading', { name }).first().waitFor()

  await page.goto(url, { waitUntil: 'networkidle' })
  const uses = await page.locator('.VPFeature .title').allTextContents()
  t.same(uses, ['Chaos testing', 'Studying concurrency', 'Embedding a cluster in tests'])

  await page.getByRole('button', { name: 'Search' }).click()
  for (const [question, section] of [
    ['how to use vitest', 'embed.html#vitest'],
    ["kill the store's leader from a test", 'embed.html#inject-faults'],
  ]) {
    await page.getByRole('searchbox').fill(question)
    const found = page.locator(`.VPLocalSearchBox li:nth-child(-n + 3) a.result[href$="${section}"]`)
    await t.resolves(found.waitFor({ timeout: 30_000 }), `"${question}" finds its guide among the first three`)
  }
  const missed = await missedQuestions(page)
  t.comment(`${missed.length} missed`)
  t.ok(missed.length <= 2, `at least 18 of 20 questions find their page among the first three. Missed: ${missed.join('; ')}`)
  await page.getByRole('searchbox').fill('ClusterClock')
  await page.locator('.VPLocalSearchBox a.result[href$="#clusterclock"]').click()
  await heading(/^ClusterClock/)
  t.equal(page.url(), `${url}docs/reference/library/clock.html#clusterclock`, 'search leads to the section')

  const sidebar = page.locator('.VPSidebar')
  await sidebar.getByText('Library: finding bugs').click()
  await sidebar.getByRole('link', { name: 'Hunt results' }).click()
  await heading(/^Hunt results/)
  await page.getByRole('link', { name: 'the widget operator' }).click()
  await page.getByRole('link', { name: 'crd.yaml' }).click()
  await heading(/crd\.yaml/)
  const shown = await page.locator('.vp-doc pre').textContent()
  t.equal(shown, readFileSync(join(root, 'docs/examples/hunt/crd.yaml'), 'utf8').trimEnd(), 'a link to a folder leads to its files')

  await page.getByRole('link', { name: 'Study site', exact: true }).first().click()
  await page.locator('a[href*="name=lost-update"]').first().click()
  await page.getByRole('button', { name: 'Check', exact: true }).click()
  await page.getByRole('button', { name: 'Summary', exact: true }).click()
  t.match(await page.getByRole('list', { name: 'Summary' }).textContent(), 'point of no return', 'a lesson runs')

  const [manual] = await Promise.all([page.context().waitForEvent('page'), page.getByRole('link', { name: 'Manual', exact: true }).click()])
  await manual.getByRole('heading', { name: 'The Troupe manual' }).waitFor()
  t.equal(manual.url(), `${url}docs/README.html`, 'the study site links back to the manual')

  t.same(missing, [], 'every requested file exists')
  t.same(problems, [], 'no script fails, and nothing is loaded from another host')
})
