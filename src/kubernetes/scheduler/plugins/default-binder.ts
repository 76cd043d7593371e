/**
 * DefaultBinder creates the pod's Binding (plugins/defaultbinder). The API server rejects it if the pod is already bound, gated or
 * terminating.
 *
 * After an unknown outcome, the plugin reads the pod. If that is unbound, the request may still be on its way, so the plugin sends it again.
 * kube-scheduler gives the node to another pod instead, and a late binding then overcommits it.
 */

import { rethrowInvariant } from '../../../base/assert.js'
import { sleep } from '../../../base/clock.js'
import { messageOf } from '../../../base/errors.js'
import type { PodInfo } from '../../api/scheduling/pod-info.js'
import type { Binding } from '../../api/types/core-v1.js'
import { withCause } from '../../client/causes.js'
import { pods, resourceType } from '../../client/resources.js'
import { isConflict, isNotFound, mayHaveApplied } from '../../client/status-error.js'
import { bindCause } from '../framework/cause.js'
import type { Handle, PluginFactory } from '../framework/plugin.js'
import { failed, success } from '../framework/status.js'

const bindings = resourceType<Binding>('v1', 'pods', 'Binding')
/** The delay between attempts to decide a binding whose outcome is unknown. */
const retryMs = 500
const attemptsMax = 20

export const defaultBinder: PluginFactory = (handle) => ({
  name: 'DefaultBinder',
  async bind(state, pod, node) {
    const { clock, signal } = handle
    const client = withCause(handle.client, state.read(bindCause) ?? {})
    const { name, namespace, uid } = pod
    const binding: Binding = { apiVersion: 'v1', kind: 'Binding', metadata: { name, namespace, uid }, target: { kind: 'Node', name: node } }
    let mayStillApply = false
    for (let attempt = 1; ; attempt++)
      try {
        await client.create(bindings, binding, { name, namespace, subresource: 'binding', signal })
        return success
      } catch (error) {
        rethrowInvariant(error)
        if (signal.aborted) throw error
        mayStillApply ||= mayHaveApplied(error)
        if (attempt === 1 && !mayStillApply && !isConflict(error)) return failed(messageOf(error))
        const placement = await readPlacement(handle, pod, node)
        // A pod that is on this node must keep its reservations, whichever request bound it.
        if (placement === 'here') return success
        if (placement === 'never' || (placement === 'unbound' && !mayStillApply)) return failed(messageOf(error))
        // The pod is retried like after any error. If it was bound, the API server rejects the next binding and the watch shows its node.
        if (attempt === attemptsMax) return failed(`Cannot learn whether pod ${pod.key} was bound to ${node}: ${messageOf(error)}`)
        await sleep(clock, retryMs, signal)
      }
  },
})

/** Whether the pod is on the node, can no longer be bound to it, or still can. It is 'unknown' if the read fails. */
async function readPlacement({ client, signal }: Handle, pod: PodInfo, node: string): Promise<'here' | 'never' | 'unbound' | 'unknown'> {
  try {
    const { metadata, spec } = await client.get(pods, pod.name, { namespace: pod.namespace, signal })
    if (metadata.uid !== pod.uid) return 'never'
    if (spec?.nodeName === node) return 'here'
    return spec?.nodeName || metadata.deletionTimestamp ? 'never' : 'unbound'
  } catch (error) {
    rethrowInvariant(error)
    if (signal.aborted) throw error
    return isNotFound(error) ? 'never' : 'unknown'
  }
}
