/**
 * Nodes for upstream's control plane, as a peer of `sim` nodes. They do less than a kubelet, which favours upstream: a pod starts, and one
 * that does not restart also ends, with a single write and no Event.
 */
import { range } from './side.js'

const capacity = { cpu: '32', memory: '128Gi', pods: '110' }

function statusOf({ spec }, serial: number) {
  const now = new Date().toISOString().replace(/\.\d+/, '')
  const ends = spec.restartPolicy === 'Never'
  const podIP = `10.244.${serial >> 8}.${serial & 255}`
  const state = ends ? { terminated: { exitCode: 0, startedAt: now, finishedAt: now } } : { running: { startedAt: now } }
  return {
    ...{ phase: ends ? 'Succeeded' : 'Running', podIP, podIPs: [{ ip: podIP }] },
    conditions: [{ type: 'Ready', status: ends ? 'False' : 'True', lastTransitionTime: now }],
    containerStatuses: spec.containers.map(({ name, image }) => ({ name, image, imageID: '', ready: !ends, restartCount: 0, state })),
  }
}

/** The node lifecycle controller and the admission of TaintNodesByCondition must be off. Resolves with the function that stops them. */
export async function startStandInNodes({ connection, request, watch }, count: number): Promise<() => Promise<unknown>> {
  for (const i of range(count))
    await request('POST', '/api/v1/nodes', {
      metadata: { name: `node-${i + 1}` },
      status: { capacity, allocatable: capacity, conditions: [{ type: 'Ready', status: 'True' }] },
    })
  let started = 0
  const pending = new Set()
  // After a conflict, the pod's next event brings another attempt.
  const write = async (method: string, path: string, body: object) => {
    const sent = connection.send(method, path, body)
    pending.add(sent)
    const { status, body: text } = await sent
    pending.delete(sent)
    if (![200, 404, 409].includes(status)) throw new Error(`Cannot ${method} ${path}: ${text}`)
  }
  const endWatch = await watch('/api/v1/pods', (pod, type) => {
    const { name, namespace, deletionGracePeriodSeconds } = pod.metadata
    const path = `/api/v1/namespaces/${namespace}/pods/${name}`
    if (type === 'DELETED' || !pod.spec.nodeName) return
    if (deletionGracePeriodSeconds > 0) void write('DELETE', path, { gracePeriodSeconds: 0 })
    else if (pod.status.phase === 'Pending') void write('PUT', `${path}/status`, { ...pod, status: statusOf(pod, ++started) })
  })
  return () => {
    endWatch()
    return Promise.all(pending)
  }
}
