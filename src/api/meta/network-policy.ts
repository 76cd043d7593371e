/** Reads a NetworkPolicy in the same way for the proxy, which enforces it, and for the links that explain it. */
import type { ContainerPort, Pod } from '../types/core-v1.js'
import type { NetworkPolicy, NetworkPolicyPeer, NetworkPolicyPort } from '../types/networking-v1.js'

export type PolicyType = 'Ingress' | 'Egress'

/** An empty list matches everything. */
export interface PolicyRule {
  readonly peers: readonly NetworkPolicyPeer[]
  readonly ports: readonly NetworkPolicyPort[]
}

/** Whether the policy restricts this direction. It applies the default of `policyTypes`, which a manifest may leave out. */
export const restricts = ({ spec }: NetworkPolicy, type: PolicyType): boolean =>
  spec?.policyTypes?.length ? spec.policyTypes.includes(type) : type === 'Ingress' || Boolean(spec?.egress?.length)

export const rulesOf = ({ spec }: NetworkPolicy, type: PolicyType): PolicyRule[] =>
  type === 'Ingress'
    ? (spec?.ingress ?? []).map((rule) => ({ peers: rule?.from ?? [], ports: rule?.ports ?? [] }))
    : (spec?.egress ?? []).map((rule) => ({ peers: rule?.to ?? [], ports: rule?.ports ?? [] }))

export const declaredPorts = ({ spec }: Pod): ContainerPort[] =>
  [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])].flatMap(({ ports }) => ports ?? [])

/** The numbers for which a policy's named port stands in a destination pod. */
export const numbersOfPort = (pod: Pod, name: string, protocol: string): number[] =>
  declaredPorts(pod).flatMap((port) => (port.name === name && (port.protocol ?? 'TCP') === protocol ? port.containerPort : []))
