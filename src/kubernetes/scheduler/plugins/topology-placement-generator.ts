/**
 * TopologyPlacementGenerator generates one placement for each value of a PodGroup's topology label (plugins/topologyaware). If some of the
 * group's pods already have a node, only their domain qualifies. ../group-cycle.ts tries the placements.
 */

import type { NodeInfo } from '../../api/scheduling/node-info.js'
import { groupKeyOf } from '../../api/scheduling/pod-info.js'
import type { PodGroup } from '../../api/types/scheduling-v1alpha2.js'
import type { GeneratedPlacements, PluginFactory } from '../framework/plugin.js'
import { failed, success, unschedulable } from '../framework/status.js'

export const topologyPlacementGeneratorName = 'TopologyPlacementGenerator'

/** Returns the label that all the group's nodes must have the same value of, if any. The API allows at most one. */
export const topologyKeyOf = ({ spec }: PodGroup): string | undefined => spec.schedulingConstraints?.topology?.[0]?.key

export const topologyPlacementGenerator: PluginFactory = () => ({
  name: topologyPlacementGeneratorName,
  events: [
    // A new node or a label change can add a node to a domain.
    { type: 'Node', actions: ['Add', 'UpdateLabel'] },
    // Deleting the group's last scheduled pod frees the others from its domain.
    {
      type: 'AssignedPod',
      actions: ['Delete'],
      hint: ({ pod }, event) => event.type === 'AssignedPod' && event.old !== undefined && groupKeyOf(event.old) === groupKeyOf(pod),
    },
  ],
  generatePlacements({ group, placed }, nodes) {
    const key = topologyKeyOf(group)
    if (key === undefined) return { status: success, placements: [nodes] }
    const taken = new Set<string>()
    for (const pod of placed) {
      const domain = nodes.find(({ pods }) => pods.has(pod.uid))?.labels[key]
      if (domain === undefined) return undecided(`no topology domain found for pod ${pod.key}`)
      taken.add(domain)
    }
    if (taken.size > 1) return undecided(`more than 1 domain found for pod group: ${[...taken].join(', ')}`)
    const domains = new Map<string, NodeInfo[]>()
    for (const node of nodes) {
      const domain = node.labels[key]
      if (domain === undefined || (taken.size > 0 && !taken.has(domain))) continue
      const members = domains.get(domain)
      if (members) members.push(node)
      else domains.set(domain, [node])
    }
    return {
      status: domains.size > 0 ? success : unschedulable('no feasible placements found'),
      placements: [...domains.values()],
    }
  },
})

const undecided = (why: string): GeneratedPlacements => ({
  status: failed(`cannot determine domain for already scheduled pods: ${why}`),
  placements: [],
})
