/**
 * Finds the objects that a manifest refers to by name, and those without which its pods cannot start. The referring fields come from the
 * table of links in src/kubernetes/why/links/table/.
 */

import { grouped } from '../../base/lists.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import type { Link, MemberLink, NameLink, Site, Type } from '../../kubernetes/why/links/link.js'
import { isClusterScoped } from '../../kubernetes/why/links/nearest.js'
import { atSite, keyOfType, nameOf, sitesOf, textBeside } from '../../kubernetes/why/links/sites.js'
import { links } from '../../kubernetes/why/links/table/catalog.js'
import { typeOf, viewOf } from '../../kubernetes/why/links/walk.js'
import { identityOf } from './objects.js'
import type { FieldPath } from './types.js'

export interface Need {
  /** A minimal object with the needed kind and name. It can be created as it is, except for a claim, which lacks its spec. */
  readonly object: KubeObject
  /** For a Secret or a ConfigMap, maps each key that pods read to the field of the workload that names the key. */
  readonly keys: ReadonlyMap<string, FieldPath>
  /** The field of the workload that refers to the object. */
  readonly field: FieldPath
}

/** The kinds of object that a check can create if a pod needs one that is missing. Each function returns the kind's required fields. */
const standIns: ReadonlyMap<string, (site: Site) => object> = new Map([
  ...['ServiceAccount', 'Secret', 'ConfigMap', 'PersistentVolumeClaim'].map((kind) => [`/${kind}`, (_: Site): object => ({})] as const),
  ['node.k8s.io/RuntimeClass', () => ({ handler: 'runc' })],
  ['scheduling.k8s.io/PriorityClass', ({ pod }) => ({ value: pod?.priority ?? 0 })],
])

/** An empty view, with which isClusterScoped() falls back to the names of the built-in kinds. */
const noObjects = viewOf([])

/** An object with only a kind and a name. */
export const stubOf = ({ group, kind, namespace, name }: Type & { readonly namespace: string; readonly name: string }): KubeObject => ({
  apiVersion: group ? `${group}/v1` : 'v1',
  kind,
  metadata: { ...(namespace && { namespace }), name },
})

interface Reference {
  readonly link: NameLink | MemberLink
  readonly site: Site
  readonly target: KubeObject
}

function referencesIn(object: KubeObject, rows: readonly Link[]): Reference[] {
  const source = nameOf(typeOf(object), object)
  return rows.flatMap((link) => {
    if (link.by !== 'name' && link.by !== 'key') return []
    return sitesOf(link, source, object).flatMap((site): Reference[] => {
      const type = atSite(link.to, site)
      const name = 'of' in link ? textBeside(site, link.of) : site.value
      if (!type || typeof name !== 'string' || typeof site.value !== 'string') return []
      const namespace = isClusterScoped(noObjects, type) ? '' : (atSite(link.namespace, site) ?? source.namespace)
      return [{ link, site, target: stubOf({ ...type, namespace, name }) }]
    })
  })
}

/** The objects that any field of this one names, as stubs. */
export const namedBy = (object: KubeObject): KubeObject[] => referencesIn(object, links).map(({ target }) => target)

/** Whether the link leads from a pod to a kind in `standIns`. If such a link is broken, the simulated pod shows it by failing to start. */
export const isRehearsed = (link: Link): boolean =>
  link.from === 'pods' && (link.by === 'name' || link.by === 'key') && typeof link.to === 'object' && standIns.has(keyOfType(link.to))

const rehearsed = links.filter(isRehearsed)

/** Returns the objects that a workload's pods need in order to start. Those that admission needs, such as a ServiceAccount, come first. */
export function needsOf(workload: KubeObject): Need[] {
  const required = referencesIn(workload, rehearsed).filter(({ link, site }) => atSite(link.effect, site) === 'blocks')
  const keys = required.filter(({ link }) => link.by === 'key')
  const keysByField = grouped(keys, ({ site, target }) => `${identityOf(target)} ${holderOf(site)}`)
  const isForAdmission = ({ link }: Reference): number => Number(link.neededFor === 'admission')
  return required
    .filter(({ link }) => link.by === 'name')
    .sort((a, b) => isForAdmission(b) - isForAdmission(a))
    .map((reference) => {
      const { site, target } = reference
      const field = isForAdmission(reference) ? site.path : site.path.slice(0, -1)
      const own = keysByField.get(`${identityOf(target)} ${field}`) ?? []
      return {
        object: { ...target, ...standIns.get(keyOfType(typeOf(target)))?.(site) },
        keys: new Map(own.map((key) => [String(key.site.value), key.site.path])),
        field,
      }
    })
}

/** The field that holds a key and the name of its object: the parent of `key`, or of `items[].key`. */
const holderOf = ({ path }: Site): FieldPath => path.slice(0, path.at(-3) === 'items' ? -3 : -1)
