/** kube-controller-manager's flags (1.36). Each controller is a separate actor, and the flags apply to all of them. */
import {
  type ArgumentsOf,
  clientFlags,
  component,
  emulatedVersion,
  flag,
  leaderElectionFlags,
  leaseLock,
  processFlags,
  type SupportedFlag,
  serverFlags,
  type ValuesOf,
} from './flag.js'

/** The pair of flags for a CA's certificate and key, for all signers or for one. */
const signingFiles = <N extends string>(name: N) =>
  ({
    [`${name}-cert-file`]: flag('file', "the cluster's own"),
    [`${name}-key-file`]: flag('file', "the cluster's own"),
  }) as Record<`${N}-cert-file` | `${N}-key-file`, SupportedFlag<'file'>>

const signing = {
  'cluster-signing-duration': flag('duration', '8760h0m0s'),
  ...signingFiles('cluster-signing'),
  ...signingFiles('cluster-signing-kube-apiserver-client'),
  ...signingFiles('cluster-signing-kubelet-client'),
  ...signingFiles('cluster-signing-kubelet-serving'),
  ...signingFiles('cluster-signing-legacy-unknown'),
} as const

const scaling = {
  'horizontal-pod-autoscaler-cpu-initialization-period': flag('duration', '5m0s'),
  'horizontal-pod-autoscaler-downscale-stabilization': flag('duration', '5m0s'),
  'horizontal-pod-autoscaler-initial-readiness-delay': flag('duration', '30s'),
  'horizontal-pod-autoscaler-sync-period': flag('duration', '15s'),
  'horizontal-pod-autoscaler-tolerance': flag('number', '0.1'),
} as const

const eviction = {
  'large-cluster-size-threshold': flag('integer', '50'),
  'node-eviction-rate': flag('number', '0.1'),
  'secondary-node-eviction-rate': flag('number', '0.01'),
  'unhealthy-zone-threshold': flag('number', '0.55', { max: 1 }),
} as const

const syncs = (standard: string) => flag('integer', standard, { min: 1 })

/** The controller actor whose worker count each flag sets. */
export const workersOf = {
  'concurrent-cron-job-syncs': 'cronjob-controller',
  'concurrent-daemonset-syncs': 'daemonset-controller',
  'concurrent-deployment-syncs': 'deployment-controller',
  'concurrent-device-taint-eviction-syncs': 'device-taint-eviction-controller',
  'concurrent-endpoint-syncs': 'endpoints-controller',
  'concurrent-ephemeralvolume-syncs': 'ephemeral-volume-controller',
  'concurrent-gc-syncs': 'garbage-collector-controller',
  'concurrent-horizontal-pod-autoscaler-syncs': 'horizontal-pod-autoscaler-controller',
  'concurrent-job-syncs': 'job-controller',
  'concurrent-namespace-syncs': 'namespace-controller',
  'concurrent-rc-syncs': 'replicationcontroller-controller',
  'concurrent-replicaset-syncs': 'replicaset-controller',
  'concurrent-resource-quota-syncs': 'resourcequota-controller',
  'concurrent-service-endpoint-syncs': 'endpointslice-controller',
  'concurrent-serviceaccount-token-syncs': 'serviceaccount-token-controller',
  'concurrent-statefulset-syncs': 'statefulset-controller',
  'concurrent-ttl-after-finished-syncs': 'ttl-after-finished-controller',
  'concurrent-validating-admission-policy-status-syncs': 'validatingadmissionpolicy-status-controller',
  'mirroring-concurrent-service-endpoint-syncs': 'endpointslice-mirroring-controller',
} as const

