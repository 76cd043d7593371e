/** Computes the addresses of the cluster's DNS. The caller checks whether port 53 is available. */
import type { ClusterSettings } from '../../config/options.js'

export interface NameServer {
  /** The cluster IP of the Service kube-system/kube-dns: the tenth address of the range, as in kubeadm. */
  readonly service: string
  /** Where the actor listens: an address that no node or Pod uses, and an unprivileged port. */
  readonly ip: string
  readonly port: number
  /** In a pod network: the address whose port 53 is relayed to the actor. */
  readonly endpoint?: string
  /** Whether Pods can use the Service. resolv.conf supports only port 53, which needs privileges. */
  readonly isServed: boolean
}

const port = 10_053

/** Undefined if Pods have no network or DNS is disabled. */
export function nameServerOf({ runtime, nodes, serviceCidr, components }: ClusterSettings): Omit<NameServer, 'isServed'> | undefined {
  const [node] = nodes
  if (runtime === 'sim' || !node || components?.hasDns === false) return undefined
  // Nodes use 127.N.1.0/24 and up. The Service range ends in .0.
  return { service: serviceCidr.replace(/\.0\/.*/, '.10'), ip: node.podCidr.replace(/\d+\.\d+\/.*/, '0.10'), port }
}
