/** Converts kube-controller-manager's flags. Every controller receives the same settings and reads the ones that it needs. */

import type { ReadFile } from '../../kubernetes/flags/document.js'
import type { KubeControllerManagerValues } from '../../kubernetes/flags/kube-controller-manager.js'
import { refuse } from '../../kubernetes/flags/parse.js'
import { checkAuthorities, checkPem } from './credential-files.js'
import type { ComponentSettings, SigningPair } from './options.js'

const flagOf = (name: string) => `kube-controller-manager's --${name}`

/** Throws code 'InvalidOption' or 'FileUnusable'. */
export function controllerSettings(values: KubeControllerManagerValues, read: ReadFile): ComponentSettings['controllerSettings'] {
  const path = values['root-ca-file']
  const flag = flagOf('root-ca-file')
  const ms = (
    name: 'node-monitor-grace-period' | 'node-monitor-period' | 'node-startup-grace-period' | `${typeof scaling}-sync-period`,
  ) => {
    const value = values[name]
    if (value !== undefined && value < 100) refuse(name, `${flagOf(name)} must be at least 100ms`)
    return value
  }
  const autoscaling = given({
    periodMs: ms(`${scaling}-sync-period`),
    downscaleWindowMs: values[`${scaling}-downscale-stabilization`],
    tolerance: values[`${scaling}-tolerance`],
    cpuInitializationMs: values[`${scaling}-cpu-initialization-period`],
    initialReadinessMs: values[`${scaling}-initial-readiness-delay`],
  })
  const eviction = given({
    rate: values['node-eviction-rate'],
    secondaryRate: values['secondary-node-eviction-rate'],
    unhealthyPart: values['unhealthy-zone-threshold'],
    smallZoneNodes: values['large-cluster-size-threshold'],
  })
  return {
    ...given({
      disableForceDetach: values['disable-force-detach-on-timeout'],
      podsEndedMax: values['terminated-pod-gc-threshold'],
      rootCa: path === undefined ? undefined : checkPem(flag, path, read(flag, path), 'CERTIFICATE'),
      nodeGraceMs: ms('node-monitor-grace-period'),
      nodeMonitorMs: ms('node-monitor-period'),
      nodeStartupGraceMs: ms('node-startup-grace-period'),
      endpointsPerSliceMax: values['max-endpoints-per-slice'],
      legacyTokenUnusedMs: values['legacy-service-account-token-clean-up-period'],
    }),
    ...(autoscaling ? { autoscaling } : {}),
    ...(eviction ? { eviction } : {}),
  }
}

const scaling = 'horizontal-pod-autoscaler'

/** Drops undefined fields. Returns undefined if none remain. */
function given<T extends object>(fields: T): { readonly [K in keyof T]?: Exclude<T[K], undefined> } | undefined {
  const entries = Object.entries(fields).filter(([, value]) => value !== undefined)
  return entries.length > 0 ? (Object.fromEntries(entries) as { [K in keyof T]?: Exclude<T[K], undefined> }) : undefined
}

/** Signer names, by the NAME in --cluster-signing-NAME-cert-file. */
const signers = {
  'kube-apiserver-client': 'kubernetes.io/kube-apiserver-client',
  'kubelet-client': 'kubernetes.io/kube-apiserver-client-kubelet',
  'kubelet-serving': 'kubernetes.io/kubelet-serving',
  'legacy-unknown': 'kubernetes.io/legacy-unknown',
} as const

/** Converts the --cluster-signing-* flags. Returns undefined if none is set. Throws 'InvalidOption' or 'FileUnusable'. */
export function signingSettings(values: KubeControllerManagerValues, read: ReadFile): ComponentSettings['signing'] {
  const all = pairOf(values, read, 'cluster-signing')
  const bySigner: Record<string, SigningPair> = {}
  for (const name of Object.keys(signers) as (keyof typeof signers)[]) {
    const pair = pairOf(values, read, `cluster-signing-${name}`)
    if (pair) bySigner[signers[name]] = pair
  }
  const single = Object.keys(bySigner).length > 0
  if (all && single)
    refuse('cluster-signing-cert-file', 'kube-controller-manager: cannot specify default and per controller certs at the same time')
  return given({ all, durationMs: values['cluster-signing-duration'], bySigner: single ? bySigner : undefined })
}

function pairOf(
  values: KubeControllerManagerValues,
  read: ReadFile,
  name: 'cluster-signing' | `cluster-signing-${keyof typeof signers}`,
): SigningPair | undefined {
  const certificateFlag = `${name}-cert-file` as const
  const keyFlag = `${name}-key-file` as const
  const certificate = values[certificateFlag]
  const key = values[keyFlag]
  if (certificate === undefined && key === undefined) return undefined
  if (certificate === undefined || key === undefined)
    return refuse(certificateFlag, `${flagOf(certificateFlag)} and --${keyFlag} must be given together`)
  return {
    certificate: checkAuthorities(flagOf(certificateFlag), certificate, read(flagOf(certificateFlag), certificate)),
    key: checkPem(flagOf(keyFlag), key, read(flagOf(keyFlag), key), 'KEY'),
  }
}
