/** Authenticators other than client certificates: OIDC, the token webhook, the front proxy and legacy tokens. */
import { createPrivateKey, generateKeyPairSync, type KeyObject, randomBytes, X509Certificate } from 'node:crypto'
import { request as httpsRequest } from 'node:https'
import { exportJWK, SignJWT } from 'jose'
import t from 'tap'
import { issueCertificate } from '../../../src/base/pki/drivers/x509.js'
import { userOfClaims } from '../../../src/kubernetes/apiserver/authn/claims.js'
import { userOfFrontProxy } from '../../../src/kubernetes/apiserver/authn/front-proxy.js'
import type { FrontProxySettings, JwtAuthenticator } from '../../../src/kubernetes/apiserver/authn/protocol.js'
import type { Claims } from '../../../src/kubernetes/apiserver/ports/crypto.js'
import { until } from '../../support/cluster.js'
import { pki, serve } from '../../support/review-server.js'
import { createServerHarness, type ServerHarness } from '../../support/server-harness.js'

t.setTimeout(60_000)

async function whoAmI(harness: ServerHarness, token: string): Promise<{ status: number; user: unknown }> {
  const { status, json } = await harness.request('POST', '/apis/authentication.k8s.io/v1/selfsubjectreviews', {
    as: 'nobody',
    headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
    body: '{"apiVersion":"authentication.k8s.io/v1","kind":"SelfSubjectReview"}',
  })
  return { status, user: json?.status?.userInfo }
}

t.test("OIDC tokens are verified with the issuer's keys", async (t) => {
  const keys = [0, 1].map(() => generateKeyPairSync('rsa', { modulusLength: 2048 }))
  const published = [0]
  let jwksFetches = 0
  let issuer = ''
  issuer = await serve(t, ({ url }) => {
    if (url === '/.well-known/openid-configuration') return { issuer, jwks_uri: `${issuer}/keys` }
    if (url !== '/keys') return undefined
    jwksFetches++
    return jwks
  })
  const jwk = async (i: number) => ({ ...(await exportJWK(keys[i]?.publicKey as KeyObject)), kid: `k${i}`, alg: 'RS256', use: 'sig' })
  let jwks = { keys: await Promise.all(published.map(jwk)) }
  const oidc: JwtAuthenticator = {
    issuer: { url: issuer, audiences: ['kubernetes'], certificateAuthority: pki.caCertificate },
    claimMappings: { username: { claim: 'preferred', prefix: 'oidc:' }, groups: { claim: 'groups', prefix: 'g:' } },
    claimValidationRules: [{ claim: 'tenant', requiredValue: 'a' }],
    signingAlgorithms: ['RS256'],
  }
  const harness = await createServerHarness({ api: { jwtAuthenticators: [oidc] } })
  t.teardown(() => harness.close())
  const sign = (claims: Record<string, unknown>, key = 0, alg = 'RS256') => {
    const now = Math.floor(Date.now() / 1000)
    return new SignJWT({
      iss: issuer,
      aud: 'kubernetes',
      exp: now + 600,
      iat: now,
      preferred: 'jane',
      groups: ['dev'],
      tenant: 'a',
      ...claims,
    })
      .setProtectedHeader({ alg, kid: `k${key}` })
      .sign(keys[key]?.privateKey as KeyObject)
  }
  const known = await whoAmI(harness, await sign({}))
  t.match(known, { status: 201, user: { username: 'oidc:jane', groups: ['g:dev', 'system:authenticated'] } })
  t.equal((await whoAmI(harness, await sign({ aud: 'other' }))).status, 401, 'another audience')
  t.equal((await whoAmI(harness, await sign({ exp: 1 }))).status, 401, 'an expired token')
  t.equal((await whoAmI(harness, await sign({ tenant: 'b' }))).status, 401, 'a required claim with the wrong value')
  t.equal((await whoAmI(harness, await sign({ preferred: undefined }))).status, 401, 'no username claim')
  t.equal((await whoAmI(harness, await sign({}, 0, 'RS512'))).status, 401, 'an algorithm that is not allowed')
  const parts = (await sign({})).split('.')
  t.equal((await whoAmI(harness, `${parts[0]}.${parts[1]}.${randomBytes(256).toString('base64url')}`)).status, 401, 'a forged signature')
  const calls = jwksFetches
  jwks = { keys: [await jwk(0), await jwk(1)] }
  await new Promise((resolve) => setTimeout(resolve, 1_050))
  t.equal((await whoAmI(harness, await sign({}, 1))).status, 201, 'a key that the issuer has just added')
  t.equal(jwksFetches, calls + 1, 'the keys were fetched once more')
  const reviewed = await harness.request('POST', '/apis/authentication.k8s.io/v1/tokenreviews', {
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ apiVersion: 'authentication.k8s.io/v1', kind: 'TokenReview', spec: { token: await sign({}) } }),
  })
  t.match(reviewed.json.status, { authenticated: true, user: { username: 'oidc:jane' } }, 'TokenReview accepts the token too')
})

