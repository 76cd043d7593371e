/** The Gateway API's links between routes, Gateways and ReferenceGrants. The objects may be invalid, as their CRDs may not be installed. */
import { isRecord } from '../../../../base/records.js'
import { matchesLabels } from '../../../api/meta/labels.js'
import { queryOf } from '../../../api/scheduling/pod-info.js'
import type { LabelSelector } from '../../../api/types/meta-v1.js'
import type { ObjectName } from '../../explanation.js'
import type { Candidate, FieldPath, Link, LinkView, Resolution, Site, Type } from '../link.js'
import { objectText } from '../resolve.js'
import { fieldText, nameOf, namespaceBeside, referencedType, textBeside, valueAt } from '../sites.js'
import { blocksIf, Network, type Problem, resolution } from './network.js'
import { few } from './pod-groups.js'

const group = 'gateway.networking.k8s.io'
const gatewayType = { group, kind: 'Gateway' }
const grantType = { group, kind: 'ReferenceGrant' }
const secretType = { group: '', kind: 'Secret' }
export const gatewayKinds = [`${group}/Gateway`]
const parentType = referencedType(gatewayType)

/** The listener protocols to which each kind of route can attach. */
const protocolsOf: ReadonlyMap<string, readonly string[]> = new Map([
  ['HTTPRoute', ['HTTP', 'HTTPS']],
  ['GRPCRoute', ['HTTP', 'HTTPS']],
  ['TLSRoute', ['TLS']],
  ['TCPRoute', ['TCP', 'TLS']],
  ['UDPRoute', ['UDP']],
])

export const routeKinds = [...protocolsOf.keys()].map((kind) => `${group}/${kind}`)

const listAt = (value: unknown, ...path: FieldPath): unknown[] =>
  [valueAt(value, path)].flatMap((list) => (Array.isArray(list) ? list : []))
const recordsAt = (value: unknown, ...path: FieldPath): Record<string, unknown>[] => listAt(value, ...path).filter(isRecord)
const isToGateway = (site: Site): boolean => parentType(site)?.group === group && parentType(site)?.kind === 'Gateway'
const certificates = 'spec.listeners[].tls.certificateRefs[]'

export const gatewayLinks: readonly Link[] = [
  {
    from: routeKinds,
    path: 'spec.parentRefs[].name',
    by: 'name',
    to: parentType,
    namespace: namespaceBeside,
    when: (site) => parentType(site)?.group === group || parentType(site)?.kind === 'Service',
    effect: 'blocks',
    reason: 'NotAttached',
    consequence: 'it gets no requests from there',
  },
  {
    from: routeKinds,
    path: 'spec.parentRefs[].name',
    by: 'custom',
    to: [gatewayType],
    when: isToGateway,
    effect: 'blocks',
    resolve: attach,
  },
  {
    from: gatewayKinds,
    path: 'spec.gatewayClassName',
    by: 'name',
    to: { group, kind: 'GatewayClass' },
    effect: 'blocks',
    reason: 'NoAddress',
    consequence: 'no controller serves it',
  },
  {
    from: gatewayKinds,
    path: `${certificates}.name`,
    by: 'name',
    to: referencedType(secretType),
    namespace: namespaceBeside,
    effect: ({ object }) =>
      Object.keys(object.metadata.annotations ?? {}).some((key) => key.includes('cert-manager')) ? 'note' : 'blocks',
    reason: 'NoCertificate',
    consequence: 'that listener has no certificate',
  },
  grantLink(gatewayKinds, `${certificates}.namespace`, secretType, () => true),
]

/** Returns a link that requires a ReferenceGrant for a reference to another namespace. `path` is the reference's namespace field. */
export function grantLink(from: readonly string[], path: string, fallback: Type, when: (site: Site) => boolean): Link {
  return {
    from,
    path,
    by: 'custom',
    to: [grantType],
    effect: 'blocks',
    when: (site) => typeof site.value === 'string' && site.value !== site.source.namespace && when(site),
    resolve: (site, view) => {
      const type = referencedType(fallback)(site) ?? fallback
      return resolveGrant(view, site.source, { ...type, namespace: String(site.value), name: textBeside(site, 'name') ?? '' })
    },
  }
}

async function resolveGrant(view: LinkView, source: ObjectName, target: ObjectName): Promise<Resolution[]> {
  const wanted = { ...grantType, namespace: target.namespace, name: '' }
  const grants = await view.list(grantType, target.namespace)
  if (!grants) return [{ value: target.namespace, wanted, state: 'unknown', targets: [] }]
  const isOfType = (entry: Record<string, unknown>, type: Type): boolean => (entry.group ?? '') === type.group && entry.kind === type.kind
  const nearest: Candidate[] = []
  for (const grant of grants) {
    const object = nameOf(grantType, grant)
    const isFrom = recordsAt(grant, 'spec', 'from').some((one) => isOfType(one, source) && one.namespace === source.namespace)
    const isTo = recordsAt(grant, 'spec', 'to').some((one) => isOfType(one, target) && (one.name ?? target.name) === target.name)
    if (isFrom && isTo) return [resolution(target.namespace, wanted, [object])]
    const lacked = isTo ? `spec.from lacks ${source.kind} in ${source.namespace}` : `spec.to lacks ${target.kind} ${target.name}`
    if (isFrom || isTo) nearest.push({ object, differs: 'member', text: `in ${objectText(object, '')}, ${lacked}`, isClose: false })
  }
  // If the manifests contain the target, they should contain its ReferenceGrant too.
  const isCertain = !view.isPartial || typeof (await view.get(target)) === 'object'
  const problem = `leads to ${objectText(target, '')}, but no ReferenceGrant there permits that`
  return [
    resolution(target.namespace, wanted, [], {
      reason: 'NotPermitted',
      problem,
      effect: blocksIf(isCertain),
      nearest: nearest.slice(0, 1),
    }),
  ]
}

