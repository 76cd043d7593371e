/** Which Ingresses are the add-on's, and the status that it gives them. */

import { routerAddresses } from '../../../base/cluster-names.js'
import type { Ingress, IngressClass } from '../../api/types/networking-v1.js'
import type { Client } from '../../client/client.js'
import { ingresses } from '../../client/resources.js'

export const controllerName = 'troupe.dev/ingress'
export const className = 'troupe'
export const defaultAnnotation = 'ingressclass.kubernetes.io/is-default-class'
export const listenAddress = '127.0.0.1'

export const isDefault = ({ metadata }: IngressClass): boolean => metadata.annotations?.[defaultAnnotation] === 'true'

export const classNameOf = ({ metadata, spec }: Ingress): string | undefined =>
  metadata.annotations?.['kubernetes.io/ingress.class'] ?? spec?.ingressClassName

export function isServed(ingress: Ingress, classes: readonly IngressClass[]): boolean {
  const name = classNameOf(ingress)
  const named = classes.filter((one) => (name === undefined ? isDefault(one) : one.metadata.name === name))
  return named.length > 0 && named.every(({ spec }) => spec?.controller === controllerName)
}

export interface PortStatus {
  readonly port: number
  readonly error?: string | undefined
}

/** The HTTP and HTTPS ports in a status that the add-on wrote. */
export function reportedPorts({ status }: Ingress): readonly PortStatus[] {
  const [first] = status?.loadBalancer?.ingress ?? []
  return first?.ip === listenAddress ? (first.ports ?? []) : []
}

/**
 * Without ports, it removes the addresses. In a pod network 127.0.0.1 is each pod's own, so pods get a second address. Returns undefined
 * if the Ingress is up to date.
 */
export async function reportPorts(
  client: Client,
  ingress: Ingress,
  ports: readonly PortStatus[],
  hasPodNetwork = false,
): Promise<Ingress | undefined> {
  const ips = [listenAddress, ...(hasPodNetwork ? [routerAddresses.ingress] : [])]
  const summary = (list: readonly PortStatus[]) => list.map(({ port, error }) => [port, error]).join()
  const hasAddresses = ports.length === 0 || ingress.status?.loadBalancer?.ingress?.length === ips.length
  if (hasAddresses && summary(reportedPorts(ingress)) === summary(ports)) return undefined
  const addresses = ips.map((ip) => ({
    ip,
    ports: ports.map(({ port, error }) => ({ port, protocol: 'TCP' as const, ...(error ? { error } : {}) })),
  }))
  return client.updateStatus(ingresses, { ...ingress, status: { loadBalancer: ports.length > 0 ? { ingress: addresses } : {} } })
}
