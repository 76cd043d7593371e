/**
 * Unit tests of the API server's request pipeline, without sockets: path parsing, content negotiation, RBAC, impersonation and health
 * checks.
 */

import t from 'tap'
import { controllerAccounts } from '../../../src/cluster/threads/topology/controllers.js'
import type { KubeObject } from '../../../src/kubernetes/api/meta/object.js'
import { ApiError } from '../../../src/kubernetes/api/meta/status.js'
import { builtinRegistry } from '../../../src/kubernetes/api/registry.js'
import { createImpersonation } from '../../../src/kubernetes/apiserver/authn/impersonation.js'
import { userOfSender } from '../../../src/kubernetes/apiserver/authn/sender.js'
import { bootstrapPolicy } from '../../../src/kubernetes/apiserver/authz/bootstrap-policy.js'
import { uncovered } from '../../../src/kubernetes/apiserver/authz/coverage.js'
import { createEscalationCheck } from '../../../src/kubernetes/apiserver/authz/escalation.js'
import { forbiddenRequest } from '../../../src/kubernetes/apiserver/authz/forbidden.js'
import { createAuthorizer } from '../../../src/kubernetes/apiserver/authz/rbac.js'
import { compactRules, ruleAllows } from '../../../src/kubernetes/apiserver/authz/rules.js'
import { deadlineOf } from '../../../src/kubernetes/apiserver/pipeline/deadline.js'
import type { User } from '../../../src/kubernetes/apiserver/pipeline/request.js'
import { requestInfo, resolve } from '../../../src/kubernetes/apiserver/pipeline/router.js'
import { negotiate } from '../../../src/kubernetes/apiserver/response/negotiation.js'
import { serveHealth } from '../../../src/kubernetes/apiserver/routes/health.js'
import { serverChecks } from '../../../src/kubernetes/apiserver/routes/server-checks.js'
import type { Change, Lookup } from '../../../src/kubernetes/apiserver/watch-cache/lookup.js'
import { controllerNames } from '../../../src/kubernetes/controllers/catalog.js'

const registry = builtinRegistry()
const none = new URLSearchParams()
const rbac = 'rbac.authorization.k8s.io'

function statusOf(run: () => unknown): ApiError['status'] | undefined {
  try {
    run()
    return undefined
  } catch (error) {
    if (error instanceof ApiError) return error.status
    throw error
  }
}

t.test('requestInfo() parses the verb, resource and name from the path', async (t) => {
  const of = (method: string, url: string) => {
    const [path = '', query = ''] = url.split('?')
    const { type, verb, group, version, resource, subresource, namespace, name, rest } = requestInfo(
      method,
      path,
      new URLSearchParams(query),
    )
    return type === 'path' ? `${verb} ${path}` : [verb, `${group}/${version}`, resource, subresource, namespace, name, rest].join('|')
  }
  // The cases of upstream's requestinfo_test.go, and some more.
  const cases: [string, string, string][] = [
    ['GET', '/api/v1/namespaces', 'list|/v1|namespaces||||'],
    ['GET', '/api/v1/namespaces/other', 'get|/v1|namespaces||other|other|'],
    ['GET', '/api/v1/namespaces/other/pods', 'list|/v1|pods||other||'],
    ['GET', '/api/v1/namespaces/other/pods/foo', 'get|/v1|pods||other|foo|'],
    ['HEAD', '/api/v1/namespaces/other/pods/foo', 'get|/v1|pods||other|foo|'],
    ['GET', '/api/v1/pods', 'list|/v1|pods||||'],
    ['GET', '/api/v1/namespaces/other/pods/foo/proxy/a/b%20c/', 'get|/v1|pods|proxy|other|foo|a/b%20c/'],
    ['GET', '/api/v1/watch/pods', 'watch|/v1|pods||||'],
    ['GET', '/api/v1/pods?watch=true', 'watch|/v1|pods||||'],
    ['GET', '/api/v1/pods?watch=false', 'list|/v1|pods||||'],
    ['GET', '/api/v1/watch/namespaces/other/pods', 'watch|/v1|pods||other||'],
    ['GET', '/api/v1/namespaces/other/pods?watch=1&fieldSelector=metadata.name%3Dfoo', 'watch|/v1|pods||other|foo|'],
    ['GET', '/api/v1/namespaces/other/pods?fieldSelector=metadata.name!%3Dfoo', 'list|/v1|pods||other||'],
    ['DELETE', '/api/v1/namespaces/other/pods', 'deletecollection|/v1|pods||other||'],
    ['POST', '/apis/apps/v1/namespaces/other/deployments', 'create|apps/v1|deployments||other||'],
    ['PUT', '/apis/apps/v1/namespaces/other/deployments/x/scale', 'update|apps/v1|deployments|scale|other|x|'],
    ['PUT', '/api/v1/namespaces/foo/finalize', 'update|/v1|namespaces|finalize|foo|foo|'],
    ['PATCH', '/api/v1/namespaces/foo/status', 'patch|/v1|namespaces|status|foo|foo|'],
    ['OPTIONS', '/api/v1/pods', '|/v1|pods||||'],
    ['GET', '/', 'get /'],
    ['POST', '/apis/apps/v1', 'post /apis/apps/v1'],
    ['GET', '/healthz/ping', 'get /healthz/ping'],
  ]
  for (const [method, url, expected] of cases) t.equal(of(method, url), expected, `${method} ${url}`)
})

