/** Tests that topology() turns the cluster's settings into the right configuration for each actor. */
import t from 'tap'
import { type ComponentSettings, resolveOptions, withComponents, withLoopbackShare } from '../../../src/cluster/config/options.js'
import { componentSettings } from '../../../src/cluster/config/settings.js'
import { probePorts } from '../../../src/cluster/threads/drivers/port.js'
import type { Pki } from '../../../src/cluster/threads/pki/pki.js'
import { nameServerOf } from '../../../src/cluster/threads/topology/name-server.js'
import { topology, urlsOf } from '../../../src/cluster/threads/topology/topology.js'
import type { ChildSpec, WorkerSpec } from '../../../src/kernel/supervision/child-spec.js'
import { replicaSettings, type StoreReplicaConfig } from '../../../src/store/config.js'

const pki: Pki = {
  caCertificate: '',
  caKey: '',
  serverCertificate: '',
  serverKey: '',
  adminCertificate: '',
  adminKey: '',
  serviceAccountKey: '',
}

const workers = (child: ChildSpec): WorkerSpec[] => (child.type === 'worker' ? [child] : child.children.flatMap(workers))

const replicas = (raftProfile: 'default' | 'fast'): StoreReplicaConfig[] =>
  workers(topology(resolveOptions({ raftProfile, runtime: 'sim' }), { directory: '/d', pki, port: 0, runtimeSocket: '' }))
    .filter(({ start }) => start.role === 'store-replica')
    .map(({ start }) => start.config as StoreReplicaConfig)

t.test('probePorts() returns distinct ports, and urlsOf() formats their URLs', async (t) => {
  const [free = 0, ...more] = await probePorts('127.0.0.1', 0, 4)
  t.equal(new Set([free, ...more]).size, 4)
  t.same(urlsOf('0.0.0.0', [6443, 6444]), ['https://127.0.0.1:6443', 'https://127.0.0.1:6444'])
  t.same(urlsOf('::1', [6443]), ['https://[::1]:6443'])
  t.same(await probePorts('127.0.0.1', free, 0), [])
})

t.test('every API server has its own port', async (t) => {
  const around = { directory: '/d', pki, port: 6443, morePorts: [6444, 6445], runtimeSocket: '' }
  const servers = workers(topology(resolveOptions({ apiServers: 3, runtime: 'sim' }), around)).filter(
    ({ start }) => start.role === 'apiserver',
  )
  t.match(
    servers.map(({ start }) => ({ name: start.name, config: start.config })),
    [
      { name: 'apiserver', config: { port: 6443 } },
      { name: 'apiserver-2', config: { port: 6444 } },
      { name: 'apiserver-3', config: { port: 6445 } },
    ],
  )
})

t.test('a cluster with a Pod network runs DNS and configures the API server and kubelets for it', async (t) => {
  const settings = withLoopbackShare(resolveOptions({ nodes: 2 }), 130)
  const at = nameServerOf(settings)
  t.same(at, { service: '127.3.0.10', ip: '127.130.0.10', port: 10_053 })
  const told = (isServed: boolean, components?: ComponentSettings) => {
    const nameServer = at && { ...at, isServed }
    const around = { directory: '/d', pki, port: 0, runtimeSocket: '', ...(nameServer ? { nameServer } : {}) }
    const all = workers(topology(components ? withComponents(settings, components) : settings, around))
    return Object.fromEntries(all.map(({ start }) => [start.name, start.config as Record<string, unknown>]))
  }
  const served = told(true)
  t.same(served['dns'], { ip: '127.130.0.10', port: 10_053, domain: 'cluster.local' })
  t.match(served['apiserver'], { nameServer: { ip: '127.130.0.10', port: 10_053 } })
  t.match(served['kubelet-node-2'], { clusterDns: '127.3.0.10', nameServer: '127.130.0.10:10053' })
  const unserved = told(false)['kubelet-node-1']
  t.notOk('clusterDns' in (unserved ?? {}), 'clusterDns is not set if the DNS port cannot be served')
  t.match(unserved, { nameServer: '127.130.0.10:10053' })
  const around = { read: () => '', simulated: false, controllers: [] }
  const own = told(true, componentSettings({ kubelet: { 'cluster-dns': '127.0.0.9', 'cluster-domain': 'my.zone' } }, around))
  t.match(own['kubelet-node-1'], { clusterDns: '127.0.0.9', nameServer: undefined })
  t.match(own['dns'], { domain: 'my.zone' })
  const off = withComponents(settings, componentSettings({ disable: ['dns'] }, around))
  for (const none of [off, resolveOptions({ nodes: 0 }), resolveOptions({ runtime: 'sim' })]) t.equal(nameServerOf(none), undefined)
})

t.test("raftProfile sets the replicas' tick interval", async (t) => {
  for (const [profile, tickMs] of [
    ['default', 50],
    ['fast', 10],
  ] as const) {
    const settings = replicas(profile).map(replicaSettings)
    t.equal(settings.length, 3)
    for (const found of settings) t.match(found, { tickMs, electionTicks: 10 }, profile)
  }
})
