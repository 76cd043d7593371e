/** The patched kubeadm documents of a cluster, and why the fields that Troupe does not read are refused. */
import { type Alternatives, Document } from './document.js'
import { patchedDocuments, templateOf } from './patches.js'
import type { Report } from './report.js'
import type { KindCluster, KindNode } from './schema.js'

export interface PatchedNode extends KindNode {
  /** Its InitConfiguration or JoinConfiguration. */
  readonly kubeadm: Document
}

export interface Kubeadm {
  readonly nodes: readonly PatchedNode[]
  /** The first control-plane node. `cluster`, `kubelet` and `proxy` are its documents, and they apply to all nodes. */
  readonly first: PatchedNode
  readonly cluster: Document
  readonly kubelet: Document
  readonly proxy: Document
}

const alternatives: Alternatives = [
  [/^ClusterConfiguration\.etcd\.external/, 'use --store etcd=URL instead'],
  [/^ClusterConfiguration\.etcd/, 'the store is built in, and has none of these settings. Remove it; --etcd-port serves the etcd API'],
  [/\.image(Repository|Tag|PullPolicy)$/, 'the control plane needs no images. Remove it'],
  [/\.controlPlaneEndpoint$|\.localAPIEndpoint/, 'use networking.apiServerAddress, networking.apiServerPort or --tls-san instead'],
  [/\.timeout/, 'use --start-timeout instead'],
  [/\.extraEnvs$/, 'set the variables for "troupe up" instead'],
  [/^ClusterConfiguration\.clusterName$/, 'use the top-level field "name" instead'],
  [/\.nodeRegistration\.name$/, 'use --node-names instead'],
  [/^KubeProxyConfiguration/, "Troupe's proxy uses nftables with fixed settings. Remove it"],
  [/^KubeletConfiguration/, 'no kubelet flag of Troupe sets it. Remove it, or try it in a file given as --kubelet-arg config=FILE'],
]

/** Applies the patches to each node's documents. One of `nodes` must have `isFirst` set. */
export function kubeadmOf(file: KindCluster, nodes: readonly KindNode[], report: Report): Kubeadm {
  const documentOf = (node: KindNode, kind: string): Document =>
    new Document(kind, patchedDocuments(file, node, report)[kind], templateOf(file, node)[kind], report)
  const patched = nodes.map((node) => ({ ...node, kubeadm: documentOf(node, node.isFirst ? 'InitConfiguration' : 'JoinConfiguration') }))
  const first = patched.find(({ isFirst }) => isFirst) as PatchedNode
  return {
    nodes: patched,
    first,
    cluster: documentOf(first, 'ClusterConfiguration'),
    kubelet: documentOf(first, 'KubeletConfiguration'),
    proxy: documentOf(first, 'KubeProxyConfiguration'),
  }
}

export function refuseUnreadFields({ nodes, cluster, kubelet, proxy }: Kubeadm): void {
  for (const document of [cluster, kubelet, proxy, ...nodes.map(({ kubeadm }) => kubeadm)]) document.refuseUnread(alternatives)
}
