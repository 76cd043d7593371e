/**
 * TaintToleration rejects nodes with untolerated NoSchedule or NoExecute taints, and lowers the score for each untolerated PreferNoSchedule
 * taint (plugins/tainttoleration).
 */

import { tolerationOf } from '../../api/meta/tolerations.js'
import type { PodInfo } from '../../api/scheduling/pod-info.js'
import { untoleratedTaint } from '../../api/scheduling/taints.js'
import type { Node, Taint, Toleration } from '../../api/types/core-v1.js'
import type { StateKey } from '../framework/cycle-state.js'
import { normalizeScores } from '../framework/normalize.js'
import type { PluginFactory } from '../framework/plugin.js'
import { success, unresolvable } from '../framework/status.js'

const untolerated = unresolvable('node(s) had untolerated taint(s)')
/** The pod's tolerations that can match a PreferNoSchedule taint. */
const softTolerations: StateKey<readonly Toleration[]> = { name: 'TaintToleration' }

export const taintToleration: PluginFactory = () => ({
  name: 'TaintToleration',
  events: [
    {
      type: 'Node',
      actions: ['Add', 'UpdateTaint'],
      hint: (pod, event) =>
        event.type === 'Node' && event.node !== undefined && admits(event.node, pod) && !(event.old && admits(event.old, pod)),
    },
    { type: 'UnscheduledPod', actions: ['UpdateToleration'] },
  ],
  filter: (_state, pod, { node }) => (admits(node, pod) ? success : untolerated),
  preScore(state, { pod }) {
    state.write(
      softTolerations,
      (pod.spec?.tolerations ?? []).filter(({ effect = '' }) => effect === '' || effect === 'PreferNoSchedule'),
    )
    return success
  },
  score(state, _pod, { node }) {
    if (!node.spec?.taints) return 0
    const tolerations = state.read(softTolerations) ?? []
    const soft = (taint: Taint) => taint.effect === 'PreferNoSchedule' && !tolerationOf(tolerations, taint)
    return node.spec.taints.filter(soft).length
  },
  normalizeScores: (_state, _pod, scores) => normalizeScores(scores, { reverse: true }),
})

function admits(node: Node, { pod }: PodInfo): boolean {
  return untoleratedTaint(node.spec?.taints, pod.spec?.tolerations) === undefined
}
