/** The links from an Ingress or a route of the Gateway API to its backends, its class and its certificates. */
import { isRecord } from '../../../../base/records.js'
import type { Service } from '../../../api/types/core-v1.js'
import type { Ingress } from '../../../api/types/networking-v1.js'
import type { ObjectName } from '../../explanation.js'
import type { Link, LinkView, Resolution, Site } from '../link.js'
import { nearestNames } from '../nearest.js'
import { objectText } from '../resolve.js'
import { namespaceBeside, referencedType, textBeside, valueAt } from '../sites.js'
import { nearestPorts, obstacleTo, portsText, protocolOf } from './delivery.js'
import { grantLink, routeKinds } from './gateways.js'
import { blocksIf, Network, type Problem, resolution, serviceType } from './network.js'

const ingress = ['networking.k8s.io/Ingress']
const classType = { group: 'networking.k8s.io', kind: 'IngressClass' }
const backendType = referencedType(serviceType)
const toBackend = { reason: 'BackendUnavailable', effect: 'blocks', consequence: 'those requests fail' } as const
const toPort = { by: 'custom', to: [serviceType], effect: 'blocks' } as const

/** False for a backend with the port name 'use-annotation', which the AWS load balancer controller reads from an annotation. */
const isService = (site: Site): boolean => site.beside('port.name') !== 'use-annotation'
/** A backend with the weight 0 gets no requests. */
const isWeighted = (site: Site): boolean => site.beside('weight') !== 0
/** False for a path with a 'use-annotation' backend. Such a path may be repeated, because annotations can add different conditions. */
const isOwnBackend = (site: Site): boolean => site.beside('backend.service.port.name') !== 'use-annotation'
const isRoutedToService = (site: Site): boolean => backendType(site)?.kind === 'Service' && backendType(site)?.group === ''
const isIssued = ({ object }: Site): boolean =>
  Object.keys(object.metadata.annotations ?? {}).some((key) => /cert-manager|tls-acme/.test(key))

export const routeLinks: readonly Link[] = [
  ...['spec.defaultBackend.service', 'spec.rules[].http.paths[].backend.service'].flatMap((path): Link[] => [
    { ...toBackend, from: ingress, path: `${path}.name`, by: 'name', to: serviceType, when: isService },
    {
      ...toPort,
      from: ingress,
      path: `${path}.port.{number,name}`,
      when: ({ value }) => value !== 'use-annotation' && value !== 0,
      resolve: (site, view) => resolveBackend(site, view, textBeside(site, '../name'), site.source.namespace),
    },
  ]),
  { from: ingress, path: 'spec.ingressClassName', by: 'name', to: classType, effect: 'optional', reason: 'NoAddress' },
  {
    from: ingress,
    path: 'spec.tls[].secretName',
    by: 'name',
    to: { group: '', kind: 'Secret' },
    effect: (site) => (isIssued(site) ? 'note' : 'blocks'),
    reason: 'NoCertificate',
    consequence: 'it has no certificate for TLS',
  },
  { from: ingress, path: 'spec.rules[].host', by: 'custom', to: [], effect: 'note', resolve: async (site) => uncoveredHost(site) },
  {
    from: ingress,
    path: 'spec.rules[].http.paths[].path',
    by: 'custom',
    to: [],
    effect: 'note',
    when: isOwnBackend,
    resolve: async (site) => repeatedPath(site),
  },
  {
    ...toBackend,
    from: routeKinds,
    path: 'spec.rules[].backendRefs[].name',
    by: 'name',
    to: backendType,
    namespace: namespaceBeside,
    when: (site) => isWeighted(site) && backendType(site)?.group === '',
  },
  {
    ...toPort,
    from: routeKinds,
    path: 'spec.rules[].backendRefs[]',
    when: ({ value }) => isRecord(value) && value.port === undefined && (value.kind ?? 'Service') === 'Service' && !value.group,
    resolve: async ({ source }) => [
      resolution('', source, [], { reason: 'UnknownPort', problem: 'has no port, which a Service needs', effect: 'blocks' }),
    ],
  },
  {
    ...toPort,
    from: routeKinds,
    path: 'spec.rules[].backendRefs[].port',
    when: (site) => isWeighted(site) && isRoutedToService(site),
    resolve: (site, view) => resolveBackend(site, view, textBeside(site, 'name'), namespaceBeside(site) ?? site.source.namespace),
  },
  grantLink(routeKinds, 'spec.rules[].backendRefs[].namespace', serviceType, isWeighted),
  {
    from: routeKinds,
    path: 'spec.rules[].filters[].requestMirror.backendRef.name',
    by: 'name',
    to: backendType,
    namespace: namespaceBeside,
    when: isRoutedToService,
    effect: 'note',
    reason: 'BackendUnavailable',
  },
]

