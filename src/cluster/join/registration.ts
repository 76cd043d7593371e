/** Checks that the cluster can take the node, creates its Node object, and tells when it is Ready. */

import { CodedError } from '../../base/errors.js'
import { findCondition } from '../../kubernetes/api/meta/conditions.js'
import { joinedLabel, podNetworkLabel } from '../../kubernetes/api/meta/joined-nodes.js'
import type { SelfSubjectAccessReview } from '../../kubernetes/api/types/authorization-v1.js'
import type { Node } from '../../kubernetes/api/types/core-v1.js'
import type { Client } from '../../kubernetes/client/client.js'
import { leases, nodes, resourceType } from '../../kubernetes/client/resources.js'
import { ignoreNotFound, isAlreadyExists } from '../../kubernetes/client/status-error.js'
import type { KubeletSettings } from '../config/kubelet-settings.js'
import type { ClusterProfile } from '../threads/join-objects.js'
import type { NodeSettings } from './settings.js'

const apiVersion = 'authorization.k8s.io/v1'
const kind = 'SelfSubjectAccessReview'
const accessReviews = resourceType<SelfSubjectAccessReview>(apiVersion, 'selfsubjectaccessreviews', kind, false)

/** Throws 'JoinRefused' if this node's pods could not reach the cluster's. */
export function checkNetwork({ runtime }: NodeSettings, profile: ClusterProfile, isServerLocal: boolean): void {
  const refuse = (message: string): never => {
    throw new CodedError('JoinRefused', message)
  }
  if (runtime === 'process' && !(profile.network === 'loopback' && isServerLocal))
    refuse('pods of the process runtime have loopback addresses, so it can join only a cluster with process nodes on this Linux machine')
  if (runtime !== 'cri') return
  if (profile.network !== 'multi-host')
    refuse('its network does not span hosts. Start a control plane with "troupe up --advertise-address IP".')
  if (!profile.allocatesPodRanges || !profile.podSubnet || !profile.serviceSubnet)
    refuse(
      "it gives nodes no IPv4 pod range. Troupe needs --allocate-node-cidrs, and kubeadm's networking.podSubnet on other control planes.",
    )
}

/** Throws 'JoinRefused' unless the node may read what its proxy needs. */
export async function checkProxyAccess(client: Client, { hasProxy, runtime, cniConfDir }: NodeSettings): Promise<void> {
  if (!hasProxy || runtime === 'sim') return
  const needed = [
    'nodes',
    'endpointslices.discovery.k8s.io',
    ...(cniConfDir ? ['pods', 'namespaces', 'networkpolicies.networking.k8s.io'] : []),
  ]
  for (const name of needed) {
    const [resource = '', ...group] = name.split('.')
    const spec = { resourceAttributes: { verb: 'watch', group: group.join('.'), resource } }
    if ((await client.create(accessReviews, { apiVersion, kind, metadata: {}, spec })).status?.allowed) continue
    const lines = [
      `the proxy needs to watch ${name}, which nodes may not. Use --disable proxy --pod-network external, or run:`,
      `kubectl create clusterrole troupe:node-network --verb=list,watch --resource=${needed.join()}`,
      'kubectl create clusterrolebinding troupe:node-network --clusterrole=troupe:node-network --group=system:nodes',
    ]
    throw new CodedError('JoinRefused', lines.join('\n  '))
  }
}

/** The Node of this name, if there is one. Throws 'NodeNameInUse' if another data directory owns it. */
export async function findOwnNode(client: Client, name: string, id: string): Promise<Node | undefined> {
  const found = await client.get(nodes, name).catch(ignoreNotFound)
  if (!found || found.metadata.labels?.[joinedLabel] === id) return found
  throw new CodedError(
    'NodeNameInUse',
    `the node name "${name}" is in use. Choose another --node-name, or run "kubectl delete node ${name}" if that node is gone.`,
  )
}

export function withNodeLabels(kubelet: KubeletSettings, { cniConfDir }: NodeSettings, id: string): KubeletSettings {
  return { ...kubelet, labels: { ...kubelet.labels, [joinedLabel]: id, ...(cniConfDir && { [podNetworkLabel]: 'routes' }) } }
}

/** Creating the Node claims its name, so of two hosts that join at once, one gets 'NodeNameInUse'. */
export async function claimNode(
  client: Client,
  name: string,
  kubelet: KubeletSettings,
  podCIDR: string | undefined,
): Promise<Node | undefined> {
  const { labels = {}, taints = [], providerId: providerID } = kubelet
  const spec = { taints: [...taints], ...(providerID && { providerID }), ...(podCIDR && { podCIDR, podCIDRs: [podCIDR] }) }
  return (
    (await findOwnNode(client, name, labels[joinedLabel] ?? '')) ??
    client.create(nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name, labels }, spec }).catch((error) => {
      if (!isAlreadyExists(error)) throw error
      return undefined
    })
  )
}

export async function lastHeartbeat(client: Client, name: string): Promise<string> {
  return (await client.get(leases, name, { namespace: 'kube-node-lease' }).catch(ignoreNotFound))?.spec?.renewTime ?? 'never'
}

/** Undefined when the node is Ready. A kubelet posts its status before it renews its Lease, so an earlier run's status does not count. */
export async function whyNotReady(client: Client, name: string, heartbeatBefore: string): Promise<string | undefined> {
  if ((await lastHeartbeat(client, name)) === heartbeatBefore) return 'the kubelet has not reported'
  const ready = findCondition((await client.get(nodes, name)).status?.conditions, 'Ready')
  return ready?.status === 'True' ? undefined : (ready?.message ?? 'it has no status')
}
