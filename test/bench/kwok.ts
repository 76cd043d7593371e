/** kwok on upstream's control plane, as a peer of simulated nodes. `npm run bench -- --peer DIR --kwok FILE` names its binary. */
import { writeFileSync } from 'node:fs'
import { setTimeout as pause } from 'node:timers/promises'
import { accessOf, ask, connect } from './client.js'
import { startPeer } from './peer.js'

export const kwokBinary = process.env['TROUPE_BENCH_KWOK']

/** kwokctl's defaults, which are five times upstream's. With upstream's, heartbeats overload two cores at 1,000 nodes. */
const leaseSeconds = 200
const managerFlags = { 'node-monitor-period': '25s', 'node-monitor-grace-period': '200s' }

const writers = 16
const capacity = { cpu: '32', memory: '128Gi', pods: '110' }
const now = '{{ Now }}'
const conditions = (...types: string[]) => types.map((type) => ({ type, status: 'True', lastTransitionTime: now }))

/** kwok has no built-in stages. This one makes an object Running with a single write and no delay. */
const stage = (kind: string, status: object) => ({
  apiVersion: 'kwok.x-k8s.io/v1alpha1',
  kind: 'Stage',
  metadata: { name: kind.toLowerCase() },
  spec: {
    resourceRef: { apiGroup: 'v1', kind },
    selector: { matchExpressions: [{ key: '.status.phase', operator: 'NotIn', values: ['Running'] }] },
    next: { statusTemplate: JSON.stringify({ phase: 'Running', ...status }) },
  },
})

const stages = [
  stage('Node', { conditions: conditions('Ready') }),
  stage('Pod', {
    startTime: now,
    conditions: conditions('Initialized', 'ContainersReady', 'Ready'),
    containerStatuses: [{ name: 'pause', image: 'pause', ready: true, restartCount: 0, state: { running: { startedAt: now } } }],
  }),
]

/** Resolves when the nodes are Ready and untainted. There is one etcd member, as in a cluster made by kwokctl. */
export async function startKwok(nodes: number, timeoutMs: number) {
  const peer = await startPeer({ members: 1, managerFlags })
  const connections = Array.from({ length: writers }, () => connect(accessOf(peer.kubeconfig)))
  try {
    const config = `${peer.kubeconfigPath}.stages`
    writeFileSync(config, stages.map((one) => JSON.stringify(one)).join('\n---\n'))
    peer.run(kwokBinary, { kubeconfig: peer.kubeconfigPath, config, 'manage-all-nodes': true, 'node-lease-duration-seconds': leaseSeconds })
    const create = async (connection, first) => {
      for (let i = first; i < nodes; i += writers) {
        const metadata = { name: `node-${i}`, labels: { 'kubernetes.io/hostname': `node-${i}` } }
        await ask(connection, 'POST', '/api/v1/nodes', { metadata, status: { capacity, allocatable: capacity } })
      }
    }
    await Promise.all(connections.map(create))
    const deadline = performance.now() + timeoutMs
    while (JSON.parse(String(await ask(connections[0], 'GET', '/api/v1/nodes'))).items.some(({ spec }) => spec.taints)) {
      if (peer.hasFailed() || performance.now() > deadline) throw new Error(`kwok's nodes did not become ready:\n${peer.logTail()}`)
      await pause(500)
    }
    return peer
  } catch (error) {
    await peer.stop()
    throw error
  } finally {
    for (const connection of connections) connection.close()
  }
}