t.test('resolve() finds the kind, and rejects unknown paths and unsupported methods', async (t) => {
  const at = (method: string, path: string) => {
    const target = resolve(requestInfo(method, path, none), method, registry)
    if (!target) return 'nowhere'
    return target.type === 'path'
      ? 'path'
      : `${target.verb} ${target.kind.kind} ${target.namespace}/${target.name} ${target.subresource?.name ?? ''}`
  }
  t.equal(at('GET', '/api/v1/nodes/n'), 'get Node /n ')
  t.equal(at('GET', '/api/v1/namespaces/n'), 'get Namespace /n ')
  t.equal(at('PUT', '/api/v1/namespaces/n/finalize'), 'update Namespace /n finalize')
  t.equal(at('POST', '/api/v1/namespaces/x/pods/p/exec'), 'connect Pod x/p exec')
  t.equal(at('OPTIONS', '/api/v1/namespaces/x/services/p/proxy/'), 'connect Service x/p proxy')
  t.equal(at('GET', '/api/v1/watch/namespaces/x/pods/p'), 'watch Pod x/p ')
  for (const [method, path] of [
    ['GET', '/api/v1/nothings'],
    ['GET', '/api/v1/pods/p'],
    ['GET', '/api/v1/namespaces/x/nodes'],
    ['GET', '/api/v1/namespaces/x/pods/p/nothing'],
    ['GET', '/api/v1/namespaces/x/pods/p/status/more'],
  ] as const) {
    const status = statusOf(() => at(method, path))
    t.match(status, { code: 404, message: 'the server could not find the requested resource' }, path)
    t.strictSame(status.details, {}, path)
  }
  for (const [method, path] of [
    ['DELETE', '/api/v1/pods'],
    ['POST', '/api/v1/pods'],
    ['OPTIONS', '/api/v1/pods'],
    ['HEAD', '/api/v1/namespaces/x/pods'],
    ['PUT', '/api/v1/namespaces/x/pods'],
    ['POST', '/api/v1/namespaces/x/pods/p'],
    ['GET', '/api/v1/namespaces/x/pods/p/eviction'],
    ['DELETE', '/api/v1/namespaces/x/pods/p/exec'],
  ] as const)
    t.match(
      statusOf(() => at(method, path)),
      { code: 405, message: 'the server does not allow this method on the requested resource' },
      `${method} ${path}`,
    )
})

