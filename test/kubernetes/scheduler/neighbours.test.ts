/** Tests the plugins that depend on other pods: InterPodAffinity and PodTopologySpread. */
import t from 'tap'
import type { Node, Pod } from '../../../src/kubernetes/api/types/core-v1.js'
import type { ClusterEvent } from '../../../src/kubernetes/scheduler/framework/events.js'
import type { Loose } from '../../support/resource-harness.js'
import { node, pod } from './harness.js'
import { at, harnessFor, hostKey, zoneKey } from './plugin-harness.js'

const nodes = [node('n1', { zone: 'z1' }), node('n2', { zone: 'z1' }), node('n3', { zone: 'z2' }), node('bare', { labels: {} })]
const term = (app: string, topologyKey = zoneKey, more: Loose = {}) => ({ labelSelector: { matchLabels: { app } }, topologyKey, ...more })
const near = (...terms: Loose[]) => ({ affinity: { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: terms } } })
const away = (...terms: Loose[]) => ({ affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: terms } } })
const labels = (app: string) => ({ labels: { app } })

t.test('InterPodAffinity: filters', (t) => {
  const [noAffinity, noAnti, noExisting] = [
    "node(s) didn't match pod affinity rules",
    "node(s) didn't match pod anti-affinity rules",
    "node(s) didn't satisfy existing pods anti-affinity rules",
  ]
  const table: [string, Pod[], Pod, string[]][] = [
    ['near one that is there', [at('a', 'n1', labels('db'))], pod('p', near(term('db'))), ['fits', 'fits', noAffinity, noAffinity]],
    ['near one that is nowhere', [], pod('p', near(term('db'))), [noAffinity, noAffinity, noAffinity, noAffinity]],
    ['near its own kind, being the first', [], pod('p', { ...labels('db'), ...near(term('db')) }), ['fits', 'fits', 'fits', noAffinity]],
    [
      'near its own kind, not being the first',
      [at('a', 'n3', labels('db'))],
      pod('p', { ...labels('db'), ...near(term('db')) }),
      [noAffinity, noAffinity, 'fits', noAffinity],
    ],
    [
      'all terms by one pod',
      [at('a', 'n1', labels('db')), at('b', 'n1', labels('web'))],
      pod('p', near(term('db'), term('web'))),
      [noAffinity, noAffinity, noAffinity, noAffinity],
    ],
    ['away from one', [at('a', 'n1', labels('db'))], pod('p', away(term('db'))), [noAnti, noAnti, 'fits', 'fits']],
    ['away on the same host only', [at('a', 'n1', labels('db'))], pod('p', away(term('db', hostKey))), [noAnti, 'fits', 'fits', 'fits']],
    ["an existing pod's anti-affinity", [at('a', 'n3', away(term('web')))], pod('p', labels('web')), ['fits', 'fits', noExisting, 'fits']],
    [
      'other namespaces are ignored',
      [at('a', 'n1', { ...labels('db'), metadata: { namespace: 'other' } })],
      pod('p', away(term('db'))),
      ['fits', 'fits', 'fits', 'fits'],
    ],
    [
      'a listed namespace counts',
      [at('a', 'n1', { ...labels('db'), metadata: { namespace: 'other' } })],
      pod('p', away(term('db', zoneKey, { namespaces: ['other'] }))),
      [noAnti, noAnti, 'fits', 'fits'],
    ],
    [
      'an empty namespace selector matches all',
      [at('a', 'n1', { ...labels('db'), metadata: { namespace: 'other' } })],
      pod('p', away(term('db', zoneKey, { namespaceSelector: {} }))),
      [noAnti, noAnti, 'fits', 'fits'],
    ],
    [
      'its own version only',
      [at('a', 'n1', { labels: { app: 'db', v: '1' } }), at('b', 'n3', { labels: { app: 'db', v: '2' } })],
      pod('p', { labels: { v: '2' }, ...away(term('db', zoneKey, { matchLabelKeys: ['v'] })) }),
      ['fits', 'fits', noAnti, 'fits'],
    ],
    [
      'other versions only',
      [at('a', 'n1', { labels: { app: 'db', v: '1' } }), at('b', 'n3', { labels: { app: 'db', v: '2' } })],
      pod('p', { labels: { v: '2' }, ...away(term('db', zoneKey, { mismatchLabelKeys: ['v'] })) }),
      [noAnti, noAnti, 'fits', 'fits'],
    ],
  ]
  for (const [what, pods, one, expected] of table)
    t.strictSame(
      Object.entries(harnessFor('InterPodAffinity', nodes, pods).filter(one)).sort(),
      [
        ['bare', expected[3]],
        ['n1', expected[0]],
        ['n2', expected[1]],
        ['n3', expected[2]],
      ],
      what,
    )

  t.end()
})

