/** Chooses the names under which an archive's images are stored. */
import { CodedError } from '../../../base/errors.js'
import type { ImageName } from '../catalog.js'
import { invalidImage } from '../manifest.js'
import { formatReference, parseReference } from '../reference.js'
import type { ImportOptions } from '../types.js'
import type { ArchivedImage } from './archive.js'

export type Naming = Pick<ImportOptions, 'tag' | 'trustDigest'>

/** Checks the naming options, so that a mistake is reported before the archive is read. Throws 'InvalidImageName' or 'InvalidOption'. */
export function checkNaming({ tag, trustDigest }: Naming): void {
  const digest = tag === undefined ? undefined : parseReference(tag).digest
  if (trustDigest && !digest) throw new CodedError('InvalidOption', '--trust-digest needs a --tag with a digest, such as app@sha256:...')
}

/** The names for one of the archive's images: each tag, and its repository with the manifest's digest. */
export function importedNames(image: ArchivedImage, all: readonly ArchivedImage[], { tag, trustDigest = false }: Naming): ImageName[] {
  const count = new Set(all.map(({ content }) => content.id)).size
  if (count > 1 && tag !== undefined) throw new CodedError('InvalidOption', `one tag cannot name the archive's ${count} images`)
  if (tag?.includes('@')) return [pinnedName(tag, all, trustDigest)]
  const references = (tag === undefined ? image.names : [tag]).map(parseReference)
  if (references.length === 0) {
    const problem =
      count > 1 ? `one of the archive's ${count} images has no name; save it alone, and` : 'the archive does not name its image;'
    throw new CodedError('InvalidOption', `${problem} give it a name with "troupe image import FILE --tag NAME"`)
  }
  // Ignore the digests in the archive's own names, and use the digest of the content, so that an archive cannot claim a false digest.
  const tags = references.filter(({ digest }) => digest === undefined)
  const withDigests = references.map((reference) => ({ ...reference, digest: image.digests[0] }))
  return [...tags, ...withDigests].map((reference) => ({ name: formatReference(reference), imported: true }))
}

/**
 * Returns the name for a --tag with a digest, which must match the archive unless `isTrusted`. As in a pull, only the digest of
 * NAME:TAG@DIGEST is stored.
 */
function pinnedName(text: string, entries: readonly ArchivedImage[], isTrusted: boolean): ImageName {
  const reference = parseReference(text)
  const name = { name: formatReference(reference), imported: true }
  const proven = entries.flatMap(({ digests }) => digests)
  if (proven.some((digest) => digest === reference.digest)) return name
  if (isTrusted) return { ...name, unverified: true }
  const found = proven.length > 0 ? `the archive's digest is ${proven[0]}` : 'the archive has no digest'
  throw invalidImage(
    `${found}, so it cannot be verified as ${text}. "docker save" and "podman save" may drop the registry's manifest. If you saved ` +
      `exactly this image, add --trust-digest. Or import the directory from "skopeo copy --all docker://${name.name} dir:saved-image"`,
  )
}
