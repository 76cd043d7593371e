/** A real cluster, its dashboard, and a page of the system's Chromium. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { chromium } from 'playwright-core'
import { startDashboard } from '../../src/library/dashboard.js'
import { startCluster } from './cluster.js'

const executablePath = process.env.TROUPE_CHROMIUM ?? ['/usr/bin/chromium', '/usr/bin/chromium-browser'].find(existsSync)

/** For tap's `skip`. */
export const withoutChromium = executablePath ? false : 'Chromium is missing: apt-get install chromium, or set TROUPE_CHROMIUM'

function launchChromium() {
  const args = ['--disable-gpu', '--no-proxy-server', '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1']
  return chromium.launch({ executablePath, args })
}

/** `problems` collects uncaught errors, policy violations and requests that leave the machine. Assert that it is empty. */
export async function openPage(t, { launch = launchChromium, ...contextOptions } = {}) {
  const browser = await launch()
  t.teardown(() => browser.close())
  const context = await browser.newContext({ viewport: { width: 1440, height: 860 }, reducedMotion: 'reduce', ...contextOptions })
  const page = await context.newPage()
  page.setDefaultTimeout(60_000)
  const problems: string[] = []
  page.on('pageerror', (error) => problems.push(error.stack ?? error.message))
  page.on('console', (message) => /Content.Security.Policy/.test(message.text()) && problems.push(message.text()))
  page.on('request', (request) => /^https?:\/\/(?!127\.0\.0\.1:)/.test(request.url()) && problems.push(request.url()))
  /** Writes NAME.png into $TROUPE_SCREENSHOTS, if that is set. */
  const screenshot = async (name: string) => {
    if (process.env.TROUPE_SCREENSHOTS) await page.screenshot({ path: join(process.env.TROUPE_SCREENSHOTS, `${name}.png`) })
  }
  return { page, problems, screenshot }
}

export async function openDashboard(t, options = {}) {
  const [cluster, browser] = await Promise.all([startCluster(t, { nodes: 1, runtime: 'sim', ...options }), openPage(t)])
  const dashboard = await startDashboard(cluster)
  await browser.page.goto(dashboard.url)
  await browser.page.getByRole('navigation', { name: 'Views' }).waitFor({ state: 'attached' })
  /** `route` is such as 'resources?type=pods'. */
  const visit = (route: string) => browser.page.goto(new URL(`#/${route}`, dashboard.url).href)
  return { ...browser, cluster, dashboard, visit }
}

/** The usual steps on a dashboard's page. */
export function stepsOn(page) {
  return {
    region: (name) => page.getByRole('region', { name, exact: true }),
    click: (name, within = page) => within.getByRole('button', { name, exact: true }).click(),
    tab: (name) => page.getByRole('navigation', { name: 'Details' }).getByRole('link', { name }).click(),
    see: (text, within = page) => within.getByText(text).first().waitFor(),
    rows: () => page.getByRole('listbox').getByRole('option'),
  }
}
