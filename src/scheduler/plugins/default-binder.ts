/**
 * DefaultBinder creates the pod's Binding (plugins/defaultbinder). The API server rejects it if the pod is already bound, gated or
 * terminating. After an unknown outcome, the plugin reads the pod's node.
 */

import type { PodInfo } from '../../api/scheduling/pod-info.js'
import type { Binding } from '../../api/types/core-v1.js'
import { sleep } from '../../base/clock.js'
import { messageOf } from '../../base/errors.js'
import { withCause } from '../../client/causes.js'
import { pods, resourceType } from '../../client/resources.js'
import { isConflict, isNotFound, mayHaveApplied } from '../../client/status-error.js'
import { bindCause } from '../framework/cause.js'
import type { Handle, PluginFactory } from '../framework/plugin.js'
import { failed, type Status, success } from '../framework/status.js'

const bindings = resourceType<Binding>('v1', 'pods', 'Binding')
/** The delay between attempts to read a pod whose binding has an unknown outcome. */
const retryMs = 500
const attemptsMax = 20

export const defaultBinder: PluginFactory = (handle) => ({
  name: 'DefaultBinder',
  async bind(state, pod, node) {
    const binding: Binding = {
      apiVersion: 'v1',
      kind: 'Binding',
      metadata: { name: pod.name, namespace: pod.namespace, uid: pod.uid },
      target: { kind: 'Node', name: node },
    }
    try {
      await withCause(handle.client, state.read(bindCause) ?? {}).create(bindings, binding, {
        name: pod.name,
        namespace: pod.namespace,
        subresource: 'binding',
        signal: handle.signal,
      })
      return success
    } catch (error) {
      if (handle.signal.aborted) throw error
      // A pod that is on this node must keep its reservations, whichever request bound it.
      if (mayHaveApplied(error) || isConflict(error)) return await confirmBinding(handle, pod, node, messageOf(error))
      return failed(messageOf(error))
    }
  },
})

/** Reads the pod to find out whether the binding succeeded. */
async function confirmBinding(
  { client, clock, signal }: Handle,
  { uid, name, namespace, key }: PodInfo,
  node: string,
  message: string,
): Promise<Status> {
  for (let attempt = 1; ; attempt++)
    try {
      const now = await client.get(pods, name, { namespace, signal })
      if (now.metadata.uid === uid && now.spec?.nodeName === node) return success
      return failed(message)
    } catch (error) {
      if (signal.aborted) throw error
      if (isNotFound(error)) return failed(message)
      // The pod is retried like after any error. If it was bound, the API server rejects the next binding and the watch shows its node.
      if (attempt === attemptsMax) return failed(`Cannot learn whether pod ${key} was bound to ${node}: ${messageOf(error)}`)
      await sleep(clock, retryMs, signal)
    }
}
