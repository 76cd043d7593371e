/** NodeUnschedulable rejects cordoned nodes, unless the pod tolerates the unschedulable taint (plugins/nodeunschedulable). */

import { tolerationOf } from '../../api/meta/tolerations.js'
import type { PodInfo } from '../../api/scheduling/pod-info.js'
import { unschedulableTaint } from '../../api/scheduling/taints.js'
import type { Node } from '../../api/types/core-v1.js'
import type { PluginFactory } from '../framework/plugin.js'
import { success, unresolvable } from '../framework/status.js'

const cordoned = unresolvable('node(s) were unschedulable')

export const nodeUnschedulable: PluginFactory = () => ({
  name: 'NodeUnschedulable',
  events: [
    {
      type: 'Node',
      actions: ['Add', 'UpdateTaint'],
      hint: (pod, event) => event.type === 'Node' && event.node !== undefined && admits(event.node, pod),
    },
    { type: 'UnscheduledPod', actions: ['UpdateToleration'] },
  ],
  filter: (_state, pod, { node }) => (admits(node, pod) ? success : cordoned),
})

function admits(node: Node, { pod }: PodInfo): boolean {
  return !node.spec?.unschedulable || tolerationOf(pod.spec?.tolerations, unschedulableTaint) !== undefined
}
