/** What a short envtest suite waits for: a new server, five large CRDs, and tests that send one request at a time. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { writeLaunchers } from '../../src/cli/envtest/launchers.js'
import { probePorts } from '../../src/cluster/threads/drivers/port.js'
import { apiOf, until } from '../support/cluster.js'
import { configMap, deployment, service } from '../support/manifests.js'
import { apiServerFlags, peerDirectory, writeCredentials } from './peer.js'
import { reportBesidePeer } from './report.js'

const bench = 'envtest'
const rounds = 5
/** Upstream delays the creation of a custom resource during its CRD's first 5 s. */
const crdAgeMs = 6_000
const customKinds = ['Gadget', 'Gizmo', 'Module', 'Part', 'Widget']
const pluralOf = (kind) => `${kind.toLowerCase()}s`

/** Three levels make about 300 kB. */
function schemaOf(levels) {
  const description = 'x'.repeat(170)
  if (levels === 0) return { description, type: 'string' }
  return { description, type: 'object', properties: Object.fromEntries([...'abcdefghijk'].map((name) => [name, schemaOf(levels - 1)])) }
}

function crdOf(kind) {
  const openAPIV3Schema = { type: 'object', properties: { spec: schemaOf(3), status: schemaOf(1) } }
  const versions = [{ name: 'v1', served: true, storage: true, subresources: { status: {} }, schema: { openAPIV3Schema } }]
  const plural = pluralOf(kind)
  return {
    metadata: { name: `${plural}.example.com` },
    spec: { group: 'example.com', scope: 'Namespaced', names: { kind, plural }, versions },
  }
}

const metadata = { name: 'app' }
const dependents = [
  ...[configMap, service, deployment].map((make) => make('app')),
  { ...deployment('app'), kind: 'StatefulSet' },
  { apiVersion: 'v1', kind: 'Secret', metadata, stringData: { password: 'secret' } },
  { apiVersion: 'v1', kind: 'ServiceAccount', metadata },
  {
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'Role',
    metadata,
    rules: [{ apiGroups: [''], resources: ['pods'], verbs: ['list'] }],
  },
]

/** 25 requests, as an operator's first reconcile sends them. */
async function runTest(send, namespace) {
  const pathOf = ({ apiVersion, kind }) =>
    `/${apiVersion === 'v1' ? 'api' : 'apis'}/${apiVersion}/namespaces/${namespace}/${pluralOf(kind)}`
  const owner = { apiVersion: 'example.com/v1', kind: 'Widget', metadata, spec: { a: { b: { c: 'value' } } } }
  await send('POST', '/api/v1/namespaces', { metadata: { name: namespace } })
  await send('POST', pathOf(owner), owner)
  for (const object of dependents) {
    await send('POST', pathOf(object), object)
    const labelled = { ...object, metadata: { ...metadata, labels: { applied: 'true' } } }
    await send('PATCH', `${pathOf(object)}/app?fieldManager=bench&force=true`, labelled, 'application/apply-patch+yaml')
    await send('GET', `${pathOf(object)}/app`)
  }
  await send('PATCH', `${pathOf(owner)}/app/status`, { status: { a: 'done' } }, 'application/merge-patch+json')
  await send('DELETE', `${pathOf(owner)}/app`)
}

async function measure(etcd, apiServer) {
  // envtest turns off etcd's fsync, which older releases of etcd cannot do.
  const directory = mkdtempSync(join(existsSync('/dev/shm') ? '/dev/shm' : tmpdir(), 'bench-envtest-'))
  const path = (name) => join(directory, name)
  const { port, kubeconfig } = await writeCredentials(path)
  const [endpoint, peers] = (await probePorts('127.0.0.1', 0, 2)).map((one) => `127.0.0.1:${one}`)
  const api = apiOf(kubeconfig)
  const children = []
  const run = (program, flags) =>
    children.unshift(
      spawn(
        program,
        Object.entries(flags).map(([name, value]) => `--${name}=${value}`),
        { stdio: 'ignore' },
      ),
    )
  const send = async (method, url, body, type) => {
    const { status, text } = await api.request(method, url, body, type && { 'content-type': type })
    if (status >= 300) throw new Error(`Cannot ${method} ${url}: ${text}`)
    return true
  }
  const steps = {
    async start() {
      const url = `http://${endpoint}`
      run(etcd, {
        'data-dir': path('etcd'),
        'listen-client-urls': url,
        'advertise-client-urls': url,
        'listen-peer-urls': `http://${peers}`,
      })
      await until('etcd is healthy', async () => (await fetch(`${url}/health`)).ok)
      run(apiServer, apiServerFlags(path, port, [endpoint]))
      await until('the API server is healthy', () => send('GET', '/healthz'))
    },
    async 'five CRDs'() {
      for (const kind of customKinds) await send('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', crdOf(kind))
      for (const kind of customKinds) await until(`${kind} is served`, () => send('GET', `/apis/example.com/v1/${pluralOf(kind)}`))
    },
    'first test': () => runTest(send, 'first'),
    async 'next 30 tests'() {
      for (let i = 0; i < 30; i++) await runTest(send, `next-${i}`)
    },
  }
  const times = { total: 0 }
  try {
    for (const [name, step] of Object.entries(steps)) {
      if (name === 'first test') await pause(crdAgeMs)
      const began = performance.now()
      await step()
      times[name] = performance.now() - began
      times.total += times[name]
    }
    return times
  } finally {
    api.close()
    for (const child of children) if (child.kill()) await once(child, 'exit')
    rmSync(directory, { recursive: true })
  }
}

const launchers = await writeLaunchers({ controllers: false, nodes: 0 }, undefined)
const [ours, theirs] = [[], []]
for (let i = 0; i < rounds; i++) {
  ours.push(await measure(join(launchers, 'etcd'), join(launchers, 'kube-apiserver')))
  if (peerDirectory) theirs.push(await measure('etcd', join(peerDirectory, 'kube-apiserver')))
}
for (const what of Object.keys(ours[0])) reportBesidePeer({ bench, what }, ...[ours, theirs].map((all) => all.map((times) => times[what])))
