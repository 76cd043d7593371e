/** Compares the responses about an undecryptable Secret, and to unsafe deletes, with those of upstream's kube-apiserver. */
import t from 'tap'
import { readEncryptionConfiguration } from '../../../src/cluster/config/encryption-configuration.js'
import { noOracle, Servers } from '../../oracle/servers.js'
import { createServerHarness } from '../../support/server-harness.js'
import { until } from '../../support/until.js'

const timeout = 300_000
t.setTimeout(timeout)
const gate = 'AllowUnsafeMalformedObjectDeletion'
const keys = `apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources: [{resources: [secrets], providers: [{aesgcm: {keys: [{name: k, secret: ${'A'.repeat(43)}=}]}}]}]`
const secrets = '/api/v1/namespaces/kube-system/secrets'
const [key, value] = ['/registry/secrets/kube-system/lost', 'k8s:enc:aesgcm:v1:lost:0123']
const unsafe = { ignoreStoreReadErrorWithClusterBreakingPotential: true }
const lost = { metadata: { name: 'lost' } }
const mayDelete = { 'impersonate-user': 'system:serviceaccount:kube-system:generic-garbage-collector' }
const requests = [
  ['GET', `${secrets}/lost`],
  ['GET', `${secrets}?limit=10`],
  ['PUT', `${secrets}/lost`, lost],
  ['POST', secrets, lost],
  ['DELETE', `${secrets}/lost`],
  ['DELETE', `${secrets}/lost`, unsafe, mayDelete],
  ['DELETE', `${secrets}/lost`, { ...unsafe, dryRun: ['All'], gracePeriodSeconds: 0, preconditions: {}, propagationPolicy: 'Orphan' }],
  ['DELETE', secrets, unsafe],
  ['DELETE', '/api/v1/namespaces/kube-system', unsafe],
  ['DELETE', '/apis/scheduling.k8s.io/v1/priorityclasses/system-node-critical', unsafe],
  [
    'POST',
    '/api/v1/namespaces/kube-system/pods/lost/eviction',
    { apiVersion: 'policy/v1', kind: 'Eviction', ...lost, deleteOptions: unsafe },
  ],
  ['DELETE', `${secrets}/lost?${new URLSearchParams(unsafe)}`],
  ['DELETE', `${secrets}/lost`, unsafe],
  ['GET', `${secrets}/lost`],
]

t.test('both servers respond alike', { skip: noOracle, timeout }, async (t) => {
  const servers = new Servers()
  t.teardown(() => servers.stop())
  const flags = { 'feature-gates': `${gate}=true,ComponentFlagz=true`, 'encryption-provider-config': servers.file('keys.yaml', keys) }
  const { upstream, version } = await servers.start(flags)
  const [, etcd] = /etcd-servers\W+(http:[\d/.:]+)/.exec((await upstream('GET', '/flagz', undefined, { accept: 'text/plain' })).text)
  await fetch(`${etcd}/v3/kv/put`, { method: 'POST', body: JSON.stringify({ key: btoa(key), value: btoa(value) }) })
  await until(
    "upstream's watch cache has given up",
    async () => (await upstream('GET', `${secrets}/lost?resourceVersion=0`)).status === 500,
  )
  // The harness gives access to its store.
  const troupe = await createServerHarness({
    api: { kubernetesVersion: version, gatesOn: [gate], encryption: readEncryptionConfiguration('keys.yaml', keys) },
  })
  t.teardown(() => troupe.close())
  await troupe.store.txn({ compare: [], success: [{ type: 'put', key, value: Buffer.from(value) }], failure: [] })
  for (const [method, path, body, headers] of requests) {
    const ours = await troupe.request(method, path, { body: JSON.stringify(body), headers })
    t.strictSame(ours.json, (await upstream(method, path, body, headers)).body, `${method} ${path}`)
  }
})
