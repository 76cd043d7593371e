/** Image references, by the grammar of the OCI distribution specification and with Docker's defaults. */
import { CodedError } from '../../base/errors.js'

export interface Reference {
  /** Host and optional port. */
  readonly registry: string
  readonly repository: string
  readonly tag: string
  /** Takes precedence over the tag. */
  readonly digest: string | undefined
}

const hostPattern = /^(?:[a-z0-9](?:[a-z0-9.-]*[a-z0-9])?|\[[a-f0-9:]+\])(?::\d{1,5})?$/i
const componentPattern = /^[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*$/
const nameLengthMax = 255

export const isDigest = (text: unknown): text is string =>
  typeof text === 'string' && /^(?:sha256:[a-f0-9]{64}|sha512:[a-f0-9]{128})$/.test(text)

/** Docker Hub has three host names. */
export const canonicalRegistry = (host: string): string => host.toLowerCase().replace(/^(?:index|registry-1)[.](?=docker[.]io$)/, '')

const namesRegistry = (text: string): boolean => /^(?:[^/.:A-Z]*[.:A-Z][^/]*|localhost)\//.test(text)

/** Throws 'InvalidImageName'. */
export function parseReference(text: string): Reference {
  const invalid = (reason: string) => new CodedError('InvalidImageName', `invalid image name ${JSON.stringify(text)}: ${reason}`)
  const [tagged = '', digest, ...extra] = text.split('@')
  if (extra.length > 0 || (digest !== undefined && !isDigest(digest))) throw invalid('a digest is "sha256:" and 64 hexadecimal digits')
  const colon = tagged.lastIndexOf(':')
  const [name, tag] = colon > tagged.lastIndexOf('/') ? [tagged.slice(0, colon), tagged.slice(colon + 1)] : [tagged, 'latest']
  if (!/^\w[\w.-]{0,127}$/.test(tag)) throw invalid('a tag is 1 to 128 letters, digits, underscores, periods and dashes')
  if (name.length > nameLengthMax) throw invalid(`the name is longer than ${nameLengthMax} characters`)
  const [first = '', ...rest] = name.split('/')
  const hasHost = namesRegistry(name)
  if (hasHost && !hostPattern.test(first)) throw invalid('the registry must be a host name with an optional port')
  const registry = hasHost ? canonicalRegistry(first) : 'docker.io'
  const path = hasHost ? rest : [first, ...rest]
  if (!path.every((component) => componentPattern.test(component)))
    throw invalid('a repository name is lowercase letters and digits, separated by "/", ".", "_" or "-"')
  if (registry === 'docker.io' && path.length === 1) path.unshift('library')
  return { registry, repository: path.join('/'), tag, digest }
}

/** `registry/repository@digest` when there is a digest, else `registry/repository:tag`. */
export function formatReference({ registry, repository, tag, digest }: Reference): string {
  return `${registry}/${repository}${digest === undefined ? `:${tag}` : `@${digest}`}`
}

/** The full name that Podman and Buildah give a build tagged `text`, such as `localhost/app:latest`. Undefined if it names a registry. */
export function podmanName(text: string): string | undefined {
  const repository = text.replace(/[:@].*/, '')
  return namesRegistry(text) ? undefined : formatReference({ ...parseReference(text), registry: 'localhost', repository })
}

/** A full name as a pod would write it: `app:1` for `docker.io/library/app:1`, and for Podman's `localhost/app:1`. */
export const shortName = (name: string): string => name.replace(/^(?:docker[.]io\/(?:library\/)?|localhost\/)/, '')
