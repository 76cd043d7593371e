/** Where the cluster's DNS is to be found. Pure: whether its Service can be served is found out by who starts the cluster. */
import type { ClusterSettings } from './options.js'

export interface NameServer {
  /** The cluster address of the Service kube-system/kube-dns: the tenth of the range, as kubeadm has it. */
  readonly service: string
  /** Where the actor listens: an address that no node and no Pod has, and a port that anybody may have. */
  readonly ip: string
  readonly port: number
  /** In a pod network: the address whose port 53 is relayed to the actor. */
  readonly endpoint?: string
  /** Whether the Service is there for Pods: resolv.conf knows no port but 53, which is not everybody's to have. */
  readonly isServed: boolean
}

const port = 10_053

/** Absent where Pods have no network, and where nobody wants it. */
export function nameServerOf({ runtime, nodes, serviceCidr, components }: ClusterSettings): Omit<NameServer, 'isServed'> | undefined {
  const [node] = nodes
  if (runtime === 'sim' || !node || components?.hasDns === false) return undefined
  // Nodes are 127.N.1.0/24 and so on; a range of Services begins at .0.
  return { service: serviceCidr.replace(/\.0\/.*/, '.10'), ip: node.podCidr.replace(/\d+\.\d+\/.*/, '0.10'), port }
}
