/** The kubelet's flags (1.36). */
import { type ArgumentsOf, clientFlags, component, flag, processFlags, type ValuesOf } from './flag.js'

/** The highest limit that Linux accepts. */
export const maxPids = 2 ** 22

export const kubelet = component(
  'kubelet',
  {
    'allowed-unsafe-sysctls': flag('list', ''),
    'cluster-dns': flag('list', "the cluster's DNS", { means: 'Only one address is allowed.' }),
    'cluster-domain': flag('text', 'cluster.local'),
    config: flag('file', ''),
    'container-log-max-files': flag('integer', '5', { min: 2 }),
    'container-log-max-size': flag('text', '10Mi'),
    'eviction-hard': flag('list', ''),
    'feature-gates': flag('map', ''),
    'kube-reserved': flag('map', ''),
    'max-pods': flag('integer', '110', { max: 2 ** 31 - 1 }),
    'node-labels': flag('map', ''),
    'pod-manifest-path': flag('file', ''),
    'pod-max-pids': flag('integer', '4096', { min: -1, max: maxPids, means: 'Needs cgroups.' }),
    'pods-per-core': flag('integer', '0'),
    'provider-id': flag('text', ''),
    'register-with-taints': flag('list', ''),
    'system-reserved': flag('map', ''),
  },
  {
    'fail-swap-on': { value: 'false', because: 'swap is not checked' },
    'register-node': { value: 'true', because: 'use --disable kubelet to run without nodes' },
    'enable-server': { value: 'false', because: 'the API server reaches local kubelets through actor messages' },
    'read-only-port': { value: '0', because: 'there is no unauthenticated port' },
  },
  [
    ...processFlags,
    ...clientFlags,
    [
      'local kubelets do not listen on a port, and `troupe join` sets up the server and credentials of a joined one',
      'address port anonymous-auth authentication-token-webhook authentication-token-webhook-cache-ttl authorization-mode authorization-webhook-cache-authorized-ttl authorization-webhook-cache-unauthorized-ttl client-ca-file enable-debugging-handlers event-burst event-qps healthz-bind-address healthz-port streaming-connection-idle-timeout tls-cert-file tls-cipher-suites tls-min-version tls-private-key-file cert-dir bootstrap-kubeconfig rotate-certificates rotate-server-certificates',
    ],
    ['Troupe assigns addresses and directories, and --node-names sets the names', 'hostname-override node-ip pod-cidr root-dir runonce'],
    [
      'the runtime is chosen with --runtime',
      'container-runtime-endpoint image-service-endpoint containerized max-open-files pod-infra-container-image runtime-cgroups runtime-request-timeout seccomp-default serialize-image-pulls registry-burst registry-qps image-credential-provider-bin-dir image-credential-provider-config image-gc-high-threshold image-gc-low-threshold minimum-image-ttl-duration maximum-image-ttl-duration minimum-container-ttl-duration maximum-dead-containers maximum-dead-containers-per-container',
    ],
    [
      'nodes share one machine, so there are no node cgroups, resource managers or soft eviction',
      'cgroup-driver cgroup-root cgroups-per-qos cpu-cfs-quota cpu-cfs-quota-period cpu-manager-policy cpu-manager-policy-options cpu-manager-reconcile-period enforce-node-allocatable eviction-max-pod-grace-period eviction-minimum-reclaim eviction-pressure-transition-period eviction-soft eviction-soft-grace-period experimental-allocatable-ignore-eviction kernel-memcg-notification kube-reserved-cgroup kubelet-cgroups local-storage-capacity-isolation memory-manager-policy memory-swap-behavior oom-score-adj protect-kernel-defaults qos-reserved reserved-cpus reserved-memory system-cgroups system-reserved-cgroup topology-manager-policy topology-manager-policy-options topology-manager-scope',
    ],
    ['the runtime sets up pod networking', 'hairpin-mode make-iptables-util-chains iptables-drop-bit iptables-masquerade-bit resolv-conf'],
    [
      'static pods come only from pod-manifest-path, which is read every 2 seconds',
      'manifest-url manifest-url-header file-check-frequency http-check-frequency',
    ],
    [
      'these intervals and limits are not configurable',
      'node-status-update-frequency node-status-report-frequency node-status-max-images sync-frequency volume-stats-agg-period housekeeping-interval shutdown-grace-period shutdown-grace-period-critical-pods',
    ],
    [
      'there are no volume plugins, lock files or drop-in directories',
      'volume-plugin-dir enable-controller-attach-detach keep-terminated-pod-volumes lock-file exit-on-lock-contention config-dir',
    ],
    ['the cloud add-on has no such setting', 'cloud-config cloud-provider'],
  ],
)

export type KubeletArguments = ArgumentsOf<typeof kubelet>
export type KubeletValues = ValuesOf<typeof kubelet>
