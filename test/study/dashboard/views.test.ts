/** Drives the views in Chromium. One cluster and one page serve all cases. */
import t from 'tap'
import { internals } from '../../../src/cluster/threads/cluster.js'
import { startDashboard } from '../../../src/library/dashboard.js'
import { until } from '../../support/cluster.js'
import { openDashboard, stepsOn, withoutChromium } from '../../support/dashboard.js'
import { configMap, deployment, widget, widgetCrd } from '../../support/manifests.js'

const markup = '<img src=x id=injected onerror=alert(1)>'
const container = { name: 'main', image: 'busybox', command: ['sh', '-c', `echo 'listening ${markup}'; exec sleep 3600`] }
const spec = (cpu) => ({ terminationGracePeriodSeconds: 0, containers: [{ ...container, resources: { requests: { cpu } } }] })
const pod = (name, cpu) => ({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec: spec(cpu) })
const manifests = [deployment('web', 2, spec('100m')), pod('too-big', '9000'), widgetCrd()]

const { page, cluster, dashboard, visit, screenshot, problems } = withoutChromium
  ? {}
  : await openDashboard(t, { nodes: 2, runtime: 'process', addons: ['logs'], manifests })

const { region, click, tab, see, rows } = stepsOn(page)
const actor = async (name) => (await cluster.actors()).find((one) => one.name === name)

function test(name, body) {
  t.test(name, { skip: withoutChromium }, async (t) => {
    await body(t)
    t.strictSame(problems.splice(0), [], 'the page reported no error')
  })
}

test('Actors opens first, with the tree, the message flow and plots', async (t) => {
  await see('store-1', region('Supervision tree'))
  t.notMatch(page.url(), 'token')
  await region('Message flow').locator('path.flow').first().waitFor({ state: 'attached' })
  await see(/^[1-9]\d*$/, page.getByRole('figure', { name: 'Heap' }))
  t.equal(await region('apiserver').locator('canvas').count(), 4)
})

test('Resources explains a placed and a pending pod by plugin', async (t) => {
  // Nothing is scored until the scheduler sees both nodes as schedulable.
  await cluster.waitFor('pod/too-big', ({ status }) => status.conditions?.[0]?.message?.includes('2 Insufficient cpu'))
  await cluster.apply(pod('shell', '50m'))
  const { spec } = await cluster.waitFor('pod/shell', 'Ready')
  await visit('resources?object=default/shell')
  await see('ContainersReady')
  await screenshot('pod')
  await tab('Why')
  await see('created Pod shell')
  await screenshot('why')
  await page.getByLabel('Field').fill('spec.nothing')
  await click('Explain')
  await see('has no field spec.nothing')
  await tab('Scheduling')
  await see(`Placed on ${spec.nodeName}`)
  t.match(await page.getByRole('row', { name: 'NodeResourcesFit' }).textContent(), /Fit\d{3,}$/)
  await screenshot('placed')
  await rows().getByText('too-big').click()
  await see(/NodeResourcesFit\s*rejected 2 nodes.*Insufficient cpu/)
  await screenshot('pending')
  await tab('Events')
  await see('FailedScheduling')
  await tab('Why')
  await see(/Pod too-big is Pending.*Insufficient cpu/, region('Blockers'))
  await screenshot('stuck')
})

test('Resources scales, edits with a diff, rolls back and shows owners', async (t) => {
  await visit('resources?type=deployments.apps&object=default/web')
  await page.getByLabel('Replicas', { exact: true }).fill('3')
  await page.keyboard.press('Enter')
  await see('3/3', rows())
  await tab('YAML')
  await click('Edit')
  const editor = page.getByRole('textbox', { name: 'YAML' })
  const yaml = await editor.inputValue()
  await editor.fill(yaml.replace('cpu: 100m', 'cpu: lots'))
  await click('Review changes')
  await see('quantities must match', page.getByRole('alert'))
  await editor.fill(yaml.replace('cpu: 100m', 'cpu: 120m'))
  await tab('Events')
  await see('ScalingReplicaSet')
  await tab('YAML')
  await click('Review changes')
  await see('cpu: 120m', page.locator('ins'))
  await screenshot('diff')
  await click('Save')
  await see('Saved web')
  const cpu = async () => (await cluster.client.get('deployment/web')).spec.template.spec.containers[0].resources.requests.cpu
  t.equal(await cpu(), '120m')
  await tab('Revisions')
  await click('Roll back')
  await see('Revision 3')
  await screenshot('revisions')
  t.equal(await cpu(), '100m')
  await tab('Owners')
  await see(/Deploymentweb.*ReplicaSetweb-.*Podweb-/)
  await screenshot('owners')
})

