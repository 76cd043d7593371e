/** Writes the statuses of nodes and pods. The same writes reach both control planes, so that only their controllers are compared. */
import { isDeepStrictEqual } from 'node:util'
import type { Loose } from '../../kubernetes/apiserver/golden/replay.js'
import { pathOf } from './kinds.js'
import type { Plane } from './plane.js'
import { comparable, sorted } from './snapshot.js'
import { type Space, unlessRefused } from './space.js'

export const hostLabel = 'kubernetes.io/hostname'
export const zoneLabel = 'topology.kubernetes.io/zone'
/** A pod with this image runs, but never becomes Ready. */
export const brokenImage = 'broken'

const timeOf = (ms: number): string => new Date(ms).toISOString().replace(/\.\d+/, '')
/** An exit long ago leaves no back-off to wait for. */
const longAgo = '2020-01-01T00:00:00Z'

/** Controllers rank pods by the binary logarithm of the nanoseconds for which they have been Ready. Each pod gets a rank of its own. */
const readyTimeOf = ({ plane }: Space, serial: number): string => timeOf(plane.epochMs - (1.2 * 2 ** (60 - (serial % 18))) / 1e6)
const serialOf = ({ status }: Loose): number => Number(status.podIP?.split('.')[3] ?? 0)

export const isActive = ({ status }: Loose): boolean => status.phase === 'Pending' || status.phase === 'Running'
const isReady = ({ status }: Loose): boolean => status.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True')

/** In an order that is the same on both sides, because they have just been found to agree. */
export const podsOf = (space: Space): Loose[] => sorted(space.all('Pod'), (pod) => comparable(space, pod))

export function nodeCondition(plane: Plane, type: string, status: string): object {
  const now = timeOf(plane.now())
  return { type, status, lastHeartbeatTime: now, lastTransitionTime: now }
}

export interface NodeSpec {
  readonly name: string
  readonly labels: Readonly<Record<string, string>>
  readonly capacity: Readonly<Record<string, string>>
}

export const sharedNode: NodeSpec = { name: 'shared', labels: {}, capacity: { cpu: '1000', memory: '1000Gi', pods: '10000' } }

export async function addNode(plane: Plane, { name, labels, capacity }: NodeSpec): Promise<void> {
  const status = { capacity, allocatable: capacity, conditions: [nodeCondition(plane, 'Ready', 'True')] }
  const annotations = { 'volumes.kubernetes.io/controller-managed-attach-detach': 'true' }
  await plane.request('POST', pathOf('Node'), { metadata: { name, annotations, labels: { [hostLabel]: name, ...labels } }, status })
  await plane.heartbeat(name)
  plane.liveNodes.add(name)
}

function writeStatus(space: Space, pod: Loose, phase: string, ready: boolean, state: object, restarts?: number): Promise<unknown> {
  const serial = serialOf(pod) || ++space.started
  const podIP = `10.244.0.${serial}`
  const conditions = [{ type: 'Ready', status: ready ? 'True' : 'False', lastTransitionTime: ready ? readyTimeOf(space, serial) : longAgo }]
  // Pods that are not Ready are ranked by their restarts, which count against the back-off limit of a Job.
  const restartCount = pod.spec.restartPolicy === 'Always' ? serial : (restarts ?? pod.status.containerStatuses?.[0].restartCount ?? 0)
  const containerStatuses = [{ name: 'c', image: pod.spec.containers[0].image, imageID: '', ready, restartCount, state }]
  const status = { phase, podIP, podIPs: [{ ip: podIP }], startTime: timeOf(Date.UTC(1980, 0, serial)), conditions, containerStatuses }
  return space.patch('Pod', `${pod.metadata.name}/status`, { status }, 'strategic-merge')
}

export const runPod = (space: Space, pod: Loose, ready: boolean, restarts?: number): Promise<unknown> =>
  writeStatus(space, pod, 'Running', ready, { running: {} }, restarts)

export const endPod = (space: Space, pod: Loose, exitCode: number): Promise<unknown> =>
  writeStatus(space, pod, exitCode === 0 ? 'Succeeded' : 'Failed', false, { terminated: { exitCode, finishedAt: longAgo } })

/** Divides the load among the Ready pods, and returns whether that changes their metrics. */
function measure(space: Space): boolean {
  const pods = space.load === undefined ? [] : space.all('Pod').filter((pod) => isReady(pod) && !pod.metadata.deletionTimestamp)
  const before = space.usage
  space.usage = Object.fromEntries(pods.map(({ metadata }) => [metadata.name, `${Math.floor(space.load / pods.length)}m`]))
  return !isDeepStrictEqual(before, space.usage)
}

/**
 * Updates the metrics, attaches one volume, or starts or stops one pod, and returns whether any of these was due. Two at once would race
 * with the controllers.
 */
export async function actAsKubelet(space: Space): Promise<boolean> {
  if (measure(space)) return true
  const [attachment] = sorted(space.all('VolumeAttachment'), ({ spec }) => spec).filter(({ status }) => !status.attached)
  if (attachment) {
    await space.patch('VolumeAttachment', `${attachment.metadata.name}/status`, { status: { attached: true } }).catch(unlessRefused)
    return true
  }
  const isDue = ({ metadata, status }: Loose): boolean =>
    metadata.deletionTimestamp ? metadata.deletionGracePeriodSeconds > 0 : status.phase === 'Pending'
  const pod = podsOf(space).find((one) => space.plane.liveNodes.has(one.spec.nodeName) && isDue(one))
  if (!pod) return false
  const { name, uid, deletionTimestamp } = pod.metadata
  if (!deletionTimestamp) await runPod(space, pod, pod.spec.containers[0].image !== brokenImage).catch(unlessRefused)
  else if (pod.spec.restartPolicy !== 'Always' && isActive(pod)) await endPod(space, pod, 143).catch(unlessRefused)
  else await space.delete('Pod', name, { gracePeriodSeconds: 0, preconditions: { uid } }).catch(unlessRefused)
  return true
}
