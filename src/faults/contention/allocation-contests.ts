/** Contests (see contention.ts) for things that the cluster must allocate only once, such as a node port or a pod's binding. */

import type { Client } from '../../kubernetes/client/client.js'
import { type ApiObject, persistentVolumes, podDisruptionBudgets, pods, resourceQuotas } from '../../kubernetes/client/resources.js'
import type { ApiInput } from '../verdicts/invariants/models/api-operations.js'
import { workloadLabel } from '../vocabulary.js'
import { type ContestedKind, claimVolume, clusterAddress, leaseHolder, nodePort, podNode, replicaCount, revisionNumber } from './kinds.js'
import { manifestOf, nameOf, selectorOf } from './requests.js'
import type { Contest, Round } from './round.js'

const names = ['a', 'b', 'c', 'd']
const list: ApiInput = { type: 'list', limit: 2 }
/** A finalizer keeps each pod until its round ends, whatever a controller does with it. */
const newPod = (name: string): ApiInput => ({ type: 'create', name, value: '', finalizers: ['hold'] })

const bindings: Contest = {
  name: 'pod bindings',
  // The pods are bound to nodes that do not exist, so the pod garbage collector deletes them after 40 s.
  kind: { ...podNode, mayBeCollected: true },
  rules: { hasOtherWriters: true },
  async begin(round) {
    const { random, scope } = round
    await Promise.all(names.map((name) => round.require(newPod(name))))
    return () => (random.chance(0.2) ? list : { type: 'bind', name: random.pick(names), value: nameOf(scope, random.pick(['x', 'y'])) })
  },
}

const availableMin = 2

const evictions: Contest = {
  name: 'evictions',
  kind: podNode,
  rules: { hasOtherWriters: true, availableMin },
  // The disruption controller forgets an eviction whose timestamp is two minutes old, so a skewed clock could allow too many.
  needsClocks: true,
  alsoCreates: podDisruptionBudgets,
  async begin(round) {
    const { random, scope, client } = round
    await Promise.all(names.map((name) => round.require(newPod(name))))
    const status = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] }
    for (const name of names)
      await client.patch(pods, nameOf(scope, name), 'merge', { status }, { ...scope.options, subresource: 'status' })
    const spec = { minAvailable: availableMin, selector: { matchLabels: { [workloadLabel]: scope.id } } }
    await client.create(podDisruptionBudgets, manifestOf(scope, podDisruptionBudgets, 'budget', { spec }), scope.options)
    await round.until('the disruption budget has counted the pods', async () => {
      const budget = await client.get(podDisruptionBudgets, nameOf(scope, 'budget'), scope.options)
      return budget.status?.disruptionsAllowed === names.length - availableMin
    })
    return () => (random.chance(0.2) ? list : { type: 'evict', name: random.pick(names) })
  },
}

/** Draws a request that creates an object, which takes `value` or a share of a quota, or deletes an object, which frees it again. */
function takeOrFree({ random }: Round, value: string): ApiInput {
  const name = random.pick(names)
  if (random.chance(0.1)) return list
  return random.chance(0.55) ? { type: 'create', name, value } : { type: 'delete', name }
}

const countMax = 2
const counted = 'count/controllerrevisions.apps'

const quotas: Contest = {
  name: 'quotas',
  kind: revisionNumber,
  rules: { countMax },
  alsoCreates: resourceQuotas,
  async begin(round) {
    const { scope, client } = round
    // A quota counts the whole namespace, where a fault may have left the objects of an earlier round.
    for (const resource of [revisionNumber.resource, resourceQuotas])
      await client.deleteCollection(resource, { ...scope.options, labelSelector: `${workloadLabel}!=${scope.id}` })
    const spec = { hard: { [counted]: String(countMax) } }
    await client.create(resourceQuotas, manifestOf(scope, resourceQuotas, 'quota', { spec }), scope.options)
    await round.until('the quota is enforced', async () => {
      // As on upstream, an API server enforces only the quotas in its own cache. A read through a server brings that cache up to date.
      const read = (one: Client) => one.get(resourceQuotas, nameOf(scope, 'quota'), scope.options)
      return (await Promise.all(round.clientOfEachRoute.map(read))).every(({ status }) => status?.used?.[counted] === '0')
    })
    return () => takeOrFree(round, '1')
  },
}

