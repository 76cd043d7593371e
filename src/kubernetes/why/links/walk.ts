/** Finds and resolves the links that start at an object, or that lead to it. */

import type { ApiObject } from '../../api/meta/object.js'
import type { ObjectName } from '../explanation.js'
import type { Link, LinkView, ResolvedLink, Type } from './link.js'
import { isClusterScoped } from './nearest.js'
import { resolveSite } from './resolve.js'
import { atSite, fieldText, groupOf, keyOfType, nameOf, sitesOf, templatePaths, typeOfKey } from './sites.js'
import { links } from './table/catalog.js'

/** Resolves the links of one object. `rows` limits which rows of the link table are checked. */
export async function linksFrom(view: LinkView, type: Type, object: ApiObject, rows: readonly Link[] = links): Promise<ResolvedLink[]> {
  const source = nameOf(type, object)
  const found: ResolvedLink[] = []
  for (const link of rows)
    for (const site of sitesOf(link, source, object, view))
      for (const one of await resolveSite(view, link, site))
        found.push({ ...one, link, source, path: site.path, field: fieldText(site.path), effect: one.effect ?? atSite(link.effect, site) })
  return found
}

/** Returns the links that lead to `target`, including broken links if it is missing. Owner references need a view with `types()`. */
export async function linksTo(view: LinkView, target: ObjectName): Promise<ResolvedLink[]> {
  const isTarget = (one: ObjectName): boolean =>
    keyOfType(one) === keyOfType(target) && one.namespace === target.namespace && one.name === target.name
  const rows = links.filter((link) => canLeadTo(link, target))
  const kinds = rows.flatMap(({ from }) =>
    from === 'pods' ? [...templatePaths.keys()] : from === 'any' ? (view.types?.().map(keyOfType) ?? []) : from,
  )
  const found: ResolvedLink[] = []
  for (const type of [...new Set(kinds)].map(typeOfKey)) {
    const own = isClusterScoped(view, type) ? '' : target.namespace
    for (const object of (await view.list(type, '', 'hint')) ?? (await view.list(type, own, 'hint')) ?? []) {
      const reaching = !own || object.metadata.namespace === own ? rows : rows.filter((link) => link.by === 'custom' || 'namespace' in link)
      const outgoing = await linksFrom(view, type, object, reaching)
      for (const link of outgoing) if ([link.wanted, ...link.targets].some(isTarget)) found.push(link)
    }
  }
  return found
}

function canLeadTo(link: Link, target: Type): boolean {
  if (link.by === 'part' || !link.to) return false
  if (typeof link.to === 'function') return true
  const kinds = [link.to].flat().map(keyOfType)
  return kinds.includes(keyOfType(target)) || (link.by === 'selector' && kinds.includes('/Pod') && templatePaths.has(keyOfType(target)))
}

/** Whether a link is broken and worth reporting. An optional link is reported only if its value looks like a typing error. */
export const isReportable = ({ state, effect, nearest = [] }: ResolvedLink): boolean =>
  state === 'broken' && (effect !== 'optional' || nearest.some(({ isClose }) => isClose))

/** What is wrong with a broken link, as in 'spec.x names Secret dv, which does not exist, so its pods cannot start (Secret db has ...)'. */
export function describeLink(link: ResolvedLink): string {
  const { field, problem, nearest = [] } = link
  return `${field} ${problem}${consequenceOf(link)}${nearest.length > 0 ? ` (${nearest.map(({ text }) => text).join('; ')})` : ''}`
}

/**
 * Returns the consequence as a clause, such as ', so its pods cannot start'. It is empty unless this occurrence blocks, or has the constant
 * effect that its row in the link table declares.
 */
export const consequenceOf = ({ link, effect }: ResolvedLink): string =>
  link.consequence && (effect === 'blocks' || link.effect === effect) ? `, so ${link.consequence}` : ''

export const typeOf = ({ apiVersion, kind }: Pick<ApiObject, 'apiVersion' | 'kind'>): Type => ({ group: groupOf(apiVersion), kind })

/**
 * Returns a view of a fixed set of objects, in which a later object replaces an earlier object of the same name. For a kind that `isKnown`
 * rejects, a link to a missing object has the state 'unknown' instead of 'broken'.
 */
export function viewOf(objects: Iterable<ApiObject>, isKnown: (type: Type) => boolean = () => true): LinkView {
  const byType = new Map<string, Map<string, ApiObject>>()
  for (const object of objects) {
    const key = keyOfType(typeOf(object))
    byType.set(key, (byType.get(key) ?? new Map()).set(`${object.metadata.namespace ?? ''}/${object.metadata.name}`, object))
  }
  return {
    get: async <T extends ApiObject>(name: ObjectName) =>
      (byType.get(keyOfType(name))?.get(`${name.namespace}/${name.name}`) as T | undefined) ?? (isKnown(name) ? 'absent' : 'forbidden'),
    list: async <T extends ApiObject>(type: Type, namespace: string) =>
      isKnown(type)
        ? ([...(byType.get(keyOfType(type))?.values() ?? [])].filter(
            ({ metadata }) => !namespace || metadata.namespace === namespace,
          ) as T[])
        : undefined,
  }
}
