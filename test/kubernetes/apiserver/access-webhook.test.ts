/** The authorization webhook in the authorizer chain, over real HTTPS. */
import t, { type Test } from 'tap'
import type { AccessWebhookSettings, AuthorizerSettings } from '../../../src/kubernetes/apiserver/authz/protocol.js'
import type { Loose } from '../../support/resource-harness.js'
import { pki, serve } from '../../support/review-server.js'
import { createServerHarness, type ServerHarness } from '../../support/server-harness.js'

t.setTimeout(60_000)

const own: readonly AuthorizerSettings[] = [{ type: 'Node' }, { type: 'RBAC' }]
const users = ['jane', 'joe'].map((name) => ({ token: name, user: { name, uid: `uid-${name}`, groups: ['dev'] } }))

interface ReviewStatus {
  readonly allowed?: boolean
  readonly denied?: boolean
  readonly reason?: string
}

interface Fixture {
  readonly harness: ServerHarness
  /** The specs of the reviews that the webhook received. */
  readonly specs: Loose[]
  /** Sends a request as `user`. Returns the status code, and the Status message or the body. */
  as(user: string, method: string, path: string, body?: object, headers?: Record<string, string>): Promise<readonly [number, string]>
}

async function start(
  t: Test,
  decide: (spec: Loose) => ReviewStatus | undefined,
  { order = 'last', ...settings }: Partial<AccessWebhookSettings> & { readonly order?: 'first' | 'last' } = {},
): Promise<Fixture> {
  const specs: Loose[] = []
  const url = await serve(t, (_request, body) => {
    const review = JSON.parse(body) as Loose
    specs.push(review.spec)
    const status = decide(review.spec)
    return status && { ...review, status }
  })
  const webhook: AccessWebhookSettings = {
    type: 'Webhook',
    name: 'hook',
    endpoint: { url, ca: pki.caCertificate },
    version: 'v1',
    timeoutMs: 5_000,
    authorizedMs: 60_000,
    unauthorizedMs: 60_000,
    onError: 'NoOpinion',
    conditions: [],
    ...settings,
  }
  const authorizers = order === 'first' ? [webhook, ...own] : [...own, webhook]
  const harness = await createServerHarness({ staticTokens: users, api: { authorizers } })
  t.teardown(() => harness.close())
  return {
    harness,
    specs,
    async as(user, method, path, body, headers = {}) {
      const { status, json, text } = await harness.request(method, path, {
        as: 'nobody',
        headers: { authorization: `Bearer ${user}`, ...(body ? { 'content-type': 'application/json' } : {}), ...headers },
        ...(body ? { body: JSON.stringify(body) } : {}),
      })
      return [status, (json?.message as string | undefined) ?? text]
    },
  }
}

const pods = '/api/v1/namespaces/default/pods'
const secrets = '/api/v1/namespaces/default/secrets'
const allowsPods = ({ resourceAttributes }: Loose): ReviewStatus =>
  resourceAttributes?.resource === 'pods' ? { allowed: true } : { allowed: false, reason: 'pods alone' }

t.test('the webhook is called if no earlier authorizer allows the request, and its response is cached', async (t) => {
  const { as, specs, harness } = await start(t, allowsPods)
  const list = `${pods}?fieldSelector=spec.nodeName%3Dn&labelSelector=app%20in%20(a,b),!old`
  t.match(await as('jane', 'GET', list), [200])
  t.same(specs, [
    {
      user: 'jane',
      uid: 'uid-jane',
      groups: ['dev', 'system:authenticated'],
      resourceAttributes: {
        namespace: 'default',
        verb: 'list',
        group: '',
        version: 'v1',
        resource: 'pods',
        subresource: '',
        name: '',
        fieldSelector: { requirements: [{ key: 'spec.nodeName', operator: 'In', values: ['n'] }] },
        labelSelector: {
          requirements: [
            { key: 'app', operator: 'In', values: ['a', 'b'] },
            { key: 'old', operator: 'DoesNotExist' },
          ],
        },
      },
    },
  ])
  t.match(await as('jane', 'GET', list), [200])
  t.equal(specs.length, 1, 'an identical review is served from the cache')
  const message = 'secrets is forbidden: User "jane" cannot list resource "secrets" in API group "" in the namespace "default": pods alone'
  t.same(await as('jane', 'GET', secrets), [403, message])
  const reviewCount = specs.length
  t.equal((await harness.request('GET', secrets)).status, 200)
  t.equal(specs.length, reviewCount, 'system:masters bypasses the webhook')
  t.match(await as('jane', 'GET', '/metrics'), [403])
  t.same(specs.at(-1)?.nonResourceAttributes, { path: '/metrics', verb: 'get' })
})