t.test('claim mappings produce the user', async (t) => {
  const settings: JwtAuthenticator = {
    issuer: { url: 'https://x', audiences: ['c'] },
    claimMappings: { username: { claim: 'email', prefix: '' }, groups: { claim: 'roles', prefix: '' } },
    signingAlgorithms: ['RS256'],
  }
  const of = (claims: Claims, more: Partial<JwtAuthenticator> = {}) =>
    userOfClaims({ ...settings, ...more })({ aud: ['c'], exp: 100, email: 'a@b', ...claims }, 50)
  t.same(of({}), { name: 'a@b', groups: [] })
  t.same(of({ roles: 'one' }), { name: 'a@b', groups: ['one'] })
  t.match(of({ roles: 7 }), /groups claim/)
  t.match(of({ email_verified: false }), /email not verified/)
  t.same(of({ email_verified: true }), { name: 'a@b', groups: [] })
  t.match(of({ email: '' }), /the claim is empty/)
  t.match(of({ exp: 50 }), /expired/)
  t.match(of({ nbf: 400 }), /not before/)
  t.match(of({ aud: 'd' }), /expected audience "c" got \["d"\]/)
  t.match(of({ aud: 'd' }, { issuer: { url: 'https://x', audiences: ['c', 'e'] } }), /expected audience in \["c" "e"\] got \["d"\]/)
  t.same(of({ aud: 'e', jti: 'j' }, { issuer: { url: 'https://x', audiences: ['c', 'e'] } }), {
    name: 'a@b',
    groups: [],
    extra: { 'authentication.kubernetes.io/credential-id': ['JTI=j'] },
  })
})