/** Checks a backend's port, and that requests can reach its pods. A missing Service is reported by the `by: 'name'` link instead. */
async function resolveBackend(site: Site, view: LinkView, name: string | undefined, namespace: string): Promise<Resolution[]> {
  const { value, source } = site
  const wanted = { ...serviceType, namespace, name: name ?? '' }
  const service = name ? await view.get<Service>(wanted) : 'absent'
  if (typeof service === 'string' || (typeof value !== 'number' && typeof value !== 'string')) return []
  if (service.spec?.type === 'ExternalName') return [resolution(String(value), wanted, [wanted])]
  const network = Network.of(view)
  const ports = service.spec?.ports ?? []
  const index = ports.findIndex(
    (one) => (one.port === value || one.name === value) && (protocolOf(one) === 'UDP') === (source.kind === 'UDPRoute'),
  )
  const port = ports[index]
  if (!port) return [resolution(String(value), wanted, [wanted], await unknownPort(network, service, wanted, value, source))]
  const obstacle = await obstacleTo(network, service, port, 'router', source.namespace)
  const problem = obstacle && { ...obstacle, problem: `routes to ${objectText(wanted, source.namespace)}, but ${obstacle.problem}` }
  return [{ ...resolution(String(value), wanted, [wanted], problem), via: ['spec', 'ports', index] }]
}

async function unknownPort(
  network: Network,
  service: Service,
  name: ObjectName,
  port: string | number,
  source: ObjectName,
): Promise<Problem> {
  const problem = `routes to port ${port} of ${objectText(name, source.namespace)}, which has ${portsText(service)}`
  // If a Service lists no ports, some controllers send requests directly to the given port number.
  const effect = blocksIf(typeof port === 'string' || Boolean(service.spec?.ports?.length))
  return { reason: 'UnknownPort', problem, effect, nearest: await nearestPorts(network, service, port) }
}

/** Notes a rule's host that `spec.tls` omits while another host in `spec.tls` has no rule. One of the two is probably misspelled. */
function uncoveredHost({ object, source, value }: Site): Resolution[] {
  const { tls, rules } = (object as Ingress).spec ?? {}
  const host = String(value)
  const secured = (tls ?? []).flatMap((one) => one.hosts ?? [])
  if (secured.includes(host) || secured.includes(host.replace(/^[^.]*/, '*'))) return []
  const unused = secured.filter((one) => !one.startsWith('*') && !rules?.some((rule) => valueAt(rule, ['host']) === one))
  const other = nearestNames(host, unused)[0]?.name ?? unused[0]
  const problem = `is ${host}, which spec.tls does not list. It has ${other}, for which there is no rule`
  return other ? [resolution(host, source, [], { reason: 'NoCertificate', problem, effect: 'note' })] : []
}

/** Notes a second entry with the same host, path and pathType. It gets no requests, and was probably meant for another path. */
function repeatedPath({ object, source, value, path, beside }: Site): Resolution[] {
  const rules = (object as Ingress).spec?.rules ?? []
  const ownRule = Number(path[2])
  const ownPath = Number(path[5])
  for (const [i, { host, http }] of rules.slice(0, ownRule + 1).entries()) {
    const j = (http?.paths ?? []).findIndex((one) => one.path === value && one.pathType === beside('pathType'))
    if (host !== rules[ownRule]?.host || j < 0 || (i === ownRule && j === ownPath)) continue
    const problem = `is ${value}, which spec.rules[${i}].http.paths[${j}] already has for the same host`
    return [resolution(String(value), source, [], { reason: 'BrokenLink', problem, effect: 'note' })]
  }
  return []
}
