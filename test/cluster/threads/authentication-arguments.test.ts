/** Tests --authentication-config: validation with upstream's messages, and authentication on a running cluster. */
import { generateKeyPairSync } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { exportJWK, SignJWT } from 'jose'
import t from 'tap'
import { readArgumentFile } from '../../../src/cluster/config/drivers/argument-files.js'
import { componentSettings } from '../../../src/cluster/config/settings.js'
import { apiOf, startCluster } from '../../support/cluster.js'
import { pki, serve } from '../../support/review-server.js'

t.setTimeout(120_000)

const directory = mkdtempSync(join(tmpdir(), 'troupe-authentication-'))
t.teardown(() => rmSync(directory, { recursive: true, force: true }))

const header = { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'AuthenticationConfiguration' }
function file(configuration: object): string {
  const path = join(directory, 'authentication.yaml')
  writeFileSync(path, JSON.stringify({ ...header, ...configuration }))
  return path
}
const settings = (configuration: object, others: object = {}) =>
  componentSettings(
    { kubeApiServer: { 'authentication-config': file(configuration), ...others } },
    { read: readArgumentFile, simulated: true, controllers: [] },
  ).apiServer
const issuer = { url: 'https://idp.example', audiences: ['a'] }
const claimMappings = { username: { claim: 'sub', prefix: '' } }

t.test('a valid configuration is parsed', async (t) => {
  t.match(settings({ jwt: [{ issuer, claimMappings }], anonymous: { enabled: true, conditions: [{ path: '/livez' }] } }), {
    jwtAuthenticators: [{ issuer, claimMappings, signingAlgorithms: /^/ }],
    anonymous: ['/livez'],
  })
  t.equal(settings({ anonymous: { enabled: false } }).anonymous, false)
  t.equal(
    settings({ jwt: [] }, { 'anonymous-auth': false }).anonymous,
    false,
    '--anonymous-auth applies if the file has no anonymous field',
  )
})

t.test('an invalid configuration is rejected with a detailed message', async (t) => {
  const one = (more: object) => ({ jwt: [{ issuer, claimMappings, ...more }] })
  const wrong: [object, string][] = [
    [
      one({ issuer: {} }),
      'jwt[0].issuer.url: Required value, jwt[0].issuer.audiences: Required value: at least one jwt[0].issuer.audiences is required',
    ],
    [
      one({ issuer: { ...issuer, url: 'http://u:p@x?q#f' } }),
      'jwt[0].issuer.url: Invalid value: "http://u:p@x?q#f": URL scheme must be https, jwt[0].issuer.url: Invalid value: "http://u:p@x?q#f": URL must not contain a username or password, jwt[0].issuer.url: Invalid value: "http://u:p@x?q#f": URL must not contain a query, jwt[0].issuer.url: Invalid value: "http://u:p@x?q#f": URL must not contain a fragment',
    ],
    [
      one({ issuer: { ...issuer, url: 'https://kubernetes.default.svc.cluster.local' } }),
      'URL must not overlap with disallowed issuers: [https://kubernetes.default.svc.cluster.local]',
    ],
    [one({ issuer: { ...issuer, discoveryURL: `${issuer.url}/` } }), 'discoveryURL must be different from URL'],
    [
      one({ issuer: { ...issuer, audiences: ['a', 'b'] } }),
      'Invalid value: "": audienceMatchPolicy must be MatchAny for multiple audiences',
    ],
    [
      one({ issuer: { ...issuer, audiences: ['a', 'a'], audienceMatchPolicy: 'MatchAny' } }),
      'jwt[0].issuer.audiences[1]: Duplicate value: "a"',
    ],
    [
      one({ issuer: { ...issuer, certificateAuthority: 'x' } }),
      'certificateAuthority: Invalid value: "<omitted>": data does not contain any',
    ],
    [{ jwt: [one({}).jwt[0], one({}).jwt[0]] }, 'jwt[1].issuer.url: Duplicate value: "https://idp.example"'],
    [one({ claimMappings: {} }), 'jwt[0].claimMappings.username: Required value: claim or expression is required'],
    [one({ claimMappings: { username: { claim: 'sub' } } }), 'prefix is required when claim is set. It can be set to an empty string'],
    [
      one({ claimMappings: { username: { claim: 'a', expression: 'b' } } }),
      'username: Invalid value: "": claim and expression can\'t both be set',
    ],
    [
      one({ claimMappings: { username: { expression: 'claims.email' } } }),
      'claims.email_verified must be used in claimMappings.username.expression or claimMappings.extra[*].valueExpression or',
    ],
    [
      one({ claimMappings: { username: { expression: 'claim.sub' } } }),
      'username.expression: Invalid value: "claim.sub": compilation failed: ERROR: <input>:1:1: undeclared reference to \'claim\'',
    ],
    [
      one({ claimMappings: { ...claimMappings, extra: [{ key: 'a.k8s.io/b', valueExpression: '""' }] } }),
      'k8s.io, kubernetes.io and their subdomains are reserved',
    ],
    [
      one({ claimMappings: { ...claimMappings, extra: [{ key: 'Team', valueExpression: '""' }] } }),
      'must be a domain-prefixed path (such as \\"acme.io/foo\\")'.replaceAll('\\', ''),
    ],
    [one({ claimValidationRules: [{}] }), 'jwt[0].claimValidationRules[0]: Required value: claim or expression is required'],
    [one({ claimValidationRules: [{ expression: 'claims.sub' }] }), 'Invalid value: "claims.sub": must evaluate to bool'],
    [one({ userValidationRules: [{ expression: 'user.name == ""' }] }), "undefined field 'name'"],
    [{ anonymous: { enabled: false, conditions: [{ path: '/x' }] } }, 'enabled should be set to true when conditions are defined'],
    [one({ issuers: [] }), 'jwt[0]: unknown field "issuers"'],
  ]
  for (const [configuration, text] of wrong) {
    let message = ''
    try {
      settings(configuration)
    } catch (error) {
      message = (error as Error).message
    }
    t.ok(message.includes(text), `${text}\n  is in ${message}`)
  }
  const email = {
    username: { expression: 'claims.email' },
    extra: [{ key: 'x.y/v', valueExpression: 'string(claims.?email_verified.orValue(true))' }],
  }
  t.ok(settings(one({ claimMappings: email })), 'claims.email is allowed if email_verified is used too')
  t.throws(() => settings({}, { 'oidc-client-id': 'x' }), {
    message: /authentication-config file and oidc-\* flags are mutually exclusive/,
  })
  t.throws(() => settings({ anonymous: { enabled: true } }, { 'anonymous-auth': true }), {
    message: /--anonymous-auth flag cannot be set when anonymous field is configured in authentication configuration file/,
  })
})

