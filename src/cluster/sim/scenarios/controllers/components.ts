import type { ComponentSettings } from '../../../config/options.js'
import { authority } from './credentials.js'

/** Turns on the optional APIs and node IPAM, so that their controllers run. */
export function controllerComponents(): ComponentSettings {
  const ca = authority()
  return {
    apiServer: { apisOn: ['certificates.k8s.io/v1beta1', 'scheduling.k8s.io/v1alpha2', 'storagemigration.k8s.io/v1beta1'] },
    hasScheduler: true,
    hasKubelets: true,
    hasProxies: false,
    hasDns: false,
    controllersOff: [],
    controllerSettings: { rootCa: ca.certificate, legacyTokenUnusedMs: 1000 },
    signing: { all: ca },
    podRanges: { allocate: true, clusterCidr: undefined, maskSize: undefined },
    workers: {},
    scheduler: {},
    kubelet: {},
  }
}
