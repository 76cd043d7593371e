/** Time to create and bind 3,000 pods on 500 Node objects. There are no kubelets, so the node lifecycle controller is off. */
import { createCluster } from '../../src/library/index.js'
import { until } from '../support/cluster.js'
import { accessOf, ask, connect } from './client.js'
import { peerDirectory, startPeer } from './peer.js'
import { report, reportRatio } from './report.js'

const [nodes, pods, writers] = [500, 3_000, 16]
const what = `${pods} pods created and bound on ${nodes} nodes`
const capacity = { cpu: '32', memory: '128Gi', pods: '110' }
const podSpec = {
  tolerations: [{ operator: 'Exists' }],
  containers: [{ name: 'main', image: 'pause', resources: { requests: { cpu: '100m', memory: '64Mi' } } }],
}

async function measure(cluster, label: string): Promise<number> {
  const [reader, ...connections] = Array.from({ length: writers + 1 }, () => connect(accessOf(cluster.kubeconfig)))
  const create = (path: string, count: number, fields: object) =>
    Promise.all(
      connections.map(async (connection, first) => {
        for (let i = first; i < count; i += writers) await ask(connection, 'POST', path, { metadata: { name: `n-${i}` }, ...fields })
      }),
    )
  try {
    await create('/api/v1/nodes', nodes, { status: { capacity, allocatable: capacity } })
    const path = '/api/v1/namespaces/default/pods'
    const unbound = async () => JSON.parse(String(await ask(reader, 'GET', `${path}?limit=1&fieldSelector=spec.nodeName%3D`))).items
    const startedAt = performance.now()
    await create(path, pods, { spec: podSpec })
    await until('all pods are bound', async () => (await unbound()).length === 0)
    const ms = performance.now() - startedAt
    report({ bench: 'scheduling', what: what + label, unit: 'ms' }, [ms])
    return ms
  } finally {
    for (const connection of [reader, ...connections]) connection.close()
    await cluster.stop()
  }
}

const ours = await measure(await createCluster({ nodes: 0, runtime: 'sim', fsync: true, disable: ['node-lifecycle-controller'] }), '')
if (peerDirectory) {
  const theirs = await measure(await startPeer({ controllers: '*,-node-lifecycle-controller' }), ' (upstream)')
  reportRatio('scheduling', `${what}: upstream's time / Troupe's`, theirs / ours)
}
