/** The dashboard in Chromium at 1366 by 768, while other clients, faults and tabs interfere. */
import t from 'tap'
import { until } from '../../support/cluster.js'
import { openDashboard, stepsOn, withoutChromium } from '../../support/dashboard.js'
import { configMap, deployment, podSpec } from '../../support/manifests.js'

t.setTimeout(300_000)
// The watchdog must not end the injected hang before the page has reported it.
const options = { manifests: [deployment('web', 2)], hangMs: 120_000 }
const { page, cluster, visit, screenshot, problems } = withoutChromium ? {} : await openDashboard(t, options)
await page?.setViewportSize({ width: 1366, height: 768 })

const { region, click, tab, see, rows } = stepsOn(page)
const editor = () => page.getByRole('textbox', { name: 'YAML', exact: true })
const type = async (from, to) => editor().fill((await editor().inputValue()).replace(from, to))
const press = (name) => page.getByRole('button', { name, exact: true }).press('Enter')
const focused = () => page.evaluate(() => document.activeElement.ariaLabel ?? document.activeElement.textContent)
const dialog = () => page.getByRole('dialog')

function test(name, body) {
  t.test(name, { skip: withoutChromium, timeout: 120_000 }, async (t) => {
    await body(t)
    t.strictSame(problems.splice(0), [], 'the page reported no error')
  })
}

test('an edit outlasts a reload and a conflict, and replaces only what was shown', async (t) => {
  await cluster.apply(configMap('settings', { color: 'old' }))
  await visit('resources?type=configmaps&object=default/settings&tab=YAML')
  await click('Edit')
  await type('color: old', 'color: mine')
  await click('Discard')
  await press('Cancel')
  await dialog().waitFor({ state: 'detached' })
  t.equal(await focused(), 'Discard')
  await page.reload()
  await click('Review changes')
  await see('color: mine', page.locator('ins'))
  await cluster.client.patch('configmap/settings', { data: { color: 'theirs' } })
  await click('Save')
  await see('another client has changed it')
  t.match(await editor().inputValue(), 'color: mine')
  await click('Review changes')
  await see('• data.color')
  await see('color: theirs', page.locator('del'))
  await screenshot('edit-conflict')
  await press('Overwrite')
  await see('Saved settings')
  t.equal(await focused(), 'Edit')
  t.equal((await cluster.client.get('configmap/settings')).data.color, 'mine')
})

test("an edit outlasts its object, and a Secret's edit is not stored", async (t) => {
  await click('Edit')
  await type('color: mine', 'color: unsaved')
  await cluster.client.delete('configmap/settings')
  await see(/^Deleted$/)
  await page.reload()
  t.match(await editor().inputValue(), 'color: unsaved')
  await screenshot('edit-of-deleted')
  await click('Discard')
  await click('Discard', dialog())

  await cluster.apply({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'login' }, stringData: { password: 'a' } })
  await visit('resources?type=secrets&object=default/login&tab=YAML')
  await click('Edit')
  await type('(hidden)', 'c2VjcmV0')
  t.notMatch(await page.evaluate(() => JSON.stringify(sessionStorage)), 'c2VjcmV0')
  const asked = page.waitForEvent('dialog').then((question) => question.accept().then(() => question.type()))
  await page.reload()
  t.equal(await asked, 'beforeunload')
})

test('Delete refuses an object that was created again behind its dialog', async (t) => {
  await cluster.apply(configMap('twice'))
  await visit('resources?type=configmaps&object=default/twice')
  await click('Delete…')
  await cluster.client.delete('configmap/twice')
  await cluster.apply(configMap('twice', {}, { labels: { second: 'object' } }))
  await see('second', region('twice'))
  await click('Delete')
  await see('another object now has its name')
  await screenshot('delete-conflict')
  t.match(await cluster.client.get('configmap/twice'), { metadata: { labels: { second: 'object' } } })
})

test("Scale keeps the typed number, and reports another client's", async (t) => {
  await visit('resources?type=deployments.apps&object=default/web')
  const field = page.getByLabel('Replicas', { exact: true })
  await field.fill('3')
  await cluster.client.patch('deployment/web', { spec: { replicas: 1 } })
  await see('Currently 1')
  await press('Scale')
  await see('another client has changed it')
  t.equal(await field.inputValue(), '3')
  await press('Scale')
  await see('3/3', region('web'))
  t.equal(await focused(), 'Scale')
})

