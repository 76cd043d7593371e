/** RBAC rule coverage, escalation prevention and role lookup (kubernetes.io/docs/reference/access-authn-authz/rbac). */
import t from 'tap'
import type { KubeObject } from '../../../src/kubernetes/api/meta/object.js'
import { ApiError, type GroupResource } from '../../../src/kubernetes/api/meta/status.js'
import type { PolicyRule } from '../../../src/kubernetes/apiserver/authz/authorizer.js'
import { uncovered } from '../../../src/kubernetes/apiserver/authz/coverage.js'
import { createEscalationCheck } from '../../../src/kubernetes/apiserver/authz/escalation.js'
import { createAuthorizer } from '../../../src/kubernetes/apiserver/authz/rbac.js'
import type { Lookup } from '../../../src/kubernetes/apiserver/watch-cache/lookup.js'

const rbac = 'rbac.authorization.k8s.io'
const bob = { kind: 'User', name: 'bob' }

const rule = (verb: string, resource: string, rest: Partial<PolicyRule> = {}): PolicyRule => ({
  verbs: [verb],
  apiGroups: [''],
  resources: [resource],
  ...rest,
})
const url = (path: string, verb = 'get'): PolicyRule => ({ verbs: [verb], nonResourceURLs: [path] })
const named = (...resourceNames: string[]) => rule('get', 'secrets', { resourceNames })
const getPods = rule('get', 'pods')
const getSecrets = rule('get', 'secrets')
const allResources = rule('*', '*', { apiGroups: ['*'] })

/** An id is `name` for a cluster-scoped object, or `namespace/name`. */
function rbacObject(kind: string, id: string, rest: object, metadata: object = {}): KubeObject {
  const [name = '', namespace] = id.split('/').reverse()
  return {
    apiVersion: `${rbac}/v1`,
    kind: namespace ? kind : `Cluster${kind}`,
    metadata: { name, ...(namespace ? { namespace } : {}), ...metadata },
    ...rest,
  }
}
const role = (id: string, rules: PolicyRule[], metadata = {}) => rbacObject('Role', id, { rules }, metadata)
const aggregate = (name: string, labels: string[], metadata = {}) =>
  rbacObject(
    'Role',
    name,
    { aggregationRule: { clusterRoleSelectors: labels.map((label) => ({ matchLabels: { [label]: 'true' } })) } },
    metadata,
  )
const binding = (id: string, kind: string, name: string, subject: object = bob) =>
  rbacObject('RoleBinding', id, { roleRef: { apiGroup: rbac, kind, name }, subjects: [subject] })
const bobHolds = (...rules: PolicyRule[]) => [role('held', rules), binding('held', 'ClusterRole', 'held')]
const pluralOf = ({ kind }: KubeObject) => `${kind.toLowerCase()}s`

function harness(objects: KubeObject[]) {
  const list = ({ resource }: GroupResource) => objects.filter((one) => pluralOf(one) === resource)
  const lookup = {
    list,
    get: (resource: GroupResource, namespace: string, name: string) =>
      list(resource).find(({ metadata }) => metadata.name === name && (metadata.namespace ?? '') === namespace),
    subscribe: () => ({ cancel() {} }),
  } as unknown as Lookup
  const authorizer = createAuthorizer(lookup)
  const check = createEscalationCheck(authorizer, lookup)
  /** Returns 'ok', or the status code and message with which bob's write is refused. */
  function write(object: KubeObject, { old = undefined as KubeObject | undefined, groups = [] as string[], group = rbac } = {}): string {
    const resource = { group, resource: pluralOf(object) }
    try {
      check({ user: { name: 'bob', groups }, resource, namespace: object.metadata.namespace ?? '', object, ...(old ? { old } : {}) })
      return 'ok'
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      return `${error.status.code} ${error.status.message}`
    }
  }
  const rulesOf = (name: string, namespace = '') => authorizer.rulesFor({ name, groups: [] }, namespace)
  return { write, rulesOf }
}

const notHeld = /^403 .* is attempting to grant RBAC permissions not currently held/

