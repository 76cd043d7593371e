/**
 * Finds a registry's host entries in the files of a cluster's nodes, as containerd does at each pull. The nodes share one image store, so
 * the files of any node apply to all. This machine's own hosts.toml files are not read.
 */
import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { join, posix } from 'node:path'
import { parse as parseToml } from 'smol-toml'
import type { ContainerdRegistry } from '../../../base/containerd-registry.js'
import { CodedError, messageOf } from '../../../base/errors.js'
import { isAtOrBelow, type NodeMount } from '../../../base/node-mappings.js'
import { allCapabilities, configuredHosts, endpointAddress, type HostEntry, type RegistryHosts, readHostsFile } from '../hosts.js'

export interface NodeFiles {
  readonly mounts?: readonly Pick<NodeMount, 'hostPath' | 'nodePath'>[] | undefined
  /** The folders that hold the files that were written on each node, under their full paths. */
  readonly roots?: () => readonly string[]
  /** Called with the path on a node of each CA, certificate and key in use. */
  readonly onFile?: (path: string) => void
}

const fileBytesMax = 1 << 20

export const configPathOf = ({ configPath }: ContainerdRegistry): readonly string[] =>
  configPath ?? ['/etc/containerd/certs.d', '/etc/docker/certs.d']

/** Parses TOML. An error keeps only the first line of the parser's message, because the rest quotes the file, which can hold passwords. */
export function readToml(text: string): unknown {
  try {
    return parseToml(text)
  } catch (error) {
    const { line, message } = error as { line: number; message: string }
    throw new Error(`line ${line}: ${message.split('\n')[0]}`)
  }
}

/** Returns a function that reads the files again at each call, and throws 'InvalidOption' if they are invalid. */
export function nodeHosts(config: ContainerdRegistry | undefined = {}, files: NodeFiles): (registry: string) => RegistryHosts | undefined {
  return (registry) => {
    const named = configuredHosts(registry, registry, config)
    const folder = named ? undefined : folderOf(registry, config, files)
    if (folder) return readFolder(folder, files)
    const found = named ?? configuredHosts(registry, '*', config)
    return found && withLocatedFiles(found, '/', files)
  }
}

/** The paths on a node of all registries' folders. */
export const hostFolders = (config: ContainerdRegistry, files: NodeFiles): string[] =>
  configPathOf(config).flatMap((directory) => namesIn(directory, files).map((name) => posix.join(directory, name)))

/**
 * Lists every registry and server that has an entry. A cluster that runs in a container needs this list to reach the servers on the
 * machine's loopback. Throws 'InvalidOption'.
 */
export function configuredAddresses(config: ContainerdRegistry | undefined = {}, files: NodeFiles): string[] {
  const folders = hostFolders(config, files)
  const entries = folders.map((folder) => readFolder(folder, files)).flatMap(({ hosts, server }) => [...hosts, server])
  const endpoints = config.mirrors?.flatMap(({ endpoints }) => endpoints.map(endpointAddress)) ?? []
  return [
    ...[...entries.map((entry) => entry?.address), ...endpoints].flatMap((address) =>
      address ? `${address.scheme}://${address.host}` : [],
    ),
    ...folders.map((folder) => posix.basename(folder).replace(/_(\d+)_$/, ':$1')),
    ...(config.mirrors ?? []).map(({ registry }) => registry),
    ...(config.tls ?? []).map(({ host }) => host),
  ]
}

/** Finds a registry's folder on the nodes. Like containerd, it prefers HOST_PORT_ to HOST:PORT, which is not a valid name on Windows. */
function folderOf(registry: string, config: ContainerdRegistry, files: NodeFiles): string | undefined {
  // Image names are normalized to docker.io before they get here, but the folder may have one of Docker Hub's other names.
  const aliases = registry === 'docker.io' ? ['registry-1.docker.io', 'index.docker.io'] : []
  const names = [registry.replace(/:(\d+)$/, '_$1_'), registry, ...aliases, '_default']
  const folders = hostFolders(config, files)
  return configPathOf(config)
    .flatMap((directory) => names.map((name) => posix.join(directory, name)))
    .find((folder) => folders.includes(folder))
}

