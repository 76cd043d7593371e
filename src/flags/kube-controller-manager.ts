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
const signingFiles = <N extends string>(name: N, whose: string) =>
  ({
    [`${name}-cert-file`]: flag('file', "the cluster's own", `CA certificate (PEM) that ${whose} with.`),
    [`${name}-key-file`]: flag('file', "the cluster's own", 'Private key (PEM) of the matching CA certificate.'),
  }) as Record<`${N}-cert-file` | `${N}-key-file`, SupportedFlag<'file'>>

const signing = {
  'cluster-signing-duration': flag('duration', '8760h0m0s', 'Maximum lifetime of signed certificates.'),
  ...signingFiles('cluster-signing', 'all certificates are signed'),
  ...signingFiles('cluster-signing-kube-apiserver-client', "users' certificates are signed"),
  ...signingFiles('cluster-signing-kubelet-client', "kubelets' client certificates are signed"),
  ...signingFiles('cluster-signing-kubelet-serving', "kubelets' serving certificates are signed"),
  ...signingFiles('cluster-signing-legacy-unknown', 'certificates of kubernetes.io/legacy-unknown are signed'),
} as const

const scaling = {
  'horizontal-pod-autoscaler-cpu-initialization-period': flag(
    'duration',
    '5m0s',
    'Time after a Pod starts during which its CPU samples may be skipped.',
  ),
  'horizontal-pod-autoscaler-downscale-stabilization': flag(
    'duration',
    '5m0s',
    'Window in which the highest recommendation limits scaling down.',
  ),
  'horizontal-pod-autoscaler-initial-readiness-delay': flag(
    'duration',
    '30s',
    'Time after a Pod starts during which being unready counts as starting up.',
  ),
  'horizontal-pod-autoscaler-sync-period': flag('duration', '15s', 'Interval between autoscaler evaluations.'),
  'horizontal-pod-autoscaler-tolerance': flag('number', '0.1', 'Minimum relative deviation from the target that causes scaling.'),
} as const

const eviction = {
  'large-cluster-size-threshold': flag('integer', '50', 'Pods are not evicted from an unhealthy zone with at most this many nodes.'),
  'node-eviction-rate': flag('number', '0.1', 'Nodes per second from which Pods are evicted in a healthy zone.'),
  'secondary-node-eviction-rate': flag('number', '0.01', 'Nodes per second from which Pods are evicted in a large unhealthy zone.'),
  'unhealthy-zone-threshold': flag('number', '0.55', 'Fraction of NotReady nodes at which a zone is unhealthy.', { max: 1 }),
} as const

const syncs = (standard: string, controller: string) => flag('integer', standard, `Concurrent reconciles in ${controller}.`, { min: 1 })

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
    'concurrent-cron-job-syncs': syncs('5', workersOf['concurrent-cron-job-syncs']),
    'concurrent-daemonset-syncs': syncs('2', workersOf['concurrent-daemonset-syncs']),
    'concurrent-deployment-syncs': syncs('5', workersOf['concurrent-deployment-syncs']),
    'concurrent-device-taint-eviction-syncs': syncs('8', workersOf['concurrent-device-taint-eviction-syncs']),
    'concurrent-endpoint-syncs': syncs('5', workersOf['concurrent-endpoint-syncs']),
    'concurrent-ephemeralvolume-syncs': syncs('5', workersOf['concurrent-ephemeralvolume-syncs']),
    'concurrent-gc-syncs': syncs('20', workersOf['concurrent-gc-syncs']),
    'concurrent-horizontal-pod-autoscaler-syncs': syncs('5', workersOf['concurrent-horizontal-pod-autoscaler-syncs']),
    'concurrent-job-syncs': syncs('5', workersOf['concurrent-job-syncs']),
    'concurrent-namespace-syncs': syncs('10', workersOf['concurrent-namespace-syncs']),
    'concurrent-rc-syncs': syncs('5', workersOf['concurrent-rc-syncs']),
    'concurrent-replicaset-syncs': syncs('5', workersOf['concurrent-replicaset-syncs']),
    'concurrent-resource-quota-syncs': syncs('5', workersOf['concurrent-resource-quota-syncs']),
    'concurrent-service-endpoint-syncs': syncs('5', workersOf['concurrent-service-endpoint-syncs']),
    'concurrent-serviceaccount-token-syncs': syncs('5', workersOf['concurrent-serviceaccount-token-syncs']),
    'concurrent-statefulset-syncs': syncs('5', workersOf['concurrent-statefulset-syncs']),
    'concurrent-ttl-after-finished-syncs': syncs('5', workersOf['concurrent-ttl-after-finished-syncs']),
    'concurrent-validating-admission-policy-status-syncs': syncs('5', workersOf['concurrent-validating-admission-policy-status-syncs']),
    'mirroring-concurrent-service-endpoint-syncs': syncs('5', workersOf['mirroring-concurrent-service-endpoint-syncs']),
    controllers: flag('list', '*', "Controllers to run: '*' for the defaults, 'NAME' to enable one, '-NAME' to disable one."),
    'emulated-version': emulatedVersion,
    'feature-gates': flag('map', '', '[Feature gates](feature-gates.md), as name=true|false pairs.'),
    'legacy-service-account-token-clean-up-period': flag(
      'duration',
      '8760h0m0s',
      'How long an auto-generated legacy token may be unused before it is cleaned up.',
    ),
    'disable-force-detach-on-timeout': flag('boolean', 'false', 'Do not force volumes off an unhealthy node after 6 minutes.'),
    'max-endpoints-per-slice': flag('integer', '100', 'Maximum endpoints per EndpointSlice.', { min: 1, max: 1000 }),
    ...leaderElectionFlags('kube-controller-manager'),
    'allocate-node-cidrs': flag('boolean', 'true on the oci runtime', 'Give a pod range to each Node that has none.'),
    'cluster-cidr': flag('text', '10.244.0.0/16', 'IPv4 range for Pod IPs.'),
    'node-cidr-mask-size': flag('integer', '24', "Prefix length of each node's pod range.", { min: 16, max: 28 }),
    'node-monitor-grace-period': flag('duration', '50s', 'Time without a heartbeat after which a node is marked Unknown.'),
    'node-monitor-period': flag('duration', '5s', 'Interval between node health checks.'),
    'node-startup-grace-period': flag('duration', '1m0s', 'Time a new node has to send its first heartbeat.'),
    'root-ca-file': flag('file', "the cluster's own", 'CA bundle (PEM) published as kube-root-ca.crt in every namespace.'),
    'terminated-pod-gc-threshold': flag('integer', '12500', 'Number of terminated Pods to keep before deleting the oldest; 0 keeps all.'),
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
