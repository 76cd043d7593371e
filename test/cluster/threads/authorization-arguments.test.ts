/** Tests --authorization-mode and --authorization-config: parsing, validation, and a cluster with a webhook authorizer. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { readArgumentFile } from '../../../src/cluster/config/drivers/argument-files.js'
import { componentSettings } from '../../../src/cluster/config/settings.js'
import { controllerNames } from '../../../src/kubernetes/controllers/catalog.js'
import type { ComponentArguments } from '../../../src/kubernetes/flags/catalog.js'
import { apiOf, startCluster } from '../../support/cluster.js'
import { pki, serve } from '../../support/review-server.js'

t.setTimeout(120_000)

const directory = mkdtempSync(join(tmpdir(), 'troupe-authorization-'))
t.teardown(() => rmSync(directory, { recursive: true, force: true }))
let files = 0
const file = (name: string, text: string): string => {
  const path = join(directory, `${++files}-${name}`)
  writeFileSync(path, text)
  return path
}
const read = (kubeApiServer: NonNullable<ComponentArguments['kubeApiServer']>) =>
  componentSettings({ kubeApiServer }, { read: readArgumentFile, simulated: true, controllers: controllerNames }).apiServer.authorizers

/** Writes a kubeconfig for the server at `url` and returns its path. */
function remote(url: string): string {
  const ca = Buffer.from(pki.caCertificate).toString('base64')
  return file(
    'hook.kubeconfig',
    JSON.stringify({
      'current-context': 'c',
      contexts: [{ name: 'c', context: { cluster: 'k' } }],
      clusters: [{ name: 'k', cluster: { server: url, 'certificate-authority-data': ca } }],
    }),
  )
}
const header = { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'AuthorizationConfiguration' }
const configuration = (authorizers: unknown): string => file('authorization.yaml', JSON.stringify({ ...header, authorizers }))
const hook = (more: object = {}) => ({
  timeout: '3s',
  subjectAccessReviewVersion: 'v1',
  failurePolicy: 'Deny',
  connectionInfo: { type: 'KubeConfigFile', kubeConfigFile: remote('https://x') },
  ...more,
})

t.test('the flags and the file are parsed into the same form of settings', async (t) => {
  t.equal(read({}), undefined)
  t.same(read({ 'authorization-mode': 'Node,RBAC' }), [{ type: 'Node' }, { type: 'RBAC' }])
  t.match(
    read({
      'authorization-mode': 'Node,Webhook,RBAC',
      'authorization-webhook-config-file': remote('https://x/authorize'),
      'authorization-webhook-cache-unauthorized-ttl': '5s',
    }),
    [
      { type: 'Node' },
      {
        type: 'Webhook',
        endpoint: { url: 'https://x/authorize' },
        version: 'v1beta1',
        authorizedMs: 300_000,
        unauthorizedMs: 5_000,
        onError: 'NoOpinion',
      },
      { type: 'RBAC' },
    ],
  )
  const conditions = { matchConditionSubjectAccessReviewVersion: 'v1', matchConditions: [{ expression: "request.user != 'a'" }] }
  t.match(
    read({
      'authorization-config': configuration([
        { type: 'Webhook', name: 'w', webhook: hook({ ...conditions, cacheAuthorizedRequests: false }) },
      ]),
    }),
    [
      {
        type: 'Webhook',
        name: 'w',
        timeoutMs: 3_000,
        authorizedMs: 0,
        unauthorizedMs: 30_000,
        onError: 'Deny',
        conditions: ["request.user != 'a'"],
      },
    ],
  )
})

t.test('invalid settings are rejected', async (t) => {
  const own = [
    { type: 'Node', name: 'n' },
    { type: 'RBAC', name: 'r' },
  ]
  const webhook = (more: object) => ({
    'authorization-config': configuration([...own, { type: 'Webhook', name: 'w', webhook: hook(more) }]),
  })
  const refused: [NonNullable<ComponentArguments['kubeApiServer']>, RegExp][] = [
    [{ 'authorization-mode': 'RBAC' }, /needs Node and RBAC, or AlwaysAllow, or a Webhook/],
    [{ 'authorization-mode': 'Node,RBAC,Node' }, /has mode Node twice/],
    [{ 'authorization-mode': 'Node,RBAC,Webhook' }, /has Webhook, which needs --authorization-webhook-config-file/],
    [{ 'authorization-webhook-version': 'v1' }, /needs Webhook in --authorization-mode/],
    [{ 'authorization-mode': 'ABAC' }, /it must be a list of values from Node, RBAC, Webhook/],
    [{ 'authorization-config': configuration(own), 'authorization-mode': 'Node,RBAC' }, /and --authorization-mode cannot be used together/],
    [{ 'authorization-config': configuration([]) }, /authorizers: at least one authorization mode must be defined/],
    [
      { 'authorization-config': configuration([...own, { type: 'RBAC', name: 'r' }]) },
      /authorizers\[2\]\.name: "r" must be non-empty and unique/,
    ],
    [{ 'authorization-config': configuration([{ type: 'RBAC', name: 'r', webhook: {} }]) }, /may only be defined when type=Webhook/],
    [webhook({ timeout: '31s' }), /authorizers\[2\]\.webhook\.timeout: it must be at most 30s/],
    [webhook({ failurePolicy: 'Fail' }), /failurePolicy: it is "Fail", it must be one of NoOpinion, Deny/],
    [webhook({ connectionInfo: { type: 'KubeConfigFile', kubeConfigFile: 'x' } }), /"x" must be an absolute path/],
    [
      webhook({ matchConditionSubjectAccessReviewVersion: 'v1', matchConditions: [{ expression: 'request.nobody == 1' }] }),
      /matchConditions\[0\]\.expression: compilation failed: .*undefined field 'nobody'/s,
    ],
  ]
  for (const [given, message] of refused) t.throws(() => read(given), { message }, String(message))
})

t.test('a webhook authorizes users', async (t) => {
  const users = new Set<string>()
  const url = await serve(t, (_request, body) => {
    const review = JSON.parse(body) as {
      readonly spec: { readonly user: string; readonly resourceAttributes?: { readonly resource: string } }
    }
    users.add(review.spec.user)
    return { ...review, status: { allowed: review.spec.resourceAttributes?.resource === 'configmaps' } }
  })
  const cluster = await startCluster(t, {
    nodes: 1,
    runtime: 'sim',
    kubeApiServer: {
      'token-auth-file': file('tokens', 'secret-token,jane,1\n'),
      'authorization-mode': ['Node', 'RBAC', 'Webhook'],
      'authorization-webhook-config-file': remote(url),
    },
  })
  const api = apiOf(cluster.kubeconfig)
  t.teardown(async () => api.close())
  const { cert: _, key: __, ...bare } = api.tls
  const jane = (resource: string) =>
    api.request('GET', `/api/v1/namespaces/default/${resource}`, undefined, { authorization: 'Bearer secret-token' }, bare)
  t.equal((await jane('configmaps')).status, 200)
  t.equal((await jane('secrets')).status, 403)
  t.same([...users], ['jane'], "RBAC authorizes the cluster's own users, so they never reach the webhook")
})