t.test('negotiate() picks the first Accept clause that can be served', async (t) => {
  const of = (accept: string, { pretty = null as string | null, agent = '', table = true, watch = false, builtIn = true } = {}) =>
    negotiate({ accept, 'user-agent': agent }, pretty, { table, watch, builtIn })
  const table = 'application/json;as=Table;v=v1;g=meta.k8s.io,application/json;as=Table;v=v1beta1;g=meta.k8s.io,application/json'
  t.strictSame(of(''), { format: 'json', pretty: false })
  t.strictSame(of('application/vnd.kubernetes.protobuf,application/json'), { format: 'protobuf', pretty: false })
  t.equal(
    of('application/vnd.kubernetes.protobuf,application/json', { builtIn: false }).format,
    'json',
    'custom resources have no protobuf',
  )
  t.equal(of('application/vnd.kubernetes.protobuf;stream=watch', { watch: true }).format, 'protobuf')
  t.strictSame(
    of(
      'application/vnd.kubernetes.protobuf;as=PartialObjectMetadata;g=meta.k8s.io;v=v1,application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1',
    ),
    {
      format: 'protobuf',
      transform: { as: 'PartialObjectMetadata', version: 'v1' },
      pretty: false,
    },
  )
  t.strictSame(of(table).transform, { as: 'Table', version: 'v1' })
  t.equal(of(table, { table: false }).transform, undefined, 'a kind without a table falls back to the plain clause')
  t.equal(of('application/json;q=0.1, application/yaml').format, 'yaml', 'the q value takes precedence over the order')
  t.equal(of('application/json; charset=utf-8').format, 'json')
  t.equal(of('application/json', { agent: 'curl/8' }).pretty, true)
  t.equal(of('application/json', { agent: 'curl/8', pretty: 'false' }).pretty, false)
  t.equal(of('application/json;pretty=1').pretty, true)
  t.match(
    statusOf(() => of('application/json;as=Table;v=v1;g=meta.k8s.io', { table: false })),
    { code: 406, reason: 'NotAcceptable' },
  )
  t.match(
    statusOf(() => of('application/json;as=Table;v=v9;g=meta.k8s.io')),
    { code: 406 },
  )
  t.match(
    statusOf(() => of('text/html')),
    { message: /^406: Not Acceptable\n\nAvailable representations: application\/json, application\/yaml, / },
  )
  t.match(
    statusOf(() => of('text/html', { builtIn: false })),
    { message: 'only the following media types are accepted: application/json, application/yaml, application/vnd.kubernetes.protobuf' },
  )
  t.match(
    statusOf(() => of('application/yaml', { watch: true })),
    { code: 406 },
    'YAML cannot frame a watch',
  )
})

t.test('deadlineOf() reads durations as Go does', async (t) => {
  const of = (timeout: string) => deadlineOf(new URLSearchParams({ timeout }), 60_000)
  t.same(['1m30s', '1.5s', '250ms', '1us', '2h', '0', '-5s', ''].map(of), [60_000, 1_500, 250, 0.001, 60_000, 60_000, 60_000, 60_000])
  const refusal = (timeout: string) => statusOf(() => of(timeout))?.message
  const prefix = 'invalid timeout specified in the request URL - time: '
  t.equal(refusal('abc'), `${prefix}invalid duration "abc"`)
  t.equal(refusal('5'), `${prefix}missing unit in duration "5"`)
  t.equal(refusal('1m5x'), `${prefix}unknown unit "x" in duration "1m5x"`)
})