/** Checks that a listener of the parent Gateway accepts the route. A missing Gateway is reported by the `by: 'name'` link instead. */
async function attach(site: Site, view: LinkView): Promise<Resolution[]> {
  const wanted = { ...gatewayType, namespace: namespaceBeside(site) ?? site.source.namespace, name: String(site.value) }
  const gateway = await view.get(wanted)
  if (typeof gateway === 'string') return []
  const all = recordsAt(gateway, 'spec', 'listeners')
  const section = site.beside('sectionName') ?? undefined
  const port = site.beside('port') ?? undefined
  const chosen = all.filter((one) => (section === undefined || one.name === section) && (port === undefined || one.port === port))
  const leads = `names ${objectText(wanted, site.source.namespace)}`
  const broken = (problem: string, fault: NonNullable<Problem['fault']>): Resolution[] => [
    resolution(wanted.name, wanted, [wanted], { reason: 'NotAttached', problem, effect: 'blocks', fault }),
  ]
  if (chosen.length === 0) {
    const field = section !== undefined && !all.some(({ name }) => name === section) ? 'sectionName' : 'port'
    const asked = site.beside(field) === undefined ? '' : ` for the ${field} ${JSON.stringify(site.beside(field))}`
    const offered = few(all.map(({ name, port }) => `${JSON.stringify(name)} on port ${JSON.stringify(port)}`)) || 'none'
    return broken(`${leads}, which has no listener${asked}. It has ${offered}`, {
      object: site.source,
      path: [...site.path.slice(0, -1), field],
    })
  }
  const refusals: Refusal[] = []
  for (const listener of chosen) {
    const refusal = await refusalBy(Network.of(view), listener, wanted, site)
    if (!refusal) return [resolution(wanted.name, wanted, [wanted])]
    refusals.push({ ...refusal, path: ['spec', 'listeners', listAt(gateway, 'spec', 'listeners').indexOf(listener), ...refusal.path] })
  }
  const { path, text } = refusals.find((one) => one.path.includes('hostname')) ?? (refusals[0] as Refusal)
  const fault = path.includes('hostname') ? { object: site.source, path: ['spec', 'hostnames'] } : { object: wanted, path }
  return broken(`${leads}, but no listener accepts the route: ${fieldText(path)} ${text}`, fault)
}

interface Refusal {
  readonly path: FieldPath
  readonly text: string
}

async function refusalBy(
  network: Network,
  listener: Record<string, unknown>,
  gateway: ObjectName,
  site: Site,
): Promise<Refusal | undefined> {
  const { kind, namespace } = site.source
  const { protocol, hostname } = listener
  // A protocol with a domain prefix, such as example.com/custom, is specific to an implementation and is not checked.
  if (typeof protocol === 'string' && !protocol.includes('/') && !protocolsOf.get(kind)?.includes(protocol))
    return { path: ['protocol'], text: `is ${protocol}` }
  const kinds = recordsAt(listener, 'allowedRoutes', 'kinds')
  if (kinds.length > 0 && !kinds.some((one) => one.kind === kind)) return { path: ['allowedRoutes', 'kinds'], text: `lacks ${kind}` }
  const path = ['allowedRoutes', 'namespaces']
  const from = valueAt(listener, [...path, 'from']) ?? 'Same'
  if (from === 'Same' && namespace !== gateway.namespace) return { path, text: `allows only routes of the namespace ${gateway.namespace}` }
  const labels = (await network.namespaces()).get(namespace)
  const selector = valueAt(listener, [...path, 'selector']) as LabelSelector
  if (from === 'Selector' && labels && !matchesLabels(queryOf(selector), labels))
    return { path, text: `does not select the namespace ${namespace}` }
  const hosts = listAt(site.object, 'spec', 'hostnames').filter((one) => typeof one === 'string')
  if (typeof hostname !== 'string' || !hostname || hosts.length === 0 || hosts.some((one) => intersect(one, hostname))) return undefined
  return { path: ['hostname'], text: `is ${hostname}, and the route's spec.hostnames are ${few(hosts)}` }
}

/** Whether two host names can match the same host. A leading `*` matches one or more DNS labels. */
function intersect(a: string, b: string): boolean {
  const covers = (wide: string, narrow: string): boolean => wide.startsWith('*.') && narrow.endsWith(wide.slice(1))
  return a === b || covers(a, b) || covers(b, a)
}