test('Resources shows the links of an object, marks a broken one, and leads to what it could have meant', async (t) => {
  const backend = (name) => ({ path: `/${name}`, pathType: 'Prefix', backend: { service: { name, port: { number: 80 } } } })
  await cluster.apply([
    { apiVersion: 'v1', kind: 'Service', metadata: { name: 'shop' }, spec: { selector: { app: 'web' }, ports: [{ port: 80 }] } },
    {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'Ingress',
      metadata: { name: 'front' },
      spec: { rules: [{ http: { paths: [backend('shop'), backend('shpo')] } }] },
    },
  ])
  await visit('resources?type=ingresses.networking.k8s.io&object=default/front&tab=Links')
  const broken = region('Refers to').getByRole('listitem').filter({ hasText: 'shpo' })
  await see('Broken', broken)
  t.match(await broken.textContent(), 'spec.rules[0].http.paths[1].backend.service.name')
  await screenshot('broken-link')
  await broken.getByRole('link', { name: 'Service shop' }).click()
  await see('Ingress front', region('Referred to by'))
  await see('Deployment web', region('Refers to'))
  t.equal(await page.getByText('Broken', { exact: true }).count(), 0)
  await screenshot('links')
})

test('the Replicas field follows a later change by another client', async (t) => {
  await cluster.apply(deployment('idle', 0, { ...spec('1m'), schedulerName: 'absent' }))
  await visit('resources?type=deployments.apps&object=default/idle')
  const field = page.getByLabel('Replicas', { exact: true })
  await see('0/0', region('idle'))
  await field.fill('1')
  await click('Scale')
  await see('0/1', region('idle'))
  await cluster.client.patch('deployment/idle', { spec: { replicas: 0 } })
  await see('0/0', region('idle'))
  t.equal(await field.inputValue(), '0')
})

test('durations and quantities sort by their value', async (t) => {
  const names = ['small', 'medium', 'large']
  const event = (name, seconds) => ({
    apiVersion: 'v1',
    kind: 'Event',
    metadata: { name },
    involvedObject: { namespace: 'default' },
    reason: `sorted-${name}`,
    firstTimestamp: new Date(Date.now() - seconds * 1000).toISOString(),
  })
  const volume = (name, storage) => ({
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name: `sorted-${name}` },
    spec: { capacity: { storage }, accessModes: ['ReadWriteOnce'], hostPath: { path: '/unused' } },
  })
  await cluster.apply(names.flatMap((name, i) => [event(name, [1_800, 18_000, 180_000][i]), volume(name, ['500Mi', '20Gi', '1Ti'][i])]))
  for (const [query, kind] of Object.entries({ 'events&sort=Last+Seen': 'Event', 'persistentvolumes&sort=Capacity': 'PersistentVolume' })) {
    await visit(`resources?q=sorted-&type=${query}`)
    await see('3 of', region(kind))
    t.match(await rows().allTextContents(), names, kind)
  }
})

test('the terminal runs a shell on a tty', async () => {
  await visit('resources?object=default/shell&tab=Terminal')
  await click('Connect')
  await page.locator('.xterm.focus').waitFor()
  await page.keyboard.insertText('seq 40000; test -t 0 && echo tty-$((6 * 7))')
  await page.keyboard.press('Enter')
  await see('tty-42')
  await screenshot('terminal')
  await page.keyboard.type('exit 3\n')
  await see(/exit code.*3/)
})

test('markup in custom resources, events and logs stays text', async (t) => {
  const { versions } = widgetCrd().spec
  await cluster.apply(
    widgetCrd({
      versions: versions.map((one) => ({ ...one, additionalPrinterColumns: [{ name: 'Note', type: 'string', jsonPath: '.note' }] })),
    }),
  )
  const [{ metadata }] = await cluster.apply({
    ...widget('odd'),
    note: markup,
    status: { conditions: [null, { type: markup, message: { type: 'img' } }] },
  })
  await cluster.client.create({
    apiVersion: 'v1',
    kind: 'Event',
    metadata: { name: 'odd' },
    involvedObject: { namespace: 'default', uid: metadata.uid },
    message: markup,
  })
  const widgets = 'resources?type=widgets.example.com&object=default/odd'
  const places = [
    [widgets, rows()],
    [widgets, region('odd')],
    [`${widgets}&tab=YAML`, page.locator('pre')],
    [`${widgets}&tab=Events`, page.locator('.section')],
    ['resources?object=default/shell&tab=Logs', region('shell')],
    ['logs?q=img', region('Logs')],
  ]
  for (const [route, place] of places) {
    await visit(route)
    await see(markup, place)
    t.equal(await page.locator('#injected').count(), 0, route)
  }
})

