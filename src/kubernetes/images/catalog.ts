/** The list of a store's images and their names, as data. */
import { CodedError } from '../../base/errors.js'
import { type ImageContent, invalidImage, sizeOf } from './manifest.js'
import { formatReference, parseReference, podmanName } from './reference.js'
import type { Image } from './types.js'

export interface ImageName {
  /** As formatReference() writes it. */
  readonly name: string
  readonly imported: boolean
  /** A digest that the user vouched for, and that the content could not be checked against. */
  readonly unverified?: true
  /** Only in a cluster's view, for a name from the shared catalog. */
  readonly shared?: true
}

export interface ImageRecord extends ImageContent {
  readonly names: readonly ImageName[]
}

export type Catalog = readonly ImageRecord[]

export const isTag = ({ name }: ImageName): boolean => !name.includes('@')

export const hasImage = (catalog: Catalog, { id }: ImageContent): boolean => catalog.some((record) => record.id === id)

export const notInStore = (): CodedError => new CodedError('ImageNotFound', 'it is not in the image store')

export const sortedNames = (names: readonly ImageName[]): ImageName[] => names.toSorted((a, b) => (a.name < b.name ? -1 : 1))

export function toImage(record: ImageRecord): Image {
  const { id, names, layers: _, ...details } = record
  const unverifiedDigests = names.filter(({ unverified }) => unverified).map(({ name }) => name)
  const sharedNames = names.filter(({ shared }) => shared).map(({ name }) => name)
  return {
    id,
    repoTags: names.filter(isTag).map(({ name }) => name),
    repoDigests: names.filter((one) => !isTag(one) && !one.unverified).map(({ name }) => name),
    ...(unverifiedDigests.length > 0 && { unverifiedDigests }),
    ...(sharedNames.length > 0 && { sharedNames }),
    size: sizeOf(record),
    imported: names.some(({ imported }) => imported),
    ...details,
  }
}

/** Finds an image by name, by Podman's name if it was imported, or by at least 12 digits of its id, in which case `name` is absent. */
export function findImage(catalog: Catalog, reference: string): { record: ImageRecord; name?: ImageName } | undefined {
  const wanted = formatReference(parseReference(reference))
  const names = catalog.flatMap((record) => record.names.map((name) => ({ record, name })))
  const local = podmanName(reference)
  const named = names.find(({ name }) => name.name === wanted) ?? names.find(({ name }) => name.imported && name.name === local)
  if (named) return named
  const digits = /^(?:sha\d+:)?([a-f0-9]{12,})$/.exec(reference)?.[1]
  const [record, another] = digits === undefined ? [] : catalog.filter(({ id }) => id.includes(`:${digits}`))
  if (another !== undefined) throw new CodedError('InvalidImageName', `more than one image id starts with ${digits}`)
  return record && { record }
}

export function withoutNames(catalog: Catalog, names: readonly ImageName[]): Catalog {
  const dropped = new Set(names.map(({ name }) => name))
  return catalog.map((record) => ({ ...record, names: record.names.filter(({ name }) => !dropped.has(name)) }))
}

/** Checks a name whose digest is unverified against the verified ones. Throws 'InvalidImage' if the digest is another image's. */
export function checkAgainstStored(catalog: Catalog, { id, platform }: ImageContent, claim: ImageName): ImageName {
  if (!claim.unverified) return claim
  const { digest } = parseReference(claim.name)
  const owners = catalog.filter(({ names }) => names.some(({ name, unverified }) => !unverified && name.endsWith(`@${digest}`)))
  if (owners.some((owner) => owner.id === id)) return { name: claim.name, imported: claim.imported }
  // An index has one digest for all its platforms.
  const other = owners.find((owner) => owner.platform === platform)
  if (other) throw invalidImage(`${digest} is the digest of the stored image ${other.id}, and the archive holds a different one`)
  return claim
}

/** Puts the image first, and moves `names` to it from any other image. */
export function withImage(catalog: Catalog, content: ImageContent, names: readonly ImageName[]): readonly [ImageRecord, ...Catalog] {
  const others = withoutNames(catalog, names)
  const merged = new Map([...(others.find(({ id }) => id === content.id)?.names ?? []), ...names].map((one) => [one.name, one]))
  return [{ ...content, names: sortedNames([...merged.values()]) }, ...others.filter(({ id }) => id !== content.id)]
}
