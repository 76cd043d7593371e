/** Indexes, manifests and configurations of OCI and Docker (schema 2) images. */
import { CodedError } from '../../base/errors.js'
import { asArray, asObject, asString, asStrings, type JsonObject, parseJson } from './json.js'
import { bestMatch, declaredPlatform, preferredPlatform, wrongPlatform } from './platforms.js'
import { isDigest } from './reference.js'
import type { ImageConfig } from './types.js'

export const limits = {
  documentBytes: 4 << 20,
  indexDepth: 4,
  layers: 256,
  entries: 2_000_000,
  listingBytes: 400 << 20,
  imageBytes: 32 * 2 ** 30,
} as const

export const manifestMediaTypes = [
  'application/vnd.oci.image.index.v1+json',
  'application/vnd.oci.image.manifest.v1+json',
  'application/vnd.docker.distribution.manifest.list.v2+json',
  'application/vnd.docker.distribution.manifest.v2+json',
] as const

export interface Descriptor {
  readonly digest: string
  readonly size: number
}

export interface Manifest {
  readonly config: Descriptor
  readonly layers: readonly Descriptor[]
}

export interface Layer extends Descriptor {
  /** The digest of the uncompressed tar. */
  readonly diffId: string
}

/** An image without its names. */
export interface ImageContent {
  readonly id: string
  readonly layers: readonly Layer[]
  readonly created?: string
  readonly platform: string
  readonly config: ImageConfig
}

export const invalidImage = (message: string): CodedError => new CodedError('InvalidImage', message)

export const tooLarge = (what: string, limit: number): CodedError =>
  new CodedError('ImageTooLarge', `${what} is larger than the limit of ${limit} bytes`)

export function parseDocument(bytes: Uint8Array, what: string): JsonObject {
  const document = parseJson(bytes)
  if (document === undefined) throw invalidImage(`${what} is not valid JSON`)
  return asObject(document)
}

export function parseDescriptor(value: unknown): Descriptor {
  const { digest, size } = asObject(value)
  if (!isDigest(digest)) throw invalidImage(`the manifest has an invalid digest: ${JSON.stringify(asString(digest).slice(0, 160))}`)
  if (typeof size !== 'number' || !Number.isSafeInteger(size) || size < 0)
    throw invalidImage(`the manifest has no valid size for ${digest}`)
  return { digest, size }
}

/**
 * Follows indexes down to the manifest for the best of `platform`, a comma-separated list. `read` returns verified content. `available`
 * narrows the entries of an index.
 */
export async function resolveManifest(
  root: JsonObject,
  platform: string,
  read: (descriptor: Descriptor) => Promise<Uint8Array>,
  available = async (entries: readonly unknown[]): Promise<readonly unknown[]> => entries,
): Promise<Manifest> {
  let document = root
  for (let depth = 0; document['manifests'] !== undefined; depth++) {
    if (depth === limits.indexDepth) throw invalidImage(`indexes are nested more than ${limits.indexDepth} deep`)
    document = parseDocument(await read(selectPlatform(await available(asArray(document['manifests'])), platform)), 'the manifest')
  }
  if (document['schemaVersion'] !== 2) throw invalidImage('the manifest is neither an OCI nor a Docker schema 2 manifest')
  const configType = asString(asObject(document['config'])['mediaType'])
  if (!/^$|image[.](?:config[.])?v1\+json$|octet-stream$/.test(configType))
    throw invalidImage(`it is not a container image: its configuration has type ${JSON.stringify(configType)}`)
  return { config: parseDescriptor(document['config']), layers: asArray(document['layers']).map(parseDescriptor) }
}

function selectPlatform(manifests: readonly unknown[], platform: string): Descriptor {
  const entries = manifests.map((entry) => ({ entry, platform: declaredPlatform(asObject(asObject(entry)['platform'])) }))
  const chosen = bestMatch(entries, platform)
  if (chosen !== undefined) return parseDescriptor(chosen.entry)
  const offered = new Set(entries.map((one) => one.platform?.name ?? ''))
  // Build attestations are listed under this platform.
  offered.delete('unknown/unknown')
  throw wrongPlatform([...offered], platform)
}

/** Joins a manifest with its configuration, and checks that the image runs on one of `platform`. */
export function describeImage(manifest: Manifest, configBytes: Uint8Array, platform: string): ImageContent {
  const document = parseDocument(configBytes, 'the image configuration')
  const declared = declaredPlatform(document)
  if (declared && !bestMatch([{ platform: declared }], platform)) throw wrongPlatform([declared.name], platform)
  if (manifest.layers.length > limits.layers) throw new CodedError('ImageTooLarge', `the image has more than ${limits.layers} layers`)
  const diffIds = asArray(asObject(document['rootfs'])['diff_ids']).filter(isDigest)
  if (diffIds.length !== manifest.layers.length)
    throw invalidImage(`the manifest has ${manifest.layers.length} layers, but the configuration lists ${diffIds.length}`)
  const created = asString(document['created'])
  return {
    id: manifest.config.digest,
    layers: manifest.layers.map(({ digest, size }, i) => ({ digest, size, diffId: diffIds[i] ?? '' })),
    ...(created === '' ? {} : { created }),
    platform: declared?.name ?? preferredPlatform(platform),
    config: parseConfig(asObject(document['config'])),
  }
}

function parseConfig(config: JsonObject): ImageConfig {
  return {
    entrypoint: asStrings(config['Entrypoint']),
    cmd: asStrings(config['Cmd']),
    env: asStrings(config['Env']),
    user: asString(config['User']),
    workingDir: asString(config['WorkingDir']),
    stopSignal: asString(config['StopSignal']),
    volumes: Object.keys(asObject(config['Volumes'])),
    exposedPorts: Object.keys(asObject(config['ExposedPorts'])),
    labels: Object.fromEntries(Object.entries(asObject(config['Labels'])).map(([key, value]) => [key, asString(value)])),
  }
}

export const sizeOf = ({ layers }: ImageContent): number => layers.reduce((sum, { size }) => sum + size, 0)
