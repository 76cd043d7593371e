/**
 * A lean cluster has only what decides where and when pods run, and does almost nothing while it is idle. Its control plane is not meant to
 * be given faults. It assumes that every container works.
 */
import type { ControllerName } from '../controllers/catalog.js'
import type { StartSpec } from '../kernel/host.js'
import type { ChildSpec, SupervisorSpec } from '../kernel/supervision/child-spec.js'
import { withSettings } from './settings.js'

const controllers: readonly string[] = [
  'daemonset-controller',
  'deployment-controller',
  'disruption-controller',
  'ephemeral-volume-controller',
  'garbage-collector-controller',
  'horizontal-pod-autoscaler-controller',
  'job-controller',
  'node-lifecycle-controller',
  'persistentvolume-binder-controller',
  'persistentvolumeclaim-protection-controller',
  'replicaset-controller',
  'replicationcontroller-controller',
  'resourcequota-controller',
  'root-ca-certificate-publisher-controller',
  'serviceaccount-controller',
  'statefulset-controller',
  'taint-eviction-controller',
] satisfies ControllerName[]

const hourMs = 3_600_000

const isNeeded = ({ entry, name }: StartSpec): boolean => entry !== 'proxy' && (entry !== 'controller' || controllers.includes(name))

function prune(tree: SupervisorSpec): SupervisorSpec {
  const children = tree.children.flatMap((child): ChildSpec[] =>
    child.type === 'supervisor' ? [prune(child)] : isNeeded(child.start) ? [child] : [],
  )
  return { ...tree, children }
}

function settingsOf({ entry, config }: StartSpec): object {
  switch (entry) {
    case 'store-replica':
      return { syncs: false, quiesceMs: hourMs, progressMs: 60_000 }
    case 'apiserver':
      return { providesVolumes: false, watchSecondsMin: 1_000_000 }
    case 'activator': {
      const triggers = Object.entries((config as { readonly triggers: object }).triggers).filter(([name]) => controllers.includes(name))
      return { triggers: Object.fromEntries(triggers), releasesOnce: true }
    }
    case 'kubelet':
      return { skipsNormalEvents: true, skipsHeartbeats: true, allowedUnsafeSysctls: ['*'] }
    default:
      return { skipsNormalEvents: true }
  }
}

export const leanTree = (tree: SupervisorSpec): SupervisorSpec => withSettings(prune(tree), settingsOf)
