/** The course, and the replay of a lab's failed run, in a browser on a laptop's screen. */
import { readFileSync } from 'node:fs'
import t from 'tap'
import { studyFile } from '../../../src/study/drivers/lesson-files.js'
import { solutionOf } from '../../support/labs.js'
import { openSite, withoutBrowser } from '../../support/study-site.js'
import { troupe } from '../../support/troupe.js'

const timeout = 600_000
t.setTimeout(timeout)

const paper = (lab: string): string => solutionOf('raft-paper').replace("lab = 'raft-kv'", `lab = '${lab}'`)

t.test('labs on the study site', { skip: withoutBrowser, timeout }, async (t) => {
  const { page, visit, problems, screenshot } = await openSite(t)
  await page.setViewportSize({ width: 1366, height: 768 })
  const part = (label) => page.getByLabel(label, { exact: true })
  const text = (label) => part(label).textContent()
  const texts = (selector) => page.locator(selector).allTextContents()
  const idle = () => page.locator('.lesson[aria-busy=false]').waitFor({ timeout })
  const click = async (name) => {
    await page.getByRole('button', { name, exact: true }).click()
    await idle()
  }
  const press = async (...keys) => {
    for (const key of keys) await page.keyboard.press(key)
    await idle()
  }
  const open = async (name, code?) => {
    await visit('')
    await page.locator('.home').waitFor()
    await page.evaluate(() => localStorage.clear())
    await visit(`lesson?name=${name}`)
    await part('Hash').waitFor()
    if (code === undefined) return
    await part('Source code').press('ControlOrMeta+a')
    await page.keyboard.insertText(code)
  }
  const grade = async (name, code?) => {
    await open(name, code)
    await click('Grade')
    await part('Score').waitFor()
  }
  const showTest = async (name) => {
    await part('Grade').getByRole('button', { name }).click()
    await idle()
  }
  /** Resolves with true if the selector matches at least one element, and every match is fully visible without scrolling. */
  const areInView = (selector) =>
    page.locator(selector).evaluateAll(
      (all) =>
        new Promise((resolve) => {
          const observer = new IntersectionObserver((entries) => resolve(entries.every((entry) => entry.intersectionRatio > 0.98)))
          for (const element of all) observer.observe(element)
          if (all.length === 0) resolve(false)
        }),
    )

  await t.test('the start page, the command and the manual have the same course', async (t) => {
    await visit('')
    await part('Labs').waitFor()
    const links = await page.locator('.course ol a').evaluateAll((all) => all.map(({ href }) => href.split('name=')[1]))
    const { stdout } = await troupe(['study'], {})
    const manual = readFileSync(studyFile('README.md'), 'utf8')
    t.ok(links.length > 10)
    t.strictSame(links, stdout.match(/^[a-z][\w-]+(?= {2})/gm))
    t.strictSame(links, manual.match(/(?<=^\|.*\]\((labs\/)?)[\w-]+(?=\.md\))/gm))
    await screenshot('study-site-course')
    await page.getByRole('link', { name: 'Start the course' }).click()
    await page.waitForURL(/name=lost-update/)
  })

  await t.test("a lab and its task link to the labs' reference, in another tab", async (t) => {
    await open('raft-election')
    for (const link of [page.locator('.lesson-head > a'), part('Task').locator('a[href="#/api"]').first()]) {
      const [tab] = await Promise.all([page.context().waitForEvent('page'), link.click()])
      t.match(await tab.getByRole('article').textContent(), 'after(ms, run)')
      await tab.close()
    }
  })

  await t.test('a failed election lab shows the ring of servers at the violation in the shortest failed run', async (t) => {
    await grade('raft-election', paper('raft-election').replace('announce(term, from)', '$&; votedFor = null'))
    const shown = await text('Position')
    const [, ...leaders] = /ElectionSafety.*"(s\d)".*"(s\d)"/.exec(await text('Verdict'))
    t.strictSame(await texts('.server.leader[data-marked=true] .name'), leaders.sort())
    t.ok(await page.locator('.server[data-marked=false]').count())
    t.ok(await areInView('.server, .verdict'))
    t.match(await text('Last step'), 'announces itself')
    t.equal(await page.locator('.arrow').count(), 1)
    t.equal(await page.locator('.raft-replay .hint, .raft-logs').count(), 0, 'an election needs no log')
    await screenshot('study-site-raft-lab')

    await press('b')
    t.equal(await page.locator('.server.leader').count(), 1)
    t.match(await text('Run'), /This run fails at step \d+.*ElectionSafety/)
    await press('b', 'b', 's', 's', 's')
    t.equal(await text('Position'), shown, 'no key is lost while a step is computed')

    const lengths = []
    for (const test of await part('Grade').getByRole('button', { name: 'failed' }).all()) {
      await test.click()
      await idle()
      lengths.push(Number(await part('Step of the run').getAttribute('max')))
    }
    t.equal(shown, `Step ${Math.min(...lengths)}`)
    t.ok(lengths[0] > Math.min(...lengths), 'the first failed test has a longer run')
  })

  await t.test("partitions are drawn, the grader's steps are skipped, and a reload keeps the failure", async (t) => {
    await showTest('no majority')
    await press('f')
    await page.getByRole('button', { name: 'Steps', exact: true }).click()
    await part('Steps').getByRole('button', { name: 'partition' }).first().click()
    await idle()
    t.equal(await page.locator('.link.cut').count(), 8)
    const seen = []
    for (let i = 0; i < 15; i++) {
      await part('Step of the run').press('ArrowRight')
      await idle()
      seen.push(await text('Last step'))
      t.notMatch(await text('Run'), /grader/)
    }
    t.strictSame(
      seen.filter((step) => /^The scenario goes on[^;]*$/.test(step)),
      [],
    )
    await screenshot('study-site-raft-partition')
    const position = await text('Position')
    await page.reload()
    await part('Position').filter({ hasText: position }).waitFor()
    await click('Go to the violation')
    t.match(await text('Verdict'), 'ElectionSafety')
  })

  await t.test('the keyboard can maximize the run or the code, and restore the layout', async (t) => {
    const share = async (label) => {
      const { width, height } = await part(label).boundingBox()
      return (width * height) / (1366 * 768)
    }
    // The saved score would take a strip of the window.
    await page.evaluate(() => {
      for (const key of Object.keys(localStorage)) if (key.startsWith('troupe.study.results:')) localStorage.removeItem(key)
    })
    await page.reload()
    await part('Hash').waitFor()
    await page.locator('.lesson-head h2').click()
    await press('f')
    t.ok((await share('Run')) > 0.88)
    await part('Step of the run').press('Escape')
    await part('Code').waitFor()
    await page.getByRole('button', { name: 'Code', exact: true }).press('Enter')
    t.ok((await share('Code')) > 0.88)
    await page.getByLabel('Show the task').press('Space')
    t.ok((await part('Task').boundingBox()).height > 650)
    await press('Escape')
    t.ok(await areInView('.top, .server'))
  })

  await t.test('the log tables mark the index at which committed entries differ', async (t) => {
    await grade('raft-log', paper('raft-log').replace(' && termAt(index) === term', ''))
    await showTest('every sequence of four terms')
    const [, index, ...commands] = /command (\d+) is "(\w+)".*"(\w+)"/.exec(await text('Verdict'))
    t.equal(await part('Applied').locator('.conflict').textContent(), `${index} ≠`)
    const marked = await part('Applied').locator('[data-marked=true] [data-conflict=true]').allTextContents()
    t.strictSame(marked.map((one) => one.trim()).sort(), commands.sort())
    t.match(await text('Logs'), commands[1])
    t.ok(await areInView('.server, [data-conflict=true]'))
    await screenshot('study-site-raft-logs')
  })

  await t.test('a server that exposes no variables is drawn with its announced term and leader, and its crash', async (t) => {
    await grade(
      'raft-election',
      `export const lab = 'raft-election'
export function raft({ name, after }, { announce }) {
  announce(4, 's2')
  after(name === 's3' ? 50 : 5000, () => null.x)
  return {}
}`,
    )
    await showTest('one leader, which stays')
    t.strictSame(await texts('.server.leader .name'), ['s2'])
    t.match(await texts('.server.stopped[data-marked=true]'), [/^s3term 4crashed/])
    t.match(await text('Replay'), 'expose(() => ({ term, role, votedFor }))')
  })

  await t.test('huge values and HTML are shown as text, and do not push the servers out of view', async (t) => {
    const exposed = `{ currentTerm: 2 ** 52, state: '<img src=x>', votes: 3, commitIndex: -7, notes: 'x'.repeat(1e5),
      log: Array.from({ length: 300 }, (_, i) => (i % 2 ? { term: -i, command: '<b>'.repeat(30) } : [[], i])) }`
    await grade('raft-log', readFileSync(studyFile('labs/raft-log.mjs'), 'utf8').replace('({ log })', `(${exposed})`))
    for (const layout of ['Both', 'Run']) {
      await click(layout)
      t.ok(await areInView('.server, .raft-replay .hint'), layout)
      await screenshot(`study-site-raft-odd-${layout}`)
    }
    t.match(await text('Logs'), /100 later entries are not shown.*<b><b>/)
    t.equal(await part('Run').locator('img, td b').count(), 0)
  })

  await t.test('a failed lab other than Raft opens at the wrong result, and lists the involved actors first', async (t) => {
    await grade(
      'exactly-once',
      solutionOf('exactly-once').replace("storage.set('state', state)", "storage.set('state', { ...state, last: {} })"),
    )
    const [, client, involved] = /not linearizable: (\w+) .* returned .*Involved: (.*?)\./.exec(await text('Verdict'))
    const marked = await texts('.actor[data-marked=true] strong')
    t.strictSame(marked, involved.split(', '))
    t.ok(marked.includes(client))
    t.strictSame((await texts('.actor strong')).slice(0, marked.length), marked)
    t.ok(await areInView('.actor[data-marked=true] .actor-name'))
    t.equal(await page.locator('.raft-ring').count(), 0)
    await click('Steps')
    t.match(await part('Steps').locator('[aria-current=true]').textContent(), `from ${client} to scenario`)
    await screenshot('study-site-involved')
  })

  t.strictSame(problems, [])
})
