/** Validates Services. Cluster IPs and node ports that the server allocates may still be unset. */

import { type Gates, isGateOn } from '../../gates/history.js'
import type { ApiObject } from '../../meta/object.js'
import type { Service, ServicePort, ServiceSpec } from '../../types/core-v1.js'
import {
  dnsLabel,
  each,
  oneOf,
  portNumber,
  portOrName,
  qualifiedName,
  requiredOneOf,
  validateKubeFinalizers,
  validateString,
} from '../checks.js'
import { duplicate, errorsOf, type FieldError, type FieldPath, field, forbiddenField, invalid, required } from '../field-path.js'
import { parseIp, validateLegacyCidr, validateLegacyIp } from '../ip.js'
import { isDns1123Subdomain } from '../names.js'
import { validateLabels } from '../object-meta.js'
import { hasStrictIps } from '../strict-ips.js'
import { protocols } from './container.js'
import { validateEndpointIp } from './endpoints.js'
import { isHeadless, validateClusterIpFields, validateClusterIpsUpdate, validateIpFamiliesUpdate } from './service-addresses.js'

const specPath = field('spec')
const specOf = (object: Service): ServiceSpec => object.spec ?? {}
const annotationsPath = field('metadata', 'annotations')

export const validateService = (object: Service, gates: Gates): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateServiceFields(object, undefined, gates),
]

export function validateServiceUpdate(object: Service, before: Service, _warn: unknown, gates: Gates): FieldError[] {
  const spec = specOf(object)
  const old = specOf(before)
  const movesHealthCheck =
    needsHealthCheck(old) && needsHealthCheck(spec) && (spec.healthCheckNodePort ?? 0) !== (old.healthCheckNodePort ?? 0)
  return [
    ...validateKubeFinalizers(object.metadata),
    ...validateClusterIpsUpdate(spec, old),
    ...validateIpFamiliesUpdate(spec, old),
    ...validateLoadBalancerClass(spec, old),
    ...(movesHealthCheck ? [forbiddenField(specPath.child('healthCheckNodePort'), 'field is immutable')] : []),
    ...validateServiceFields(object, before, gates),
  ]
}

export function validateServiceStatusUpdate(object: Service, old: Service, _warn: unknown, gates: Gates): FieldError[] {
  const { spec, status } = object
  const path = field('status', 'loadBalancer', 'ingress')
  const ingress = status?.loadBalancer?.ingress ?? []
  if (ingress.length > 0 && spec?.type !== 'LoadBalancer')
    return [...validateKubeFinalizers(object.metadata), forbiddenField(path, "may only be used when `spec.type` is 'LoadBalancer'")]
  const known = new Set((old.status?.loadBalancer?.ingress ?? []).flatMap(({ ip }) => ip ?? []))
  const errors = each(ingress, path, ({ ip, ipMode, hostname }, at) => {
    const found = ip ? validateLegacyIp(at.child('ip'), ip, known, hasStrictIps(gates)) : []
    if (ip && ipMode === undefined) found.push(required(at.child('ipMode'), 'must be specified when `ip` is set'))
    else if (!ip && ipMode !== undefined) found.push(forbiddenField(at.child('ipMode'), 'may not be specified when `ip` is not set'))
    else if (ipMode !== undefined) found.push(...oneOf(ipMode, at.child('ipMode'), ['Proxy', 'VIP']))
    if (!hostname) return found
    found.push(...validateString(hostname, at.child('hostname'), isDns1123Subdomain))
    return parseIp(hostname) ? [...found, invalid(at.child('hostname'), hostname, 'must be a DNS name, not an IP address')] : found
  })
  return [...validateKubeFinalizers(object.metadata), ...errors]
}

/** Whether the Service is reachable through node ports, a load balancer or external IPs (ExternallyAccessible). */
const isExternal = ({ type, externalIPs }: ServiceSpec): boolean =>
  type === 'LoadBalancer' || type === 'NodePort' || (type === 'ClusterIP' && (externalIPs?.length ?? 0) > 0)
const needsHealthCheck = ({ type, externalTrafficPolicy }: ServiceSpec): boolean =>
  type === 'LoadBalancer' && externalTrafficPolicy === 'Local'

