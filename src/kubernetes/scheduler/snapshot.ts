/**
 * The cluster state for a scheduling cycle (kube-scheduler backend/cache/snapshot.go, node_tree.go). A cycle is synchronous, so the cache
 * cannot change during it, and a snapshot shares the cache's NodeInfos instead of copying them. It is rebuilt when a node is added, changed
 * or deleted.
 */
import type { NodeInfo } from '../api/scheduling/node-info.js'
import type { Snapshot } from './framework/plugin.js'

const zoneLabels = ['topology.kubernetes.io/region', 'topology.kubernetes.io/zone'] as const

/** `nodes` can be in any order. */
export function createSnapshot(nodes: Iterable<NodeInfo>): Snapshot {
  const list = interleaved(nodes)
  const byName = new Map(list.map((node) => [node.name, node]))
  let images: Map<string, number> | undefined
  return {
    nodes: list,
    get: (name) => byName.get(name),
    imageNodes(name) {
      images ??= countImages(list)
      return images.get(name) ?? 0
    },
    nodesWithAffinity: () => list.filter((node) => node.podsWithAffinity.size > 0),
    nodesWithRequiredAntiAffinity: () => list.filter((node) => node.podsWithRequiredAntiAffinity.size > 0),
  }
}

/** Takes one node from each zone in turn, so that a search that stops early has covered all zones. */
function interleaved(nodes: Iterable<NodeInfo>): NodeInfo[] {
  const zones = new Map<string, NodeInfo[]>()
  for (const node of nodes) {
    const zone = zoneLabels.map((key) => node.labels[key] ?? '').join('\0')
    const members = zones.get(zone)
    if (members) members.push(node)
    else zones.set(zone, [node])
  }
  const list: NodeInfo[] = []
  for (let i = 0; ; i++) {
    const row = [...zones.values()].flatMap((members) => members[i] ?? [])
    if (row.length === 0) return list
    list.push(...row)
  }
}

function countImages(nodes: readonly NodeInfo[]): Map<string, number> {
  const counts = new Map<string, number>()
  for (const { images } of nodes) for (const name of images.keys()) counts.set(name, (counts.get(name) ?? 0) + 1)
  return counts
}
