/**
 * Moves a live cluster forward by releasing pods and advancing its clock, and decides when the cluster is at rest and will not change
 * again.
 */
import type { Cluster } from '../../../src/library/index.js'
import type { Manifest } from './draft.js'

export const patiently = { timeoutMs: 600_000 }

/**
 * The cluster is at rest after this much virtual time without a change. It is longer than the default progress deadline, and than two of
 * the kubelet's longest back-offs.
 */
const restMs = 12 * 60_000
const jumpMs = { min: 5_000, max: 120_000 }
const virtualMsMax = 6 * 3_600_000

const admission = { apiVersion: 'admissionregistration.k8s.io/v1', metadata: { name: 'hold-pods' } }
const addGate = '[JSONPatch{op: "add", path: "/spec/schedulingGates", value: [{"name": "example.com/oracle"}]}]'

/**
 * Holds each new pod until Helm waits. A simulated pod starts so fast that it would otherwise race with Helm's next writes, such as
 * the deletion of its Secret.
 */
export const holdPods = [
  {
    ...admission,
    kind: 'MutatingAdmissionPolicy',
    spec: {
      reinvocationPolicy: 'Never',
      matchConstraints: { resourceRules: [{ apiGroups: [''], apiVersions: ['v1'], resources: ['pods'], operations: ['CREATE'] }] },
      mutations: [{ patchType: 'JSONPatch', jsonPatch: { expression: addGate } }],
    },
  },
  { ...admission, kind: 'MutatingAdmissionPolicyBinding', spec: { policyName: admission.metadata.name } },
]

const has = ({ status }: Manifest, type: string) => status.conditions?.some((each) => each.type === type && each.status === 'True')
const allEqual = (wanted: number, ...counts: number[]) => counts.every((count = 0) => count === wanted)
const mustUpdate = ({ updateStrategy }: Manifest, size: number) =>
  updateStrategy.type === 'OnDelete' ? 0 : size - (updateStrategy.rollingUpdate?.partition ?? 0)

const isDone: Record<string, (object: Manifest) => boolean> = {
  deployments: ({ spec, status }) => allEqual(spec.replicas, status.replicas, status.updatedReplicas, status.availableReplicas),
  statefulsets: ({ spec, status }) =>
    allEqual(spec.replicas, status.replicas, status.availableReplicas) && (status.updatedReplicas ?? 0) >= mustUpdate(spec, spec.replicas),
  daemonsets: ({ spec, status: { desiredNumberScheduled: size, numberAvailable, updatedNumberScheduled = 0 } }) =>
    allEqual(size, numberAvailable) && updatedNumberScheduled >= mustUpdate(spec, size),
  jobs: (job) => has(job, 'Complete'),
  pods: (pod) => has(pod, 'Ready') || ['Succeeded', 'Failed'].includes(pod.status.phase),
  persistentvolumeclaims: ({ status }) => status.phase === 'Bound',
}

async function observe(cluster: Cluster) {
  await cluster.settled(patiently)
  const lists = Object.keys(isDone).map(async (type) => {
    const objects = await cluster.client.list<Manifest>(type, { allNamespaces: true, ...patiently })
    return objects.map((object) => {
      const { name, namespace, uid, generation, deletionTimestamp } = object.metadata
      const started = object.status.initContainerStatuses?.filter(({ ready }) => ready).length
      const isPending = Boolean(deletionTimestamp) || !isDone[type](object)
      const isHeld = object.spec.schedulingGates?.length > 0
      return { ref: `${type}/${name}`, namespace, isPending, isHeld, version: [uid, generation, object.status.phase, started] }
    })
  })
  return (await Promise.all(lists)).flat()
}

export class Progress {
  /** The workloads, pods and claims that were not ready at the last step. */
  pending: string[] = []
  readonly #cluster: Cluster
  #state = ''
  #unchangedMs = 0
  #totalMs = 0

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  /** Releases held pods, or else advances the clock, if `mayAct` allows it. Resolves with true once neither can change anything. */
  async step(mayAct = () => true): Promise<boolean> {
    const objects = await observe(this.#cluster)
    const state = JSON.stringify(objects)
    const hasChanged = state !== this.#state
    if (hasChanged) [this.#state, this.#unchangedMs] = [state, 0]
    this.pending = objects.filter(({ isPending }) => isPending).map(({ ref }) => ref)
    if (this.pending.length === 0 || this.#unchangedMs >= restMs) return !hasChanged
    if (!mayAct()) return false
    const held = objects.filter(({ isHeld }) => isHeld)
    for (const { ref, namespace } of held) await this.#release(ref, namespace)
    if (held.length === 0) await this.#jump()
    return false
  }

  /**
   * Removes the pod's scheduling gate. If its ServiceAccount is gone, the pod was admitted only because it won a race with Helm. It is then
   * deleted, so that its controller has to create it again.
   */
  async #release(ref: string, namespace: string): Promise<void> {
    const { client } = this.#cluster
    const options = { namespace, ...patiently }
    try {
      const { spec } = await client.get<Manifest>(ref, options)
      const accounts = await client.list('serviceaccounts', { ...options, fieldSelector: `metadata.name=${spec.serviceAccountName}` })
      if (accounts.length === 0) await client.delete(ref, options)
      else await client.patch(ref, { spec: { schedulingGates: null } }, options)
    } catch (error) {
      if (error.code !== 'NotFound') throw error
    }
  }

  async #jump(): Promise<void> {
    if (this.#totalMs > virtualMsMax) throw new Error(`These keep changing: ${this.pending.join(', ')}`)
    const ms = Math.min(jumpMs.min + this.#unchangedMs, jumpMs.max)
    await this.#cluster.clock.advance(ms, patiently)
    this.#unchangedMs += ms
    this.#totalMs += ms
  }
}