function validateServiceFields(object: Service, before: Service | undefined, gates: Gates): FieldError[] {
  const spec = specOf(object)
  const old = before && specOf(before)
  const oldExternalIps = new Set(old?.externalIPs)
  return [
    ...validateTopologyAnnotations(object),
    ...validateFieldsForType(spec),
    ...validatePorts(spec, specPath.child('ports')),
    ...validateLabels(spec.selector, specPath.child('selector')),
    ...validateSessionAffinity(spec, specPath),
    ...validateClusterIpFields(spec, old, gates),
    ...each(spec.externalIPs, specPath.child('externalIPs'), (ip, at) => {
      const fieldErrors = validateLegacyIp(at, ip, oldExternalIps, hasStrictIps(gates))
      return fieldErrors.length > 0 ? fieldErrors : validateEndpointIp(ip, at)
    }),
    ...requiredOneOf(spec.type, specPath.child('type'), ['ClusterIP', 'ExternalName', 'LoadBalancer', 'NodePort']),
    ...validateUniquePorts(spec, specPath.child('ports')),
    ...validateSourceRanges(object, before, gates),
    ...(spec.allocateLoadBalancerNodePorts !== undefined && spec.type !== 'LoadBalancer'
      ? [forbiddenField(specPath.child('allocateLoadBalancerNodePorts'), "may only be used when `type` is 'LoadBalancer'")]
      : []),
    ...(spec.type === 'LoadBalancer' && spec.allocateLoadBalancerNodePorts === undefined
      ? [required(field('allocateLoadBalancerNodePorts'))]
      : []),
    ...validateLoadBalancerClass(spec, undefined),
    ...validateTrafficPolicies(spec, gates),
  ]
}

const hints = 'service.kubernetes.io/topology-aware-hints'
const mode = 'service.kubernetes.io/topology-mode'

function validateTopologyAnnotations({ metadata: { annotations } }: ApiObject): FieldError[] {
  const old = annotations?.[hints]
  const value = annotations?.[mode]
  if (old === undefined || value === undefined || old === value) return []
  return [invalid(annotationsPath.key(mode), value, `must match annotations[${hints}] when both are specified`)]
}

function validateFieldsForType(spec: ServiceSpec): FieldError[] {
  const { type } = spec
  const headless = isHeadless(spec)
  const errors: FieldError[] = []
  if (!spec.ports?.length && !headless && type !== 'ExternalName') errors.push(required(specPath.child('ports')))
  if (headless && (type === 'LoadBalancer' || type === 'NodePort'))
    errors.push(invalid(specPath.child('clusterIPs').index(0), 'None', `may not be set to 'None' for ${type} services`))
  if (type !== 'ExternalName') return errors
  const disallowed = [
    ...(spec.clusterIPs?.length ? ['clusterIPs'] : []),
    ...(spec.ipFamilies?.length ? ['ipFamilies'] : []),
    ...(spec.ipFamilyPolicy === undefined ? [] : ['ipFamilyPolicy']),
  ]
  errors.push(...disallowed.map((name) => forbiddenField(specPath.child(name), 'may not be set for ExternalName services')))
  const name = (spec.externalName ?? '').replace(/\.$/, '')
  const at = specPath.child('externalName')
  return [...errors, ...(name ? validateString(name, at, isDns1123Subdomain) : [required(at)])]
}

function validatePorts({ ports: list }: ServiceSpec, path: FieldPath): FieldError[] {
  const names = new Set<string>()
  return each(list, path, ({ name, port, protocol, targetPort, appProtocol }: ServicePort, at) => {
    const errors = name ? dnsLabel(name, at.child('name')) : (list?.length ?? 0) > 1 ? [required(at.child('name'))] : []
    if (name && names.has(name)) errors.push(duplicate(at.child('name'), name))
    if (name) names.add(name)
    return [
      ...errors,
      ...portNumber(port, at.child('port')),
      ...requiredOneOf(protocol, at.child('protocol'), protocols),
      ...portOrName(targetPort, at.child('targetPort')),
      ...(appProtocol === undefined ? [] : qualifiedName(appProtocol, at.child('appProtocol'))),
    ]
  })
}

function validateUniquePorts({ type, ports: list }: ServiceSpec, path: FieldPath): FieldError[] {
  const seen = new Set<string>()
  const isNew = (key: string): boolean => !seen.has(key) && seen.add(key) !== undefined
  return [
    ...each(list, path, ({ nodePort }, at) =>
      nodePort && type === 'ClusterIP' ? [forbiddenField(at.child('nodePort'), "may not be used when `type` is 'ClusterIP'")] : [],
    ),
    ...each(list, path, ({ protocol, nodePort }, at) =>
      nodePort && !isNew(`node ${protocol} ${nodePort}`) ? [duplicate(at.child('nodePort'), nodePort)] : [],
    ),
    ...each(list, path, ({ protocol, port }, at) =>
      isNew(`${protocol} ${port}`)
        ? []
        : [duplicate(at, { Name: '', Protocol: protocol ?? '', AppProtocol: null, Port: port, TargetPort: 0, NodePort: 0 })],
    ),
  ]
}

const affinitySecondsMax = 86400