t.test('InterPodAffinity: scores and queueing hints', (t) => {
  const prefer = (kind: 'podAffinity' | 'podAntiAffinity', app: string, weight: number) => ({
    affinity: { [kind]: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight, podAffinityTerm: term(app) }] } },
  })
  const scores = (pods: Pod[], one: Pod) => harnessFor('InterPodAffinity', nodes.slice(0, 3), pods).score(one)
  t.strictSame(
    scores([at('a', 'n1', labels('db'))], pod('p', prefer('podAffinity', 'db', 5))),
    { n1: 100, n2: 100, n3: 0 },
    'preferred affinity',
  )
  t.strictSame(
    scores([at('a', 'n1', labels('db'))], pod('p', prefer('podAntiAffinity', 'db', 5))),
    { n1: 0, n2: 0, n3: 100 },
    'preferred anti-affinity',
  )
  t.strictSame(
    scores([at('a', 'n3', prefer('podAffinity', 'web', 5))], pod('p', labels('web'))),
    { n1: 0, n2: 0, n3: 100 },
    "an existing pod's preferred affinity",
  )
  t.strictSame(
    scores([at('a', 'n3', near(term('web')))], pod('p', labels('web'))),
    { n1: 0, n2: 0, n3: 100 },
    "an existing pod's required affinity",
  )
  t.equal(scores([at('a', 'n3')], pod('p')), undefined, 'Score is skipped without any terms')

  const { hint } = harnessFor('InterPodAffinity', nodes)
  const event = (action: 'Add' | 'Delete', one: Pod): ClusterEvent => ({
    type: 'AssignedPod',
    action,
    ...(action === 'Add' ? { pod: one } : { old: one }),
  })
  t.ok(hint(pod('p', near(term('db'))), event('Add', pod('a', labels('db')))))
  t.notOk(hint(pod('p', near(term('db'))), event('Add', pod('a', labels('web')))))
  t.ok(hint(pod('p', away(term('db'))), event('Delete', pod('a', labels('db')))))
  t.ok(hint(pod('p', labels('web')), event('Delete', pod('a', away(term('web'))))))
  t.notOk(hint(pod('p', away(term('db'))), event('Delete', pod('a', labels('web')))))
  t.end()
})

t.test('PodTopologySpread: hard constraints', (t) => {
  const zones = [node('n1', { zone: 'z1' }), node('n2', { zone: 'z1' }), node('n3', { zone: 'z2' }), node('bare')]
  const constraint = (more: Loose = {}) => ({
    maxSkew: 1,
    topologyKey: zoneKey,
    whenUnsatisfiable: 'DoNotSchedule',
    labelSelector: { matchLabels: { app: 'a' } },
    ...more,
  })
  const spread = (...constraints: Loose[]) => ({ labels: { app: 'a' }, topologySpreadConstraints: constraints })
  const [skewed, missing] = [
    "node(s) didn't match pod topology spread constraints",
    "node(s) didn't match pod topology spread constraints (missing required label)",
  ]
  const one = (name: string, on: string, more: Loose = {}) => at(name, on, { labels: { app: 'a' }, ...more })
  const table: [string, Pod[], Pod, string[], Node[]?][] = [
    ['none anywhere', [], pod('p', spread(constraint())), ['fits', 'fits', 'fits', missing]],
    ['one ahead', [one('a', 'n1')], pod('p', spread(constraint())), [skewed, skewed, 'fits', missing]],
    ['level again', [one('a', 'n1'), one('b', 'n3')], pod('p', spread(constraint())), ['fits', 'fits', 'fits', missing]],
    ['two allowed', [one('a', 'n1')], pod('p', spread(constraint({ maxSkew: 2 }))), ['fits', 'fits', 'fits', missing]],
    [
      'a pod that does not count itself',
      [one('a', 'n1')],
      pod('p', { ...spread(constraint()), labels: {} }),
      ['fits', 'fits', 'fits', missing],
    ],
    [
      'terminating pods do not count',
      [one('a', 'n1', { metadata: { deletionTimestamp: 'x' } })],
      pod('p', spread(constraint())),
      ['fits', 'fits', 'fits', missing],
    ],
    [
      'other namespaces do not count',
      [one('a', 'n1', { metadata: { namespace: 'other' } })],
      pod('p', spread(constraint())),
      ['fits', 'fits', 'fits', missing],
    ],
    [
      'fewer domains than minDomains',
      [one('a', 'n1'), one('b', 'n3')],
      pod('p', spread(constraint({ minDomains: 3 }))),
      [skewed, skewed, skewed, missing],
    ],
    [
      'as many domains as minDomains',
      [one('a', 'n1'), one('b', 'n3')],
      pod('p', spread(constraint({ minDomains: 2 }))),
      ['fits', 'fits', 'fits', missing],
    ],
    [
      'nodes that fail its node affinity do not count',
      [one('a', 'n1')],
      pod('p', { ...spread(constraint()), nodeSelector: { [zoneKey]: 'z1' } }),
      ['fits', 'fits', 'fits', missing],
    ],
    [
      'nodeAffinityPolicy Ignore counts them',
      [one('a', 'n1')],
      pod('p', { ...spread(constraint({ nodeAffinityPolicy: 'Ignore' })), nodeSelector: { [zoneKey]: 'z1' } }),
      [skewed, skewed, 'fits', missing],
    ],
    [
      'only its own version counts',
      [one('a', 'n1', { labels: { app: 'a', v: '1' } })],
      pod('p', { ...spread(constraint({ matchLabelKeys: ['v'] })), labels: { app: 'a', v: '2' } }),
      ['fits', 'fits', 'fits', missing],
    ],
    [
      'both constraints',
      [one('a', 'n1'), one('b', 'n3')],
      pod('p', spread(constraint(), constraint({ topologyKey: hostKey }))),
      [skewed, 'fits', skewed, missing],
    ],
  ]
  for (const [what, pods, incoming, expected] of table) {
    const found = harnessFor('PodTopologySpread', zones, pods).filter(incoming)
    t.strictSame([found.n1, found.n2, found.n3, found.bare], expected, what)
  }
  const tainted = [node('n1', { zone: 'z1' }), node('n2', { zone: 'z2', taints: [{ key: 'k', effect: 'NoSchedule' }] })]
  const resultWith = (nodeTaintsPolicy: string) =>
    harnessFor('PodTopologySpread', tainted, [one('a', 'n1')]).filter(pod('p', spread(constraint({ nodeTaintsPolicy })))).n1
  t.strictSame([resultWith('Ignore'), resultWith('Honor')], [skewed, 'fits'], 'nodeTaintsPolicy Honor excludes tainted nodes')
  t.end()
})

