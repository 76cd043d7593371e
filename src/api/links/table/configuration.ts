/** The links from a pod to ConfigMaps and Secrets, and to their keys. */
import type { ConfigMap, Container, PodSpec, Volume } from '../../types/core-v1.js'
import type { Effect, Link, Site } from '../link.js'
import { valueAt } from '../sites.js'

export const eachContainer = '{initContainers,containers,ephemeralContainers}[]'

export const containersOf = (pod: PodSpec | undefined): Container[] =>
  [pod?.initContainers, pod?.containers, pod?.ephemeralContainers].flatMap((list) => (list ?? []) as Container[])

/** A manifest can also have `stringData`. */
export const keysOf = (object: ConfigMap): string[] =>
  ['data', 'binaryData', 'stringData'].flatMap((field) => Object.keys(valueAt(object, [field]) ?? {}))

/** The volume that contains the site. */
export const volumeAt = ({ object, path }: Site): Volume => valueAt(object, path.slice(0, path.indexOf('volumes') + 2)) as Volume

/** A StatefulSet's claim template replaces the volume of the same name. */
export function isVolumeUsed(site: Site): boolean {
  const templates = valueAt(site.object, ['spec', 'volumeClaimTemplates'])
  return !Array.isArray(templates) || !templates.some((one) => valueAt(one, ['metadata', 'name']) === volumeAt(site).name)
}

/** The kubelet sets up only the volumes that are mounted. */
export const isMounted = (site: Site): boolean =>
  containersOf(site.pod).some(({ volumeMounts }) => volumeMounts?.some(({ name }) => name === volumeAt(site).name))

const ofVariable = (site: Site): Effect => (site.beside('optional') ? 'optional' : 'blocks')
const ofVolume =
  (optional: string) =>
  (site: Site): Effect =>
    site.beside(optional) ? 'optional' : isMounted(site) ? 'blocks' : 'note'

function linksToKind(kind: string, field: string, nameInVolume: string): Link[] {
  const common = { from: 'pods', to: { group: '', kind }, reason: 'MissingSource', consequence: 'a new pod cannot start' } as const
  const keyRef = `${eachContainer}.env[].valueFrom.${field}KeyRef`
  const inVolume = (path: string, name: string): Link[] => [
    { ...common, path: `${path}.${name}`, by: 'name', when: isVolumeUsed, effect: ofVolume('optional') },
    {
      ...common,
      path: `${path}.items[].key`,
      by: 'key',
      of: `../${name}`,
      members: keysOf,
      when: isVolumeUsed,
      effect: ofVolume('../optional'),
    },
  ]
  return [
    ...inVolume(`volumes[].${field}`, nameInVolume),
    ...inVolume(`volumes[].projected.sources[].${field}`, 'name'),
    { ...common, path: `${eachContainer}.envFrom[].${field}Ref.name`, by: 'name', effect: ofVariable },
    { ...common, path: `${keyRef}.name`, by: 'name', effect: ofVariable },
    { ...common, path: `${keyRef}.key`, by: 'key', of: 'name', members: keysOf, effect: ofVariable },
  ]
}

export const configurationLinks: readonly Link[] = [
  ...linksToKind('ConfigMap', 'configMap', 'name'),
  ...linksToKind('Secret', 'secret', 'secretName'),
]
