/** Names outside the cluster's domain that need no configuration: those of the nodes, the host and Ingresses. */

import { engineHostNames, hostName } from '../../../base/cluster-names.js'
import type { Node } from '../../api/types/core-v1.js'
import type { Ingress } from '../../api/types/networking-v1.js'
import { addressOfReverse, addressResponse, canonicalAddress, pointerResponse } from './addresses.js'
import { decoded, isInZone, normalize, type Plugin } from './corefile/plugin.js'
import type { DnsResponse } from './message.js'

export interface MachineSource {
  /** The nodes for which nodeKeys() has this name or address. */
  nodes(key: string): readonly Node[]
  /** The Ingresses for which ingressHosts() has this host. */
  ingresses(host: string): readonly Ingress[]
}

export interface HostAddresses {
  readonly host: string
  engineHost(): Promise<string>
}

const ttl = 5

const addressesOf = ({ status }: Node, ...types: string[]): string[] =>
  (status?.addresses ?? []).filter(({ type }) => types.includes(type)).map(({ address }) => address)

export function nodeKeys(node: Node): string[] {
  const names = [node.metadata.name, ...addressesOf(node, 'Hostname', 'InternalDNS')].map(normalize)
  return [...new Set([...names, ...addressesOf(node, 'InternalIP').map(canonicalAddress)])].filter(Boolean)
}

/** '' stands for an Ingress that takes every host. */
export function ingressHosts({ spec }: Ingress): string[] {
  return [...new Set(spec?.rules?.length ? spec.rules.map(({ host = '' }) => normalize(host)) : [''])]
}

export function machineNames(source: MachineSource, host: HostAddresses | undefined): Plugin {
  return async (request, next) => {
    const { question } = request
    const name = normalize(question.name)
    if (host && name === hostName) return addressResponse(question, [host.host], ttl)
    if (host && engineHostNames.some((one) => one === name)) return addressResponse(question, [await host.engineHost()], ttl)
    const address = addressOfReverse(name)
    const nodes = source.nodes(address ?? name)
    if (nodes.length === 0) return next(request)
    if (address)
      return pointerResponse(
        question,
        nodes.map(({ metadata }) => metadata.name),
        ttl,
      )
    return addressResponse(
      question,
      nodes.flatMap((node) => addressesOf(node, 'InternalIP')),
      ttl,
    )
  }
}

/**
 * Answers for an Ingress's host with its addresses, if the name would otherwise lead nowhere or to the pod's own loopback. A name that
 * has a real address keeps it, so an Ingress cannot capture other pods' traffic to it. An isolated pod cannot use 127.0.0.1.
 */
export function ingressNames(source: MachineSource, domain: string, isIsolated: boolean): Plugin {
  return async (request, next) => {
    const { question } = request
    const name = normalize(question.name)
    if (isInZone(name, domain) || (question.type !== 'A' && question.type !== 'AAAA')) return next(request)
    const isLocal = name.endsWith('.localhost')
    const addressesFor = (host: string) =>
      source
        .ingresses(host)
        .flatMap(({ status }) => status?.loadBalancer?.ingress ?? [])
        .flatMap(({ ip }) => (ip && !(isIsolated && ip === '127.0.0.1') ? [ip] : []))
    const hosts = [name, name.replace(/^[^.]+/, '*'), ...(isLocal ? [''] : [])]
    const addresses = name ? hosts.map(addressesFor).find(({ length }) => length > 0) : undefined
    if (!addresses) return next(request)
    const usual = await decoded(next, request, { name: question.name, type: 'A' })
    if (!hasRealAddress(usual)) return addressResponse(question, addresses, ttl)
    return question.type === 'A' ? usual : next(request)
  }
}

const hasRealAddress = ({ answers }: DnsResponse): boolean => answers.some(({ data }) => data.type === 'A' && data.address !== '127.0.0.1')
