/** Small manifests for the tests of the links along a request's path. */
import type { LinkView, ResolvedLink } from '../../src/api/links/link.js'
import { requestLinks } from '../../src/api/links/requests/catalog.js'
import { fieldText } from '../../src/api/links/sites.js'
import { describeLink, isReportable, linksFrom, typeOf, viewOf } from '../../src/api/links/walk.js'
import type { Loose } from '../support/resource-harness.js'

/** `name` can be NAMESPACE/NAME. */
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

export async function brokenLinks(objects: readonly Loose[], isPartial = true): Promise<ResolvedLink[]> {
  const view: LinkView = { ...viewOf(objects), isPartial }
  const found: ResolvedLink[] = []
  for (const object of objects) found.push(...(await linksFrom(view, typeOf(object), object, requestLinks)))
  return found.filter(isReportable)
}

/** Such as 'blocks UnknownPort Ingress/front spec.defaultBackend.service.port.number', with the field to correct. */
function summaryOf(link: ResolvedLink): string {
  const { object, path } = link.fault ?? { object: link.source, path: link.path }
  return `${link.effect} ${link.reason ?? link.link.reason} ${object.kind}/${object.name} ${fieldText(path).replace('spec.template.spec.', '')}`
}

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
