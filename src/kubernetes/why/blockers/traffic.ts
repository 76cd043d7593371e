/** Why a Service or an Ingress has no address, and the components that route its requests. */

import { restricts, rulesOf } from '../../api/meta/network-policy.js'
import type { Service } from '../../api/types/core-v1.js'
import type { Ingress, IngressClass } from '../../api/types/networking-v1.js'
import { Network } from '../links/requests/network.js'
import { matchesPod } from '../links/requests/policies.js'
import { workOf } from '../work.js'
import { warningsOf } from './conditions.js'
import { isOverdue, listed, missing, type Rule, routine, type Type } from './inquiry.js'
import { requestLinksOf } from './requests.js'

const networking = (kind: string): Type => ({ group: 'networking.k8s.io', kind })
const ingressWork = workOf('ingress-addon', 'IngressClass')

export const loadBalancerRule: Rule<Service> = async (inquiry, service, object) => {
  const { metadata, spec, status } = service
  if (spec?.type !== 'LoadBalancer' || status?.loadBalancer?.ingress?.length) return []
  const provider = spec.loadBalancerClass
    ? `the controller of its loadBalancerClass ${spec.loadBalancerClass}`
    : 'a load balancer controller'
  const finding = { object, reason: 'NoAddress', message: `has no external address until ${provider} assigns one` }
  const awaits = spec.loadBalancerClass ? [] : workOf('cloud-addon')
  return [
    { ...finding, stuck: isOverdue(inquiry, metadata.creationTimestamp), awaits, blockers: await warningsOf(inquiry, service, object) },
  ]
}

export const reachabilityRule: Rule<Service> = async (inquiry, service, object) => {
  const network = Network.of(inquiry)
  const backends = await network.backends(service)
  const policies = backends.length > 0 ? ((await network.policies(object.namespace)) ?? []) : []
  const choosy = policies.filter(
    (policy) =>
      restricts(policy, 'Ingress') &&
      rulesOf(policy, 'Ingress').some(({ peers }) => peers.length > 0) &&
      backends.some((group) => matchesPod(policy.spec?.podSelector, group)),
  )
  if (choosy.length > 0) inquiry.skip(`whether NetworkPolicy ${listed(choosy.map(({ metadata }) => metadata.name))} admits your client`)
  const { clusterIP = 'None' } = service.spec ?? {}
  return [
    routine(object, 'may be routed by old rules on some nodes', clusterIP === 'None' ? [] : workOf('proxy', 'EndpointSlice')),
    routine(object, 'may have out-of-date DNS records', workOf('dns', 'EndpointSlice')),
  ]
}

export const addressRule: Rule<Ingress> = async (inquiry, ingress, object) => {
  const { metadata, spec, status } = ingress
  const name = metadata.annotations?.['kubernetes.io/ingress.class'] ?? spec?.ingressClassName
  const classes = await inquiry.list<IngressClass>(networking('IngressClass'), '')
  const isDefault = (one: IngressClass): boolean => one.metadata.annotations?.['ingressclass.kubernetes.io/is-default-class'] === 'true'
  const controller = classes?.find((one) => (name ? one.metadata.name === name : isDefault(one)))?.spec?.controller
  const awaits = controller === 'troupe.dev/ingress' || classes?.length === 0 ? ingressWork : []
  if (status?.loadBalancer?.ingress?.length) return [routine(object, 'may be routed by old rules', awaits)]
  const finding = { object, reason: 'NoAddress', stuck: isOverdue(inquiry, metadata.creationTimestamp), awaits }
  if (controller || !classes)
    return [
      {
        ...finding,
        message: `has no address until its controller${controller ? ` ${controller}` : ''} assigns one`,
        blockers: await warningsOf(inquiry, ingress, object),
      },
    ]
  if (!name) return [{ ...finding, message: 'has no address: it has no ingressClassName, and no IngressClass is the default' }]
  const cites = (await requestLinksOf(inquiry, object, ingress)).find(
    ({ wanted }) => wanted.kind === 'IngressClass' && wanted.name === name,
  )
  const absent = { ...missing({ ...networking('IngressClass'), namespace: '', name }), ...(cites && { cites }) }
  return [{ ...finding, message: 'has no address', blockers: [absent] }]
}
