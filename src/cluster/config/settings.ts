/**
 * Converts the flags of all upstream components to ComponentSettings. This module and the flag tables are loaded only when a flag is given,
 * which keeps the default start fast.
 */

import type { Versioned } from '../../base/kubernetes-version.js'
import { type ComponentArguments, flagCatalog } from '../../kubernetes/flags/catalog.js'
import type { ReadFile } from '../../kubernetes/flags/document.js'
import { type KubeControllerManagerValues, workersOf } from '../../kubernetes/flags/kube-controller-manager.js'
import { readValues, refuse } from '../../kubernetes/flags/parse.js'
import { apiServerSettings } from './api-server-settings.js'
import { controllerSettings, signingSettings } from './controller-settings.js'
import { type EnabledComponents, enabledComponents } from './enabled-components.js'
import { GateReader } from './feature-gates.js'
import { checkGatedSettings, withKubeletAuthorization } from './gated-settings.js'
import { kubeletSettings } from './kubelet-settings.js'
import { electionSettings } from './leader-election.js'
import { podRangeSettings } from './node-ipam.js'
import type { ComponentSettings } from './options.js'
import { servedApis } from './runtime-config.js'
import { readSchedulerConfiguration } from './scheduler-configuration.js'

/** A test compares this list with the scheduler's catalog. */
export const schedulerPlugins = [
  'SchedulingGates',
  'PrioritySort',
  'NodeUnschedulable',
  'NodeName',
  'TaintToleration',
  'NodeAffinity',
  'NodePorts',
  'NodeResourcesFit',
  'VolumeRestrictions',
  'NodeVolumeLimits',
  'VolumeBinding',
  'VolumeZone',
  'PodTopologySpread',
  'InterPodAffinity',
  'DynamicResources',
  'DefaultPreemption',
  'NodeResourcesBalancedAllocation',
  'ImageLocality',
  'DefaultBinder',
  'NodeDeclaredFeatures',
]

/** `simulated` means that addresses need not be on this machine's loopback network. Throws 'InvalidOption' or 'FileUnusable'. */
export function componentSettings(
  given: ComponentArguments,
  environment: { readonly read: ReadFile; readonly simulated: boolean; readonly controllers: readonly string[] } & Versioned,
): ComponentSettings {
  const { kubeApiServer, kubeControllerManager, kubeScheduler, kubelet, kubeProxy } = flagCatalog
  const all = Object.values(flagCatalog)
  const values = {
    apiServer: readValues(kubeApiServer, given.kubeApiServer ?? {}, all),
    controllers: readValues(kubeControllerManager, given.kubeControllerManager ?? {}, all),
    scheduler: readValues(kubeScheduler, given.kubeScheduler ?? {}, all),
    kubelet: readValues(kubelet, given.kubelet ?? {}, all),
    proxy: readValues(kubeProxy, given.kubeProxy ?? {}, all),
  }
  const { kubernetesVersion } = environment
  const reader = new GateReader(kubernetesVersion, servedApis(values.apiServer['runtime-config'] ?? {}, kubernetesVersion).apisOn)
  const gates = {
    apiServer: reader.read('apiServer', values.apiServer['feature-gates']),
    controllers: reader.read('controllers', values.controllers['feature-gates']),
    scheduler: reader.read('scheduler', values.scheduler['feature-gates']),
    proxy: reader.read('proxy', values.proxy['feature-gates']),
  }
  const enabled: EnabledComponents = enabledComponents(given.disable ?? [], values.controllers.controllers, environment.controllers)
  const signing = signingSettings(values.controllers, environment.read)
  const path = values.scheduler.config
  const { leaderElection, ...scheduler } =
    path === undefined
      ? {}
      : readSchedulerConfiguration(
          path,
          environment.read("kube-scheduler's --config", path),
          schedulerPlugins,
          environment.read,
          gates.scheduler.gatesOn,
        )
  const { apiServer, ...serving } = apiServerSettings(values.apiServer, environment.read, environment.simulated, kubernetesVersion)
  const kubeletPart = kubeletSettings(values.kubelet, environment.read, reader)
  const warnings = reader.warnings()
  const settings: ComponentSettings = {
    ...serving,
    apiServer: {
      ...apiServer,
      ...(given.kubeApiServer ? { flags: given.kubeApiServer } : {}),
      ...withKubeletAuthorization(gates.apiServer, kubeletPart),
    },
    ...enabled,
    ...podRangeSettings(values.controllers),
    controllerSettings: { ...controllerSettings(values.controllers, environment.read), ...gates.controllers },
    ...(signing ? { signing } : {}),
    workers: workers(values.controllers, environment.controllers),
    scheduler: { ...scheduler, ...gates.scheduler },
    elections: {
      'kube-scheduler': electionSettings('kube-scheduler', values.scheduler, leaderElection),
      'kube-controller-manager': electionSettings('kube-controller-manager', values.controllers),
    },
    kubelet: kubeletPart,
    ...(gates.proxy.gatesOff ? { proxy: { gatesOff: gates.proxy.gatesOff } } : {}),
    ...(warnings.length > 0 ? { warnings } : {}),
  }
  checkGatedSettings(settings, kubernetesVersion)
  return settings
}

/** Converts the --concurrent-*-syncs flags to worker counts by controller name. */
function workers(values: KubeControllerManagerValues, controllers: readonly string[]): Readonly<Record<string, number>> {
  const found: Record<string, number> = {}
  for (const [flag, controller] of Object.entries(workersOf)) {
    const count = values[flag as keyof typeof workersOf]
    if (count === undefined) continue
    if (!controllers.includes(controller)) refuse(flag, `kube-controller-manager's --${flag} is not supported: there is no ${controller}`)
    found[controller] = count
  }
  return found
}
