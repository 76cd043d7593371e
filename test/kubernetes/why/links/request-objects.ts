/**
 * Small manifests and assertions for the tests of request links: the references that a request follows from an Ingress or a client to a
 * pod.
 */
import type { LinkView, ResolvedLink } from '../../../../src/kubernetes/why/links/link.js'
import { requestLinks } from '../../../../src/kubernetes/why/links/requests/catalog.js'
import { fieldText } from '../../../../src/kubernetes/why/links/sites.js'
import { describeLink, isReportable, linksFrom, typeOf, viewOf } from '../../../../src/kubernetes/why/links/walk.js'
import type { Loose } from '../../../support/resource-harness.js'

/** Returns an object. `name` can be NAMESPACE/NAME, and the default namespace is `shop`. */
export function objectOf(apiVersion: string, kind: string, name: string, fields: Loose): Loose {
  const [own, namespace = 'shop'] = name.split('/').reverse()
  return { apiVersion, kind, ...fields, metadata: { name: own, namespace, ...fields.metadata } }
}

export function deployment(name: string, container: Loose = {}, pod: Loose = {}, labels: Loose = {}): Loose {
  const app = name.split('/').at(-1)
  const spec = {
    containers: [{ name: 'c', image: `example.com/${app}:1`, ports: [{ name: 'http', containerPort: 8080 }], ...container }],
    ...pod,
  }
  return objectOf('apps/v1', 'Deployment', name, { spec: { template: { metadata: { labels: { app, ...labels } }, spec } } })
}

export const service = (name: string, spec: Loose = {}): Loose =>
  objectOf('v1', 'Service', name, {
    spec: { selector: { app: name.split('/').at(-1) }, ports: [{ name: 'web', port: 80, targetPort: 8080 }], ...spec },
  })

export const policy = (name: string, app: string | undefined, spec: Loose = {}): Loose =>
  objectOf('networking.k8s.io/v1', 'NetworkPolicy', name, { spec: { podSelector: app ? { matchLabels: { app } } : {}, ...spec } })

export const ingress = (name: string, port: Loose = { number: 80 }, spec: Loose = {}): Loose =>
  objectOf('networking.k8s.io/v1', 'Ingress', 'front', { spec: { defaultBackend: { service: { name, port } }, ...spec } })

export const gatewayObject = (kind: string, name: string, spec: Loose): Loose =>
  objectOf('gateway.networking.k8s.io/v1', kind, name, { spec })

export const namespace = (name: string, labels: Loose = {}): Loose => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name, labels } })

export const envOf = (variables: Record<string, string>): Loose[] => Object.entries(variables).map(([name, value]) => ({ name, value }))

/**
 * Returns the broken links of these objects. With `isPartial`, they are manifests, so other objects may exist. Otherwise they are a whole
 * cluster.
 */
export async function brokenLinks(objects: readonly Loose[], isPartial = true): Promise<ResolvedLink[]> {
  const view: LinkView = { ...viewOf(objects), isPartial }
  const found: ResolvedLink[] = []
  for (const object of objects) found.push(...(await linksFrom(view, typeOf(object), object, requestLinks)))
  return found.filter(isReportable)
}

/**
 * Returns "EFFECT REASON KIND/NAME FIELD", such as 'blocks UnknownPort Ingress/front spec.defaultBackend.service.port.number'. The object
 * and the field are those that the user should correct.
 */
function summaryOf(link: ResolvedLink): string {
  const { object, path } = link.fault ?? { object: link.source, path: link.path }
  return `${link.effect} ${link.reason ?? link.link.reason} ${object.kind}/${object.name} ${fieldText(path).replace('spec.template.spec.', '')}`
}

/** Asserts that the broken links have exactly the `expected` summaries, and that their printed description matches `text`. */
export async function expectLinks(
  t,
  title: string,
  objects: readonly Loose[],
  expected: string[],
  text?: RegExp | string,
  isPartial = true,
) {
  const found = await brokenLinks(objects, isPartial)
  const printed = found.map(describeLink).join('\n')
  t.strictSame([...new Set(found.map(summaryOf))], expected, title, { printed })
  if (text) t.match(printed, text, `${title}: text`)
  if (printed) t.comment(printed)
}
