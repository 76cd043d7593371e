/** The nodes and their pods, in the scheduler's form, as far as the asking user may list them. */
import { isPodTerminal } from '../../api/pods/phase.js'
import { NodeInfo, type NodeView } from '../../api/scheduling/node-info.js'
import { podInfoOf } from '../../api/scheduling/pod-info.js'
import type { Node, Pod } from '../../api/types/core-v1.js'
import { type ClusterView, core, type Finding } from './inquiry.js'

export interface Layout {
  readonly nodes: readonly NodeView[]
  /** The pods that the nodes show. */
  readonly scope: 'cluster' | 'namespace' | 'none'
}

/** A reason why a pod cannot run on some nodes. */
export interface Obstacle {
  readonly finding: Finding
  readonly closed: readonly NodeView[]
  /** The pod that is in the way. */
  readonly holder?: Pod
}

export function closeAll(obstacles: readonly Obstacle[], nodes: readonly NodeView[]): boolean {
  const all = new Set(obstacles.flatMap(({ closed }) => closed))
  return nodes.every((node) => all.has(node))
}

/** A view returns the same list throughout one answer, so its many Pending pods share one layout. */
const byPodList = new WeakMap<readonly Pod[], readonly NodeView[]>()

/** Undefined if the user may not list nodes. */
export async function layoutOf(view: ClusterView, namespace: string): Promise<Layout | undefined> {
  const nodes = await view.list<Node>(core('Node'), '')
  if (!nodes) return undefined
  const all = await view.list<Pod>(core('Pod'), '')
  const pods = all ?? (await view.list<Pod>(core('Pod'), namespace))
  if (!pods) return { nodes: place(nodes, []), scope: 'none' }
  const placed = byPodList.get(pods) ?? place(nodes, pods)
  byPodList.set(pods, placed)
  return { nodes: placed, scope: all ? 'cluster' : 'namespace' }
}

function place(nodes: readonly Node[], pods: readonly Pod[]): NodeView[] {
  const byName = new Map(nodes.map((node) => [node.metadata.name, new NodeInfo(node)]))
  for (const pod of pods) if (!isPodTerminal(pod)) byName.get(pod.spec?.nodeName ?? '')?.add(podInfoOf(pod))
  return [...byName.values()]
}
