/** Division, policy choice, naming and overrides. */
import t from 'tap'
import { createRandom } from '../../../src/base/random.js'
import { overrideImage, render } from '../../../src/kubernetes/federation/overrides.js'
import { assign, divide, evictionTasks } from '../../../src/kubernetes/federation/schedule.js'
import { choosePolicy } from '../../../src/kubernetes/federation/selection.js'
import { bindingKeyOf } from '../../../src/kubernetes/federation/work-keys.js'
import { deployment, override, propagate, weighted } from '../../support/federation.js'

const members = ['a', 'b'].map((name) => ({ metadata: { name } }))
const web = { ...deployment('web', 3), metadata: { name: 'web', namespace: 'default', labels: { old: '1' } } }

t.test('division is complete, and scaling up takes nothing from a member', async (t) => {
  const random = createRandom('divide')
  const wrong = Array.from({ length: 2000 }, () => ({
    replicas: random.below(200),
    weights: [1 + random.below(100), ...Array.from({ length: random.below(8) }, () => random.below(10))],
  })).filter(({ replicas, weights }) => {
    const [shares, more] = [divide(replicas, weights), divide(replicas + 1, weights)]
    return shares.reduce((a, b) => a + b) !== replicas || shares.some((share, i) => share > more[i] || (share > 0 && weights[i] === 0))
  })
  t.same(wrong, [])
  t.same(divide(10, [53, 24, 23]), [6, 2, 2])
  t.same(divide(2e9, [1, 3]), [5e8, 15e8])
  t.same(assign(members, weighted({ b: 1 }).placement, 4), [{ name: 'b', replicas: 4 }])
  t.match(assign(members, weighted({ gone: 1 }).placement, 4), [{ replicas: 2 }, { replicas: 2 }])
})

t.test('moved replicas are held for at most ten minutes', async (t) => {
  const on = (name, replicas = 2) => ({ replicas, clusters: [{ name, replicas }], gracefulEvictionTasks: [] })
  const moving = { ...on('b'), gracefulEvictionTasks: evictionTasks(on('a'), on('b'), members, 0) }
  t.match(evictionTasks(moving, on('b'), members, 599_000), [{ fromCluster: 'a', replicas: 2 }])
  t.same(evictionTasks(moving, on('b'), members, 600_000), [])
  t.same(evictionTasks(on('a'), on('a', 1), members, 0), [], 'scaling down is no move')
})

t.test('choice among policies', async (t) => {
  const byKind = (name, priority) => propagate(name, [{ apiVersion: 'apps/v1', kind: 'Deployment' }], { priority })
  const policies = [byKind('b', 0), byKind('a', 0), propagate('named', [web], { priority: 0 }), byKind('urgent', 1)]
  const chosen = (count, claimed) => choosePolicy(policies.slice(0, count), [web], claimed).policy.metadata.name
  t.same([chosen(2), chosen(3), chosen(4), chosen(4, 'b')], ['a', 'named', 'urgent', 'b'])
})

t.test('binding names are valid and distinct', async (t) => {
  const keys = ['v1', 'serving.knative.dev/v1'].flatMap((apiVersion) =>
    ['a-b', 'a:b', 'a.b', ':A', 'x'.repeat(252), 'x'.repeat(253)].map((name) =>
      bindingKeyOf({ apiVersion, kind: 'Service', metadata: { namespace: 'n', name } }),
    ),
  )
  t.equal(new Set(keys).size, 12)
  t.same(
    keys.filter((key) => !/^n\/[a-z0-9][-a-z0-9]{0,187}[a-z0-9]$/.test(key)),
    [],
  )
})

t.test('overriders', async (t) => {
  for (const [image, component, operator, value, expected] of [
    ['team/app:1', 'Registry', 'replace', 'r.example', 'r.example/team/app:1'],
    ['localhost:5000/app@sha256:ab', 'Registry', 'remove', '', 'app@sha256:ab'],
    ['r.example:5000/app', 'Repository', 'add', '-arm', 'r.example:5000/app-arm'],
    ['app:1@sha256:ab', 'Tag', 'replace', '2', 'app:2'],
    ['app:1', 'Tag', 'replace', 'sha256:cd', 'app@sha256:cd'],
  ])
    t.equal(overrideImage(image, { component, operator, value }), expected)
  const rendered = (overriders) => render(web, 2, members[0], [override('p', [web], 'a', overriders)])
  const words = (operator, ...value) => ({ containerName: 'c', operator, value })
  const { metadata, spec } = rendered({
    commandOverrider: [words('add', 'sh')],
    argsOverrider: [words('add', '-a', '-b'), words('remove', '-a')],
    labelsOverrider: [{ operator: 'replace', value: { old: '2', absent: '2' } }],
    annotationsOverrider: [{ operator: 'add', value: { note: 'x' } }],
    plaintext: [{ operator: 'add', path: '/spec/paused', value: true }],
  })
  t.same([metadata.labels, metadata.annotations, spec.paused], [{ old: '2' }, { note: 'x' }, true])
  t.same(spec.template.spec.containers, [{ name: 'c', image: 'app:1', command: ['sh'], args: ['-b'] }])
  t.throws(
    () => rendered({ plaintext: [{ operator: 'replace', path: '/metadata/namespace', value: 'other' }] }),
    /p: .*cannot be overridden/,
  )
})
