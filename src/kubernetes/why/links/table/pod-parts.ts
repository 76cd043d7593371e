/** The containers and volumes around a link in a pod spec. The spec need not be valid. */

import { memoized } from '../../../../base/memo.js'
import type { Site } from '../link.js'
import { listAt, textsOf, valueAt } from '../sites.js'

const containerLists = ['initContainers', 'containers', 'ephemeralContainers']

export const eachContainer = `{${containerLists}}[]`

export const containersOf = ({ pod }: Site): unknown[] => containerLists.flatMap((list) => listAt(pod, list))

function enclosing({ object, path }: Pick<Site, 'object' | 'path'>, lists: readonly string[]): unknown {
  const at = path.findIndex((step) => lists.includes(String(step)))
  return at < 0 ? undefined : valueAt(object, path.slice(0, at + 2))
}

/** The container that encloses the site's field, if any. */
export const containerAt = (site: Pick<Site, 'object' | 'path'>): unknown => enclosing(site, containerLists)

/** The volume that encloses the site's field, if any. */
export const volumeAt = (site: Pick<Site, 'object' | 'path'>): unknown => enclosing(site, ['volumes'])

export const claimTemplateNames = ({ object }: Site): string[] =>
  textsOf(listAt(object, 'spec', 'volumeClaimTemplates'), 'metadata', 'name')

const isVolumeAmong = (site: Site, names: readonly string[]): boolean => names.some((name) => name === valueAt(volumeAt(site), ['name']))

/** Whether the site's volume reaches the pod. It does not if a StatefulSet's claim template of the same name replaces it. */
export const isVolumeKept = (site: Site): boolean => !isVolumeAmong(site, claimTemplateNames(site))

/** Whether a container mounts the site's volume. The kubelet sets up only mounted volumes. */
export const isMounted = (site: Site): boolean => site.pod !== undefined && mountedNames(site.pod).has(valueAt(volumeAt(site), ['name']))

const mountedNames = memoized((pod: object): ReadonlySet<unknown> => {
  const containers = containerLists.flatMap((list) => listAt(pod, list))
  return new Set(containers.flatMap((container) => textsOf(listAt(container, 'volumeMounts'), 'name')))
})