/**
 * A contest for one node port or cluster IP. To find a free value, it creates a Service and deletes it. All clients then request that
 * value.
 */
const serviceContest = (name: string, kind: ContestedKind): Contest => ({
  name,
  kind,
  rules: { hasUniqueValues: true },
  async begin(round) {
    const { scope, client } = round
    const outsideHistory = { ...scope, id: `${scope.id}-first` }
    const first = await client.create(
      kind.resource,
      manifestOf(outsideHistory, kind.resource, 'a', kind.fieldsOf('', scope.id)),
      scope.options,
    )
    await client.delete(kind.resource, first.metadata.name, scope.options)
    round.hadOtherHolder = () => hadOtherHolder(round, kind, first).catch(() => true)
    return () => takeOrFree(round, kind.readValue(first))
  },
})

/** Whether a Service outside the round may have held the contested value. It replays all Services' changes since `first` was created. */
async function hadOtherHolder({ client, scope }: Round, kind: ContestedKind, first: ApiObject): Promise<boolean> {
  const { signal } = scope.options
  const now = Number((await client.list(kind.resource, { signal, limit: 1 })).resourceVersion)
  const since = { signal, resourceVersion: first.metadata.resourceVersion ?? '', allowWatchBookmarks: true, timeoutSeconds: 3 }
  for await (const { type, object } of await client.watch(kind.resource, since)) {
    const { uid, labels, resourceVersion } = object.metadata
    const isOutside = type !== 'BOOKMARK' && uid !== first.metadata.uid && labels?.[workloadLabel] !== scope.id
    if (isOutside && kind.readValue(object) === kind.readValue(first)) return true
    if (Number(resourceVersion) >= now) return false
  }
  return true
}

/** The model checks only the scaling requests. The invariants check the pods that the controller creates for them. */
const replicas: Contest = {
  name: 'replicas',
  kind: replicaCount,
  rules: { hasOtherWriters: true },
  alsoCreates: pods,
  async begin(round) {
    const { random, scope, client } = round
    const name = 'a'
    await round.require({ type: 'create', name, value: '2' })
    await round.until('the ReplicaSet has its pods', async () => {
      const { items } = await client.list(pods, { ...scope.options, labelSelector: selectorOf(scope) })
      return items.length === 2
    })
    return () => (random.chance(0.6) ? { type: 'get', name } : { type: 'update', name, value: String(random.between(1, 3)) })
  },
}

const volumes: Contest = {
  name: 'volumes',
  kind: claimVolume,
  rules: { hasOtherWriters: true, isValueAssigned: true },
  alsoCreates: persistentVolumes,
  async begin({ random, scope, client }) {
    const spec = {
      storageClassName: scope.id,
      accessModes: ['ReadWriteOnce'],
      capacity: { storage: '1Mi' },
      persistentVolumeReclaimPolicy: 'Retain',
      csi: { driver: 'contention.troupe.dev', volumeHandle: scope.id },
    }
    await client.create(persistentVolumes, manifestOf(scope, persistentVolumes, 'volume', { spec }), scope.options)
    return () => (random.chance(0.3) ? list : { type: 'create', name: random.pick(names), value: '' })
  },
}

/** Clients acquire the Lease if it is free, and release it if it is held. Two clients may use the same identity, as after a restart. */
const leases: Contest = {
  name: 'Leases',
  kind: leaseHolder,
  begin: async (round) => () => {
    const name = 'a'
    const holder = round.random.pick(['x', 'y'])
    const known = round.latest(name)
    if (round.random.chance(0.2)) return { type: 'get', name }
    if (!known) return { type: 'create', name, value: holder }
    return { type: 'update', name, value: known.value === '' ? holder : '', ifVersion: known.version }
  },
}

export const allocationContests: readonly Contest[] = [
  bindings,
  evictions,
  quotas,
  serviceContest('node ports', nodePort),
  serviceContest('cluster addresses', clusterAddress),
  volumes,
  replicas,
  leases,
]
