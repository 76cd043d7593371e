/**
 * A control plane serves creates, updates, lists and watches, and then binds 3,000 pods to 500 Node objects.
 * The benchmark then measures the wait for a new Deployment's first pod, the resident memory, and the deletion of the pods' namespace.
 * There are no kubelets, so the node lifecycle controller is off.
 */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as pause } from 'node:timers/promises'
import { createCluster } from '../../src/library/index.js'
import { until } from '../support/cluster.js'
import { accessOf, ask, connectAll } from './client.js'
import { connectHttp2 } from './client-http2.js'
import { peerDirectory, startPeer } from './peer.js'
import { report, reportBesidePeer, reportRatio } from './report.js'
import { casesFor, own, pathOf, prepare } from './requests.js'
import { usageOf } from './usage.js'

const bench = 'after-load'
const [nodes, pods, replicas, writers, watchers, requestsPerCase] = [500, 3_000, 500, 16, 16, 3_000]
/** Users act a moment after the cluster has fallen quiet. */
const idleMs = 1_000
/** Memory is measured after this pause. */
const restMs = 10_000
const timeoutMs = 300_000
const capacity = { cpu: '32', memory: '128Gi', pods: '110' }
const spec = {
  // No kubelet will confirm the end of a pod.
  terminationGracePeriodSeconds: 0,
  tolerations: [{ operator: 'Exists' }],
  containers: [{ name: 'main', image: 'pause', resources: { requests: { cpu: '100m', memory: '64Mi' } } }],
}
const labels = { app: 'first' }
const deployment = {
  metadata: { name: 'first' },
  spec: { replicas, selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
}
const namespacePath = '/api/v1/namespaces/many'
const podsPath = `${namespacePath}/pods`
const deploymentsPath = '/apis/apps/v1/namespaces/many/deployments'

async function measure(cluster) {
  await using _running = cluster
  const server = { access: accessOf(cluster.kubeconfig), label: '' }
  const [reader, ...connections] = await connectAll(server.access, writers + 1, connectHttp2)
  const repeat = (count: number, request) =>
    Promise.all(
      connections.map(async (connection, first) => {
        for (let i = first; i < count; i += writers) await request(connection, first, i)
      }),
    )
  const create = (path: string, count: number, fields: object) =>
    repeat(count, (connection, _, i) =>
      ask(connection, 'POST', path, { metadata: { name: `n-${i}`, labels: { app: 'other' } }, ...fields }),
    )
  const poll = (what: string, isDone) => until(what, () => pause(100).then(isDone), timeoutMs)
  const hasNone = (selector: string) => async () =>
    JSON.parse(String(await ask(reader, 'GET', `${podsPath}?limit=1&${selector}`))).items.length === 0
  const allBound = () => poll('all pods are bound', hasNone('fieldSelector=spec.nodeName%3D'))

  await prepare(server)
  for (let i = 0; i < watchers; i++) await connections[i].watch(`${pathOf(own('changed'))}?watch=1`, () => {})
  for (const { what, once: request } of casesFor(server))
    await repeat(what.startsWith('list') ? requestsPerCase / 10 : requestsPerCase, request)
  await ask(reader, 'POST', '/api/v1/namespaces', { metadata: { name: 'many' } })
  await create('/api/v1/nodes', nodes, { status: { capacity, allocatable: capacity } })
  await create(podsPath, pods, { spec })
  await allBound()

  const seen = Promise.withResolvers<number>()
  let events = 0
  await reader.watch(`${podsPath}?watch=1&resourceVersion=0&labelSelector=app%3Dfirst`, () => events++ || seen.resolve(performance.now()))
  await pause(idleMs)
  const sentAt = performance.now()
  await ask(reader, 'POST', deploymentsPath, deployment)
  const firstPodMs = (await seen.promise) - sentAt
  await poll(
    'all replicas exist',
    async () => JSON.parse(String(await ask(reader, 'GET', `${deploymentsPath}/first`))).status.replicas === replicas,
  )
  await allBound()
  await pause(restMs)
  const { residentMiB } = cluster.usage()

  await ask(reader, 'DELETE', `${deploymentsPath}/first`)
  await poll('the replicas are gone', hasNone('labelSelector=app%3Dfirst'))
  const deletedAt = performance.now()
  await ask(reader, 'DELETE', namespacePath)
  await poll('the namespace is gone', async () => (await reader.send('GET', namespacePath)).status === 404)
  const deletionMs = performance.now() - deletedAt
  for (const connection of [reader, ...connections]) connection.close()
  return { firstPodMs, residentMiB, deletionMs }
}

/** Troupe gets a process of its own, so that its memory does not include the clients'. */
async function startTroupe() {
  const child = fork(new URL(import.meta.url), ['serve'])
  const [kubeconfig] = await once(child, 'message', { signal: AbortSignal.timeout(timeoutMs) })
  const stop = async () => {
    child.disconnect()
    await once(child, 'exit')
  }
  return { kubeconfig, usage: () => usageOf([child.pid]), [Symbol.asyncDispose]: stop }
}

async function serve(): Promise<void> {
  await using cluster = await createCluster({ nodes: 0, runtime: 'sim', fsync: true, disable: ['node-lifecycle-controller'] })
  process.send(cluster.kubeconfig)
  await once(process, 'disconnect')
}

async function main(): Promise<void> {
  const ours = await measure(await startTroupe())
  const theirs = peerDirectory ? [await measure(await startPeer({ controllers: '*,-node-lifecycle-controller' }))] : []
  const times = { firstPodMs: 'first pod of a Deployment', deletionMs: `deletion of a namespace with ${pods} pods` }
  for (const [field, what] of Object.entries(times))
    reportBesidePeer(
      { bench, what },
      [ours[field]],
      theirs.map((one) => one[field]),
    )
  report({ bench, what: 'resident memory', unit: 'MiB' }, [ours.residentMiB])
  for (const { residentMiB } of theirs) {
    report({ bench, what: 'resident memory (upstream)', unit: 'MiB' }, [residentMiB])
    reportRatio(bench, "resident memory: Troupe's / upstream's", ours.residentMiB / residentMiB)
  }
}

await (process.argv[2] === 'serve' ? serve() : main())
