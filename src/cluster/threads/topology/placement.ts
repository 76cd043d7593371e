/** Decides where each actor runs: in its own thread (the default), a shared thread, or its own process. */
import { CodedError } from '../../../base/errors.js'
import { limits } from '../../../base/limits.js'
import { matchesActor } from '../../../kernel/faults.js'
import type { StartSpec } from '../../../kernel/host.js'
import type { ChildSpec, SupervisorSpec, WorkerSpec } from '../../../kernel/supervision/child-spec.js'
import type { ClusterOptions, ClusterSettings } from '../../config/options.js'

/** A cluster with more simulated nodes than this runs them on shared threads by default. */
const isolatedNodesMax = 10
/** Half of them are dormant proxies. Each further thread compiles the same code again, and has a young generation of its own. */
const actorsPerThread = 1_000
const sparesDefault = 2
const nodeRoles = ['kubelet', 'proxy']
export const controlPlaneThread = 'control-plane'

export function workersOf(spec: ChildSpec): WorkerSpec[] {
  return spec.type === 'worker' ? [spec] : spec.children.flatMap(workersOf)
}

export function mapWorkers(tree: SupervisorSpec, change: (spec: WorkerSpec) => WorkerSpec): SupervisorSpec {
  return { ...tree, children: tree.children.map((child) => (child.type === 'worker' ? change(child) : mapWorkers(child, change))) }
}

/** The same tree with placements. Throws 'InvalidOption' when `sharedThreads` names no actor that can share. */
export function withPlacement(
  tree: SupervisorSpec,
  { runtime, nodes, sharesSchedulerThread }: Pick<ClusterSettings, 'runtime' | 'nodes' | 'sharesSchedulerThread'>,
  { processes = [], sharedThreads }: Pick<ClusterOptions, 'processes' | 'sharedThreads'>,
): SupervisorSpec {
  // Killing an actor on a shared thread would not close its sockets and files.
  const canShare = ({ role }: StartSpec) => role === 'controller' || role === 'scheduler' || (runtime === 'sim' && nodeRoles.includes(role))
  const unmatched = sharedThreads?.find((glob) => !workersOf(tree).some(({ start }) => canShare(start) && matchesActor([glob], start)))
  if (unmatched !== undefined) {
    const message = `Cannot start a cluster: sharedThreads has "${unmatched}", which matches no controller, scheduler, or kubelet or proxy of a simulated node`
    throw new CodedError('InvalidOption', message, { details: { option: 'sharedThreads' } })
  }
  const isLarge = nodes.length > isolatedNodesMax && sharedThreads?.length !== 0
  const shared = [...(sharedThreads ?? (sharesSchedulerThread ? ['scheduler'] : [])), ...(isLarge ? nodeRoles : [])]
  let nodeActors = 0
  return mapWorkers(tree, (given) => {
    const { start } = given
    // A simulated node has no traffic to forward, and each proxy would watch every Node, Service and EndpointSlice.
    const spec: WorkerSpec = runtime === 'sim' && start.role === 'proxy' ? { ...given, onDemand: 'dormant' } : given
    if (matchesActor(processes, start)) return { ...spec, start: { ...start, placement: { type: 'process' } } }
    if (!canShare(start) || !matchesActor(shared, start)) return spec
    const leaf = nodeRoles.includes(start.role)
    const thread = leaf ? `nodes-${1 + Math.floor(nodeActors++ / actorsPerThread)}` : controlPlaneThread
    return {
      ...spec,
      start: { ...start, leaf, heapMiB: limits.heapMiBBusy, placement: { type: 'shared', thread } },
    }
  })
}

/**
 * The number of spare threads for each entry: `count` for every entry in the tree. The default is two spares with the controllers' code
 * loaded, because a Deployment activates two controllers. They can also replace any other actor with the same heap limit.
 */
export function sparesOf(tree: SupervisorSpec, count?: number): Readonly<Record<string, number>> {
  const entries = new Set(workersOf(tree).map(({ start }) => start.entry))
  if (count === undefined) return entries.has('controller') ? { controller: sparesDefault } : {}
  return Object.fromEntries([...entries].map((entry) => [entry, count]))
}

/** How many of the controllers' spares start with the cluster, for its first workload. None if a Deployment would not use them. */
export function earlySparesOf(
  { components }: Pick<ClusterSettings, 'components'>,
  { spares = sparesDefault, processes = [], sharedThreads = [] }: Pick<ClusterOptions, 'spares' | 'processes' | 'sharedThreads'>,
): number {
  const controller = { role: 'controller', name: 'deployment-controller' }
  if (components?.controllersOff.includes(controller.name) || matchesActor([...processes, ...sharedThreads], controller)) return 0
  return Math.min(spares, sparesDefault)
}