t.test('ruleAllows() and uncovered()', async (t) => {
  const user = { name: 'u', groups: [] }
  const on = (resource: string, subresource = '', name = '', verb = 'get') => ({
    user,
    verb,
    resource: { group: 'apps', version: 'v1', resource, subresource, namespace: 'n', name },
  })
  const rule = (resources: string[], more = {}) => ({ verbs: ['get'], apiGroups: ['apps'], resources, ...more })
  t.ok(ruleAllows(rule(['deployments']), on('deployments')))
  t.notOk(ruleAllows(rule(['deployments']), on('deployments', 'scale')))
  t.ok(ruleAllows(rule(['*/scale']), on('deployments', 'scale')))
  t.notOk(ruleAllows(rule(['*/scale']), on('deployments')))
  t.ok(ruleAllows(rule(['*']), on('deployments', 'scale')))
  t.notOk(ruleAllows(rule(['deployments'], { resourceNames: ['a'] }), on('deployments')))
  t.ok(ruleAllows(rule(['deployments'], { resourceNames: ['a'] }), on('deployments', '', 'a')))
  t.notOk(ruleAllows(rule(['deployments'], { apiGroups: [''] }), on('deployments')))
  const paths = { verbs: ['get'], nonResourceURLs: ['/healthz', '/apis/*'] }
  t.ok(ruleAllows(paths, { user, verb: 'get', path: '/apis/x/y' }))
  t.notOk(ruleAllows(paths, { user, verb: 'get', path: '/healthz/ping' }))
  t.notOk(
    ruleAllows(rule(['*'], { verbs: ['*'] }), { user, verb: 'get', path: '/healthz' }),
    'a resource rule does not match non-resource URLs',
  )
  t.strictSame(uncovered([rule(['*'])], [rule(['a', 'b/c'])]), [])
  t.strictSame(
    uncovered([rule(['a'], { resourceNames: ['x'] })], [rule(['a'])]),
    [rule(['a'])],
    'a rule for one name does not cover all names',
  )
  t.strictSame(compactRules(uncovered([], [rule(['a'], { verbs: ['get', 'list'] })])), [rule(['a'], { verbs: ['get', 'list'] })])
})

/** A Lookup over these objects. put() adds an object and notifies the subscribers. */
function lookupOf(objects: KubeObject[]): Lookup & { put(object: KubeObject): void } {
  const plural = (kind: string) => `${kind.toLowerCase()}s`
  const listeners: ((change: Change) => void)[] = []
  return {
    get: ({ resource }, namespace, name) =>
      objects.find((o) => plural(o.kind) === resource && (o.metadata.namespace ?? '') === namespace && o.metadata.name === name),
    list: ({ resource }, namespace) =>
      objects.filter((o) => plural(o.kind) === resource && (namespace === undefined || o.metadata.namespace === namespace)),
    revision: 1,
    refresh: async () => {},
    subscribe(_resource, listener) {
      listeners.push(listener)
      return { cancel() {} }
    },
    put(object) {
      objects.push(object)
      for (const listener of listeners) listener({ type: 'ADDED', object })
    },
  }
}

const policyObjects = (): KubeObject[] => bootstrapPolicy() as unknown as KubeObject[]
const binding = (name: string, subject: object, role: string, namespace?: string): KubeObject => ({
  apiVersion: `${rbac}/v1`,
  kind: namespace ? 'RoleBinding' : 'ClusterRoleBinding',
  metadata: { name, ...(namespace ? { namespace } : {}) },
  subjects: [subject],
  roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: role },
})
const pods = (verb: string, namespace: string, more = {}) => ({
  verb,
  resource: { group: '', version: 'v1', resource: 'pods', subresource: '', namespace, name: '', ...more },
})