/** Reads the host entries in a registry's folder, which is given as a path on a node. Throws 'InvalidOption'. */
export function readFolder(folder: string, files: NodeFiles): RegistryHosts {
  const path = posix.join(folder, 'hosts.toml')
  const [location] = locationsOf(path, files)
  try {
    const text = location ? readSmallFile(location) : ''
    const found = text === '' ? { hosts: [], server: dockerLayout(namesIn(folder, files)) } : readHostsFile(readToml(text))
    return withLocatedFiles({ ...found, isDefault: posix.basename(folder) === '_default' }, folder, files)
  } catch (cause) {
    throw new CodedError('InvalidOption', `${location ? path : folder} on the nodes: ${messageOf(cause)}`, { cause })
  }
}

/** Reads a folder without hosts.toml. NAME.crt is a CA. NAME.cert is a client certificate, whose key is in NAME.key or in the same file. */
function dockerLayout(names: readonly string[]): HostEntry {
  const [cert, other] = names.filter((name) => name.endsWith('.cert'))
  if (other) throw new Error('only one client certificate is supported')
  const key = names.find((name) => name === cert?.replace(/cert$/, 'key'))
  return { ...allCapabilities, ca: names.filter((name) => name.endsWith('.crt')), client: cert ? { cert, key: key ?? cert } : undefined }
}

/** Replaces the node paths of CAs, certificates and keys with paths on this machine, and checks that each file holds PEM. */
function withLocatedFiles({ hosts, server, isDefault }: RegistryHosts, folder: string, files: NodeFiles): RegistryHosts {
  // The user's configuration may name a file of this machine. A folder that a pod can have written must not make a pull use such a key.
  const isOnNode = folder !== '/' && files.roots?.().some((root) => staysIn(root, posix.join(folder, 'hosts.toml')))
  const locate = (name: string, kind: string): string => {
    const path = posix.resolve(folder, name)
    files.onFile?.(path)
    const location = locationsOf(path, files)[0] ?? (kind === 'PRIVATE KEY' && isOnNode ? undefined : path)
    if (!location || !existsSync(location)) throw new CodedError('InvalidOption', `no node has the file ${path}`)
    if (!readSmallFile(location).includes(`${kind}-----`))
      throw new CodedError('InvalidOption', `${path} has no ${kind.toLowerCase()} in PEM`)
    return location
  }
  const located = ({ ca, client, ...entry }: HostEntry): HostEntry => ({
    ...entry,
    ca: ca?.map((name) => locate(name, 'CERTIFICATE')),
    client: client && { cert: locate(client.cert, 'CERTIFICATE'), key: locate(client.key, 'PRIVATE KEY') },
  })
  return { hosts: hosts.map(located), server: server && located(server), isDefault }
}

function readSmallFile(location: string): string {
  const stats = statSync(location)
  if (!stats.isFile() || stats.size > fileBytesMax) throw new CodedError('InvalidOption', `${location} must be a file of at most 1 MiB`)
  return readFileSync(location, 'utf8')
}

/** Returns the existing paths on this machine for a path on a node: first in the mounts, deepest first, then in the nodes' own files. */
export function locationsOf(path: string, { mounts = [], roots }: NodeFiles): string[] {
  const holding = mounts.filter(({ nodePath }) => isAtOrBelow(path, nodePath)).sort((a, b) => b.nodePath.length - a.nodePath.length)
  const mounted = holding.map(({ hostPath, nodePath }) => join(hostPath, posix.relative(nodePath, path)))
  const own = (roots?.() ?? []).filter((root) => staysIn(root, path)).map((root) => join(root, path))
  return [...mounted.filter((location) => existsSync(location)), ...own]
}

/** Whether the path exists in a node's root, and no symbolic link leads it to this machine's files. */
const staysIn = (root: string, path: string): boolean =>
  existsSync(join(root, path)) && isAtOrBelow(realpathSync(join(root, path)), realpathSync(root))

function namesIn(directory: string, files: NodeFiles): string[] {
  const listed = locationsOf(directory, files).flatMap((location) => (statSync(location).isDirectory() ? readdirSync(location) : []))
  const below = (files.mounts ?? []).map(({ nodePath }) => posix.relative(directory, nodePath).split('/')[0] ?? '')
  return [...new Set([...listed, ...below])].filter((name) => name !== '' && name !== '..').sort()
}
