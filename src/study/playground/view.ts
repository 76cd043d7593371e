/** What the page shows of a paused run, as plain data. Building it sends no message, so it cannot affect the run. */

import type { TreeNode } from '../../kernel/supervision/supervisor.js'
import type { Pod } from '../../kubernetes/api/types/core-v1.js'
import type { ObjectRef } from './actions.js'
import type { ActionEntry, Entry } from './feed.js'
import type { Tracked } from './objects.js'
import type { Session } from './session.js'
import { replicasOf, type Status, statusOf, typeOf } from './status.js'

interface ObjectView {
  readonly ref: ObjectRef
  readonly status: Status
}

export interface PodView extends ObjectView {
  /** Empty until the pod is scheduled. */
  readonly node: string
  readonly image: string
  readonly restarts: number
}

export interface WorkloadView extends ObjectView {
  /** The number of owners above it. It comes after its owner. */
  readonly depth: number
  readonly replicas: number | undefined
}

export interface ActorView {
  readonly name: string
  /** The supervisor's state, 'dormant', or the Raft role of a running store replica. */
  readonly state: string
  readonly restarts: number
  readonly isUp: boolean
  /** It is a core component, or has appeared in the feed. */
  readonly isInvolved: boolean
}

export interface View {
  readonly nodes: readonly ObjectView[]
  readonly pods: readonly PodView[]
  readonly workloads: readonly WorkloadView[]
  readonly actors: readonly ActorView[]
  /** The latest entries, and the number of earlier ones. */
  readonly feed: readonly Entry[]
  readonly earlier: number
  readonly lastAction: ActionEntry | undefined
}

const entriesShown = 200
/** Shown elsewhere, or bookkeeping that would crowd out the rest. Their writes are still in the feed. */
const unlisted = ['v1 Pod', 'v1 Node', 'v1 Event', 'v1 Endpoints', 'networking.k8s.io/v1 IPAddress', 'apps/v1 ControllerRevision']
/** Roles and names. */
const coreActors = ['apiserver', 'scheduler', 'deployment-controller', 'replicaset-controller', 'store-replica', 'kubelet']

export async function viewOf({ run }: Session): Promise<View> {
  const existing = run.objects.existing()
  const ofType = (type: string) => existing.filter(({ ref }) => typeOf(ref) === type)
  const { entries } = run.feed
  return {
    nodes: ofType('v1 Node')
      .map(objectView)
      .sort((a, b) => (a.ref.name < b.ref.name ? -1 : 1)),
    pods: ofType('v1 Pod').map(podView),
    workloads: ownerTree(existing.filter(({ ref, isBuiltIn }) => !isBuiltIn && !unlisted.includes(typeOf(ref)))),
    actors: await actorViews(run, entries),
    feed: entries.slice(-entriesShown),
    earlier: Math.max(0, entries.length - entriesShown),
    lastAction: run.feed.lastAction,
  }
}

const objectView = ({ ref, object }: Tracked): ObjectView => ({ ref, status: statusOf(object) })

function podView(tracked: Tracked): PodView {
  const { spec, status } = tracked.object as unknown as Pod
  return {
    ...objectView(tracked),
    node: spec?.nodeName ?? '',
    image: spec?.containers[0]?.image ?? '',
    restarts: (status?.containerStatuses ?? []).reduce((sum, { restartCount }) => sum + restartCount, 0),
  }
}

function ownerTree(objects: readonly Tracked[]): WorkloadView[] {
  const ownerOf = ({ object }: Tracked) => object.metadata.ownerReferences?.[0]?.uid
  const uids = new Set(objects.map(({ object }) => object.metadata.uid))
  const seen = new Set<Tracked>()
  const subtree = (one: Tracked, depth: number): WorkloadView[] => {
    if (seen.has(one)) return []
    seen.add(one)
    const owned = objects.filter((other) => ownerOf(other) === one.object.metadata.uid)
    return [{ ...objectView(one), depth, replicas: replicasOf(one.object) }, ...owned.flatMap((child) => subtree(child, depth + 1))]
  }
  // The second pass finds objects that own each other.
  return [...objects.filter((one) => !uids.has(ownerOf(one))), ...objects].flatMap((one) => subtree(one, 0))
}

const workersOf = (node: TreeNode): TreeNode[] => (node.type === 'worker' ? [node] : node.children.flatMap(workersOf))

/** Core components come first, and the others in the order in which they became involved, so that rows seldom move. */
async function actorViews({ sim }: Session['run'], entries: readonly Entry[]): Promise<ActorView[]> {
  const workers = workersOf(sim.supervisor.tree())
  const core = coreActors.flatMap((one) => workers.filter(({ role, name }) => role === one || name === one).map(({ name }) => name))
  const involved = [...new Set([...core, ...entries.flatMap((entry) => (entry.type === 'action' ? [] : entry.actor))])]
  const rank = ({ name }: TreeNode) => (involved.includes(name) ? involved.indexOf(name) : involved.length)
  const views = workers
    .sort((a, b) => rank(a) - rank(b) || (a.name < b.name ? -1 : 1))
    .map(async ({ name, role, state, dormant, restarts }) => {
      const isUp = state === 'running'
      const replica = isUp && role === 'store-replica' ? await sim.supervisor.incarnation(name)?.inspect() : undefined
      const raftRole = (replica as { readonly role: string } | undefined)?.role.replace('preCandidate', 'candidate')
      return { name, state: raftRole ?? (isUp && dormant ? 'dormant' : state), restarts, isUp, isInvolved: involved.includes(name) }
    })
  return Promise.all(views)
}