t.test('the authorizer decides by the roles bound to the user', async (t) => {
  const lookup = lookupOf(policyObjects())
  const authorizer = createAuthorizer(lookup)
  const bob: User = { name: 'bob', groups: ['system:authenticated'] }
  t.notOk(authorizer.authorize({ user: bob, ...pods('list', 'n') }).allowed)
  t.ok(authorizer.authorize({ user: bob, verb: 'get', path: '/apis' }).allowed, 'every authenticated user may use discovery')
  t.notOk(
    authorizer.authorize({ user: { name: 'system:anonymous', groups: ['system:unauthenticated'] }, verb: 'get', path: '/apis' }).allowed,
  )
  t.ok(authorizer.authorize({ user: { name: 'x', groups: ['system:masters'] }, verb: 'anything', path: '/x' }).allowed)

  lookup.put(binding('bobs', { kind: 'User', name: 'bob' }, 'view', 'n'))
  t.strictSame(
    authorizer.authorize({ user: bob, ...pods('list', 'n') }),
    { allowed: true, reason: 'RBAC: allowed by RoleBinding "bobs/n" of ClusterRole "view" to User "bob"' },
    'a new binding applies at once, and view includes its aggregated roles',
  )
  t.notOk(authorizer.authorize({ user: bob, ...pods('list', 'other') }).allowed)
  t.notOk(authorizer.authorize({ user: bob, ...pods('delete', 'n') }).allowed)

  lookup.put(binding('accounts', { kind: 'ServiceAccount', name: 'sa', namespace: 'a' }, 'admin'))
  const sa: User = { name: 'system:serviceaccount:a:sa', groups: [] }
  t.ok(authorizer.authorize({ user: sa, ...pods('delete', 'b') }).allowed, 'admin includes edit, which includes view')
  t.ok(authorizer.authorize({ user: sa, ...pods('get', 'b', { subresource: 'log' }) }).allowed)

  lookup.put(binding('broken', { kind: 'Group', name: 'g' }, 'missing'))
  const refused = authorizer.authorize({ user: { name: 'u', groups: ['g'] }, ...pods('get', 'n') })
  t.strictSame(refused, { allowed: false, reason: `RBAC: clusterrole.${rbac} "missing" not found` })
  t.ok(
    authorizer.authorize({ user: { name: 'system:node:n1', groups: ['system:nodes'] }, ...pods('create', 'n', { subresource: '' }) })
      .allowed,
    'a node has the permissions of system:node',
  )
})

t.test('every controller has a service account with bootstrap roles bound to it', async (t) => {
  const authorizer = createAuthorizer(lookupOf(policyObjects()))
  for (const name of controllerNames) {
    const user = userOfSender({ role: 'controller', name, incarnation: 1 }, controllerAccounts)
    const rules = authorizer.rulesFor(user, '').filter(({ resources }) => resources && !resources.some((one) => /^selfsubject/.test(one)))
    t.ok(rules.length > 0, `${name} is ${user.name}`)
  }
  t.match(userOfSender({ role: 'scheduler', name: 'scheduler', incarnation: 3 }, controllerAccounts), { name: 'system:kube-scheduler' })
})

t.test("Forbidden messages match upstream's", async (t) => {
  const user = { name: 'bob', groups: [] }
  t.equal(
    forbiddenRequest({ user, ...pods('get', 'n', { name: 'x', subresource: 'log' }) }, '').message,
    'pods "x" is forbidden: User "bob" cannot get resource "pods/log" in API group "" in the namespace "n"',
  )
  t.equal(
    forbiddenRequest({ user, ...pods('list', '') }, 'why').message,
    'pods is forbidden: User "bob" cannot list resource "pods" in API group "" at the cluster scope: why',
  )
  const { status } = forbiddenRequest({ user, verb: 'get', path: '/x' }, '')
  t.equal(status.message, 'forbidden: User "bob" cannot get path "/x"')
  t.strictSame(status.details, {})
})