t.test('a rule covers only rules that grant no more than it does', async (t) => {
  const cases: [string, PolicyRule, PolicyRule, boolean][] = [
    ['another resource', getPods, getSecrets, false],
    ['another API group', getPods, rule('get', 'pods', { apiGroups: ['example.com'] }), false],
    ['all API groups', getPods, rule('get', 'pods', { apiGroups: ['*'] }), false],
    ['all resources', getPods, rule('get', '*'), false],
    ['all verbs', getPods, rule('*', 'pods'), false],
    ['a subresource by wildcards', allResources, rule('create', 'pods/exec'), true],
    ['a subresource by its resource', getPods, rule('get', 'pods/log'), false],
    ['a resource by its subresource', rule('get', 'pods/log'), getPods, false],
    ['a subresource by */subresource', rule('get', '*/scale'), rule('get', 'replicationcontrollers/scale'), true],
    ['another subresource by */subresource', rule('get', '*/scale'), rule('get', 'pods/log'), false],
    ['a resource by a suffix pattern', rule('get', '*s'), getPods, false],
    ['a name by all names', getSecrets, named('a'), true],
    ['a held name', named('a', 'b'), named('b'), true],
    ['another name', named('a'), named('b'), false],
    ['all names by one name', named('a'), getSecrets, false],
    ['an empty list of names by one name', named('a'), named(), false],
    ['a name by the literal name *', named('*'), named('a'), false],
    ['the same URL', url('/healthz'), url('/healthz'), true],
    ['another URL', url('/healthz'), url('/metrics'), false],
    ['another verb on a URL', url('/healthz'), url('/healthz', 'post'), false],
    ['a URL below an exact URL', url('/healthz'), url('/healthz/etcd'), false],
    ['a URL by a prefix', url('/healthz/*'), url('/healthz/etcd'), true],
    ['all URLs by a prefix', url('/healthz/*'), url('*'), false],
    ['a URL by all resources', allResources, url('/metrics'), false],
    ['a resource by all URLs', url('*', '*'), getPods, false],
  ]
  for (const [title, held, wanted, covered] of cases)
    t.equal(uncovered([held], [wanted]).length === 0, covered, `${covered ? 'covered' : 'not covered'}: ${title}`)
  t.strictSame(uncovered([named('a'), named('c')], [named('a', 'b', 'c')]), [named('b')], 'several rules cover a rule together')
})

t.test('a ClusterRole needs its permissions cluster-wide', async (t) => {
  const { write } = harness([...bobHolds(getPods), role('n/secrets', [getSecrets]), binding('n/secrets', 'Role', 'secrets')])
  t.equal(write(role('new', [getPods])), 'ok')
  t.equal(write(role('n/new', [getSecrets])), 'ok')
  t.match(write(role('other/new', [getSecrets])), notHeld)
  t.equal(
    write(role('new', [url('/metrics'), getPods, named('a')])),
    [
      `403 clusterroles.${rbac} "new" is forbidden: user "bob" (groups=[]) is attempting to grant RBAC permissions not currently held:`,
      '{APIGroups:[""], Resources:["secrets"], ResourceNames:["a"], Verbs:["get"]}',
      '{NonResourceURLs:["/metrics"], Verbs:["get"]}',
    ].join('\n'),
  )
  t.equal(write(role('new', [allResources]), { groups: ['system:masters'] }), 'ok', 'system:masters is exempt')
  t.equal(write(role('new', [allResources]), { group: 'example.com' }), 'ok', 'a custom resource with the same plural is not a role')
})

t.test('changed rules are checked in full, but an update of only finalizers passes', async (t) => {
  const { write } = harness(bobHolds(getPods))
  const old = role('r', [getSecrets])
  t.equal(write(role('r', [getSecrets]), { old }), 'ok')
  t.equal(write(role('r', [getSecrets], { finalizers: ['orphan'] }), { old }), 'ok')
  t.match(write(role('r', [getSecrets, getPods]), { old }), notHeld)
  t.match(write(role('r', [getSecrets]), { old: role('r', [getPods]) }), notHeld)
})

t.test('only a cluster administrator can set, change or remove an aggregationRule', async (t) => {
  const refused = `403 clusterroles.${rbac} "r" is forbidden: must have cluster-admin privileges to use the aggregationRule`
  const { write } = harness(bobHolds(getPods, url('*', '*')))
  const old = aggregate('r', ['a'])
  t.equal(write(old), refused)
  t.equal(write(old, { old: role('r', []) }), refused)
  t.equal(write(aggregate('r', ['b']), { old }), refused)
  t.equal(write(role('r', []), { old }), refused)
  t.equal(write(aggregate('r', ['a']), { old }), 'ok', 'an unchanged update')
  t.equal(harness(bobHolds(allResources, url('*', '*'))).write(old), 'ok')
})

t.test('only finalizers and owner references can be changed without holding the permissions', async (t) => {
  const powerful = role('powerful', [allResources])
  const bound = binding('bound', 'ClusterRole', 'powerful', { kind: 'User', name: 'alice' })
  const { write } = harness([powerful, bound, ...bobHolds(getPods)])
  const withMetadata = (old: KubeObject, metadata: object) => write({ ...old, metadata: { ...old.metadata, ...metadata } }, { old })
  for (const old of [powerful, bound]) {
    t.equal(withMetadata(old, { finalizers: ['orphan'], ownerReferences: [{ name: 'owner' }] }), 'ok', old.kind)
    t.match(withMetadata(old, { labels: { 'rbac.authorization.k8s.io/aggregate-to-view': 'true' } }), notHeld, old.kind)
    t.match(withMetadata(old, { annotations: { note: 'x' } }), notHeld, old.kind)
  }
  t.match(write({ ...bound, subjects: [bob] }, { old: bound }), notHeld, 'a new subject')
})