t.test('CEL expressions produce and validate the user', async (t) => {
  const issuer = { url: 'https://x', audiences: ['c'] }
  const of = (claims: Claims, given: Omit<JwtAuthenticator, 'issuer' | 'signingAlgorithms'>) =>
    userOfClaims({ ...given, issuer, signingAlgorithms: ['RS256'] })({ aud: 'c', exp: 100, sub: 'jane', ...claims }, 50)
  const username = { expression: "claims.sub + '@x'" }
  const groups = (expression: string) => ({ claimMappings: { username, groups: { expression } } })
  t.same(of({ roles: 'a,b' }, groups("claims.roles.split(',')")), { name: 'jane@x', groups: ['a', 'b'] })
  t.same(of({ roles: ['a', ''] }, groups('claims.roles')), { name: 'jane@x', groups: ['a'] }, 'empty strings are dropped')
  t.same(of({ roles: null }, groups('claims.roles')), { name: 'jane@x', groups: [] })
  t.match(of({ roles: [1] }, groups('claims.roles')), /expression must return a string or a list of strings/)
  t.match(
    of({}, groups('claims.roles')),
    "oidc: error evaluating group claim expression: expression 'claims.roles' resulted in error: no such key: roles",
  )
  t.match(of({ n: 1 }, { claimMappings: { username: { expression: 'claims.n' } } }), /username claim expression must return a string/)
  t.match(
    of({ sub: '' }, { claimMappings: { username: { expression: 'claims.sub' } } }),
    /empty username via CEL expression is not allowed/,
  )
  t.same(
    of(
      { oid: 'u7', 'example.org/team': { 'a-b': 'core' }, admin: true },
      {
        claimMappings: {
          username,
          uid: { claim: 'oid' },
          extra: [
            { key: 'example.org/team', valueExpression: 'claims.example__dot__org__slash__team.a__dash__b' },
            { key: 'example.org/admin', valueExpression: 'claims.?admin.orValue(false) ? "yes" : ""' },
            { key: 'example.org/none', valueExpression: '""' },
          ],
        },
      },
    ),
    { name: 'jane@x', uid: 'u7', groups: [], extra: { 'example.org/team': ['core'], 'example.org/admin': ['yes'] } },
  )
  const rule = { expression: 'claims.exp - claims.nbf <= 60', message: 'tokens must be short-lived' }
  const checked = { claimMappings: { username }, claimValidationRules: [rule] }
  t.match(of({ nbf: 45 }, checked), { name: 'jane@x' })
  t.match(
    of({ nbf: 5 }, checked),
    "oidc: error evaluating claim validation expression: validation expression 'claims.exp - claims.nbf <= 60' failed: tokens must be short-lived",
  )
  t.match(of({ n: 7 }, { ...checked, claimValidationRules: [{ expression: 'type(claims.n) == double' }] }), { name: 'jane@x' })
  const user = {
    expression: "!user.username.startsWith('system:') && !user.groups.exists(g, g.startsWith('system:'))",
    message: 'reserved',
  }
  const validated = { claimMappings: { username: { claim: 'sub', prefix: '' } }, userValidationRules: [user] }
  t.match(of({}, validated), { name: 'jane' })
  t.match(of({ sub: 'system:admin' }, validated), /error evaluating user info validation rule: validation expression .* failed: reserved/)
})

t.test('the token webhook authenticates bearer tokens', async (t) => {
  let calls = 0
  const url = await serve(t, (request, body) => {
    calls++
    const { spec } = JSON.parse(body) as { spec: { token: string; audiences: string[] } }
    t.equal(request.headers.authorization, 'Bearer its-own')
    const user = { username: 'hook', uid: '7', groups: ['h'], extra: { scopes: ['x'] } }
    if (spec.token === 'good') return { status: { authenticated: true, user, audiences: spec.audiences } }
    if (spec.token === 'elsewhere') return { status: { authenticated: true, user, audiences: ['other'] } }
    return { status: { authenticated: false } }
  })
  const harness = await createServerHarness({
    api: { tokenWebhook: { endpoint: { url, ca: pki.caCertificate, token: 'its-own' }, cacheMs: 60_000 } },
  })
  t.teardown(() => harness.close())
  t.match(await whoAmI(harness, 'good'), {
    status: 201,
    user: { username: 'hook', uid: '7', groups: ['h', 'system:authenticated'], extra: { scopes: ['x'] } },
  })
  t.equal((await whoAmI(harness, 'good')).status, 201)
  t.equal(calls, 1, 'a success is cached')
  t.equal((await whoAmI(harness, 'bad')).status, 401)
  t.equal((await whoAmI(harness, 'bad')).status, 401)
  t.equal(calls, 2, 'a rejection is cached too')
  t.equal((await whoAmI(harness, 'elsewhere')).status, 401, 'a token for another audience')
  harness.context.resets.state = { phase: 'running', resets: 1, checkpoints: 0 }
  await whoAmI(harness, 'good')
  t.equal(calls, 4, 'a reset empties the cache')
})

