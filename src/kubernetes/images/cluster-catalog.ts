/** What a cluster sees of the store: its own catalog, laid over the one that all clusters share. */
import { type Catalog, type ImageName, type ImageRecord, sortedNames, withoutNames } from './catalog.js'
import { podmanName, shortName } from './reference.js'

const namesIn = (catalog: Catalog): ImageName[] => catalog.flatMap(({ names }) => names)
const textsOf = (names: readonly ImageName[]): Set<string | undefined> => new Set(names.map(({ name }) => name))

/** If both catalogs have a name, an imported one wins over a pulled one, and otherwise the cluster's own wins. */
export function mergeCatalogs(own: Catalog, shared: Catalog): Catalog {
  const ownNames = textsOf(namesIn(own))
  const loaded = textsOf(namesIn(own).filter(({ imported }) => imported))
  // A pod that names `app` must get the cluster's Podman build `localhost/app`, and not a shared `docker.io/library/app`.
  const isHidden = ({ name, imported }: ImageName): boolean =>
    (imported ? loaded : ownNames).has(name) || loaded.has(podmanName(shortName(name)))
  const visible = withoutNames(shared, namesIn(shared).filter(isHidden))
  const merged = new Map<string, ImageRecord>(withoutNames(own, namesIn(visible)).map((record) => [record.id, record]))
  for (const record of visible) {
    const ownRecord = merged.get(record.id)
    const names = record.names.map((name): ImageName => ({ ...name, shared: true }))
    merged.set(record.id, { ...(ownRecord ?? record), names: sortedNames([...(ownRecord?.names ?? []), ...names]) })
  }
  return [...merged.values()]
}
