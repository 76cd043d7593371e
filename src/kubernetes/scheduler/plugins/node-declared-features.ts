/** NodeDeclaredFeatures: a pod that needs a recent kubelet feature runs only on nodes that list it in status.declaredFeatures. */

import type { PodInfo } from '../../api/scheduling/pod-info.js'
import type { StateKey } from '../framework/cycle-state.js'
import type { PluginFactory } from '../framework/plugin.js'
import { skip, success, unresolvable } from '../framework/status.js'

const refusal = unresolvable("node(s) didn't match Pod's required features")
const featuresKey: StateKey<readonly string[]> = { name: 'NodeDeclaredFeatures' }

export const nodeDeclaredFeatures: PluginFactory = () => ({
  name: 'NodeDeclaredFeatures',
  events: [{ type: 'Node', actions: ['Add', 'UpdateDeclaredFeature'] }],
  preFilter(state, pod) {
    const features = requiredFeatures(pod)
    if (features.length === 0) return { status: skip }
    state.write(featuresKey, features)
    return { status: success }
  },
  filter: (state, _pod, { node }) =>
    (state.read(featuresKey) ?? []).every((name) => node.status?.declaredFeatures?.includes(name)) ? success : refusal,
})

function requiredFeatures({ pod: { spec } }: PodInfo): string[] {
  const features: string[] = []
  const containers = [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])]
  if (containers.some(({ restartPolicyRules }) => restartPolicyRules?.some(({ action }) => action === 'RestartAllContainers')))
    features.push('RestartAllContainersOnContainerExits')
  if (spec?.hostNetwork && spec.hostUsers === false) features.push('UserNamespacesHostNetworkSupport')
  return features
}
