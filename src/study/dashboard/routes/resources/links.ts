/** Lists the references (links) from and to one object. It uses the same table of links as `troupe why` and `troupe check`. */

import { listAll } from '../../../../cluster/threads/handle/list-watch.js'
import { type ApiObject, apiVersionOf } from '../../../../kubernetes/api/meta/object.js'
import { ApiError } from '../../../../kubernetes/api/meta/status.js'
import type { ResourceType } from '../../../../kubernetes/client/resources.js'
import type { ObjectName } from '../../../../kubernetes/why/explanation.js'
import type { LinkView, ResolvedLink, Type } from '../../../../kubernetes/why/links/link.js'
import { keyOfType, nameOf } from '../../../../kubernetes/why/links/sites.js'
import { describeLink, isReportable, linksFrom, linksTo } from '../../../../kubernetes/why/links/walk.js'
import type { LinkedObject, LinkList, ObjectLink, ObjectLinks } from '../../protocol/resources.js'
import { listableResources, type Scope, typeOf } from './scope.js'

const linksMax = 100
const objectsMax = 10

type Resources = ReadonlyMap<string, ResourceType>

export async function objectLinks(scope: Scope): Promise<ObjectLinks> {
  const { connection, resource, object } = scope
  // Kinds without a watch, such as PodMetrics, are computed for each request.
  const stored = (await listableResources(connection)).filter(({ kind, verbs }) => kind !== 'Event' && verbs.includes('watch'))
  const resources: Resources = new Map(stored.map((one) => [keyOfType(one), one]))
  const unread = new Set<string>()
  const view = liveView(scope, resources, unread)
  const subject = nameOf(resource, object)
  const outgoing = await linksFrom(view, resource, object)
  const incoming = (await linksTo(view, subject)).filter(({ source }) => keyOf(source) !== keyOf(subject))
  return connection.secrets.maskData({
    outgoing: listOf(resources, outgoing, ({ targets }) => targets),
    incoming: listOf(resources, incoming, ({ source }) => [source]),
    unread: [...unread],
  })
}

const keyOf = (object: ObjectName): string => `${keyOfType(object)} ${object.namespace}/${object.name}`

/**
 * Returns a view of the cluster that reads each list once. A kind that cannot be listed is added to `unread`, so that one broken API does
 * not hide the rest.
 */
function liveView({ connection, options: { signal } }: Scope, resources: Resources, unread: Set<string>): LinkView {
  const lists = new Map<string, Promise<readonly ApiObject[] | undefined>>()
  const read = async (resource: ResourceType, namespace: string): Promise<readonly ApiObject[] | undefined> => {
    try {
      const { items } = await listAll(connection, resource, { namespace, signal })
      return items.map((one) => ({ ...one, apiVersion: apiVersionOf(resource), kind: resource.kind }))
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      unread.add(resource.kind)
      return undefined
    }
  }
  const list = async <T extends ApiObject>(type: Type, namespace: string): Promise<readonly T[] | undefined> => {
    const resource = resources.get(keyOfType(type))
    if (!resource) return []
    const own = resource.namespaced ? namespace : ''
    const key = `${keyOfType(type)} ${own}`
    if (!lists.has(key)) lists.set(key, read(resource, own))
    return (await lists.get(key)) as readonly T[] | undefined
  }
  return {
    list,
    async get<T extends ApiObject>({ namespace, name, ...type }: ObjectName) {
      const all = await list<T>(type, namespace)
      return all
        ? (all.find(({ metadata }) => metadata.name === name && (metadata.namespace ?? '') === namespace) ?? 'absent')
        : 'forbidden'
    },
    types: () => [...resources.values()],
  }
}

function stateOf(link: ResolvedLink): ObjectLink['state'] {
  if (link.state !== 'broken') return link.state
  return link.effect === 'blocks' ? 'broken' : isReportable(link) ? 'doubtful' : 'optional'
}

const order: readonly ObjectLink['state'][] = ['broken', 'doubtful', 'ok', 'optional', 'unknown']

/**
 * Builds the list for the page, broken links first. A link that leads to no object, such as from a volume mount to a volume of the same
 * pod, is listed only if it is wrong.
 */
function listOf(resources: Resources, links: readonly ResolvedLink[], endsOf: (link: ResolvedLink) => readonly ObjectName[]): LinkList {
  const linked = (object: ObjectName): LinkedObject[] => {
    const resource = resources.get(keyOfType(object))
    return resource ? [{ type: typeOf(resource), kind: object.kind, namespace: object.namespace, name: object.name }] : []
  }
  const all = links
    .filter((link) => isReportable(link) || link.targets.length > 0 || link.link.by === 'name')
    .map((link): ObjectLink => {
      const ends = endsOf(link)
      const others = [...(link.fault ? [link.fault.object] : []), ...(link.nearest ?? []).map(({ object }) => object)]
      const shown = new Set([link.source, ...ends].map(keyOf))
      return {
        field: link.field,
        value: link.value,
        state: stateOf(link),
        problem: link.state === 'broken' ? describeLink(link).slice(link.field.length + 1) : '',
        objects: ends.slice(0, objectsMax).flatMap(linked),
        omitted: Math.max(0, ends.length - objectsMax),
        nearest: others.filter((one) => shown.size < shown.add(keyOf(one)).size).flatMap(linked),
      }
    })
    .sort((a, b) => order.indexOf(a.state) - order.indexOf(b.state))
  return { links: all.slice(0, linksMax), omitted: Math.max(0, all.length - linksMax) }
}
