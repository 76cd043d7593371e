/** NodeAffinity implements spec.nodeSelector and required and preferred node affinity (plugins/nodeaffinity). */

import { matchesNodeSelector, matchesNodeSelectorTerm, matchesRequiredNodeAffinity } from '../../api/meta/node-selector.js'
import type { PodInfo } from '../../api/scheduling/pod-info.js'
import type { Node, NodeAffinity, Pod, PreferredSchedulingTerm } from '../../api/types/core-v1.js'
import { normalizeScores } from '../framework/normalize.js'
import type { PluginFactory } from '../framework/plugin.js'
import { type Status, skip, success, unresolvable } from '../framework/status.js'

const mismatch = unresolvable("node(s) didn't match Pod's node affinity/selector")
const enforcedMismatch = unresolvable("node(s) didn't match scheduler-enforced node affinity")
const conflict = unresolvable('pod affinity terms conflict')

export const nodeAffinity: PluginFactory = ({ args }) => {
  const added = args?.NodeAffinity?.addedAffinity
  const enforced = added?.requiredDuringSchedulingIgnoredDuringExecution
  const preferred = (pod: PodInfo) => [...preferences(pod), ...(added?.preferredDuringSchedulingIgnoredDuringExecution ?? [])]
  const check = (pod: Pod, node: Node): Status => {
    if (enforced && !matchesNodeSelector(enforced, node)) return enforcedMismatch
    return matchesRequiredNodeAffinity(pod, node) ? success : mismatch
  }
  return {
    name: 'NodeAffinity',
    events: [
      {
        type: 'Node',
        actions: ['Add', 'UpdateLabel'],
        hint: ({ pod }, event) =>
          event.type === 'Node' &&
          event.node !== undefined &&
          check(pod, event.node) === success &&
          !(event.old && check(pod, event.old) === success),
      },
    ],
    preFilter(_state, { pod }) {
      const affinity = pod.spec?.affinity?.nodeAffinity
      if (!enforced && !affinity?.requiredDuringSchedulingIgnoredDuringExecution && Object.keys(pod.spec?.nodeSelector ?? {}).length === 0)
        return { status: skip }
      const nodes = namedNodes(affinity)
      if (!nodes) return { status: success }
      return nodes.size === 0 ? { status: conflict } : { status: success, nodes }
    },
    filter: (_state, { pod }, { node }) => check(pod, node),
    preScore: (_state, pod) => (preferred(pod).length === 0 ? skip : success),
    score: (_state, pod, { node }) =>
      preferred(pod).reduce((sum, { weight, preference }) => sum + (matchesNodeSelectorTerm(preference, node) ? weight : 0), 0),
    normalizeScores: (_state, _pod, scores) => normalizeScores(scores),
  }
}

function preferences({ pod }: PodInfo): readonly PreferredSchedulingTerm[] {
  return (pod.spec?.affinity?.nodeAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? []).filter(
    ({ weight, preference }) => weight !== 0 && !isEmpty(preference),
  )
}

/** An empty preference matches no node. */
function isEmpty({ matchExpressions = [], matchFields = [] }: PreferredSchedulingTerm['preference']): boolean {
  return matchExpressions.length + matchFields.length === 0
}

/** Returns the nodes that the required terms select by metadata.name, if every term does so, as in DaemonSet pods. */
function namedNodes(affinity: NodeAffinity | undefined): ReadonlySet<string> | undefined {
  const terms = affinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? []
  if (terms.length === 0) return undefined
  const all = new Set<string>()
  for (const { matchFields = [] } of terms) {
    let named: Set<string> | undefined
    for (const { key, operator, values = [] } of matchFields) {
      if (key !== 'metadata.name' || operator !== 'In') continue
      named = named ? new Set(values.filter((name) => named?.has(name))) : new Set(values)
    }
    if (!named) return undefined
    for (const name of named) all.add(name)
  }
  return all
}
