/**
 * What each joined node costs one control-plane host on etcd, in CPU time and memory: `node dist/test/bench/node-cost.js [NODES...]`.
 * The nodes are stand-ins without pods. They hold a worker's watches and send its periodic requests over HTTPS, as the administrator.
 * The control plane has its own process, which is measured through /proc.
 */
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { createSystemClock } from '../../src/base/platform/system-clock.js'
import { formatMicroTime } from '../../src/kubernetes/api/meta/time.js'
import { createClient } from '../../src/kubernetes/client/client.js'
import { createHttpTransport } from '../../src/kubernetes/client/drivers/http.js'
import { endpointSlices, endpoints, leases, nodes } from '../../src/kubernetes/client/resources.js'
import { apiOf, until } from '../support/cluster.js'
import { realEtcd } from '../support/real-etcd.js'
import { startTroupe } from '../support/troupe.js'
import { report } from './report.js'

const sizes = process.argv.length > 2 ? process.argv.slice(2).map(Number) : [100, 400]
const restSeconds = 30
const changes = 100
const inDefault = { namespace: 'default' }
const slicesPath = '/apis/discovery.k8s.io/v1/endpointslices?'
const nodesPath = '/api/v1/nodes?labelSelector=routed&'

/** The watches of a worker's kubelet, proxy and DNS. */
const watchesOf = (name) => [
  [`/api/v1/pods?fieldSelector=spec.nodeName=${name}&`, '/api/v1/services?'],
  [
    '/api/v1/services?',
    slicesPath,
    '/apis/networking.k8s.io/v1/networkpolicies?',
    `/api/v1/nodes?fieldSelector=metadata.name=${name}&`,
    nodesPath,
  ],
  ['/api/v1/services?', slicesPath, '/api/v1/namespaces?'],
]

const directory = mkdtempSync(join(tmpdir(), 'troupe-node-cost-'))
const kubeconfig = join(directory, 'admin.conf')
const etcd = await realEtcd()
const flags = ['--ephemeral', '--runtime', 'sim', '--nodes', '1', '--store', `etcd=http://${etcd.endpoint}`, '--kubeconfig', kubeconfig]
const plane = startTroupe(['up', ...flags, '--json'], { TROUPE_STATE_DIR: directory })
const cleanups = []
const events = { [slicesPath]: 0, [nodesPath]: 0 }
let failure: Error | undefined
const fail = (error) => (failure ??= error)

const proc = (file) => readFileSync(`/proc/${plane.child.pid}/${file}`, 'utf8')
const residentMiB = () => Number(/VmRSS:\s+(\d+)/.exec(proc('status'))[1]) / 1024
function cpuMs() {
  const [user, system] = proc('stat').split(') ')[1].split(' ').slice(11)
  return (Number(user) + Number(system)) * 10
}

function connect() {
  const { server, tls } = apiOf(readFileSync(kubeconfig, 'utf8'))
  const transport = createHttpTransport({ server, ca: tls.ca, cert: tls.cert, key: tls.key })
  cleanups.push(transport.close)
  return { transport, client: createClient({ transport, clock: createSystemClock(), userAgent: 'bench' }) }
}

/** Starts at a random phase, as nodes that joined at different times. */
function every(periodMs, request) {
  const run = () => {
    timer = setTimeout(run, periodMs)
    request().catch(fail)
  }
  let timer = setTimeout(run, Math.random() * periodMs)
  cleanups.push(() => clearTimeout(timer))
}

async function count(path, chunks) {
  for await (const chunk of chunks)
    for (let at = chunk.indexOf(10); at >= 0 && path in events; at = chunk.indexOf(10, at + 1)) events[path]++
}

async function addNode(name, { status }) {
  const actors = watchesOf(name).map((paths) => ({ paths, ...connect() }))
  const [{ client }] = actors
  const { metadata } = await client.create(nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name, labels: { routed: '' } }, status })
  let lease = await client.create(leases, {
    apiVersion: 'coordination.k8s.io/v1',
    kind: 'Lease',
    metadata: { name, namespace: 'kube-node-lease' },
  })
  every(10_000, async () => (lease = await client.update(leases, { ...lease, spec: { renewTime: formatMicroTime(Date.now()) } })))
  every(30_000, () => client.get(endpoints, 'kubernetes', inDefault))
  for (const { paths, transport } of actors) {
    every(5000, () => transport.request({ method: 'GET', path: '/readyz' }))
    for (const path of paths) {
      const { chunks } = await transport.open({ method: 'GET', path: `${path}watch=1&resourceVersion=${metadata.resourceVersion}` })
      count(path, chunks).then(() => fail(new Error(`The watch of ${path} ended`)), fail)
    }
  }
}

async function measure(client, size) {
  const print = (what, unit, value) => report({ bench: 'node-cost', what: `${size} nodes: ${what}`, unit }, [value])
  await pause(10_000)
  const before = cpuMs()
  await pause(restSeconds * 1000)
  const restPerMs = (cpuMs() - before) / restSeconds / 1000
  print('CPU time per second at rest', 'ms', restPerMs * 1000)
  print('resident memory', 'MiB', residentMiB())
  for (const [resource, name, path, watchers] of [
    [nodes, 'n0', nodesPath, size],
    [endpointSlices, 'kubernetes', slicesPath, 2 * size],
  ]) {
    const [startedAt, cpuBefore] = [performance.now(), cpuMs()]
    for (let i = 0; i < changes; i++) {
      const expected = events[path] + watchers
      await client.patch(resource, name, 'merge', { metadata: { annotations: { change: `${i}` } } }, resource.namespaced ? inDefault : {})
      await until('every node has the change', () => failure ?? events[path] >= expected, 20_000)
      if (failure) throw failure
    }
    print(`CPU time per ${resource.kind} change`, 'ms', (cpuMs() - cpuBefore - restPerMs * (performance.now() - startedAt)) / changes)
  }
}

try {
  await once(plane.child.stdout, 'data')
  const { client } = connect()
  const model = await client.get(nodes, 'node-1')
  let added = 0
  for (const size of sizes) {
    const addAll = async () => {
      while (added < size) await addNode(`n${added++}`, model)
    }
    await Promise.all(Array.from({ length: 8 }, addAll))
    await measure(client, size)
  }
} finally {
  for (const cleanup of cleanups) cleanup()
  plane.child.kill()
  await plane.exited
  await etcd.stop()
  rmSync(directory, { recursive: true, force: true })
}
