/** Warnings for Services (pkg/api/service/warnings.go). */

import { minorOf } from '../../../../base/kubernetes-version.js'
import type { Gates } from '../../gates/history.js'
import type { Service, ServiceSpec } from '../../types/core-v1.js'
import type { Ingress } from '../../types/networking-v1.js'
import { field } from '../../validation/field-path.js'
import { warningsForCidr, warningsForIp } from '../../validation/ip.js'

const topologyHints = 'service.kubernetes.io/topology-aware-hints'
const topologyMode = 'service.kubernetes.io/topology-mode'

export function serviceWarnings({ metadata, spec = {} }: Service, _old?: Service, gates?: Gates): string[] {
  const minor = minorOf(gates?.kubernetesVersion)
  const isHeadless = spec.type === 'ClusterIP' && spec.clusterIP === 'None'
  return [
    ...(metadata.annotations?.[topologyHints] === undefined
      ? []
      : [`annotation ${topologyHints} is deprecated, please use ${topologyMode} instead`]),
    ...(isHeadless || spec.type === 'ExternalName' ? [] : addressWarnings(spec.clusterIPs, 'clusterIPs')),
    ...(isHeadless ? headlessWarnings(spec) : []),
    ...addressWarnings(spec.externalIPs, 'externalIPs'),
    ...(minor >= 36 && spec.externalIPs?.length && !isHeadless && spec.type !== 'ExternalName'
      ? ['spec.externalIPs is deprecated and may no longer be implemented in some clusters']
      : []),
    ...warningsForIp(field('spec', 'loadBalancerIP'), spec.loadBalancerIP ?? ''),
    ...(spec.loadBalancerSourceRanges ?? []).flatMap((cidr, i) =>
      warningsForCidr(field('spec', 'loadBalancerSourceRanges').index(i), cidr),
    ),
    ...typeWarnings(spec),
    ...(minor >= 35 && spec.trafficDistribution === 'PreferClose'
      ? ['spec.trafficDistribution: "PreferClose" is deprecated; use "PreferSameZone"']
      : []),
  ]
}

/** For the status of a Service or an Ingress. */
export function loadBalancerWarnings({ status }: Service | Ingress): string[] {
  const path = field('status', 'loadBalancer', 'ingress')
  return (status?.loadBalancer?.ingress ?? []).flatMap(({ ip = '' }, i) => warningsForIp(path.index(i), ip))
}

const addressWarnings = (addresses: readonly string[] | undefined, name: string): string[] =>
  (addresses ?? []).flatMap((address, i) => warningsForIp(field('spec', name).index(i), address))

function headlessWarnings({ loadBalancerIP, externalIPs, sessionAffinity }: ServiceSpec): string[] {
  return [
    ...(loadBalancerIP ? ['spec.loadBalancerIP is ignored for headless services'] : []),
    ...(externalIPs?.length ? ['spec.externalIPs is ignored for headless services'] : []),
    ...(sessionAffinity === 'None' ? [] : ['spec.SessionAffinity is ignored for headless services']),
  ]
}

function typeWarnings({ type, externalIPs, externalName }: ServiceSpec): string[] {
  const isExternal = type === 'ExternalName'
  const texts: string[] = []
  if (externalIPs?.length && isExternal) texts.push('spec.externalIPs is ignored when spec.type is "ExternalName"')
  if (!isExternal && externalName) texts.push('spec.externalName is ignored when spec.type is not "ExternalName"')
  return texts
}