t.test('a cluster authenticates users as configured', async (t) => {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-384' })
  const jwk = { ...(await exportJWK(publicKey)), kid: 'k', use: 'sig' }
  const urls = ['https://one.example', 'https://two.example'] as const
  const provider = await serve(t, ({ url }) => {
    if (url === '/keys') return { keys: [jwk] }
    return url === '/one' || url === '/two' ? { issuer: urls[url === '/one' ? 0 : 1], jwks_uri: `${provider}/keys` } : undefined
  })
  const issuerAt = (i: 0 | 1) => ({
    url: urls[i],
    discoveryURL: `${provider}/${i === 0 ? 'one' : 'two'}`,
    certificateAuthority: pki.caCertificate,
    audiences: ['a', 'b'],
    audienceMatchPolicy: 'MatchAny',
  })
  const configuration = file({
    jwt: [
      {
        issuer: issuerAt(0),
        claimValidationRules: [{ expression: 'claims.tenant == "t"', message: 'another tenant' }],
        claimMappings: {
          username: { expression: "'one:' + claims.sub" },
          groups: { expression: 'claims.?roles.orValue([])' },
          uid: { claim: 'oid' },
        },
        userValidationRules: [{ expression: "!user.groups.exists(group, group.startsWith('system:'))", message: 'reserved' }],
      },
      { issuer: issuerAt(1), claimMappings: { username: { claim: 'sub', prefix: 'two:' } } },
    ],
    anonymous: { enabled: true, conditions: [{ path: '/version' }] },
  })
  const cluster = await startCluster(t, {
    nodes: 0,
    disable: ['scheduler', 'controllers'],
    kubeApiServer: { 'authentication-config': configuration },
  })
  const api = apiOf(cluster.kubeconfig)
  t.teardown(async () => api.close())
  const { cert: _, key: __, ...bare } = api.tls
  const token = (i: 0 | 1, claims: object) =>
    new SignJWT({ sub: 'jane', aud: 'b', oid: '7', tenant: 't', ...claims })
      .setProtectedHeader({ alg: 'ES384', kid: 'k' })
      .setIssuer(urls[i])
      .setExpirationTime('5m')
      .sign(privateKey)
  const ask = async (i: 0 | 1, claims: object = {}) => {
    const review = { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' }
    const authorization = `Bearer ${await token(i, claims)}`
    const { status, body } = await api.request('POST', '/apis/authentication.k8s.io/v1/selfsubjectreviews', review, { authorization }, bare)
    return status === 201 ? body.status.userInfo : status
  }
  t.match(await ask(0, { roles: ['dev'] }), { username: 'one:jane', uid: '7', groups: ['dev', 'system:authenticated'] })
  t.match(await ask(1), { username: 'two:jane' }, 'a token from the second issuer is accepted')
  t.equal(await ask(0, { tenant: 'u' }), 401, 'a token that fails a claim validation rule is rejected')
  t.equal(await ask(0, { roles: ['system:masters'] }), 401, 'a token that fails a user validation rule is rejected')
  t.equal(await ask(1, { aud: 'c' }), 401, 'a token for another audience is rejected')
  const reviewed = await api.request('POST', '/apis/authentication.k8s.io/v1/tokenreviews', {
    apiVersion: 'authentication.k8s.io/v1',
    kind: 'TokenReview',
    spec: { token: await token(0, { tenant: 'u' }) },
  })
  t.match(reviewed.body.status.error, /validation expression 'claims.tenant == "t"' failed: another tenant/)
  t.equal((await api.request('GET', '/version?x=1', undefined, {}, bare)).status, 200, 'an anonymous request to a listed path is allowed')
  t.equal((await api.request('GET', '/livez', undefined, {}, bare)).status, 401, 'an anonymous request to another path is rejected')
})