t.test('only an allowed front proxy can set the user by headers', async (t) => {
  const settings: FrontProxySettings = {
    ca: pki.caCertificate,
    allowedNames: ['proxy'],
    usernameHeaders: ['x-remote-user'],
    uidHeaders: ['x-remote-uid'],
    groupHeaders: ['x-remote-group'],
    extraHeaderPrefixes: ['x-remote-extra-'],
  }
  const harness = await createServerHarness({ api: { frontProxy: settings } })
  t.teardown(() => harness.close())
  const send = (pair: { cert: string; key: string }, headers: Record<string, string | string[]>) =>
    new Promise<{ status: number; name: string; groups: string[]; extra: unknown }>((resolve, reject) => {
      const request = httpsRequest(
        {
          host: '127.0.0.1',
          port: harness.port,
          method: 'POST',
          path: '/apis/authentication.k8s.io/v1/selfsubjectreviews',
          ca: harness.pki.caCertificate,
          agent: false,
          headers: { 'content-type': 'application/json', ...headers },
          ...pair,
        },
        (response) => {
          let text = ''
          response.on('data', (part: Buffer) => (text += part))
          response.on('end', () => {
            const { userInfo = {} } =
              (JSON.parse(text) as { status?: { userInfo?: { username: string; groups: string[]; extra: unknown } } }).status ?? {}
            const { username: name, groups, extra } = userInfo as { username: string; groups: string[]; extra: unknown }
            resolve({ status: response.statusCode ?? 0, name, groups, extra })
          })
        },
      )
      request.on('error', reject)
      request.end('{"apiVersion":"authentication.k8s.io/v1","kind":"SelfSubjectReview"}')
    })
  const headers = { 'x-remote-user': 'jane', 'x-remote-group': ['a', 'b'], 'x-remote-extra-acme.com%2fproject': 'p' }
  t.match(await send(clientOf('proxy'), headers), {
    status: 201,
    name: 'jane',
    groups: ['a', 'b', 'system:authenticated'],
    extra: { 'acme.com/project': ['p'] },
  })
  t.match(await send(clientOf('stranger'), headers), { status: 401 }, 'a proxy whose name is not allowed')
  t.match(await send(clientOf('proxy'), {}), { status: 401 }, "a proxy's certificate is not a user")
  const admin = { cert: harness.pki.adminCertificate, key: harness.pki.adminKey }
  t.match(await send(admin, headers), { status: 201, name: 'kubernetes-admin' }, 'headers from an ordinary client are ignored')
  const namesake = clientOf('proxy', harness.pki, 'troupe-front-ca')
  t.match(await send(namesake, headers), { status: 201, name: 'proxy' }, "even if the client has the proxy's name")
  const userFor = (certificate: Parameters<typeof userOfFrontProxy>[0]['certificate']) =>
    userOfFrontProxy({ certificate, headers: { 'x-remote-user': 'x' }, values: () => [] }, { ...settings, allowedNames: [] })
  t.match(
    userFor({ commonName: 'any', organizations: [], uids: [], fingerprint: '', expiresAt: 0, signedFor: 'both' }),
    { name: 'x' },
    'an empty allowedNames allows any name',
  )
  t.equal(userFor('untrusted'), undefined)
})

/** Issues a client certificate, by default from the front-proxy CA. */
function clientOf(commonName: string, authority = pki, name = 'troupe-elsewhere-ca'): { cert: string; key: string } {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const issuer = new X509Certificate(authority.caCertificate)
  const cert = issueCertificate({
    subject: { commonName },
    issuer: { commonName: name },
    publicKey,
    signingKey: createPrivateKey(authority.caKey),
    issuerPublicKey: issuer.publicKey,
    serialNumber: randomBytes(16),
    notBefore: new Date(Date.now() - 60_000),
    notAfter: new Date(Date.now() + 600_000),
    usage: 'client',
  })
  return { cert, key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString() }
}