t.test('PodTopologySpread: soft constraints and defaults', (t) => {
  const nodes = [node('n1', { zone: 'z1' }), node('n2', { zone: 'z1' }), node('n3', { zone: 'z2' })]
  const existing = [
    at('a', 'n1', { labels: { app: 'a' } }),
    at('b', 'n1', { labels: { app: 'a' } }),
    at('c', 'n2', { labels: { app: 'a' } }),
  ]
  const soft = (topologyKey: string) =>
    pod('p', {
      labels: { app: 'a' },
      topologySpreadConstraints: [
        { maxSkew: 1, topologyKey, whenUnsatisfiable: 'ScheduleAnyway', labelSelector: { matchLabels: { app: 'a' } } },
      ],
    })
  t.strictSame(harnessFor('PodTopologySpread', nodes, existing).score(soft(hostKey)), { n1: 0, n3: 100, n2: 33 }, 'by host')
  t.strictSame(harnessFor('PodTopologySpread', nodes, existing).score(soft(zoneKey)), { n1: 0, n3: 100, n2: 0 }, 'by zone')
  t.equal(
    harnessFor('PodTopologySpread', [...nodes, node('bare')], existing).score(soft(zoneKey))?.bare,
    0,
    'a node without a zone scores 0',
  )
  t.equal(
    harnessFor('PodTopologySpread', nodes, existing).score(pod('p', { labels: { app: 'a' } })),
    undefined,
    'a pod without a Service or controller is not spread',
  )
  const service = { apiVersion: 'v1', kind: 'Service', metadata: { name: 's', namespace: 'default' }, spec: { selector: { app: 'a' } } }
  const byService = harnessFor('PodTopologySpread', nodes, existing, { services: () => [service] as never }).score(
    pod('p', { labels: { app: 'a' } }),
  )
  t.ok(
    byService && (byService.n3 ?? 0) > (byService.n2 ?? 0) && (byService.n2 ?? 0) > (byService.n1 ?? 0),
    "a Service's pods are spread by default",
  )
  const owned = pod('p', {
    labels: { app: 'a' },
    metadata: { ownerReferences: [{ apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'r', uid: 'u', controller: true }] },
  })
  const replicaSet = () => ({ spec: { selector: { matchLabels: { app: 'a' } } } }) as never
  t.ok(harnessFor('PodTopologySpread', nodes, existing, { replicaSet }).score(owned), "a ReplicaSet's pods are spread by default")
  t.end()
})
