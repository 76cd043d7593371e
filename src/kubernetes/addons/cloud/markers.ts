/** What the add-on writes on users' objects, and must remove when it is uninstalled. */
import { formatHostPorts, hostPortsAnnotation } from '../../api/meta/host-ports.js'
import type { Node, Service, Taint } from '../../api/types/core-v1.js'
import type { Client } from '../../client/client.js'
import { nodes, services } from '../../client/resources.js'
import type { LoadBalancer } from './provider.js'

/** On PersistentVolumes until the disk is deleted, and on VolumeAttachments until it is detached. */
export const diskFinalizer = 'cloud.troupe.dev/disk'
const shutdownTaint: Taint = { key: 'node.cloudprovider.kubernetes.io/shutdown', effect: 'NoSchedule' }

/** No cluster of the process runtime has pods or Services in 127.254.0.0/16. */
export const isLocalAddress = (ip = ''): boolean => ip === '127.0.0.1' || ip.startsWith('127.254.')

export function hasLocalAddress({ spec, status }: Service): boolean {
  const addresses = status?.loadBalancer?.ingress ?? []
  return !spec?.loadBalancerClass && addresses.length === 1 && isLocalAddress(addresses[0]?.ip)
}

/** Writes the address and the host ports together, or removes them. Returns undefined if the Service is up to date. */
export async function setLoadBalancer(client: Client, service: Service, balancer: LoadBalancer | undefined): Promise<Service | undefined> {
  const { name, namespace = '', resourceVersion, annotations = {} } = service.metadata
  const ports = balancer ? formatHostPorts(balancer.hostPorts) : ''
  if (service.status?.loadBalancer?.ingress?.[0]?.ip === balancer?.ip && (annotations[hostPortsAnnotation] ?? '') === ports)
    return undefined
  const patch = {
    metadata: { resourceVersion, annotations: { [hostPortsAnnotation]: ports || null } },
    status: { loadBalancer: { ingress: balancer ? [{ ip: balancer.ip, ipMode: 'VIP' }] : null } },
  }
  return client.patch(services, name, 'merge', patch, { namespace, subresource: 'status' })
}

export async function setShutdownTaint(client: Client, { metadata, spec }: Node, isShutDown: boolean): Promise<void> {
  const { taints = [] } = spec ?? {}
  if (taints.some(({ key }) => key === shutdownTaint.key) === isShutDown) return
  await client.patch(nodes, metadata.name, 'merge', {
    metadata: { resourceVersion: metadata.resourceVersion },
    spec: { taints: isShutDown ? [...taints, shutdownTaint] : taints.filter(({ key }) => key !== shutdownTaint.key) },
  })
}
