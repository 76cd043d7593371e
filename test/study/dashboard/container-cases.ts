/** Run by containers.test.ts. */
import t from 'tap'
import { openDashboard, stepsOn } from '../../support/dashboard.js'

const script = `echo "began in $(hostname)"; echo to-stderr >&2; printf '\\033[31mred\\033[0m ü\\n'
until [ -e /shared/crash ]; do sleep 0.1; done; rm /shared/crash; echo last-words; exit 1`
const container = (name, command) => ({
  name,
  image: 'troupe.local/shell',
  command: ['sh', '-c', command],
  volumeMounts: [{ name: 'shared', mountPath: '/shared' }],
})
const spec = {
  terminationGracePeriodSeconds: 0,
  containers: [container('main', script), container('side', 'echo from-the-side; exec sleep 3600')],
  volumes: [{ name: 'shared', emptyDir: {} }],
}
const manifests = [{ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'box' }, spec }]
const options = { runtime: 'oci', replicas: 1, addons: ['logs'], manifests }
const { page, cluster, visit, screenshot, problems } = await openDashboard(t, options)
await page.setViewportSize({ width: 1366, height: 768 })
await cluster.waitFor('pod/box', 'Ready', { timeoutMs: 90_000 })

const { region, click, tab, see } = stepsOn(page)
const test = (name, body) => t.test(name, { timeout: 120_000 }, body)

test('the terminal runs a shell in the container, follows its size and passes Ctrl-C', async (t) => {
  await visit('resources?object=default/box&tab=Terminal')
  await click('Connect')
  await page.locator('.xterm.focus').waitFor()
  await page.keyboard.type('test -t 0 && echo "tty in $(hostname)"\n')
  await see('tty in box')
  const shownRows = () => page.locator('.xterm-rows > div').count()
  const awaitSize = async () => {
    const rows = await shownRows()
    await page.keyboard.type(`until stty size | grep -q '^${rows} '; do sleep 0.1; done; echo rows-$((${rows}))\n`)
    await see(`rows-${rows}`)
    return rows
  }
  const before = await awaitSize()
  await screenshot('oci-terminal')
  await page.setViewportSize({ width: 1366, height: 600 })
  await page
    .locator('.xterm-rows > div')
    .nth(before - 1)
    .waitFor({ state: 'detached' })
  t.ok((await awaitSize()) < before)
  await page.setViewportSize({ width: 1366, height: 768 })
  await page.keyboard.type(`sh -c 'echo asleep-$((1)); exec sleep 3600'\n`)
  await see('asleep-1')
  await page.keyboard.press('Control+C')
  await page.keyboard.type('exit $?\n')
  await see(/exit code.*130/)
})

test("the log follows a container's output, and shows its previous run and other containers", async (t) => {
  await tab('Logs')
  const log = page.getByRole('log')
  for (const text of ['began in box', 'to-stderr', 'red ü']) await see(text, log)
  await cluster.client.exec('pod/box', ['sh', '-c', 'echo written-later > /proc/1/fd/1'])
  await see('written-later', log)
  await screenshot('oci-log')
  await cluster.client.exec('pod/box', ['touch', '/shared/crash'], { container: 'side' })
  await cluster.waitFor('pod/box', ({ status }) => status.containerStatuses[0].restartCount === 1)
  await log.getByText('written-later').waitFor({ state: 'detached' })
  await see('began in box', log)
  await page.getByLabel('Previous run').check()
  await see('last-words', log)
  await page.getByLabel('Previous run').uncheck()
  await page.getByLabel('Container').selectOption('side')
  await see('from-the-side', log)
  await visit('logs?q=last-words')
  await see('default/box/main', region('Logs'))
  t.strictSame(problems, [], 'the page reported no error')
})