test('a Deployment, a Service and a Node list their pods', async (t) => {
  const pods = () => region('Pods').getByRole('link')
  await cluster.apply([
    { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'alone' }, spec: podSpec({ terminationGracePeriodSeconds: 0 }) },
    { apiVersion: 'v1', kind: 'Service', metadata: { name: 'front' }, spec: { selector: { app: 'web' }, ports: [{ port: 80 }] } },
  ])
  await cluster.waitFor('pod/alone', 'Ready')
  for (const [route, name, count] of [
    ['services&object=default/front', 'front', 3],
    ['nodes&object=node-1', 'node-1', 4],
    ['deployments.apps&object=default/web', 'web', 3],
  ]) {
    await visit(`resources?type=${route}`)
    await region(name).waitFor()
    await until(`${name} lists ${count} pods`, async () => (await pods().count()) === count)
  }
  await screenshot('deployment-pods')
  await pods().first().press('Enter')
  await see('ContainersReady')
  t.match(await focused(), /^web-/)
})

test("a pod's panel has room for its tabs, orders its events, and reports its deletion", async (t) => {
  await visit('resources?object=default/alone&tab=Events')
  await see('Started', region('alone'))
  t.match((await region('alone').locator('.section .badge').allTextContents()).join(), /^Scheduled,(Pulling,)?Pulled,Created,Started$/)
  t.ok(await page.getByRole('navigation', { name: 'Details' }).evaluate((tabs) => tabs.scrollWidth <= tabs.clientWidth))
  await screenshot('pod-events')
  await tab('Overview')
  await see('Running', region('alone'))
  await cluster.client.delete('pod/alone')
  await see('Deleted', region('alone'))
  t.notMatch(await region('alone').textContent(), /Running|True|Delete…/)
  await screenshot('pod-deleted')
})

test('the keyboard reaches the list at once, and the kinds are one stop', async (t) => {
  await visit('resources')
  await page.reload()
  await rows().first().waitFor()
  for (const key of ['Tab', 'Enter']) await page.keyboard.press(key)
  t.equal(await focused(), 'Objects')
  await page.getByRole('link', { name: 'Pod', exact: true }).focus()
  await page.keyboard.press('ArrowDown')
  t.equal(await focused(), 'Deployment')
  await page.keyboard.press('Tab')
  t.equal(await focused(), 'Namespace')
})

test('Actors marks the leader, and no message covers a button', async (t) => {
  await visit('actors?q=leader')
  const leader = await cluster.store.moveLeader()
  await see(`${leader}leader`, rows())
  await visit(`actors?actor=${leader}`)
  await see(/^leader$/, region(leader))
  await screenshot('leader')
  await visit('raft')
  const follower = leader === 'store-2' ? 'store-3' : 'store-2'
  await click('Pause', region(follower))
  const message = await page.getByText(`Paused ${follower}`).boundingBox()
  t.ok(message.y + message.height <= (await page.getByRole('main').boundingBox()).y)
  await region('Active faults').waitFor()
  await screenshot('raft-message')
  await click('Heal', region(follower))
  await see(/^Live$/)
})

test('the header names an API server that is paused or partitioned', async () => {
  for (const button of ['Pause', 'Partition']) {
    await visit('actors?actor=apiserver')
    await click(button, region('apiserver'))
    await see('API server not responding')
    await screenshot('api-server-down')
    await click('Heal all')
    await see(/^Live$/)
  }
})

test('a verdict and Heal all name the fault that is still on', async (t) => {
  await cluster.chaos.inject({ type: 'pause', actors: ['scheduler'] })
  await visit('chaos')
  await page.getByLabel('Plan as YAML').fill('{name: mine, duration: 1s, steps: [{fault: {type: slow, actors: store-1, perMessageMs: 1}}]}')
  await click('Run plan')
  await see('Still on after the plan: pause of scheduler', region('Verdict'))
  await see('Still on: pause of scheduler', region('Events'))
  t.notMatch(await page.getByRole('main').textContent(), /recovered|healed;/)
  await screenshot('verdict')
  await cluster.chaos.inject({ type: 'hang', actors: ['kubelet-node-1'] })
  await click('Heal all')
  await see('Still on: hang of kubelet-node-1')
  await screenshot('hang')
  await cluster.kill('kubelet-node-1')
  await see(/^Live$/)
})

test('a typed plan outlasts a reload, and an example replaces it only after a question', async (t) => {
  const plan = () => page.getByLabel('Plan as YAML').inputValue()
  await page.reload()
  await page.getByLabel('Example').selectOption({ index: 2 })
  await screenshot('replace-plan')
  await click('Cancel')
  t.match(await plan(), 'name: mine')
  await page.getByLabel('Example').selectOption({ index: 2 })
  await click('Replace')
  await dialog().waitFor({ state: 'detached' })
  t.match(await plan(), 'name: quorum-lost')
})