t.test('users cannot grant permissions that they do not hold', async (t) => {
  const lookup = lookupOf([...policyObjects(), binding('bobs', { kind: 'User', name: 'bob' }, 'view', 'n')])
  const check = createEscalationCheck(createAuthorizer(lookup), lookup)
  const bob: User = { name: 'bob', groups: ['system:authenticated'] }
  const role = (rules: object[]): KubeObject => ({ apiVersion: `${rbac}/v1`, kind: 'Role', metadata: { name: 'r', namespace: 'n' }, rules })
  const write = (object: KubeObject, resource: string) => ({ user: bob, resource: { group: rbac, resource }, namespace: 'n', object })
  t.doesNotThrow(() => check(write(role([{ verbs: ['get'], apiGroups: [''], resources: ['pods'] }]), 'roles')))
  t.equal(
    statusOf(() => check(write(role([{ verbs: ['get', 'delete'], apiGroups: [''], resources: ['pods'] }]), 'roles')))?.message,
    `roles.${rbac} "r" is forbidden: user "bob" (groups=["system:authenticated"]) is attempting to grant RBAC permissions not currently held:\n{APIGroups:[""], Resources:["pods"], Verbs:["delete"]}`,
  )
  t.doesNotThrow(() => check(write(binding('x', { kind: 'User', name: 'eve' }, 'view', 'n'), 'rolebindings')))
  t.match(
    statusOf(() => check(write(binding('x', { kind: 'User', name: 'eve' }, 'edit', 'n'), 'rolebindings'))),
    { code: 403 },
  )
  t.match(
    statusOf(() => check(write(binding('x', { kind: 'User', name: 'eve' }, 'nothing', 'n'), 'rolebindings'))),
    { code: 404 },
  )
  t.doesNotThrow(() =>
    check({
      ...write(binding('x', { kind: 'User', name: 'eve' }, 'edit', 'n'), 'rolebindings'),
      user: { name: 'a', groups: ['system:masters'] },
    }),
  )
})

t.test('impersonation is authorized for each user and group name', async (t) => {
  const objects = policyObjects()
  const role: KubeObject = {
    apiVersion: `${rbac}/v1`,
    kind: 'ClusterRole',
    metadata: { name: 'imp' },
    rules: [
      { verbs: ['impersonate'], apiGroups: [''], resources: ['users'], resourceNames: ['eve'] },
      { verbs: ['impersonate'], apiGroups: [''], resources: ['groups'], resourceNames: ['dev'] },
    ],
  }
  const lookup = lookupOf([...objects, role, binding('b', { kind: 'User', name: 'bob' }, 'imp')])
  const { as } = impersonationBy(lookup)
  t.equal(as({}), undefined)
  const refusal = (headers: Record<string, string>) => statusOf(() => as(headers))
  t.match(refusal({ 'impersonate-user': 'root' }), {
    code: 403,
    message: 'pods is forbidden: User "bob" cannot impersonate-on:user-info:list resource "pods" in API group "" in the namespace "n"',
  })
  t.strictSame(as({ 'impersonate-user': 'eve', 'impersonate-group': 'dev' }), {
    user: { name: 'eve', groups: ['dev', 'system:authenticated'] },
  })
  t.match(
    refusal({ 'impersonate-user': 'root' }),
    {
      code: 403,
      message: 'users "root" is forbidden: User "bob" cannot impersonate resource "users" in API group "" at the cluster scope',
    },
    'the mode that last succeeded is tried first',
  )
  t.match(refusal({ 'impersonate-user': 'eve', 'impersonate-group': 'dev|ops' }), { code: 403, message: /^groups "ops" is forbidden/ })
  t.match(refusal({ 'impersonate-group': 'dev' }), {
    code: 400,
    message:
      'requested &user.DefaultInfo{Name:"", UID:"", Groups:[]string{"dev"}, Extra:map[string][]string(nil)} without impersonating a user name',
  })
  const admin: User = { name: 'admin', groups: ['system:masters'] }
  t.strictSame(as({ 'impersonate-user': 'system:serviceaccount:n:sa' }, admin)?.user.groups, [
    'system:serviceaccounts',
    'system:serviceaccounts:n',
    'system:authenticated',
  ])
  t.strictSame(as({ 'impersonate-user': 'system:node:a' }, admin)?.user.groups, ['system:nodes', 'system:authenticated'])
  t.strictSame(as({ 'impersonate-user': 'system:anonymous' }, admin)?.user.groups, ['system:unauthenticated'])
  t.strictSame(as({ 'impersonate-user': 'u', 'impersonate-extra-example.org%2fkey': 'v|w' }, admin)?.user.extra, {
    'example.org/key': ['v', 'w'],
  })
  const masters = as({ 'impersonate-user': 'u', 'impersonate-group': 'system:masters' }, admin)
  t.match(masters, { user: { groups: ['system:masters'] }, constraint: undefined }, 'only the legacy mode can impersonate system:masters')
})

