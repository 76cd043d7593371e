/** The dashboard's pod list with 5,000 pods, in headless Chromium without a GPU. One frame at 60 Hz is 16.7 ms. */
import { setTimeout as pause } from 'node:timers/promises'
import { openDashboard, withoutChromium } from '../support/dashboard.js'
import { deployment } from '../support/manifests.js'
import { report } from './report.js'

const bench = 'dashboard'
const pods = 5_000

/** Runs in the page. Returns the time between frames. */
async function scroll() {
  const list = document.querySelector('.list')
  const times = []
  for (let frame = 0; frame <= 600; frame++) {
    list.scrollTop = frame * 90
    times.push(await new Promise(requestAnimationFrame))
  }
  return times.slice(1).map((time, i) => time - times[i])
}

/** Runs in the page. Returns the time from each keystroke to the end of the next frame. */
async function type(text) {
  const input = document.querySelector('[aria-label="Filter"]')
  const times = []
  for (let length = text.length; length >= 0; length--) {
    const began = performance.now()
    input.value = text.slice(0, length)
    input.dispatchEvent(new Event('input'))
    await new Promise((done) => requestAnimationFrame(() => setTimeout(done)))
    times.push(performance.now() - began)
  }
  return times
}

async function whilePodsChange(cluster, work) {
  const names = (await cluster.client.list('pods')).map(({ metadata }) => metadata.name)
  let isDone = false
  const result = work().finally(() => (isDone = true))
  // Reported by the caller, after the loop.
  result.catch(() => {})
  for (let i = 0; !isDone; i++)
    await Promise.all([cluster.client.patch(`pod/${names[i % pods]}`, { metadata: { labels: { round: String(i) } } }), pause(20)])
  return result
}

async function measure({ cluster, page, visit, screenshot, problems }) {
  const figure = (what, samples, unit = 'ms') => report({ bench, what: `${pods} pods: ${what}`, unit }, samples)
  await visit('chaos')
  await cluster.apply(deployment('web', pods))
  await cluster.waitFor('deployment/web', ({ status }) => status?.readyReplicas === pods, { timeoutMs: 600_000 })
  const began = performance.now()
  await visit('resources')
  await page.waitForFunction((size) => document.querySelector(`[aria-setsize="${size}"]`), pods)
  figure('open the list', [performance.now() - began])
  figure('filter, per keystroke', await page.evaluate(type, 'web running node-12'))
  figure('frame time while scrolling', await page.evaluate(scroll))
  figure('frame time while scrolling, up to 50 pod updates a second', await whilePodsChange(cluster, () => page.evaluate(scroll)))
  const session = await page.context().newCDPSession(page)
  figure("the page's heap", [(await session.send('Runtime.getHeapUsage')).usedSize / 2 ** 20], 'MiB')
  await screenshot('many-pods')
  if (problems.length > 0) throw new Error(problems.join('\n'))
}

if (withoutChromium) throw new Error(withoutChromium)
const teardowns = []
try {
  await measure(await openDashboard({ teardown: (end) => teardowns.push(end) }, { nodes: 50 }))
} finally {
  await Promise.all(teardowns.map((end) => end()))
}