t.test('a legacy service account token is valid while its Secret holds it', async (t) => {
  const harness = await createServerHarness()
  t.teardown(() => harness.close())
  const json = { 'content-type': 'application/json' }
  const account = await harness.request('GET', '/api/v1/namespaces/default/serviceaccounts/default')
  const { uid } = account.json.metadata
  const key = createPrivateKey(harness.pki.serviceAccountKey)
  const sign = (claims: Record<string, unknown> = {}) =>
    new SignJWT({
      iss: 'kubernetes/serviceaccount',
      sub: 'system:serviceaccount:default:default',
      'kubernetes.io/serviceaccount/namespace': 'default',
      'kubernetes.io/serviceaccount/secret.name': 'old',
      'kubernetes.io/serviceaccount/service-account.name': 'default',
      'kubernetes.io/serviceaccount/service-account.uid': uid,
      ...claims,
    })
      .setProtectedHeader({ alg: 'ES256' })
      .sign(key)
  const token = await sign()
  t.equal((await whoAmI(harness, token)).status, 401, 'no Secret holds it')
  const data = { token: Buffer.from(token).toString('base64') }
  const metadata = {
    name: 'old',
    annotations: { 'kubernetes.io/service-account.name': 'default', 'kubernetes.io/service-account.uid': uid },
  }
  const body = JSON.stringify({ metadata, type: 'kubernetes.io/service-account-token', data })
  t.equal((await harness.request('POST', '/api/v1/namespaces/default/secrets', { headers: json, body })).status, 201)
  t.match(await whoAmI(harness, token), { status: 201, user: { username: 'system:serviceaccount:default:default', uid } })
  t.equal((await whoAmI(harness, await sign())).status, 401, 'a token with the same claims but another signature is rejected')

  const secret = '/api/v1/namespaces/default/secrets/old'
  const bound = await harness.request('POST', '/api/v1/namespaces/default/serviceaccounts/default/token', {
    headers: json,
    body: JSON.stringify({ spec: { audiences: [], boundObjectRef: { kind: 'Secret', apiVersion: 'v1', name: 'old' } } }),
  })
  t.equal(bound.status, 201)
  const tokens = [token, bound.json.status.token as string]
  const label = async (labels: Record<string, string | null>) => {
    const headers = { 'content-type': 'application/merge-patch+json' }
    t.equal((await harness.request('PATCH', secret, { headers, body: JSON.stringify({ metadata: { labels } }) })).status, 200)
  }
  const used = 'kubernetes.io/legacy-token-last-used'
  for (const one of tokens) {
    await label({ [used]: '2020-01-01' })
    t.equal((await whoAmI(harness, one)).status, 201)
    const today = new Date().toISOString().slice(0, 10)
    await until('its use is written down', async () => (await harness.request('GET', secret)).json.metadata.labels[used] >= today)
  }
  await label({ 'kubernetes.io/legacy-token-invalid-since': '2026-01-01' })
  for (const one of tokens) t.equal((await whoAmI(harness, one)).status, 401, 'its Secret is marked as invalid')
  const review = { headers: json, body: JSON.stringify({ spec: { token } }) }
  t.match((await harness.request('POST', '/apis/authentication.k8s.io/v1/tokenreviews', review)).json.status, {
    error:
      /^the token in secret default\/old for service account default\/default has been marked invalid[.] Use tokens from the TokenRequest API/,
  })
  await label({ 'kubernetes.io/legacy-token-invalid-since': null })
  for (const one of tokens) t.equal((await whoAmI(harness, one)).status, 201, 'the token is valid again')
  const tracking = '/api/v1/namespaces/kube-system/configmaps/kube-apiserver-legacy-service-account-token-tracking'
  t.match((await harness.request('GET', tracking)).json.data, { since: /^\d{4}-\d\d-\d\d$/ })

  await harness.request('DELETE', secret)
  for (const one of tokens) t.equal((await whoAmI(harness, one)).status, 401, 'deleting the Secret invalidates the token')
})

t.test('disabled authenticators reject their credentials', async (t) => {
  const harness = await createServerHarness({ api: { bootstrapTokens: false, anonymous: false, formerIssuers: ['https://old'] } })
  t.teardown(() => harness.close())
  const data = Object.fromEntries(
    Object.entries({ 'token-id': 'abcdef', 'token-secret': '0123456789abcdef', 'usage-bootstrap-authentication': 'true' }).map(
      ([name, value]) => [name, Buffer.from(value).toString('base64')],
    ),
  )
  const body = JSON.stringify({ metadata: { name: 'bootstrap-token-abcdef' }, type: 'bootstrap.kubernetes.io/token', data })
  await harness.request('POST', '/api/v1/namespaces/kube-system/secrets', { headers: { 'content-type': 'application/json' }, body })
  t.equal((await whoAmI(harness, 'abcdef.0123456789abcdef')).status, 401, 'a bootstrap token')
  t.equal((await harness.request('GET', '/version', { as: 'nobody' })).status, 401, 'anonymous')
})
