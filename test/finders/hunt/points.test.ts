/** Which points a recording gives, and in which order, without a cluster. */
import t from 'tap'
import { Hidden } from '../../../src/faults/verdicts/hidden.js'
import { candidatesOf, faults } from '../../../src/finders/hunt/faults/catalog.js'
import { createFieldReader } from '../../../src/finders/hunt/fields.js'
import { resolveSettings } from '../../../src/finders/hunt/options.js'
import { classify } from '../../../src/finders/hunt/requests.js'

const methods = { ADDED: 'POST', MODIFIED: 'PUT', DELETED: 'DELETE' }
const read = createFieldReader([])
const time = (second: number) => `2026-01-01T00:00:0${second}Z`
const informerQuery = 'watch=true&allowWatchBookmarks=true&timeoutSeconds=412'
const requestOf = (method: string, path: string) => classify({ method, path: `/api/v1/namespaces/default/${path}` })

/** A recording. An `id` is Kind/name, and `null` fields delete the object. */
class Script {
  requests = []
  writes = []
  calls = []
  changes = []
  events = []

  store(id: string, fields: object | null = {}) {
    const [kind, name] = id.split('/')
    const key = `/registry/${kind === 'Service' ? 'services/specs' : `${kind.toLowerCase()}s`}/default/${name}`
    const last = this.events.findLast((event) => event.key === key)
    const previous = last?.type === 'DELETED' ? undefined : last?.object
    const metadata = { name, namespace: 'default', uid: id, resourceVersion: `${this.events.length + 1}`, ...fields?.metadata }
    const type = fields ? (previous ? 'MODIFIED' : 'ADDED') : 'DELETED'
    this.events.push({
      type,
      key,
      previous,
      object: { apiVersion: kind === 'Widget' ? 'example.com/v1' : 'v1', kind, ...previous, ...fields, metadata },
    })
    return this
  }

  change(spec: object | null) {
    this.changes.push({ description: spec ? 'apply' : 'delete', names: ['demo'], offset: this.events.length })
    return this.store('Widget/demo', spec && { spec })
  }

  send(path: string, method = 'GET') {
    this.requests.push({ change: this.changes.length, request: requestOf(method, path), status: 200 })
    return this
  }

  write(id: string, fields: object | null = {}) {
    const event = this.store(id, fields).events.at(-1)
    const [kind, name] = id.split('/')
    this.send(`${kind.toLowerCase()}s${event.type === 'ADDED' ? '' : `/${name}`}${fields?.status ? '/status' : ''}`, methods[event.type])
    if (read(event.object)) this.writes.push({ ...this.requests.at(-1), object: name, event })
    return this
  }
}

function derive(runs: Script | Script[], names: string[], { runtime = 'sim', ...options } = {}) {
  const settings = resolveSettings({ command: ['operator'], sample: 'sample.yaml', ...options })
  const testbed = {
    settings,
    read,
    hidden: new Hidden(),
    workload: { steps: [] },
    cluster: { runtime: { name: runtime } },
    operator: { locks: {}, replicas: [] },
  }
  const all = candidatesOf(names, { testbed, runs: [runs].flat(), varying: new Set(), note() {} })
  return { hidden: testbed.hidden.counts(), points: all.map(({ point }) => point), texts: all.map(({ description }) => description).sort() }
}

t.test(
  'a crash before a write is left out only if the crash after the previous one leaves the same state [filter: same-crash-state]',
  async (t) => {
    const first = () => new Script().change({}).write('Secret/a')
    const run = first().write('Secret/b')
    const both = ['crash-after', 'crash-before']
    const before = (...args) => derive(...args).points.flatMap(({ fault, occurrence }) => (fault === 'crash-before' ? occurrence : []))
    t.same(before(run, both), [1])
    t.match(derive(run, both).hidden, [{ filter: 'same-crash-state', count: 1 }])
    t.same(before(run, ['crash-before']), [1, 2], 'the other fault is not selected')
    for (const options of [{ check: ['ls'] }, { runtime: 'oci' }, { random: 1 }])
      t.same(before(run, both, options), [1, 2], JSON.stringify(options))
    t.same(before([run, first().store('Pod/p').write('Secret/b')], both), [1, 2], 'Kubernetes acted in between, in one run')
  },
)

