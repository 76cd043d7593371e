/**
 * A filter is a rule that hides something from a bug finder, such as a routine write. This file checks the table of filters, its reference
 * page, and the filters that decide which requests and events get points. A point is a place at which a search injects a fault.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { pointsOf } from '../../../src/cluster/sim/directed/points.js'
import { filters } from '../../../src/faults/verdicts/filters.js'
import { Hidden } from '../../../src/faults/verdicts/hidden.js'
import { compareEndStates } from '../../../src/faults/verdicts/invariants/kubernetes/same-end-state.js'
import { classify } from '../../../src/finders/hunt/requests.js'

const root = join(import.meta.dirname, '../../../..')

t.test('each filter has a test, tagged in its title, of a similar bug that the filter must not hide', async (t) => {
  const files = readdirSync(join(root, 'test'), { recursive: true }).filter((file) => file.endsWith('.test.ts'))
  const tags = files.flatMap((file) => [...readFileSync(join(root, 'test', file), 'utf8').matchAll(/\[filter: ([a-z, -]+)\]/g)])
  t.strictSame([...new Set(tags.flatMap(([, names]) => names.split(', ')))].sort(), Object.keys(filters).sort())
})

t.test('the reference matches the table', async (t) => {
  const page = join(root, 'docs/reference/filters.md')
  const rows = Object.entries(filters).map(
    ([name, { hides, objects, when, why }]) => `| \`${name}\` | ${hides} | ${objects} | ${when} | ${why} |\n`,
  )
  const text = readFileSync(page, 'utf8').replace(/(---\|\n).*/s, (_, rule) => rule + rows.join(''))
  if (process.env['UPDATE']) writeFileSync(page, text)
  t.equal(readFileSync(page, 'utf8'), text, 'rewrite it with UPDATE=1')
})

const own = { actor: 'c', role: 'c', namespace: 'default', name: 'a', atMs: 0 }
const write = (resource, more = {}) => ({ ...own, verb: 'create', resource, subresource: '', object: 'a', done: true, ...more })

/** Returns the patterns of the points that the directed search derives from these writes and watch events, and the filters that applied. */
function derive(writes, notices = []) {
  const hidden = new Hidden()
  const points = pointsOf({ writes, notices }, { seed: '1', targets: ['c'], durationMs: 12_000 }, hidden)
  return { patterns: [...new Set(points.map(({ pattern }) => pattern))], hidden: hidden.counts().map(({ filter }) => filter) }
}

t.test(
  'a write that resembles a filtered one gets points [filter: event-request, access-review, lease-request, node-heartbeat, idle-write]',
  async (t) => {
    const lease = 'leases.coordination.k8s.io'
    for (const [filter, filtered, similar] of [
      ['event-request', write('events.events.k8s.io'), [write('events.example.com')]],
      ['access-review', write('tokenreviews.authentication.k8s.io'), [write('previews.example.com'), write('codereviews.authors.k8s.io')]],
      ['lease-request', write(lease, { verb: 'update' }), [write(lease), write('releases.coordination.k8s.io', { verb: 'update' })]],
      ['node-heartbeat', write('nodes', { role: 'kubelet' }), [write('nodes', { verb: 'patch', subresource: 'status' })]],
      ['idle-write', write('pods', { done: false }), [write('pods', { verb: 'delete' }), write('tokens.example.com')]],
    ]) {
      t.strictSame(derive([filtered]), { patterns: [], hidden: [filter] })
      for (const one of similar) t.equal(derive([one]).patterns.length, 5, one.resource)
    }
    for (const path of ['example.com/v1/previews', 'example.com/v1/leases', 'authors.k8s.io/v1/codereviews'])
      t.ok(classify({ method: 'POST', path: `/apis/${path}` }).isWrite, `hunt: ${path}`)
  },
)

t.test('a change of the desired state gets points [filter: status-event, long-state]', async (t) => {
  const seen = (revision, more = {}) => ({ ...own, resource: 'nodes', type: 'MODIFIED', revision, generation: 1, deleting: false, ...more })
  const after = (...notices) => derive([write('nodes', { actor: 'user', role: 'user', revision: 2 })], [seen(1), ...notices])
  t.strictSame(after(seen(2)), { patterns: [], hidden: ['status-event'] })
  t.strictSame(after(seen(2, { deleting: true }), seen(3, { atMs: 11_000 })), { patterns: ['stale-view', 'missed-event'], hidden: [] })
  t.strictSame(after(seen(2, { generation: 2 }), seen(3, { atMs: 13_000 })), { patterns: ['stale-view'], hidden: ['long-state'] })
})

t.test('end states are compared by labels, taints, Endpoints subsets and condition status, but not by volatile fields', async (t) => {
  const labels = (value) => ({ metadata: { name: 'a', labels: { value } } })
  for (const [apiVersion, kind, fieldsOf, differs] of [
    ['v1', 'Node', labels, true],
    ['v1', 'Node', (key) => ({ spec: { taints: [{ key }] } }), true],
    ['v1', 'Node', (name) => ({ status: { images: [name] } }), false],
    ['v1', 'Endpoints', (ip) => ({ subsets: [{ ip }] }), true],
    ['coordination.k8s.io/v1', 'Lease', labels, true],
    ['coordination.k8s.io/v1', 'Lease', (holderIdentity) => ({ spec: { holderIdentity } }), false],
    ['example.com/v1', 'Thing', (status) => ({ status: { conditions: [{ type: 'Ready', status }] } }), true],
    ['example.com/v1', 'Thing', (reason) => ({ status: { conditions: [{ type: 'Ready', status: 'True', reason }] } }), false],
  ]) {
    const [one, other] = ['x', 'y'].map((value) => [{ apiVersion, kind, metadata: { name: 'a' }, ...fieldsOf(value) }])
    t.equal(compareEndStates(one, other).length > 0, differs, JSON.stringify(one))
    t.strictSame(compareEndStates(one, other, { kinds: ['Node', 'Endpoints'], paths: ['status.conditions', 'metadata.labels'] }), [])
  }
})

t.test('an extra condition in the end state after a fault is tolerated only if it is False', async (t) => {
  const thing = (status?) => [
    {
      apiVersion: 'example.com/v1',
      kind: 'Thing',
      metadata: { name: 'a' },
      ...(status && { status: { conditions: [{ type: 'Degraded', status }] } }),
    },
  ]
  t.equal(compareEndStates(thing(), thing('False')).length, 0)
  t.equal(compareEndStates(thing(), thing('True')).length, 1)
  t.equal(compareEndStates(thing('False'), thing()).length, 1)
})