t.test('escalate and bind apply only to the kind and name that they are granted for', async (t) => {
  const roles = [role('r', [getSecrets]), role('n/r', [getSecrets]), role('other', [getSecrets]), role('n/other', [getSecrets])]
  const writerWith = (verb: string, resource: string) =>
    harness([...roles, ...bobHolds(rule(verb, resource, { apiGroups: [rbac], resourceNames: ['r'] }))]).write
  for (const [resource, kind, otherKind, prefix, otherPrefix] of [
    ['clusterroles', 'ClusterRole', 'Role', '', 'n/'],
    ['roles', 'Role', 'ClusterRole', 'n/', ''],
  ] as const) {
    const bind = writerWith('bind', resource)
    t.equal(bind(binding('n/b', kind, 'r')), 'ok', `bind ${resource}`)
    t.match(bind(binding('n/b', otherKind, 'r')), notHeld)
    t.match(bind(binding('n/b', kind, 'other')), notHeld)
    t.match(bind(role(`${prefix}r`, [getPods])), notHeld)
    const escalate = writerWith('escalate', resource)
    t.equal(escalate(role(`${prefix}r`, [getPods]), { old: role(`${prefix}r`, []) }), 'ok', `escalate ${resource}`)
    t.match(escalate(role(`${otherPrefix}r`, [getPods])), notHeld)
    t.match(escalate(role(`${prefix}other`, [getPods])), notHeld)
    t.match(escalate(binding('n/b', kind, 'r')), notHeld)
  }
})

t.test("a binding needs its role's permissions in the binding's scope", async (t) => {
  const { write } = harness([role('secrets', [getSecrets]), binding('n/held', 'ClusterRole', 'secrets'), role('m/local', [getSecrets])])
  t.equal(write(binding('n/b', 'ClusterRole', 'secrets')), 'ok')
  t.match(write(binding('m/b', 'Role', 'local')), notHeld)
  t.match(write(binding('b', 'ClusterRole', 'secrets')), `403 clusterrolebindings.${rbac} "b" is forbidden`)
  t.match(write(binding('n/b', 'Role', 'local')), /^404 roles?\.\S+ "local" not found$/)
  t.match(write(binding('n/b', 'ClusterRole', 'local')), /^404 clusterroles?\.\S+ "local" not found$/)
})

t.test('a RoleBinding grants the Role of its own namespace, in that namespace only', async (t) => {
  const { rulesOf } = harness([
    role('r', [allResources]),
    role('a/r', [getPods]),
    role('b/r', [getSecrets]),
    ...['a', 'b', 'c'].map((namespace) => binding(`${namespace}/bob`, 'Role', 'r')),
    binding('a/robot', 'Role', 'r', { kind: 'ServiceAccount', name: 'robot' }),
    binding('b/robot', 'Role', 'r', { kind: 'ServiceAccount', name: 'robot', namespace: 'c' }),
    binding('a/team', 'Role', 'r', { kind: 'Group', name: 'team' }),
  ])
  t.strictSame(
    ['a', 'b', 'c', 'd', ''].map((namespace) => rulesOf('bob', namespace)),
    [[getPods], [getSecrets], [], [], []],
  )
  t.strictSame(rulesOf('system:serviceaccount:a:robot', 'a'), [getPods], "a ServiceAccount's namespace defaults to the binding's")
  t.strictSame(rulesOf('system:serviceaccount:c:robot', 'b'), [getSecrets])
  t.strictSame(rulesOf('system:serviceaccount:b:robot', 'b'), [])
  t.strictSame(rulesOf('team', 'a'), [], 'a user is not the group of the same name')
})

t.test('an aggregated ClusterRole has the rules of the roles that match any selector, also in a cycle', async (t) => {
  const labelled = (label: string) => ({ labels: { [label]: 'true' } })
  const { rulesOf } = harness([
    role('pods', [getPods], labelled('a')),
    role('secrets', [getSecrets], labelled('b')),
    role('unselected', [allResources], labelled('c')),
    aggregate('first', ['a', 'to-first'], labelled('to-second')),
    aggregate('second', ['b', 'to-second'], labelled('to-first')),
    ...['first', 'second'].map((name) => binding(name, 'ClusterRole', name, { kind: 'User', name })),
  ])
  for (const name of ['first', 'second']) {
    const resources = new Set(rulesOf(name).flatMap((one) => one.resources))
    t.strictSame([...resources].sort(), ['pods', 'secrets'], name)
  }
})