t.test('a denial stops the later authorizers', async (t) => {
  const grant = (harness: ServerHarness) =>
    harness.request('POST', '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', {
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({
        metadata: { name: 'jane' },
        roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'view' },
        subjects: [{ apiGroup: 'rbac.authorization.k8s.io', kind: 'User', name: 'jane' }],
      }),
    })
  const denies = (): ReviewStatus => ({ denied: true, reason: 'never' })
  for (const order of ['first', 'last'] as const) {
    const { as, harness } = await start(t, denies, { order })
    t.equal((await grant(harness)).status, 201)
    t.match(await as('jane', 'GET', pods), order === 'first' ? [403, /: never$/] : [200], order)
  }
})

t.test('impersonation, access reviews and CEL authorizer checks also use the webhook', async (t) => {
  const { as, specs, harness } = await start(t, ({ user, resourceAttributes, nonResourceAttributes }) => {
    if (nonResourceAttributes) return { allowed: false }
    if (resourceAttributes.verb?.startsWith('impersonate')) return { allowed: user === 'jane' && resourceAttributes.verb === 'impersonate' }
    return { allowed: resourceAttributes.resource !== 'secrets', reason: 'so be it' }
  })
  t.match(await as('jane', 'GET', pods, undefined, { 'impersonate-user': 'ann', 'impersonate-group': 'g' }), [200])
  t.same(
    specs.map(({ user, resourceAttributes: { verb, resource } }) => [user, verb, resource]),
    [
      ['jane', 'impersonate-on:user-info:list', 'pods'],
      ['jane', 'impersonate', 'users'],
      ['jane', 'impersonate', 'groups'],
      ['ann', 'list', 'pods'],
    ],
  )
  t.match(await as('joe', 'GET', pods, undefined, { 'impersonate-user': 'ann' }), [403])

  const review = async (kind: string, spec: object) =>
    (
      await harness.request('POST', `/apis/authorization.k8s.io/v1/${kind.toLowerCase()}s`, {
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ apiVersion: 'authorization.k8s.io/v1', kind, spec }),
      })
    ).json.status
  const resourceAttributes = { verb: 'get', resource: 'nodes', labelSelector: { requirements: [{ key: 'a', operator: 'Exists' }] } }
  t.same(await review('SubjectAccessReview', { user: 'ann', resourceAttributes }), { allowed: true, reason: 'so be it' })
  t.same(specs.at(-1)?.resourceAttributes.labelSelector, { requirements: [{ key: 'a', operator: 'Exists' }] })
  t.match(await review('SelfSubjectRulesReview', { namespace: 'default' }), {
    incomplete: true,
    evaluationError: 'webhook authorizer does not support user rule resolution',
  })

  const policy = async (kind: string, spec: object) =>
    t.match(
      await harness.request('POST', `/apis/admissionregistration.k8s.io/v1/${kind}`, {
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ metadata: { name: 'p' }, spec }),
      }),
      { status: 201 },
    )
  await policy('validatingadmissionpolicies', {
    matchConstraints: { resourceRules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['configmaps'] }] },
    validations: [{ expression: "authorizer.group('').resource(object.data.of).check('list').allowed()", message: 'not yours' }],
  })
  await policy('validatingadmissionpolicybindings', { policyName: 'p', validationActions: ['Deny'] })
  const make = (name: string, of: string) =>
    as('jane', 'POST', '/api/v1/namespaces/default/configmaps', { metadata: { name }, data: { of } })
  t.match(await make('a', 'pods'), [201])
  t.match(await make('b', 'secrets'), [422, /not yours/])
})

t.test('a failing webhook causes a 500 for requests that need it', async (t) => {
  const noResponse = (): undefined => undefined
  const { as, harness } = await start(t, noResponse)
  t.match(await as('jane', 'GET', pods), [
    500,
    /^Internal Server Error: "\/api\/v1\/namespaces\/default\/pods": Post "https:.*status 404\n$/,
  ])
  t.equal((await harness.request('GET', pods)).status, 200)
  t.match(await as('jane', 'GET', '/api'), [200], 'a request that RBAC allows does not need the webhook')
  const strict = await start(t, noResponse, { onError: 'Deny', order: 'first' })
  t.match(await strict.as('jane', 'GET', '/api'), [500])
})

t.test('match conditions skip the webhook', async (t) => {
  const conditions = ['has(request.resourceAttributes)', "request.resourceAttributes.namespace == 'default' && 'dev' in request.groups"]
  const { as, specs } = await start(t, () => ({ allowed: true }), { conditions })
  t.match(await as('jane', 'GET', pods), [200])
  t.match(await as('jane', 'GET', pods.replace('default', 'other')), [403])
  t.equal(specs.length, 1)
  t.match(await as('jane', 'GET', '/metrics'), [403], 'one false condition skips the webhook, even if another fails to evaluate')
})
