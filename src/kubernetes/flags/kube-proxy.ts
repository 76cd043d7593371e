/** kube-proxy's flags (1.36). The runtime decides how a proxy works, so few of them apply. */
import { type ArgumentsOf, clientFlags, component, flag, processFlags } from './flag.js'

export const kubeProxy = component(
  'kube-proxy',
  { 'feature-gates': flag('map', '') },
  { 'bind-address-hard-fail': { value: 'false', because: 'an address in use is retried' } },
  [
    ...processFlags,
    ...clientFlags,
    [
      'the proxy mode and its settings are fixed: nftables on the oci runtime, userspace on the process runtime',
      'proxy-mode cleanup conntrack-max-per-core conntrack-min conntrack-tcp-be-liberal conntrack-tcp-timeout-close-wait conntrack-tcp-timeout-established conntrack-udp-timeout conntrack-udp-timeout-stream iptables-localhost-nodeports iptables-masquerade-bit iptables-min-sync-period iptables-sync-period ipvs-exclude-cidrs ipvs-min-sync-period ipvs-scheduler ipvs-strict-arp ipvs-sync-period ipvs-tcp-timeout ipvs-tcpfin-timeout ipvs-udp-timeout masquerade-all nodeport-addresses init-only',
    ],
    [
      "a node's addresses are decided when the cluster starts",
      'bind-address cluster-cidr detect-local-mode hostname-override pod-bridge-interface pod-interface-name-prefix',
    ],
    ["the ports for a proxy's health and metrics are fixed", 'healthz-bind-address healthz-port metrics-bind-address metrics-port'],
    ['the proxy is an actor, with no configuration file or process of its own', 'config write-config-to config-sync-period oom-score-adj'],
  ],
)

export type KubeProxyArguments = ArgumentsOf<typeof kubeProxy>
