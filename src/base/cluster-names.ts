/** The names and addresses at which pods find the host and the ingress add-on, and the stock configuration of the cluster DNS. */

/** Addresses of the oci runtime's router. They lie in the node range, above its last node. */
export const routerAddresses = {
  /** The machine on which Troupe was started. */
  host: '172.30.0.254',
  /** The host of the Docker or Podman engine, if the cluster runs in a container. Otherwise the same machine as `host`. */
  engineHost: '172.30.0.253',
  ingress: '172.30.0.252',
} as const

/** The router's first address in the node range. Pods see the ingress add-on's requests come from here. */
export const nodeGateway = '172.30.0.1'

/** The add-on sees connections from pods come from here, and asks the pod network for the pod's address. */
export const ingressRelaySource = '127.0.252.1'

export const hostName = 'host.troupe.internal'
/** The names that Docker and Podman give their host. */
export const dockerHostNames = ['host.docker.internal', 'host.containers.internal'] as const
/** The names that container engines and other local clusters give the developer's machine. */
export const engineHostNames = [
  ...dockerHostNames,
  'host.minikube.internal',
  'host.k3d.internal',
  'host.lima.internal',
  'host.rancher-desktop.internal',
  'host.orb.internal',
  'host.crc.testing',
  'docker.for.mac.host.internal',
  'docker.for.mac.localhost',
  'docker.for.win.localhost',
] as const

/** API servers also listen here, for the pods of other clusters. Pods reach only those that the user has opened with --internal. */
export const loopbackForPods = '127.0.251.1'

/** The host's names, as lines of a pod's hosts file on the oci runtime. */
export const hostEntries = `${routerAddresses.host}\t${hostName}\n${engineHostNames.map((name) => `${routerAddresses.engineHost}\t${name}\n`).join('')}`

/** The Corefile that the ConfigMap kube-system/coredns starts with. Scripts for kind, minikube and k3s edit these lines. */
export const stockCorefile = (domain: string): string => `.:53 {
    errors
    kubernetes ${domain} in-addr.arpa ip6.arpa {
       pods insecure
       fallthrough in-addr.arpa ip6.arpa
    }
    hosts /etc/coredns/NodeHosts {
       ttl 60
       fallthrough
    }
    import /etc/coredns/custom/*.override
    forward . /etc/resolv.conf
    loop
    reload
    loadbalance
}
import /etc/coredns/custom/*.server
`

/** The names by which pods reach the API server. */
export const apiServerNames = ['kubernetes', 'kubernetes.default', 'kubernetes.default.svc', 'kubernetes.default.svc.cluster.local']

export const zoneLabel = 'topology.kubernetes.io/zone'

/** The User-Agent of a chaos run's requests. */
export const chaosUserAgent = 'troupe-chaos'
