import type { StartSpec } from '../../../kernel/host.js'
import type { SupervisorSpec } from '../../../kernel/supervision/child-spec.js'
import type { Gates } from '../../../kubernetes/api/gates/history.js'
import { withSettings } from '../settings.js'

function settingsOf({ entry, config }: StartSpec): object | undefined {
  if (entry === 'apiserver') return { trustsOwnStatus: true }
  if (entry === 'kubelet') return { skipsLastStatuses: true }
  if (entry !== 'controller') return undefined
  const { gatesOff = [] } = config as Gates
  // Turn off status.terminatingReplicas. Nothing reads it, and each pod would change it twice, in a ReplicaSet and in a Deployment.
  return { gatesOff: [...gatesOff, 'DeploymentReplicaSetTerminatingReplicas'] }
}

export function shortcutTree(tree: SupervisorSpec): SupervisorSpec {
  const children = tree.children.filter((child) => child.type !== 'supervisor' || child.name !== 'store')
  return withSettings({ ...tree, children }, settingsOf)
}