t.test('impersonation can be limited to certain requests', async (t) => {
  const role: KubeObject = {
    apiVersion: `${rbac}/v1`,
    kind: 'ClusterRole',
    metadata: { name: 'imp' },
    rules: [
      { verbs: ['impersonate:associated-node'], apiGroups: ['authentication.k8s.io'], resources: ['nodes'] },
      { verbs: ['impersonate-on:associated-node:list'], apiGroups: [''], resources: ['pods'] },
    ],
  }
  const lookup = lookupOf([...policyObjects(), role, binding('b', { kind: 'User', name: 'system:serviceaccount:n:agent' }, 'imp')])
  const { as } = impersonationBy(lookup)
  const agent: User = {
    name: 'system:serviceaccount:n:agent',
    groups: [],
    extra: { 'authentication.kubernetes.io/node-name': ['here'] },
  }
  t.match(as({ 'impersonate-user': 'system:node:here' }, agent), {
    user: { name: 'system:node:here' },
    constraint: 'impersonate:associated-node',
  })
  t.match(
    statusOf(() => as({ 'impersonate-user': 'system:node:there' }, agent)),
    { code: 403, message: /cannot impersonate-on:arbitrary-node:list resource "pods"/ },
  )
  t.match(
    statusOf(() => as({ 'impersonate-user': 'system:node:here' }, agent, 'delete')),
    { code: 403, message: /cannot impersonate-on:associated-node:delete resource "pods"/ },
  )
})

function impersonationBy(lookup: Parameters<typeof createAuthorizer>[0]) {
  const impersonate = createImpersonation(createAuthorizer(lookup))
  const resource = { group: '', version: 'v1', resource: 'pods', subresource: '', namespace: 'n', name: '' }
  const as = (headers: Record<string, string>, user: User = { name: 'bob', groups: [] }, verb = 'list') =>
    impersonate({ headers, values: (name: string) => (headers[name] ?? '').split('|') }, () => ({ user, verb, resource }))
  return { as }
}

t.test("the health endpoints respond as upstream's do", async (t) => {
  const checks = [
    { name: 'ping', of: ['livez'], check: () => {} },
    {
      name: 'poststarthook/x',
      of: ['livez'],
      check: () => {
        throw new Error('bad')
      },
    },
  ] as const
  const at = async (url: string) => {
    const [path = '', query = ''] = url.split('?')
    const answer = await serveHealth(path, new URLSearchParams(query), checks)
    return answer?.type === 'bytes' ? [answer.code, new TextDecoder().decode(answer.body)] : []
  }
  t.strictSame(await at('/livez'), [500, '[+]ping ok\n[-]poststarthook/x failed: reason withheld\nlivez check failed\n'])
  t.strictSame(await at('/livez?exclude=poststarthook/x'), [200, 'ok'])
  t.strictSame(await at('/livez?verbose&exclude=poststarthook/x&exclude=y'), [
    200,
    '[+]ping ok\n[+]poststarthook/x excluded: ok\nwarn: some health checks cannot be excluded: no matches for "y"\nlivez check passed\n',
  ])
  t.strictSame(await at('/livez/ping'), [200, 'ok'])
  t.strictSame(await at('/livez/poststarthook/x'), [500, 'internal server error: bad\n'])
  t.strictSame([await at('/livez/nothing'), await at('/livez/')], [[], []])

  let now = 0
  const readiness = { isReady: false, checkOpen: () => {} }
  const own = serverChecks({ refresh: async () => {} }, readiness, { monotonic: () => now }, 1000)
  const codeAt = async (path: string) => ((await serveHealth(path, new URLSearchParams(), own)) as { code: number }).code
  t.same([await codeAt('/livez'), await codeAt('/readyz')], [200, 500], 'the server is live but not ready during the startup grace period')
  now = 1000
  t.equal(await codeAt('/livez'), 500)
})
