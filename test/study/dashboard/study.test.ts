/** The Study view in Chromium, against a real cluster. */
import t from 'tap'
import { gutter } from '../../../src/kernel/trace/viewer/layout.js'
import { openDashboard, withoutChromium } from '../../support/dashboard.js'

const timeout = 240_000
t.setTimeout(timeout)

t.test('the Study view', { skip: withoutChromium, timeout }, async (t) => {
  const { page, visit, problems, screenshot } = await openDashboard(t, { replicas: 1 })
  const idle = () => page.locator('[aria-label=Run][aria-busy=false]').waitFor()
  const position = () => page.getByLabel('Position').textContent()
  const click = async (name) => {
    await page.getByRole('button', { name, exact: true }).click()
    await idle()
  }
  const choices = page.getByLabel('Next event').getByRole('button')
  const shows = (text) => page.getByText(text, { exact: true }).waitFor()

  await visit('study')
  await page.getByRole('heading', { name: 'The lost update' }).waitFor()
  t.match(await page.locator('#details').textContent(), 'NoLostUpdate', 'opens on the violation')
  t.match(await page.locator('#question').textContent(), 'Both deposits succeed')
  await screenshot('study')

  await page.keyboard.press('/')
  await page.keyboard.type('get')
  t.equal(await page.getByLabel('Search events').inputValue(), 'get', "the viewer's keys work before it has the focus")
  await page.getByLabel('Search events').clear()
  await page.keyboard.press('Escape')
  await page.keyboard.press('?')
  t.match(await page.getByRole('dialog').textContent(), /Play or pause.*First violation/)
  await page.keyboard.press('Escape')
  await click('Keyboard shortcuts')
  await page.keyboard.press('Escape')
  await page.getByRole('dialog').waitFor({ state: 'hidden' })

  await click('Rewind')
  const start = await position()
  await click('Step')
  t.not(await position(), start)
  await page.keyboard.press('b')
  await idle()
  t.equal(await position(), start, 'Back undoes Step')
  await page.getByLabel('Search events').pressSequentially('s1')
  t.equal(await page.getByLabel('Search events').inputValue(), 's1', 'typing triggers no shortcut')
  await page.getByLabel('Search events').clear()

  await click('Fork')
  // Holding back Ben until Ann has written avoids the lost update.
  for (let i = 0; i < 40 && (await choices.filter({ hasText: /updated from bank to ann/ }).count()) === 0; i++) {
    if (i === 6) await screenshot('study-choose')
    await choices.filter({ hasNotText: 'ben' }).first().click()
    await idle()
  }
  await click('Run to end')
  await shows('Passed')
  t.match(await page.getByLabel('Next event').textContent(), /troupe study run lost-update --schedule '.+'/)

  await page.getByLabel('Branch').selectOption('main')
  await idle()
  t.equal(await position(), start, 'the main branch stayed where it was forked')
  await page.getByLabel('Speed').selectOption('Fast')
  await page.getByRole('button', { name: 'Play' }).click()
  await shows('Failed')
  await page.getByLabel('Apply the fix').check()
  await shows('Passed')

  await page.getByLabel('Seed').fill('not a seed')
  await click('Run')
  t.match(await page.getByRole('alert').textContent(), 'A seed must be')
  await page.getByRole('link', { name: 'crashes' }).click()
  await page.getByLabel('Seed').fill('7')
  await click('Run')
  await shows('Simulated run, seed 7')
  t.match(await page.locator('#details').textContent(), /killed by the scenario.*leader, term/)
  await screenshot('study-seed')

  // In a narrow window each label is drawn beside its event.
  const labels = await page.evaluateHandle(() => {
    const drawn = []
    const { fillText } = CanvasRenderingContext2D.prototype
    CanvasRenderingContext2D.prototype.fillText = function (text, x, y) {
      if (text.startsWith('append')) drawn.push({ x, right: x + this.measureText(text).width, width: this.canvas.width })
      fillText.call(this, text, x, y)
    }
    return drawn
  })
  await page.setViewportSize({ width: 1150, height: 860 })
  await page.waitForFunction((drawn) => drawn.length > 0, labels)
  const misplaced = (await labels.jsonValue()).filter(({ x, right, width }) => x < gutter || right > width)
  t.same(misplaced, [], 'no label covers the times or leaves the diagram')
  await screenshot('study-narrow')

  await page.getByRole('link', { name: 'Split brain' }).click()
  await page.getByRole('heading', { name: 'Split brain' }).waitFor()
  await click('Rewind')
  await click('Run to fault')
  await page.emulateMedia({ colorScheme: 'dark' })
  await page.waitForFunction(
    (canvas) => canvas.getContext('2d').getImageData(1, 1, 1, 1).data[0] < 64,
    await page.locator('#diagram').elementHandle(),
  )
  await screenshot('study-dark')

  // Leaving the view frees its session, so the limit of four is never reached.
  for (let i = 0; i < 4; i++) {
    await page.reload()
    await page.getByRole('link', { name: 'Split brain' }).waitFor()
  }
  t.same(problems, [])
})
