/** An exported study site below a sub-path of a plain file server, and a page of the system's Chromium or Firefox. */
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { extname, join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { openPage, withoutChromium } from './dashboard.js'
import { launchFirefox, onlyDownload, withoutFirefox } from './firefox.js'
import { troupe } from './troupe.js'

/** The files in test/study/site/firefox/ set this variable, and then import a test. */
export const isFirefox = process.env.TROUPE_BROWSER === 'firefox'

/** For tap's `skip`. */
export const withoutBrowser = isFirefox ? withoutFirefox : withoutChromium

const base = '/courses/distributed%20systems/'
const types = { '.html': 'text/html', '.js': 'text/javascript', '.css': 'text/css', '.svg': 'image/svg+xml' }

/** `requests` has the path of each request, and the size of the response's body. */
export async function serveExport(t, { files = [], gzip = false } = {}) {
  const dir = mkdtempSync(join(tmpdir(), 'troupe-site-'))
  t.teardown(() => rmSync(dir, { recursive: true }))
  const { code, stdout, stderr } = await troupe(['study', 'export', dir, ...files, '--json'], {})
  if (code !== 0) throw new Error(stderr)
  const encode = gzip ? gzipSync : (bytes) => bytes
  const bodies = new Map(JSON.parse(stdout).files.map((name) => [base + name, encode(readFileSync(join(dir, name)))]))
  const requests = []
  const server = createServer(({ url }, response) => {
    const path = url === base ? `${base}index.html` : url
    const body = bodies.get(path)
    requests.push({ path: path.replace(base, ''), bytes: body?.length })
    if (!body) return void response.writeHead(404).end()
    response.writeHead(200, {
      'content-type': types[extname(path)] ?? 'application/octet-stream',
      ...(gzip && { 'content-encoding': 'gzip' }),
    })
    response.end(body)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close().closeAllConnections())
  return { url: `http://127.0.0.1:${server.address().port}${base}`, requests }
}

/** `files` are lessons to export besides the built-in ones. `region` has a `locale` and a `timezoneId`. */
export async function openSite(t, { region = {}, ...options } = {}) {
  const downloads = mkdtempSync(join(tmpdir(), 'troupe-downloads-'))
  t.teardown(() => rmSync(downloads, { recursive: true, force: true }))
  const settings = isFirefox ? { launch: () => launchFirefox(downloads) } : { permissions: ['clipboard-read', 'clipboard-write'] }
  const [site, browser] = await Promise.all([serveExport(t, options), openPage(t, { ...settings, ...region })])
  await browser.page.setViewportSize({ width: 1024, height: 768 })
  /** `route` is such as 'cluster' or 'lesson?name=aba'. */
  const visit = (route: string) => browser.page.goto(`${site.url}#/${route}`)
  /** Clicks the button, and resolves with the text of the file that it saves. */
  async function download(button) {
    if (isFirefox) return button.click().then(() => onlyDownload(downloads))
    const [saved] = await Promise.all([browser.page.waitForEvent('download'), button.click()])
    return readFileSync(await saved.path(), 'utf8')
  }
  return { ...browser, ...site, visit, download }
}

/** Replaces an editor's text. Playwright's insertText() would add line breaks in Firefox. */
export async function paste(editor, text: string) {
  await editor.press('ControlOrMeta+a')
  await editor.evaluate((_, copied) => navigator.clipboard.writeText(copied), text)
  await editor.press('ControlOrMeta+v')
}

const till = `import assert from 'node:assert/strict'
import { defineSystem, supervisor, worker } from 'troupe/actors'

function till({ actor, storage }) {
  return {
    pay({ amount }, from) {
      storage.set('total', (storage.get('total') ?? 0) + amount)
      actor(from).cast('receipt', '<b>thanks</b>')
    },
  }
}

function customer({ actor, after, expose }) {
  let receipt = null
  expose(() => ({ receipt }))
  const pay = () => {
    if (receipt) return
    actor('till').cast('pay', { amount: 10 })
    after(100, pay)
  }
  return { start: pay, receipt: (text) => void (receipt = text) }
}

export default defineSystem({
  root: supervisor({ till: worker(till), customer: worker(customer) }),
  faults: { drops: 1, duplicates: 1, crashes: 1, partitions: 1, crashable: ['till'] },
  invariants: { paidOnce: ({ till }) => (till.total ?? 0) <= 10 },
  async scenario({ actor, sleep, random }) {
    assert.deepEqual([await actor('customer').call('start')], [undefined])
    await sleep(150 + random.below(100))
  },
})
`

const page = `# The till

A customer pays **once**. <img src="/tracker.png" onerror="document.title = 'ran'"> ![A photo](/photo.png) [A link](javascript:alert(1))

## Question

Why is the total 20?

## Answer

A retry is not idempotent.

\`\`\`diff
-      storage.set('total', (storage.get('total') ?? 0) + amount)
+      storage.set('total', amount)
\`\`\`
`

/** Writes a lecturer's own lesson, in which a retried payment counts twice. Returns the module's path. */
export function writeLesson(dir: string): string {
  writeFileSync(join(dir, 'till.md'), page)
  writeFileSync(join(dir, 'till.mjs'), till)
  return join(dir, 'till.mjs')
}
