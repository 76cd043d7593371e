/** The registry settings of containerdConfigPatches, and of the hosts.toml files that are mounted at their config_path. */
import { existsSync, readdirSync } from 'node:fs'
import { posix } from 'node:path'
import { parse as parseToml } from 'smol-toml'
import { mergePatch } from '../api/patch/merge-patch.js'
import { anything, list, string, trueOrFalse } from '../base/schema.js'
import { readTextFile } from '../client/drivers/user-file.js'
import type { ConfigFile } from '../config/config-file.js'
import { type Alternatives, Document } from './document.js'
import { applyOperations } from './patches.js'
import type { KindNode } from './schema.js'
import type { Translation } from './translation.js'

const criPlugin = 'io.containerd.grpc.v1.cri'
const defaultConfigPath = '/etc/containerd/certs.d'

/** The parts of the node image's config.toml that patches repeat. */
const template = {
  plugins: {
    [criPlugin]: {
      containerd: {
        discard_unpacked_layers: true,
        snapshotter: 'overlayfs',
        default_runtime_name: 'runc',
        runtimes: { runc: { runtime_type: 'io.containerd.runc.v2', options: { SystemdCgroup: true } } },
      },
    },
  },
}

const alternatives: Alternatives = [
  [/\.(auth|auths|header)\./, 'pulls use the credentials of "docker login" and of imagePullSecrets. Use one of those instead'],
  [/\.(ca|client|(ca|cert|key)_file)$/, 'put the file in ~/.docker/certs.d/HOST/ as ca.crt, client.cert or client.key instead'],
  [/\.(runtimes\.|default_runtime_name$)/, 'all containers run under crun or runc, as TROUPE_OCI_ENGINE chooses. Remove it'],
  [/./, 'nodes run no containerd, and only its registry mirrors and insecure_skip_verify are translated. Remove it'],
]

interface Registries {
  readonly mirrors: Set<string>
  readonly insecure: Set<string>
}

export function registryOptions(translation: Translation): ConfigFile {
  const config = patchedConfig(translation)
  const found: Registries = { mirrors: new Set(), insecure: new Set() }
  let configPath: string | undefined
  config.read(anything, 'version')
  for (const plugin of [criPlugin, 'io.containerd.cri.v1.images']) {
    const table = ['plugins', plugin, 'registry']
    for (const registry of config.keys(...table, 'mirrors'))
      for (const url of config.read(list(string), ...table, 'mirrors', registry, 'endpoint') ?? [])
        found.mirrors.add(`${registry}=${withScheme(url)}`)
    for (const host of config.keys(...table, 'configs'))
      if (config.read(trueOrFalse, ...table, 'configs', host, 'tls', 'insecure_skip_verify')) found.insecure.add(hostOf(host))
    configPath = config.read(string, ...table, 'config_path') ?? configPath
  }
  config.refuseUnread(alternatives)
  readConfigPath(configPath, found, translation)
  if ([...found.mirrors].some((mirror) => mirror.startsWith('*=')))
    translation.report.warn(config.fieldOf(), 'with a mirror for all registries, pulls do not fall back to the registry itself')
  return { registryMirrors: [...found.mirrors], insecureRegistries: [...found.insecure] }
}

const withScheme = (url: string): string => (url.includes('://') ? url : `https://${url}`)
const hostOf = (url: string): string => url.replace(/^\w+:\/\//, '').replace(/\/.*/, '')

/** The library's message goes on to quote the text, which can have passwords. */
function readToml(text: string): unknown {
  try {
    return parseToml(text)
  } catch (error) {
    const { line, message } = error as { line: number; message: string }
    throw new Error(`line ${line}: ${message.split('\n')[0]}`)
  }
}

function patchedConfig({ file, report }: Translation): Document {
  let config: unknown = template
  for (const [i, patch] of (file.containerdConfigPatches ?? []).entries())
    config = report.attempt(`containerdConfigPatches[${i}]`, () => mergePatch(config, readToml(patch))) ?? config
  for (const [i, patch] of (file.containerdConfigPatchesJSON6902 ?? []).entries())
    config = report.attempt(`containerdConfigPatchesJSON6902[${i}]`, () => applyOperations(config, patch)) ?? config
  return new Document('containerdConfigPatches', config, template, report)
}

/** Nodes share one image store, so the files of any node apply to all. */
function readConfigPath(configPath: string | undefined, found: Registries, translation: Translation): void {
  const { nodes, report } = translation
  const directories = (configPath ?? defaultConfigPath).split(':')
  const files = nodes.flatMap((node) =>
    directories.flatMap((directory) => report.attempt(`${node.field}.extraMounts`, () => hostsFiles(directory, node, translation)) ?? []),
  )
  for (const { registry, path } of files) {
    const hosts = report.attempt(path, () => readToml(readTextFile(path)))
    if (hosts) readHosts(registry === '_default' ? '*' : registry, new Document(path, hosts, {}, report), found)
  }
  if (configPath && files.length === 0)
    report.warn(
      'containerdConfigPatches',
      `no hosts.toml is mounted in ${configPath}, and none can be added later. A registry on localhost needs none; for others, use --registry-mirror`,
    )
}

/** The files DIRECTORY/REGISTRY/hosts.toml of a node. A mount can be at any of the three levels. */
function hostsFiles(directory: string, node: KindNode, { mounts, report }: Translation): { registry: string; path: string }[] {
  const existing = (...parts: string[]): string | undefined => {
    const path = mounts.hostPathOf(node, posix.join(directory, ...parts))
    return path && existsSync(path) ? path : undefined
  }
  const whole = existing()
  const mounted = (node.extraMounts ?? []).map(({ containerPath }) => posix.relative(directory, containerPath).split('/')[0] ?? '')
  const registries = [...(whole ? readdirSync(whole) : []), ...mounted].filter((name) => name !== '' && name !== '..')
  return registries.flatMap((registry) => {
    const [path, ca] = [existing(registry, 'hosts.toml'), existing(registry, 'ca.crt')]
    if (ca && !path)
      report.refuse(`${node.field}.extraMounts`, `a node's CAs are not read. Put ${ca} in ~/.docker/certs.d/${registry}/ instead`)
    return path ? { registry, path } : []
  })
}

function readHosts(registry: string, hosts: Document, { mirrors, insecure }: Registries): void {
  /** Reads the settings of one host, and returns whether it serves pulls. */
  const readHost = (url: string, ...table: string[]): boolean => {
    if (hosts.read(trueOrFalse, ...table, 'skip_verify')) insecure.add(hostOf(url))
    // The path of a mirror's URL always prefixes the repository's name.
    hosts.read(trueOrFalse, ...table, 'override_path')
    return hosts.read(list(string), ...table, 'capabilities')?.includes('pull') ?? true
  }
  for (const url of hosts.keys('host')) if (readHost(url, 'host', url)) mirrors.add(`${registry}=${withScheme(url)}`)
  const server = hosts.read(string, 'server') ?? registry
  readHost(server)
  const isRegistryItself = [registry, `registry-1.${registry}`].includes(hostOf(server))
  if (!isRegistryItself) mirrors.add(`${registry}=${withScheme(server)}`).add(`${registry}=off`)
  else if (server.startsWith('http://')) insecure.add(registry)
  hosts.refuseUnread(alternatives)
}