test('a Secret is masked until revealed, and again after leaving it', async (t) => {
  await cluster.apply({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'login' }, stringData: { password: 'swordfish' } })
  await visit('resources?type=secrets&object=default/login')
  await see('(hidden)')
  t.notMatch(await page.content(), 'swordfish')
  await click('Reveal values')
  await see('swordfish')
  await page.keyboard.press('Escape')
  await rows().getByText('login').click()
  await see('(hidden)')
})

test('Logs finds the lines of a deleted pod', async (t) => {
  await visit('resources?object=default/shell')
  await click('Delete…')
  await click('Delete')
  await rows().getByText('shell').waitFor({ state: 'detached' })
  await region('shell').waitFor({ state: 'detached' })
  await visit('logs')
  await page.getByLabel('Search the logs').fill('LISTENING')
  await click('Search')
  await see('listening', page.locator('mark'))
  await screenshot('logs')
  await page.getByRole('link', { name: 'default/shell/main' }).click()
  await see('1 line, live')
  await visit('logs?regex=on&q=(')
  t.match(await page.getByRole('alert').textContent(), /regex|regular/)
})

test('Older reaches every line of a millisecond that fills a page', async (t) => {
  // A real container's speed depends on the machine, so the test answers the searches.
  const all = Array.from({ length: 1_200 }, (_, i) => ({ at: 1_000, source: 'actor', actor: 'fast', message: `line-${i}` }))
  await page.route('**/api/logs/search', (route) => {
    const { until = 1_000, limit } = route.request().postDataJSON().query
    const found = all.filter(({ at }) => at <= until)
    return route.fulfill({ json: { result: { records: found.slice(-limit), truncated: found.length > limit } } })
  })
  t.teardown(() => page.unrouteAll())
  await visit('logs')
  await see('line-1199')
  await click('Older')
  await see('500 lines, until')
  await click('Older')
  await see(/^(0|1,200) lines, until/)
  t.equal(await page.locator('.log-line').count(), 1_200)
})

test('a long list renders only its visible rows, and works by keyboard', async (t) => {
  await cluster.apply(Array.from({ length: 80 }, (_, i) => configMap(`item-${i + 1}`)))
  await visit('resources?type=configmaps')
  await see('item-1')
  t.ok((await rows().count()) < 50)
  await page.keyboard.type('/item')
  await see('80 of')
  for (const key of ['ArrowDown', 'End', 'ArrowUp', 'Enter']) await page.keyboard.press(key)
  await region('item-79').waitFor()
  await page.reload()
  await see('item-79', page.getByRole('option', { selected: true }))
  await click('Name')
  await click('Name ↑')
  await page.getByRole('listbox').press('Home')
  await see('item-80', rows().first())
  await page.keyboard.press('2')
  await region('Elections').waitFor()
})

test('Actors kills, hangs, pauses, partitions and heals by a click', async (t) => {
  await visit('actors?tab=Last+crash')
  await rows().getByText('scheduler').click()
  const panel = region('scheduler')
  for (const [button, exit, restarts] of [
    ['Kill', 'killed by request', 1],
    ['Hang', 'hung', 2],
  ]) {
    await click(button, panel)
    await see(exit, panel)
    await see(`${restarts} restart`, panel)
    await see(/^running$/, panel)
    t.equal((await actor('scheduler')).restarts, restarts)
  }
  await tab('Logs')
  await see('killed by request', page.getByRole('log'))
  for (const [button, state] of [
    ['Pause', 'paused'],
    ['Partition', 'partitioned'],
  ]) {
    await click(button, panel)
    await see(state, panel)
    t.match(cluster.chaos.active().faults, [{ fault: { type: button.toLowerCase() } }])
    await screenshot(state)
    await click('Heal', panel)
    await region('Active faults').waitFor({ state: 'detached' })
  }
  t.equal((await actor('job-controller')).state, 'dormant', 'a partition wakes no dormant controller')
  await tab('Peers')
  await click('Cut', page.getByRole('row', { name: 'apiserver' }))
  await click('Heal all')
  await see('Healed all faults')
  t.strictSame(cluster.chaos.active().faults, [])
})