function validateSessionAffinity({ sessionAffinity: type, sessionAffinityConfig: config }: ServiceSpec, path: FieldPath): FieldError[] {
  const errors = requiredOneOf(type, path.child('sessionAffinity'), ['ClientIP', 'None'])
  const at = path.child('sessionAffinityConfig')
  if (type === 'None' && config) return [...errors, forbiddenField(at, 'must not be set when session affinity is None')]
  if (type !== 'ClientIP') return errors
  const missing = (where: FieldPath): FieldError[] => [...errors, required(where, 'when session affinity type is ClientIP')]
  if (!config) return missing(at)
  if (!config.clientIP) return missing(at.child('clientIP'))
  const seconds = config.clientIP.timeoutSeconds
  if (seconds === undefined) return missing(at.child('clientIP', 'timeoutSeconds'))
  if (seconds > 0 && seconds <= affinitySecondsMax) return errors
  return [...errors, invalid(at.child('clientIP', 'timeoutSeconds'), seconds, `must be greater than 0 and less than ${affinitySecondsMax}`)]
}

const rangesAnnotation = 'service.beta.kubernetes.io/load-balancer-source-ranges'

function validateSourceRanges(object: Service, old: Service | undefined, gates: Gates): FieldError[] {
  const { type, loadBalancerSourceRanges: ranges = [] } = specOf(object)
  const annotation = object.metadata.annotations?.[rangesAnnotation]
  const wrongType = (at: FieldPath): FieldError[] =>
    type === 'LoadBalancer' ? [] : [forbiddenField(at, "may only be used when `type` is 'LoadBalancer'")]
  if (ranges.length > 0) {
    const at = specPath.child('LoadBalancerSourceRanges')
    const known = new Set(((old && specOf(old).loadBalancerSourceRanges) ?? []).map((range) => range.trim()))
    return [
      ...wrongType(at),
      ...each(ranges, at, (range, itemPath) => validateLegacyCidr(itemPath, range.trim(), known, hasStrictIps(gates))),
    ]
  }
  if (annotation === undefined) return []
  const at = annotationsPath.key(rangesAnnotation)
  if (annotation.trim() === '' || old?.metadata.annotations?.[rangesAnnotation] === annotation) return wrongType(at)
  return [
    ...wrongType(at),
    ...errorsOf(annotation.split(','), (range) => validateLegacyCidr(at, range.trim(), undefined, hasStrictIps(gates))),
  ]
}

function validateLoadBalancerClass({ type, loadBalancerClass: name }: ServiceSpec, old: ServiceSpec | undefined): FieldError[] {
  const at = specPath.child('loadBalancerClass')
  const balanced = type === 'LoadBalancer'
  const changed = old?.type === 'LoadBalancer' && balanced && old.loadBalancerClass !== name
  const errors = changed ? [invalid(at, name ?? null, 'may not change once set')] : []
  if (name === undefined) return errors
  return [...errors, ...(balanced ? qualifiedName(name, at) : [forbiddenField(at, "may only be used when `type` is 'LoadBalancer'")])]
}

function validateTrafficPolicies(spec: ServiceSpec, gates: Gates): FieldError[] {
  const {
    type = '',
    externalTrafficPolicy: external,
    internalTrafficPolicy: internal,
    healthCheckNodePort: healthPort,
    trafficDistribution,
  } = spec
  const at = (name: string): FieldPath => specPath.child(name)
  const errors: FieldError[] = []
  if (isExternal(spec)) errors.push(...requiredOneOf(external, at('externalTrafficPolicy'), ['Cluster', 'Local']))
  else if (external) errors.push(invalid(at('externalTrafficPolicy'), external, 'may only be set for externally-accessible services'))
  if (needsHealthCheck(spec))
    errors.push(...(healthPort ? portNumber(healthPort, at('healthCheckNodePort')) : [required(at('healthCheckNodePort'))]))
  else if (healthPort)
    errors.push(
      invalid(
        at('healthCheckNodePort'),
        healthPort,
        "may only be set when `type` is 'LoadBalancer' and `externalTrafficPolicy` is 'Local'",
      ),
    )
  if (internal === undefined && ['NodePort', 'LoadBalancer', 'ClusterIP'].includes(type)) errors.push(required(at('internalTrafficPolicy')))
  if (internal !== undefined) errors.push(...oneOf(internal, at('internalTrafficPolicy'), ['Cluster', 'Local']))
  const distributions = ['PreferClose', ...(isGateOn('PreferSameTrafficDistribution', gates) ? ['PreferSameZone', 'PreferSameNode'] : [])]
  if (trafficDistribution !== undefined) errors.push(...oneOf(trafficDistribution, at('trafficDistribution'), distributions))
  return errors
}
