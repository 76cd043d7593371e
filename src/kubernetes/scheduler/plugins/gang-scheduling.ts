/**
 * GangScheduling schedules the pods of a PodGroup with the policy `gang` all or nothing (KEP-4671; plugins/gangscheduling). They are gated
 * until `minCount` of them exist, and none is bound until that many have a node. ../gangs.ts schedules them together.
 */

import { groupKeyOf } from '../../api/scheduling/pod-info.js'
import type { PluginFactory } from '../framework/plugin.js'
import { failed, success, unresolvable } from '../framework/status.js'

export const gangSchedulingName = 'GangScheduling'

/** Far longer than it takes to schedule a gang. */
const permitTimeoutMs = 5 * 60_000

export const gangScheduling: PluginFactory = (handle) => ({
  name: gangSchedulingName,
  events: [
    {
      type: 'UnscheduledPod',
      actions: ['Add'],
      hint: ({ pod }, event) => event.type === 'UnscheduledPod' && event.pod !== undefined && groupKeyOf(event.pod) === groupKeyOf(pod),
    },
    { type: 'PodGroup', actions: ['Add'], hint: ({ pod }, event) => event.type === 'PodGroup' && event.key === groupKeyOf(pod) },
  ],
  preEnqueue({ pod }) {
    const key = groupKeyOf(pod)
    if (key === undefined) return success
    const view = handle.podGroup(key)
    if (!view) return unresolvable(`waiting for pod group ${JSON.stringify(pod.spec?.schedulingGroup?.podGroupName)} to appear`)
    const { gang } = view.group.spec.schedulingPolicy
    return gang && view.members.length < gang.minCount
      ? unresolvable('waiting for minCount pods from a gang to appear in scheduling queue')
      : success
  },
  permit(_state, { pod }) {
    const key = groupKeyOf(pod)
    if (key === undefined) return { status: success }
    const view = handle.podGroup(key)
    if (!view) return { status: failed(`failed to get podGroup ${key}`) }
    const { gang } = view.group.spec.schedulingPolicy
    if (!gang) return { status: success }
    if (view.placed.length < gang.minCount)
      return {
        status: { code: 'Wait', reasons: ['waiting for minCount pods from a gang to be scheduled'] },
        timeoutMs: permitTimeoutMs,
      }
    for (const { uid } of view.placed) handle.waitingPod(uid)?.allow(gangSchedulingName)
    return { status: success }
  },
})
