/** Reads NetworkPolicies. The proxy, which enforces them, and `troupe why`, which explains them, share this code so that they agree. */

import { grouped } from '../../../base/lists.js'
import { memoized } from '../../../base/memo.js'
import type { ContainerPort, Pod } from '../types/core-v1.js'
import type { NetworkPolicy, NetworkPolicyPeer, NetworkPolicyPort } from '../types/networking-v1.js'

export type PolicyType = 'Ingress' | 'Egress'

/** An ingress or egress rule. An empty list of peers or ports matches everything. */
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

/** Resolves a policy's named port to the port numbers that it has in a destination pod. */
export const numbersOfPort = (pod: Pod, name: string, protocol: string): number[] =>
  (portsByName(pod).get(`${name}/${protocol}`) ?? []).map(({ containerPort }) => containerPort)

const portsByName = memoized((pod: Pod) => grouped(declaredPorts(pod), ({ name = '', protocol = 'TCP' }) => `${name}/${protocol}`))