t.test('a repeated change is left out only if it starts and ends in the same state [filter: repeated-change]', async (t) => {
  const create = (run, size) => run.change({ size }).write('Secret/a')
  const deleted = () => create(new Script().send('widgets').send('pods'), 1).change(null).store('Secret/a', null)
  const changes = (run, options) => derive(run, ['lost-response'], options).points.map(({ change }) => change)
  t.same(changes(create(deleted(), 1)), [1])
  t.same(changes(create(deleted(), 2)), [1, 3], 'another spec')
  t.same(changes(create(deleted().store('Pod/left'), 1).store('Pod/left', null)), [1, 3], 'something was left behind')
  t.same(changes(create(deleted(), 1), { wholeRuns: true }), [1, 3], 'the operator remembers the first')
})

t.test('repeated writes [filter: repeated-write]', async (t) => {
  function kept(fieldsOf) {
    const run = new Script().change({})
    for (const i of [1, 2, 3, 4]) run.write('Widget/demo', fieldsOf(i))
    return derive(run, ['crash-after'])
      .points.map(({ occurrence }) => occurrence)
      .sort()
      .join('')
  }
  for (const [title, expected, fieldsOf] of [
    ['a time', '12', (i) => ({ status: { seen: time(i) } })],
    ['a counter', '14', (i) => ({ status: { ready: i } })],
    ['phases', '1234', (i) => ({ status: { phase: `step-${i}` } })],
    ['reasons', '1234', (i) => ({ status: { conditions: [{ type: 'Ready', status: 'False', reason: `Step${i}` }] } })],
    ['a number in a spec', '1234', (i) => ({ spec: { replicas: i } })],
    ['a time in a spec', '1234', (i) => ({ metadata: { generation: i }, spec: { restartedAt: time(i) } })],
  ])
    t.equal(kept(fieldsOf), expected, title)
})

