/** What the cluster knows of a controller. A definition is data that the main thread loads, so it must not import the controller's code. */

import type { KubernetesVersion } from '../../../base/kubernetes-version.js'
import type { GateName } from '../../api/gates/history.js'
import { daemonSets, deployments, jobs, statefulSets } from '../../client/resources.js'
import type { Hint, Trigger } from './activation/trigger.js'
import type { ControllerSettings } from './settings.js'

/** The settings that a controller gets only if its definition lists them. `signing` holds a CA's private key. */
export type PrivateSettings = Pick<
  ControllerSettings,
  | 'nodeIpam'
  | 'signing'
  | 'volumeDirectory'
  | 'localPathDirectory'
  | 'nodeLocalVolumes'
  | 'createsVolumeFolders'
  | 'simulatesPods'
  | 'powerLossObstacle'
  | 'couldUseCloudAddon'
>

interface Rule {
  readonly apiGroups: readonly string[]
  readonly resources: readonly string[]
  readonly resourceNames?: readonly string[]
  readonly verbs: readonly string[]
}

export interface ControllerDefinition<Name extends string = string> {
  /** The name of the actor, and in `--controllers` and `--disable`. It is upstream's (cmd/kube-controller-manager/names). */
  readonly name: Name
  /** Its service account in kube-system, to which upstream's default roles are bound. Defaults to the name. */
  readonly serviceAccount?: string
  /** A user to authenticate as, instead of a service account. */
  readonly user?: string
  /** The rules of the ClusterRole `system:controller:<service account>`, if the default policy lacks it. Every controller can read. */
  readonly rules?: readonly Rule[]
  /** Group-versions. The controller runs, and its role is created, only if featureApis() lists one of them. */
  readonly requiresApi?: readonly string[]
  /** The first release in which it runs by default, unless it runs in all. */
  readonly since?: KubernetesVersion
  /** A feature gate of kube-controller-manager that is on by default from `since` on, or with `requiresApi`. The controller runs only while it is on. */
  readonly requiresGate?: GateName
  /**
   * The objects that give the controller work. It must have nothing to do in any state that they do not cover, so they include what it
   * cleans up after its main object is gone. Without triggers the controller is always active.
   */
  readonly triggers?: readonly Trigger[]
  /** Objects that activate it ahead of its triggers, because their pods will wait for it. */
  readonly hints?: readonly Hint[]
  /** The API server can create a new cluster's objects as this controller would leave them (apiserver/bootstrap/prefill.ts). */
  readonly isPrefilled?: boolean
  /** A start with nodes waits for this controller, so it loads while the API server starts instead of waiting for a trigger. */
  readonly startsWithNodes?: boolean
  /** The triggers do not cover the optional versions of this API group, so the controller is always active while one is enabled. */
  readonly alwaysActiveWithGroup?: string
  readonly privateSettings?: readonly (keyof PrivateSettings)[]
  /** The controller runs only in a cluster that has this setting. */
  readonly requiresSetting?: keyof PrivateSettings
  /** Set on controllers that maintain the API itself. A federation hub runs no others, because its workloads are only templates. */
  readonly runsOnHub?: boolean
  /** By default cluster.clock.advance() moves the controller's time and fires its timers. 'wall' moves only its time, and 'none' neither. */
  readonly clockAdvance?: 'wall' | 'none'
}

/** The workloads whose pods will have a generic ephemeral volume. */
export const ephemeralVolumeHints: readonly Hint[] = [deployments, statefulSets, daemonSets, jobs].map((resource) => ({
  resource,
  has: 'spec.template.spec.volumes.ephemeral',
}))