export const kubeControllerManager = component(
  'kube-controller-manager',
  {
    ...signing,
    ...scaling,
    ...eviction,
    'concurrent-cron-job-syncs': syncs('5'),
    'concurrent-daemonset-syncs': syncs('2'),
    'concurrent-deployment-syncs': syncs('5'),
    'concurrent-device-taint-eviction-syncs': syncs('8'),
    'concurrent-endpoint-syncs': syncs('5'),
    'concurrent-ephemeralvolume-syncs': syncs('5'),
    'concurrent-gc-syncs': syncs('20'),
    'concurrent-horizontal-pod-autoscaler-syncs': syncs('5'),
    'concurrent-job-syncs': syncs('5'),
    'concurrent-namespace-syncs': syncs('10'),
    'concurrent-rc-syncs': syncs('5'),
    'concurrent-replicaset-syncs': syncs('5'),
    'concurrent-resource-quota-syncs': syncs('5'),
    'concurrent-service-endpoint-syncs': syncs('5'),
    'concurrent-serviceaccount-token-syncs': syncs('5'),
    'concurrent-statefulset-syncs': syncs('5'),
    'concurrent-ttl-after-finished-syncs': syncs('5'),
    'concurrent-validating-admission-policy-status-syncs': syncs('5'),
    'mirroring-concurrent-service-endpoint-syncs': syncs('5'),
    controllers: flag('list', '*'),
    'emulated-version': emulatedVersion,
    'feature-gates': flag('map', ''),
    'legacy-service-account-token-clean-up-period': flag('duration', '8760h0m0s'),
    'disable-force-detach-on-timeout': flag('boolean', 'false'),
    'max-endpoints-per-slice': flag('integer', '100', { min: 1, max: 1000 }),
    ...leaderElectionFlags('kube-controller-manager'),
    'allocate-node-cidrs': flag('boolean', 'true on the oci runtime'),
    'cluster-cidr': flag('text', '10.244.0.0/16', { means: 'IPv4 only.' }),
    'node-cidr-mask-size': flag('integer', '24', { min: 16, max: 28, means: 'From 16 to 28.' }),
    'node-monitor-grace-period': flag('duration', '50s'),
    'node-monitor-period': flag('duration', '5s'),
    'node-startup-grace-period': flag('duration', '1m0s'),
    'root-ca-file': flag('file', "the cluster's own"),
    'terminated-pod-gc-threshold': flag('integer', '12500'),
  },
  {
    'enable-garbage-collector': { value: 'true', because: 'leave the controller out with --disable garbage-collector-controller' },
    ...leaseLock,
    'use-service-account-credentials': { value: 'true', because: 'every controller has its own user' },
  },
  [
    ...processFlags,
    ...clientFlags,
    ...serverFlags,
    [
      "set ranges with --cluster-cidr, --node-cidr-mask-size and kube-apiserver's --service-cluster-ip-range",
      'cidr-allocator-type node-cidr-mask-size-ipv4 node-cidr-mask-size-ipv6 service-cluster-ip-range',
    ],
    [
      'the cloud add-on has no such setting',
      'allow-untagged-cloud cloud-config cloud-provider cloud-provider-gce-lb-src-cidrs configure-cloud-routes external-cloud-volume-plugin route-reconciliation-period node-sync-period concurrent-service-syncs',
    ],
    ['the API server signs tokens', 'service-account-private-key-file'],
    ['set the cluster name with `troupe up --name`', 'cluster-name'],
    [
      'this interval or limit is fixed',
      'controller-start-interval min-resync-period namespace-sync-period resource-quota-sync-period endpoint-updates-batch-period endpointslice-updates-batch-period mirroring-endpointslice-updates-batch-period mirroring-max-endpoints-per-subset',
    ],
    [
      "Troupe's volume controllers have no such setting",
      'attach-detach-reconcile-sync-period disable-attach-detach-reconcile-sync enable-dynamic-provisioning enable-hostpath-provisioner flex-volume-plugin-dir pv-recycler-increment-timeout-nfs pv-recycler-minimum-timeout-hostpath pv-recycler-minimum-timeout-nfs pv-recycler-pod-template-filepath-hostpath pv-recycler-pod-template-filepath-nfs pv-recycler-timeout-increment-hostpath pvclaimbinder-sync-period volume-host-allow-local-loopback volume-host-cidr-denylist',
    ],
  ],
)

export type KubeControllerManagerArguments = ArgumentsOf<typeof kubeControllerManager>
export type KubeControllerManagerValues = ValuesOf<typeof kubeControllerManager>