test('Raft shows the election after a click kills the leader, and a replica that falls behind', async (t) => {
  const leader = () => until('a leader', async () => (await cluster.actors()).find(({ details }) => details?.role === 'leader')?.details)
  await visit('raft')
  const before = await leader()
  await see(`Leader: ${before.name}`)
  await click('Kill the leader')
  await see(new RegExp(`${before.name}down.*killed by request`), region('Elections'))
  const after = await leader()
  t.ok(after.term > before.term)
  await see(`${after.term}${after.name}leaderwon the election`, region('Elections'))
  await see('requested votes', region('Elections'))
  await region('Log').getByTitle(`term ${after.term}, committed`).first().waitFor()

  for (const name of ['store-1', 'store-2', 'store-3']) await see(/^(follower|leader)$/, region(name))
  const follower = after.name === 'store-3' ? 'store-2' : 'store-3'
  await click('Partition', region(follower))
  await see('partitioned', region(follower))
  await cluster.apply(configMap('during-partition'))
  await see(/\d behind/, region('Log'))
  await screenshot('raft')
  await click('Heal', region(follower))
  // A transfer is abandoned if the follower does not catch up within an election timeout.
  await until('it has caught up', async () => (await cluster.store.status()).replicas.every(({ lag }) => lag === 0))
  await click('Make leader', region(follower))
  await see(`Leader: ${follower}`)
})

test('Chaos runs a plan to its verdict, stops one and refuses an invalid one', async (t) => {
  const run = async (plan) => {
    await page.getByLabel('Plan as YAML').fill(plan)
    await click('Run plan')
  }
  await visit('chaos')
  await run('{name: bad, duration: 1s, steps: [{fault: {type: kill, actors: nobody}}]}')
  t.match(await page.getByRole('alert').textContent(), 'nobody')
  await run('{name: short, duration: 2s, steps: [{name: crash, at: 500ms, fault: {type: kill, actors: scheduler}}]}')
  await see('Passed.', region('Verdict'))
  t.match(await region('Verdict').textContent(), /Writes acknowledged[1-9].*Lost0/)
  t.strictSame(await region('Timeline').locator('.lane').allTextContents(), ['crash', 'scheduler'])
  for (const index of [1, 2, 3]) {
    await page.getByLabel('Example').selectOption({ index })
    if (index === 1) await click('Replace')
    await click('Run plan')
    await see(/Running\..*Writes acknowledged[1-9]/)
    await click('Stop')
    await see('Aborted.', region('Verdict'))
  }
})

test('the page works while the API server is dead, and lists resume afterwards', async () => {
  await visit('resources?type=configmaps&q=kube-root')
  await see('kube-root-ca.crt')
  await internals.get(cluster).supervisor.stopChild('apiserver')
  await see('The list will update when it is back')
  await see('kube-root-ca.crt')
  await screenshot('api-down')
  await cluster.restart('apiserver')
  await cluster.apply(configMap('kube-root-copy'))
  await see('kube-root-copy')

  await internals.get(cluster).supervisor.stopChild('apiserver')
  await visit('raft')
  await page.reload()
  await see('Leader: store-')
  await see('API server not responding')
  await visit('actors?actor=apiserver')
  await click('Start')
  await see(/^Live$/)
})

test('the header and the lists report a store without a quorum', async () => {
  await visit('resources?type=configmaps')
  await cluster.chaos.inject({ type: 'pause', actors: ['store-1', 'store-2'] })
  await see('Store not responding')
  await see('The list will update when it is back')
  await screenshot('store-down')
  await click('Heal all')
  await see(/^Live$/)
})

test('the theme follows the system until switched, and a narrow window does not scroll sideways', async (t) => {
  await page.emulateMedia({ colorScheme: 'dark' })
  await page.setViewportSize({ width: 420, height: 860 })
  for (const [view, text] of Object.entries({
    actors: 'store-1',
    raft: 'store-1',
    resources: 'too-big',
    chaos: 'Plan',
    logs: 'lines, live',
  })) {
    await visit(view)
    await page.locator(`main > [class*="${view}"]`).getByText(text).first().waitFor()
    t.ok(await page.evaluate(() => [...document.querySelectorAll('html, main')].every((box) => box.scrollWidth <= box.clientWidth)), view)
    await screenshot(`narrow-${view}`)
  }
  await click('Switch to the light theme')
  await page.reload()
  await page.locator('html[data-theme="light"]').waitFor()
})

test('the page reports a stopped dashboard, then an outdated token, and accepts a new one', async () => {
  await see(/^Live$/)
  await dashboard.close()
  await see('Disconnected')
  await screenshot('narrow-disconnected')
  const next = await startDashboard(cluster, { port: dashboard.port })
  await see('This page needs a current token')
  await page.goto(next.singleUseUrl())
  await see(/^Live$/)
})
