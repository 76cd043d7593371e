/** Why traffic does not reach a Service or an Ingress, although there may be endpoints. */
import { matchesLabels } from '../../meta/labels.js'
import { queryOf } from '../../scheduling/pod-info.js'
import type { Pod, Service } from '../../types/core-v1.js'
import type { Ingress, IngressClass, IngressServiceBackend, NetworkPolicy } from '../../types/networking-v1.js'
import type { ObjectName } from '../explanation.js'
import { workOf } from '../work.js'
import { warningsOf } from './conditions.js'
import {
  core,
  type Finding,
  followName,
  type Inquiry,
  ifMissing,
  isActive,
  isOverdue,
  listed,
  missing,
  named,
  type Rule,
  routine,
  selectedPods,
  type Type,
  waitingFor,
} from './inquiry.js'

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
  const { selector, clusterIP = 'None', type } = service.spec ?? {}
  const isSelecting = type !== 'ExternalName' && selector && Object.keys(selector).length > 0
  const pods = isSelecting ? (await selectedPods(inquiry, object.namespace, { matchLabels: selector })).filter(isActive) : []
  return [
    ...undeclaredPorts(service, pods, object),
    ...(await isolation(inquiry, pods, object)),
    routine(object, 'may be routed by old rules on some nodes', clusterIP === 'None' ? [] : workOf('proxy', 'EndpointSlice')),
    routine(object, 'may have out-of-date DNS records', workOf('dns', 'EndpointSlice')),
  ]
}

/** A container may listen on a port that it does not declare, so this is only a note. */
function undeclaredPorts({ spec }: Service, pods: readonly Pod[], object: ObjectName): Finding[] {
  const containers = pods.flatMap((pod) => [...(pod.spec?.containers ?? []), ...(pod.spec?.initContainers ?? [])])
  const declared = [...new Set(containers.flatMap(({ ports = [] }) => ports.map((one) => `${one.containerPort}/${one.protocol}`)))]
  return (spec?.ports ?? []).flatMap(({ port, targetPort, protocol }, i) => {
    if (typeof targetPort !== 'number' || declared.length === 0 || declared.includes(`${targetPort}/${protocol}`)) return []
    const message = `sends port ${port} to targetPort ${targetPort}/${protocol}, but its pods declare only ${listed(declared)}`
    return { object, reason: 'UndeclaredPort', message, setIn: `spec.ports[${i}].targetPort` }
  })
}

async function isolation(inquiry: Inquiry, pods: readonly Pod[], { namespace }: ObjectName): Promise<Finding[]> {
  if (pods.length === 0) return []
  const selects = ({ spec }: NetworkPolicy, { metadata }: Pod): boolean =>
    Boolean(spec?.policyTypes?.includes('Ingress')) && matchesLabels(queryOf(spec?.podSelector ?? {}), metadata.labels)
  const policies = (await inquiry.list<NetworkPolicy>(networking('NetworkPolicy'), namespace)) ?? []
  const admitting = policies.filter((policy) => policy.spec?.ingress?.length && pods.some((pod) => selects(policy, pod)))
  if (admitting.length > 0)
    inquiry.skip(`whether NetworkPolicy ${listed(admitting.map(({ metadata }) => metadata.name))} admits your client`)
  const others = pods.filter((pod) => !admitting.some((policy) => selects(policy, pod)))
  return policies.flatMap((policy) => {
    const names = listed(others.filter((pod) => selects(policy, pod)).map(({ metadata }) => metadata.name))
    const message = `selects the Service's Pod ${names}, to which no policy admits traffic`
    return names ? { object: named(networking('NetworkPolicy'), policy), reason: 'Isolated', message } : []
  })
}

export const ingressRule: Rule<Ingress> = async (inquiry, ingress, object) => {
  const { defaultBackend, rules = [], tls = [] } = ingress.spec ?? {}
  const backends = [defaultBackend, ...rules.flatMap(({ http }) => http?.paths.map(({ backend }) => backend) ?? [])].flatMap(
    (one) => one?.service ?? [],
  )
  const found: Finding[] = []
  for (const backend of new Map(backends.map((one) => [JSON.stringify(one), one])).values())
    found.push(...(await backendOf(inquiry, backend, object)))
  for (const name of new Set(tls.flatMap(({ secretName }) => secretName || []))) {
    const secret = await ifMissing(inquiry, { ...core('Secret'), namespace: object.namespace, name })
    found.push(...waitingFor({ object, reason: 'NoCertificate', message: 'has no certificate for TLS' }, secret))
  }
  return [...found, ...(await addressRule(inquiry, ingress, object))]
}

async function backendOf(inquiry: Inquiry, { name, port }: IngressServiceBackend, object: ObjectName): Promise<Finding[]> {
  const serviceName = { ...core('Service'), namespace: object.namespace, name }
  const service = await inquiry.get<Service>(serviceName)
  const ports = typeof service === 'object' && service.spec?.type !== 'ExternalName' ? (service.spec?.ports ?? []) : undefined
  if (!ports || ports.some((one) => (port?.name ? one.name === port.name : one.port === port?.number)))
    return waitingFor(
      { object, reason: 'BackendUnavailable', message: `routes to Service ${name}` },
      await followName(inquiry, serviceName),
    )
  const offered = listed(ports.map((one) => (one.name ? `${one.port} (${one.name})` : String(one.port)))) || 'none'
  return [
    {
      object,
      reason: 'UnknownPort',
      message: `routes to port ${port?.name || port?.number} of Service ${name}, which has ${offered}`,
      stuck: true,
    },
  ]
}

const addressRule: Rule<Ingress> = async (inquiry, ingress, object) => {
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
  return [{ ...finding, message: 'has no address', blockers: [missing({ ...networking('IngressClass'), namespace: '', name })] }]
}
