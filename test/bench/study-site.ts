/** The exported study site in headless Chromium, from a gzip file server, with an empty cache each time. */
import { openPage, withoutChromium } from '../support/dashboard.js'
import { serveExport } from '../support/study-site.js'
import { report } from './report.js'

const bench = 'study-site'
const loads = 5
const network = { offline: false, latency: 40, downloadThroughput: 20e6 / 8, uploadThroughput: 5e6 / 8 }

const pages = [
  { what: 'a lesson', route: 'lesson?name=lost-update', ready: (page) => page.locator('.choices button').first().waitFor() },
  { what: 'the cluster', route: 'cluster', ready: (page) => page.getByRole('region', { name: 'node-1', exact: true }).waitFor() },
]

async function load(browser, site, { route, ready }) {
  const page = await browser.newPage({ viewport: { width: 1024, height: 768 } })
  const session = await page.context().newCDPSession(page)
  await session.send('Network.emulateNetworkConditions', network)
  site.requests.length = 0
  const began = performance.now()
  await page.goto(`${site.url}#/${route}`)
  await ready(page)
  const ms = performance.now() - began
  await page.close()
  return { ms, mebibytes: site.requests.reduce((sum, { bytes }) => sum + bytes, 0) / 2 ** 20 }
}

if (withoutChromium) throw new Error(withoutChromium)
const teardowns = []
const t = { teardown: (end) => teardowns.push(end) }
try {
  const [site, { page }] = await Promise.all([serveExport(t, { gzip: true }), openPage(t)])
  for (const one of pages) {
    const samples = []
    for (let i = 0; i < loads; i++) samples.push(await load(page.context().browser(), site, one))
    report({ bench, what: `${one.what}: download, compressed`, unit: 'MiB' }, [samples[0].mebibytes])
    report(
      { bench, what: `${one.what}: until it is usable`, unit: 'ms' },
      samples.map(({ ms }) => ms),
    )
  }
} finally {
  await Promise.all(teardowns.map((end) => end()))
}
