/** The component settings that depend on a feature gate. */

import type { KubernetesVersion } from '../../base/kubernetes-version.js'
import { type GateName, type Gates, isGateOn } from '../../kubernetes/api/gates/history.js'
import { refuse } from '../../kubernetes/flags/parse.js'
import type { ChangedGates } from './feature-gates.js'
import type { ComponentSettings } from './options.js'

/** As upstream, a setting whose gate is off is an error. Throws 'InvalidOption'. */
export function checkGatedSettings({ apiServer, scheduler, kubelet }: ComponentSettings, kubernetesVersion?: KubernetesVersion): void {
  const check = (setting: string, isGiven: boolean | undefined, gate: GateName, gates: Gates): void => {
    if (isGiven && !isGateOn(gate, { ...gates, kubernetesVersion })) refuse(setting, `${setting} requires the feature gate ${gate}`)
  }
  const hasFilterTimeout = scheduler.profiles?.some(({ args }) => args?.DynamicResources?.filterTimeout !== undefined)
  const hasShape = scheduler.profiles?.some(({ args }) => args?.VolumeBinding?.shape !== undefined)
  const hasUidHeaders = Boolean(apiServer.frontProxy?.uidHeaders.length)
  check("kube-apiserver's --requestheader-uid-headers", hasUidHeaders, 'RemoteRequestHeaderUID', apiServer)
  check("kube-apiserver's staticManifestsDir", Boolean(apiServer.admissionManifests), 'ManifestBasedAdmissionControlConfig', apiServer)
  check("kube-scheduler's filterTimeout", hasFilterTimeout, 'DRASchedulerFilterTimeout', scheduler)
  check("kube-scheduler's shape for VolumeBinding", hasShape, 'StorageCapacityScoring', scheduler)
  check("kubelet's crashLoopBackOff", kubelet.maxRestartDelayMs !== undefined, 'KubeletCrashLoopBackOffMax', kubelet)
}

/** The API server authorizes the requests to local kubelets, so it also needs their gate for that. */
export function withKubeletAuthorization(apiServer: ChangedGates, kubelet: ChangedGates): ChangedGates {
  const gate: GateName = 'KubeletFineGrainedAuthz'
  return kubelet.gatesOff?.includes(gate) ? { ...apiServer, gatesOff: [...new Set([...(apiServer.gatesOff ?? []), gate])] } : apiServer
}
