/**
 * Service: pkg/registry/core/service/strategy.go and SetDefaults_Service. Cluster IPs and node ports are allocated in
 * apiserver/allocation/.
 */
import { isGateOn } from '../../gates/history.js'
import type { Strategy } from '../../kind.js'
import { tablePrinter } from '../../printers/cells.js'
import { serviceRow } from '../../printers/networking.js'
import type { Service, ServiceSpec, ServiceStatus } from '../../types/core-v1.js'
import { same } from '../../validation/checks.js'
import { validateService, validateServiceStatusUpdate, validateServiceUpdate } from '../../validation/core/service.js'
import { nameRules } from '../../validation/names.js'
import { keepStatus } from '../carry-over.js'
import { loadBalancerWarnings, serviceWarnings } from './service-warnings.js'

const affinitySeconds = 10_800

export const serviceStrategy: Strategy<Service> = {
  applyDefaults,
  prepareForCreate: (object) => {
    object.status = {}
    dropInternalPolicy(object.spec)
  },
  prepareForUpdate,
  validate: validateService,
  validateUpdate: validateServiceUpdate,
  validateStatusUpdate: validateServiceStatusUpdate,
  warnings: serviceWarnings,
  statusWarnings: loadBalancerWarnings,
  nameRule: (name, prefix, _service, gates) =>
    nameRules[isGateOn('RelaxedServiceNameValidation', gates) ? 'dns-label' : 'dns-1035-label'](name, prefix),
  allowCreateOnUpdate: true,
  selectableFields: {
    'spec.clusterIP': (object) => object.spec?.clusterIP ?? '',
    'spec.type': (object) => object.spec?.type ?? '',
  },
  resetFields: { main: ['status'], status: ['spec'] },
  ...tablePrinter('Service', serviceRow),
}

function applyDefaults(service: Service): void {
  const spec = (service.spec ??= {})
  spec.sessionAffinity ||= 'None'
  defaultAffinity(spec)
  spec.type ||= 'ClusterIP'
  for (const port of spec.ports ?? []) {
    port.protocol ||= 'TCP'
    port.targetPort ||= port.port
  }
  if (isExternallyAccessible(spec)) spec.externalTrafficPolicy ||= 'Cluster'
  if (spec.type === 'ClusterIP' || spec.type === 'NodePort' || spec.type === 'LoadBalancer') spec.internalTrafficPolicy ??= 'Cluster'
  if (spec.type !== 'LoadBalancer') return
  spec.allocateLoadBalancerNodePorts ??= true
  defaultIngress(service.status)
}

function defaultAffinity(spec: ServiceSpec): void {
  if (spec.sessionAffinity === 'None') delete spec.sessionAffinityConfig
  if (spec.sessionAffinity !== 'ClientIP' || spec.sessionAffinityConfig?.clientIP?.timeoutSeconds !== undefined) return
  spec.sessionAffinityConfig = { clientIP: { timeoutSeconds: affinitySeconds } }
}

function defaultIngress(status: ServiceStatus | undefined): void {
  for (const ingress of status?.loadBalancer?.ingress ?? []) if (ingress.ip) ingress.ipMode ??= 'VIP'
}

/** Whether the Service is reachable from outside the cluster through node ports, a load balancer or external IPs. */
function isExternallyAccessible({ type, externalIPs }: ServiceSpec): boolean {
  return type === 'LoadBalancer' || type === 'NodePort' || (type === 'ClusterIP' && (externalIPs?.length ?? 0) > 0)
}

function prepareForUpdate(object: Service, old: Service): void {
  keepStatus(object, old)
  const spec = object.spec
  const before = old.spec
  if (spec && before) dropTypeDependentFields(spec, before)
  if (spec?.type !== 'LoadBalancer' && object.status) object.status.loadBalancer = {}
  dropInternalPolicy(spec)
}

/**
 * When the type changes, clears the fields that the new type does not allow. A field that the client also changed is left for validation.
 */
function dropTypeDependentFields(spec: ServiceSpec, old: ServiceSpec): void {
  const unchanged = (name: keyof ServiceSpec): boolean => same(spec[name], old[name])
  if (hasClusterIp(old) && !hasClusterIp(spec)) {
    for (const name of ['clusterIP', 'clusterIPs', 'ipFamilies', 'ipFamilyPolicy'] as const) if (unchanged(name)) delete spec[name]
  }
  if (mayHaveNodePorts(old) && !mayHaveNodePorts(spec) && sameNodePorts(spec, old))
    for (const port of spec.ports ?? []) delete port.nodePort
  if (hasHealthPort(old) && !hasHealthPort(spec) && unchanged('healthCheckNodePort')) delete spec.healthCheckNodePort
  if (old.type === 'LoadBalancer' && spec.type !== 'LoadBalancer')
    for (const name of ['allocateLoadBalancerNodePorts', 'loadBalancerClass'] as const) if (unchanged(name)) delete spec[name]
  if (isExternallyAccessible(old) && !isExternallyAccessible(spec) && unchanged('externalTrafficPolicy')) delete spec.externalTrafficPolicy
}

/** A LoadBalancer may specify node ports even if allocateLoadBalancerNodePorts is false. */
const mayHaveNodePorts = ({ type }: ServiceSpec): boolean => type === 'NodePort' || type === 'LoadBalancer'
const hasClusterIp = ({ type }: ServiceSpec): boolean => type !== 'ExternalName'

/**
 * Drops internalTrafficPolicy from an ExternalName Service. Upstream stores it but hides it on read (defaultOnReadInternalTrafficPolicy).
 * An invalid value is left for validation.
 */
function dropInternalPolicy(spec: ServiceSpec | undefined): void {
  const { type, internalTrafficPolicy: policy } = spec ?? {}
  if (type === 'ExternalName' && (policy === 'Cluster' || policy === 'Local')) delete spec?.internalTrafficPolicy
}
function hasHealthPort({ type, externalTrafficPolicy }: ServiceSpec): boolean {
  return type === 'LoadBalancer' && externalTrafficPolicy === 'Local'
}
function sameNodePorts(spec: ServiceSpec, old: ServiceSpec): boolean {
  const given = (spec.ports ?? []).flatMap(({ nodePort }) => nodePort || [])
  const had = new Set((old.ports ?? []).map(({ nodePort }) => nodePort))
  return given.every((port) => had.has(port))
}
