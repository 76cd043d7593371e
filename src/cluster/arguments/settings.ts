/**
 * What was said of upstream's components, as what the cluster's actors are told. Loaded only when something was said: a
 * cluster without arguments starts as fast as ever.
 *
 * Read next: api-server-settings.ts, authentication-settings.ts, kubelet-settings.ts.
 */

import type { ComponentSettings } from '../options.js'
import { apiServerSettings } from './api-server-settings.js'
import { type ComponentArguments, catalogue } from './catalogue.js'
import { type Choice, chooseActors } from './choice.js'
import { controllerSettings, signingSettings } from './controller-settings.js'
import type { ReadFile } from './document.js'
import { gatesOfSchedulerAlone, readFeatureGates } from './feature-gates.js'
import { type KubeControllerManagerValues, workersOf } from './kube-controller-manager.js'
import { kubeletSettings } from './kubelet-settings.js'
import { electionSettings } from './leader-election.js'
import { podRangeSettings } from './node-ipam.js'
import { readValues, refuse } from './parse.js'
import { servedApis } from './runtime-config.js'
import { readSchedulerConfiguration } from './scheduler-configuration.js'

/** The scheduler's plugins, by name; a test compares them with its catalogue. */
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

/** Throws code 'InvalidOption' or 'FileUnusable'. `simulated`: addresses need not be on this machine's loopback. */
export function componentSettings(
  given: ComponentArguments,
  around: { readonly read: ReadFile; readonly simulated: boolean; readonly controllers: readonly string[] },
): ComponentSettings {
  const { kubeApiServer, kubeControllerManager, kubeScheduler, kubelet, kubeProxy } = catalogue
  const all = Object.values(catalogue)
  const values = {
    apiServer: readValues(kubeApiServer, given.kubeApiServer ?? {}, all),
    controllers: readValues(kubeControllerManager, given.kubeControllerManager ?? {}, all),
    scheduler: readValues(kubeScheduler, given.kubeScheduler ?? {}, all),
    kubelet: readValues(kubelet, given.kubelet ?? {}, all),
    proxy: readValues(kubeProxy, given.kubeProxy ?? {}, all),
  }
  const { apisOn } = servedApis(values.apiServer['runtime-config'] ?? {})
  const gates = {
    apiServer: readFeatureGates('kube-apiserver', values.apiServer['feature-gates'] ?? {}, apisOn),
    controllers: readFeatureGates('kube-controller-manager', values.controllers['feature-gates'] ?? {}, apisOn),
    scheduler: readFeatureGates('kube-scheduler', values.scheduler['feature-gates'] ?? {}, apisOn),
    proxy: readFeatureGates('kube-proxy', values.proxy['feature-gates'] ?? {}, apisOn),
  }
  // What these work with, only a server with the same gate lets them read.
  for (const name of [...gates.controllers, ...gates.scheduler])
    if (!gates.apiServer.includes(name) && !gatesOfSchedulerAlone.has(name))
      refuse('feature-gates', `--feature-gates sets ${name} to true, so kube-apiserver's --feature-gates must set it too`)
  const choice: Choice = chooseActors(given.disable ?? [], values.controllers.controllers, around.controllers)
  const signing = signingSettings(values.controllers, around.read)
  const path = values.scheduler.config
  const { leaderElection, ...scheduler } =
    path === undefined
      ? {}
      : readSchedulerConfiguration(path, around.read("kube-scheduler's --config", path), schedulerPlugins, around.read, gates.scheduler)
  const { apiServer, ...serving } = apiServerSettings(values.apiServer, around.read, around.simulated)
  return {
    ...serving,
    apiServer: withGates({ ...apiServer, ...(given.kubeApiServer ? { flags: given.kubeApiServer } : {}) }, gates.apiServer),
    ...choice,
    ...podRangeSettings(values.controllers),
    controllerSettings: withGates(controllerSettings(values.controllers, around.read), gates.controllers),
    ...(signing ? { signing } : {}),
    workers: workers(values.controllers, around.controllers),
    scheduler: withGates(scheduler, gates.scheduler),
    elections: {
      'kube-scheduler': electionSettings('kube-scheduler', values.scheduler, leaderElection),
      'kube-controller-manager': electionSettings('kube-controller-manager', values.controllers),
    },
    kubelet: kubeletSettings(values.kubelet, around.read, apisOn),
  }
}

const withGates = <T extends object>(settings: T, gatesOn: readonly string[]): T & { readonly gatesOn?: readonly string[] } =>
  gatesOn.length > 0 ? { ...settings, gatesOn } : settings

/** Controller to its number of workers. */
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
