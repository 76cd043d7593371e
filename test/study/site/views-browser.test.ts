/** The Raft and Supervision pages of an exported site, and its layout on a laptop's screen, in a browser. */
import t from 'tap'
import { openSite, withoutBrowser } from '../../support/study-site.js'

const timeout = 300_000
t.setTimeout(timeout)

const laptops = [
  { width: 1366, height: 768 },
  { width: 1280, height: 720 },
]

t.test('the views of the study site', { skip: withoutBrowser, timeout }, async (t) => {
  const { page, visit, problems, screenshot } = await openSite(t)
  await page.setViewportSize(laptops[1])
  const part = (label) => page.getByLabel(label, { exact: true })
  const press = (name) => page.getByRole('button', { name, exact: true }).press('Enter')
  const line = (hasText) => part('Feed').getByRole('listitem').filter({ hasText }).first()
  const fitsWindow = () =>
    page.locator('main').evaluate((main) => main.scrollHeight <= main.clientHeight && main.scrollWidth <= main.clientWidth)

  await t.test('an election is stepped and a message is dropped, by keyboard', async (t) => {
    await visit('')
    await page.getByRole('link', { name: 'A Raft election' }).press('Enter')
    await part('Servers').waitFor()
    await page.keyboard.press('s')
    await line('starts an election for term 1').waitFor()
    t.match(await part('Servers').textContent(), /(S\d)candidate1\1election in \d+ ms/)
    t.equal(await page.locator('.packet').count(), 4)
    await part('Messages in flight').getByRole('button').first().press('Enter')
    await part('Messages in flight').getByText('lastIndex: 0, lastTerm: 0').waitFor()
    for (const key of ['Tab', 'Enter']) await page.keyboard.press(key)
    await line('drop the vote from').waitFor()
    t.equal(await page.locator('.packet').count(), 3)
    t.ok(await part('Messages in flight').evaluate((card) => card.matches(':focus-within')))
    await page.locator('.packet').last().click()
    await part('Messages in flight').locator('li:last-child p').waitFor()
    t.ok(await fitsWindow())
  })

  await t.test('a forced split vote ends in a later term, and can be rewound and reloaded', async (t) => {
    await visit('raft?actions=0.timeout.S1_100.write.S1&at=300')
    await line('commits entry 2').waitFor()
    t.equal(await part('Logs').getByTitle('"a", term 1, committed').count(), 5)
    await part('Speed').selectOption('0.3')
    await press('Force a split vote')
    await line(/is the leader of term [3-9]/).waitFor()
    await line('split vote in term 2: 2 for S2, 2 for S3').getByRole('button').press('Enter')
    await page.waitForURL(/at=315&/)
    await screenshot('study-site-raft')
    const servers = await part('Servers').textContent()
    t.equal(servers.match(/candidate/g).length, 2)
    await page.reload()
    t.equal(await part('Servers').textContent(), servers)
    await press('Write S2')
    await page.getByText('S2 cannot take a write').waitFor()
    await page.getByRole('combobox', { name: 'Servers' }).selectOption('3')
    await page.waitForURL(/servers=3/)
    t.equal(await page.locator('.server').count(), 3)
  })

  await t.test('an invalid link shows an error, and "Start over" opens a valid run', async (t) => {
    await visit('raft?<b>x</b>=1')
    t.match(await page.getByRole('alert').textContent(), 'unknown parameter "<b>x</b>"')
    await press('Start over')
    await page.waitForURL(/servers=5/)
  })

  await t.test('a broken worker is restarted, backed off and escalated', async (t) => {
    await page.getByRole('link', { name: 'Supervision' }).press('Enter')
    await part('Supervision tree').waitFor()
    await part('Speed').selectOption('10')
    await press('Break cache')
    await line('marks shop as degraded').getByRole('button').press('Enter')
    await page.getByRole('button', { name: 'Play' }).waitFor()
    await screenshot('study-site-supervision')
    t.match(await part('shop').textContent(), 'degraded, 4 s')
    t.match(await part('logger').textContent(), '#1running')
    t.match(await part('Lifelines').textContent(), /shop1s▲▲.*cache0.5s0.5s1s2s/)
    t.ok(await fitsWindow())
    await press('Repair cache')
    await page.keyboard.press('p')
    await line('has recovered').waitFor()
  })

  await t.test("grading does not shrink a lab's task panel, and a selected message shows its value", async (t) => {
    const heights = async () => {
      const found = []
      for (const size of laptops) {
        await page.setViewportSize(size)
        found.push((await part('Task').boundingBox()).height)
        t.ok(await fitsWindow())
      }
      return found
    }
    await visit('lesson?name=primary-backup')
    await part('Hash').waitFor()
    const before = await heights()
    await press('Grade')
    await part('Score').waitFor()
    t.strictSame(await heights(), before)
    t.ok(Math.min(...before) >= 250)
    t.ok((await page.locator('.code-editor').boundingBox()).height >= 150)
    await screenshot('study-site-graded')
    await press('Task')
    t.ok((await part('Task').boundingBox()).height >= 480)
    await press('Diagram')
    await page.locator('#diagram').press('Shift+ArrowUp')
    for (let i = 0; i < 30 && (await page.locator('#details > .value').count()) === 0; i++) await page.keyboard.press('Shift+ArrowUp')
    t.ok(await page.locator('#details > .value').isVisible())
  })

  t.strictSame(problems, [])
})
