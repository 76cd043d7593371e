/** The store's settings from options and environment variables. */
import { realpathSync } from 'node:fs'
import type { Socket } from 'node:net'
import { join, resolve } from 'node:path'
import { CodedError, messageOf } from '../../../base/errors.js'
import { homeDirectory } from '../../../base/machine/host-tools.js'
import type { PublishedPort } from '../../../base/node-mappings.js'
import type { Address, RegistryHosts } from '../hosts.js'
import { limits } from '../manifest.js'
import { acceptedPlatforms } from '../platforms.js'
import { canonicalRegistry } from '../reference.js'
import type { Environment, ImageStoreOptions } from '../types.js'
import { emulatedPlatforms } from './emulation.js'

/** What a cluster adds for the pulls of its pods. */
export interface ClusterSettings {
  readonly clusterNetwork?: ClusterNetwork | undefined
  /** containerd's host entries for a registry. Throws 'InvalidOption'. */
  readonly hostsOf?: ((registry: string) => RegistryHosts | undefined) | undefined
}

export interface Settings extends ClusterSettings {
  readonly dir: string
  /** The real path of the data directory of the cluster that gets new names. */
  readonly dataDir: string | undefined
  readonly maxImageBytes: number
  /** The accepted platforms, comma-separated, the preferred one first. */
  readonly platform: string
  /** A mirror without an address is `off`. */
  readonly mirrors: readonly { readonly registry: string; readonly address?: Address }[]
  readonly insecureRegistries: readonly string[]
  readonly env: Environment
}

/** The addresses of a cluster's nodes, pods and Services, which do not exist in the host's network. */
export interface ClusterNetwork {
  readonly publishedPorts: readonly PublishedPort[]
  /** The ports of the host's loopback that the user has opened to pods. */
  readonly hostLoopbackPorts: readonly number[]
  contains(host: string): boolean
  /** Whether this port of the host leads into the cluster, as a NodePort does. */
  servesOnHost(port: number): boolean
  connect(address: { readonly host: string; readonly port: number }): Promise<Socket>
}

/** Node's names of architectures, where Go's differ. */
const goArchitectures: Readonly<Record<string, string>> = { x64: 'amd64', ia32: '386', ppc64: 'ppc64le' }
export const hostArchitecture: string = goArchitectures[process.arch] ?? process.arch

export const listOf = (text: string | undefined): string[] => (text ?? '').split(/[\s,]+/).filter((item) => item !== '')
const homeOf = (env: Environment): string => env['HOME'] || (homeDirectory() ?? '/')
export const configHomeOf = (env: Environment): string => env['XDG_CONFIG_HOME'] || join(homeOf(env), '.config')
export const dockerHomeOf = (env: Environment): string => env['DOCKER_CONFIG'] || join(homeOf(env), '.docker')

/** Throws 'InvalidOption'. */
export function readSettings({ dir, dataDir, mirrors, maxImageBytes, env = process.env, ...unknown }: ImageStoreOptions): Settings {
  for (const name of Object.keys(unknown)) throw new CodedError('InvalidOption', `unknown image store option "${name}"`)
  const maxBytes = maxImageBytes ?? Number(env['TROUPE_IMAGE_MAX_BYTES'] || limits.imageBytes)
  if (!Number.isSafeInteger(maxBytes) || maxBytes <= 0)
    throw new CodedError('InvalidOption', 'maxImageBytes (TROUPE_IMAGE_MAX_BYTES) must be a positive whole number of bytes')
  const emulated = emulatedPlatforms(hostArchitecture, env['TROUPE_CONTAINER'] === '1')
  const platform = [...listOf(env['TROUPE_IMAGE_PLATFORM']), `linux/${hostArchitecture}`, ...emulated].join(',')
  // Throws for an invalid one.
  acceptedPlatforms(platform)
  return {
    // The period keeps it apart from the data directory of a cluster named "images".
    dir: resolve(dir || env['TROUPE_IMAGE_DIR'] || join(env['XDG_DATA_HOME'] || join(homeOf(env), '.local/share'), 'troupe/.images')),
    dataDir: dataDir === undefined ? undefined : realDataDir(dataDir),
    maxImageBytes: maxBytes,
    platform,
    mirrors: listOf(mirrors ?? env['TROUPE_REGISTRY_MIRRORS']).map(parseMirror),
    insecureRegistries: listOf(env['TROUPE_INSECURE_REGISTRIES']?.toLowerCase()),
    env,
  }
}

function realDataDir(path: string): string {
  try {
    return realpathSync(path)
  } catch (cause) {
    throw new CodedError('InvalidOption', `cannot use the images of the cluster in "${path}": ${messageOf(cause)}`, { cause })
  }
}

/** A cluster's own registry settings. */
export interface RegistryOptions {
  readonly registryMirrors?: readonly string[] | undefined
  readonly insecureRegistries?: readonly string[] | undefined
}

/** Puts a cluster's own settings before those of the variables. */
export function withRegistries(env: Environment, { registryMirrors = [], insecureRegistries = [] }: RegistryOptions): Environment {
  return {
    ...env,
    TROUPE_REGISTRY_MIRRORS: [...registryMirrors, ...listOf(env['TROUPE_REGISTRY_MIRRORS'])].join(','),
    TROUPE_INSECURE_REGISTRIES: [...insecureRegistries, ...listOf(env['TROUPE_INSECURE_REGISTRIES'])].join(','),
  }
}

function parseMirror(text: string): Settings['mirrors'][number] {
  if (text.includes('@')) throw new CodedError('InvalidOption', "a mirror's credentials belong in Docker's config.json, not in its URL")
  const [, registry = '', target = ''] = /^(\*|[^=/*]+)=(off|https?:\/\/.+)$/.exec(text) ?? []
  if (target === 'off') return { registry: canonicalRegistry(registry) }
  if (URL.canParse(target)) return { registry: canonicalRegistry(registry), address: mirrorAddress(target) }
  throw new CodedError('InvalidOption', `invalid registry mirror ${JSON.stringify(text)}: expected REGISTRY=URL, *=URL or REGISTRY=off`)
}

/** A path in the URL is a prefix for repository names. */
function mirrorAddress(text: string): Address {
  const { protocol, hostname, port, pathname } = new URL(text)
  const writtenPort = port || /^\w+:\/\/[^/]*:(\d+)(?:\/|$)/.exec(text)?.[1]
  const prefix = pathname.replace(/^\/v2(?=\/|$)/, '').split('/')
  return {
    scheme: protocol === 'http:' ? 'http' : 'https',
    host: writtenPort ? `${hostname}:${writtenPort}` : hostname,
    path: ['/v2', ...prefix.filter((part) => part !== '')].join('/'),
  }
}