t.test('housekeeping gets no points, and other work at the start does [filter: housekeeping]', async (t) => {
  const ownedBy = (uid: string) => ({ metadata: { ownerReferences: [{ kind: uid.split('/')[0], uid }] } })
  const lock = { metadata: { annotations: { 'control-plane.alpha.kubernetes.io/leader': '{}' } } }
  const run = new Script().write('ConfigMap/lock', lock).write('ConfigMap/for-life', ownedBy('Pod/operator'))
  run.write('Service/own', { spec: { ports: [{ name: 'http-metrics' }] } }).write('ServiceMonitor/own', ownedBy('Service/own'))
  run.write('ConfigMap/beat', { data: { at: time(0) } }).write('ConfigMap/registry')
  run
    .write('Secret/certificate', ownedBy('Deployment/operator'))
    .write('Service/webhook')
    .write('Service/old-metrics', ownedBy('Widget/old'))
  run
    .change({})
    .write('ConfigMap/registry', { data: { demo: '' } })
    .write('Service/demo-metrics')
  for (const i of [1, 2])
    run
      .send('configmaps/lock')
      .write('ConfigMap/lock', lock)
      .write('ConfigMap/beat', { data: { at: time(i) } })
  const { texts } = derive(run, ['crash-after', 'api-error'])
  const names = new Set(texts.map((text) => text.match(/(\S+)" /)[1]))
  t.same([...names].sort(), ['certificate', 'demo-metrics', 'old-metrics', 'registry', 'webhook'])
  t.match(texts.join(), /429 on "create configmaps registry.*500 on "create configmaps registry/, 'a lock does not use up the codes')
})

t.test("errors go to the requests that return them to the operator's code [filter: informer-retry, second-server-error]", async (t) => {
  const run = new Script().send('pods?resourceVersion=0').send(`pods?${informerQuery}`).send('secrets?watch=1').change({}).send('pods')
  t.same(
    derive(run, ['api-error']).points.map(({ change, request, code }) => `${change} ${request} ${code}`),
    ['1 list pods 500', '1 list pods 429', '0 watch secrets 500', '0 watch secrets 429'],
  )
})

t.test('the likely points of a long workload come first, and every fault and change comes soon', async (t) => {
  const run = new Script()
  for (const resource of ['widgets', 'secrets']) run.send(`${resource}?resourceVersion=0`).send(`${resource}?${informerQuery}`)
  const spec = {}
  const set = (fields) => run.change({ ...Object.assign(spec, fields) })
  for (const change of [1, 2, 3, 4]) {
    set({ [`field${change}`]: true })
    for (let i = 0; i < 8; i++) run.write(`Secret/s${i}`, { data: { change } })
  }
  set({ size: 2 }).write('Secret/s0', null).write('Secret/s1', { data: {} }).write('Secret/s0')
  set({ tls: false }).write('Secret/s2', null)
  set({ tls: true }).write('Secret/s2')
  const { points } = derive(run, Object.keys(faults))
  t.ok(points.length > 200)
  for (const likely of [
    { fault: 'crash-after', change: 5, request: 'delete secrets' },
    { fault: 'stale-view', change: 5, resources: 'changed', view: 'before' },
    { fault: 'stale-view', change: 6, resources: 'changed', view: undefined },
    { fault: 'missed-event', change: 6, through: 7 },
  ])
    t.ok(
      points.slice(0, 10).some((point) => Object.keys(likely).every((key) => point[key] === likely[key])),
      JSON.stringify(likely),
    )
  const covered = (some) => [...new Set(some.flatMap(({ fault, change }) => [fault, change]))].sort()
  t.same(covered(points.slice(0, 30)), covered(points))
})

t.test('a crash between two creations comes early, wherever they are in the pass', async (t) => {
  const run = new Script().send('widgets?resourceVersion=0').send(`widgets?${informerQuery}`).change({})
  for (let i = 0; i < 20; i++) run.write('ConfigMap/progress', { data: { i } })
  run.write('Secret/tls').write('Secret/internal-tls')
  t.has(derive(run, Object.keys(faults)).points[0], { fault: 'crash-after', request: 'create secrets', occurrence: 1 })
})

t.test('a request keeps its points beside those that depend on timing [filter: unsteady-request, repeated-request]', async (t) => {
  const run = () =>
    new Script()
      .change({})
      .send('pods/a')
      .send('pods/a')
      .write('Widget/demo', { spec: { n: 'x' } })
      .write('Widget/demo', { spec: { n: 'y' } })
  const { points, hidden } = derive([run().send('pods/rare').send('nodes'), run().send('pods/rare')], ['api-error'])
  t.strictSame([...new Set(points.map(({ object, occurrence }) => `${object} ${occurrence}`))].sort(), [
    'default/a 1',
    'default/demo 1',
    'default/demo 2',
    'default/rare 1',
  ])
  t.match(hidden, [
    { filter: 'unsteady-request', count: 1 },
    { filter: 'repeated-request', count: 1 },
  ])
})

t.test('a custom resource called Job drifts [filter: unrepairable-drift]', async (t) => {
  const job = (apiVersion) => ({ apiVersion, metadata: { ownerReferences: [{ uid: 'Widget/demo' }] } })
  const run = new Script().change({}).write('Job/batch', job('batch/v1')).write('Job/custom', job('example.com/v1'))
  t.strictSame(derive(run, ['drift']).texts, ['Delete Job default/custom (after change 1)'])
})

t.test('an object without an owner drifts unless the operator leaves it to the user [filter: unrepairable-drift]', async (t) => {
  const data = { data: { color: 'red' } }
  const created = () => new Script().change({}).write('ConfigMap/a', data)
  const drifts = (run) => derive(run, ['drift']).points.map(({ field = 'deletion' }) => field)
  t.same(drifts(created()), ['deletion'], 'nothing shows that it is handed over')
  t.same(drifts(created().change(null).write('ConfigMap/a', null)), ['deletion'], 'it is cleaned up')
  t.same(drifts(created().change({ size: 2 }).write('ConfigMap/a', data).change(null)).sort(), ['data.color', 'deletion'], 'it is updated')
  t.same(drifts(created().send('configmaps/a', 'PATCH')).length, 2, 'an update that changes nothing')
  t.same(drifts(created().send('secrets/a', 'PATCH').send('configmaps/b', 'PATCH')), ['deletion'], 'updates of other objects')
  t.same(drifts(created().change(null)), [], 'it outlives its source')
  t.match(derive(created().change(null), ['drift']).hidden, [{ filter: 'unrepairable-drift' }])
  t.same(drifts(new Script().write('ConfigMap/a', data).change({})), [], 'it is created at the start')
  t.same(drifts(new Script().change({}).write('Namespace/a').change(null).write('Namespace/a', null)), [], 'it holds other objects')
  t.same(drifts(new Script().change({}).store('ConfigMap/a', data)), [], "it is not the operator's")
})
