/**
 * Translates the registry settings of containerdConfigPatches. The nodes' hosts.toml files are only checked here, and are read at each
 * pull.
 */
import { readFileSync } from 'node:fs'
import { posix, resolve } from 'node:path'
import type { ContainerdRegistry } from '../../../base/containerd-registry.js'
import { isAtOrBelow } from '../../../base/node-mappings.js'
import { anything, list, string, trueOrFalse, wholeNumber } from '../../../base/schema.js'
import type { ConfigFile } from '../../../cluster/config/config-file.js'
import { endpoint, nodePath } from '../../../cluster/config/containerd-registry.js'
import { valueAt } from '../../../cluster/config/option-table.js'
import { mergePatch } from '../../../kubernetes/api/patch/merge-patch.js'
import { configPathOf, hostFolders, locationsOf, readFolder, readToml } from '../../../kubernetes/images/drivers/node-hosts.js'
import { endpointAddress } from '../../../kubernetes/images/hosts.js'
import { type Alternatives, Document } from './document.js'
import { applyOperations } from './patches.js'
import type { Report } from './report.js'
import type { Translation } from './translation.js'

const criPlugin = 'io.containerd.grpc.v1.cri'
const imagesPlugin = 'io.containerd.cri.v1.images'

/** The parts of config.toml in kind's node image that users' patches often repeat. A patch may set these fields to the same values. */
const template = {
  version: 2,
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
  [/\.(auth|auths)\./, 'pulls use the credentials of "docker login" and of imagePullSecrets. Use one of those instead'],
  [/\.headers\./, 'put headers in a hosts.toml instead'],
  [/\.(runtimes\.|default_runtime_name$)/, 'all containers run under crun or runc, as TROUPE_OCI_ENGINE chooses. Remove it'],
  [/./, "nodes run no containerd, and only its registry's config_path, mirrors and TLS settings are translated. Remove it"],
]

export function registryOptions(translation: Translation): ConfigFile {
  const { report } = translation
  const config = patchedConfig(translation)
  config.read(anything, 'version')
  const tables = [criPlugin, imagesPlugin]
    .map((plugin) => ['plugins', plugin, 'registry'])
    .filter((table) => config.keys(...table).length > 0)
  const [registry = {}] = tables.map((table) => readRegistry(config, table, report))
  if (tables[1]) report.warn(config.fieldOf(...tables[1]), `it has no effect, because containerd replaces it with that of ${criPlugin}`)
  config.refuseUnread(alternatives)
  checkNodeFiles(registry, translation)
  return { containerdRegistry: registry }
}

function patchedConfig({ file, report }: Translation): Document {
  let config: unknown = template
  for (const [i, text] of (file.containerdConfigPatches ?? []).entries()) {
    const field = `containerdConfigPatches[${i}]`
    const patch = report.attempt(field, () => readToml(text)) ?? {}
    const version = report.parse(`${field}.version`, wholeNumber(), valueAt(patch, ['version']) ?? 0)
    if (!version || version === template.version) config = mergePatch(config, patch)
    else
      report.warn(
        field,
        `it is skipped, as in kind, because its version is ${version} and a node's config.toml has version ${template.version}`,
      )
  }
  for (const [i, patch] of (file.containerdConfigPatchesJSON6902 ?? []).entries())
    config = report.attempt(`containerdConfigPatchesJSON6902[${i}]`, () => applyOperations(config, patch)) ?? config
  return new Document('containerdConfigPatches', config, template, report)
}

function readRegistry(config: Document, table: readonly string[], report: Report): ContainerdRegistry {
  const directories = config.read(string, ...table, 'config_path')?.split(':')
  const configPath = directories?.filter((path) => path !== '').map((path) => posix.resolve('/', path))
  const mirrors = config.keys(...table, 'mirrors').map((registry) => {
    const field = [...table, 'mirrors', registry, 'endpoint']
    const endpoints = config.read(list(endpoint), ...field) ?? []
    for (const url of endpoints.filter((one) => !/\/v2(\/|$)/.test(endpointAddress(one)?.path ?? '')))
      report.warn(config.fieldOf(...field), `as in containerd, the path of ${url} replaces /v2, which most registries need`)
    return { registry, endpoints }
  })
  const tls = config.keys(...table, 'configs').flatMap((key) => {
    const field = [...table, 'configs', key, 'tls']
    const skipVerify = config.read(trueOrFalse, ...field, 'insecure_skip_verify')
    const [caFile, certFile, keyFile] = ['ca_file', 'cert_file', 'key_file'].map((name) => config.read(nodePath, ...field, name))
    if (!certFile !== !keyFile) report.refuse(config.fieldOf(...field), 'it needs both cert_file and key_file, or neither')
    const settings = { ...(skipVerify && { skipVerify }), ...(caFile && { caFile }), ...(certFile && keyFile && { certFile, keyFile }) }
    return Object.keys(settings).length > 0 ? [{ host: key.replace(/^\w+:\/\//, '').replace(/\/.*/, ''), ...settings }] : []
  })
  return { ...(configPath && { configPath }), ...(mirrors.length > 0 && { mirrors }), ...(tls.length > 0 && { tls }) }
}

/** Reports now what would otherwise fail a pull later, and marks the mounts that pulls use. */
function checkNodeFiles(registry: ContainerdRegistry, { nodes, mounts, report }: Translation): void {
  const use = (path: string): void => {
    for (const node of nodes) mounts.hostPathOf(node, path)
  }
  const mounted = nodes
    .flatMap(({ extraMounts = [] }) => extraMounts)
    .map(({ hostPath, containerPath }) => ({ hostPath: resolve(hostPath), nodePath: posix.resolve('/', containerPath) }))
  const files = { mounts: mounted, onFile: use }
  for (const directory of configPathOf(registry)) {
    use(directory)
    for (const { nodePath } of mounted) if (isAtOrBelow(nodePath, directory)) use(nodePath)
  }
  for (const { caFile, certFile, keyFile } of registry.tls ?? []) for (const path of [caFile, certFile, keyFile]) if (path) use(path)

  for (const folder of report.attempt('extraMounts', () => hostFolders(registry, files)) ?? []) {
    if (!report.attempt('extraMounts', () => readFolder(folder, files))) continue
    const locations = locationsOf(posix.join(folder, 'hosts.toml'), files)
    if (new Set(report.attempt('extraMounts', () => locations.map((path) => readFileSync(path, 'utf8')))).size > 1)
      report.warn('extraMounts', `the nodes share one image store, so all use ${locations[0]} as ${folder}/hosts.toml`)
    if (registry.mirrors || registry.tls)
      report.warn(
        'containerdConfigPatches',
        "containerd does not combine mirrors or configs with hosts.toml. Here a registry's entry in mirrors wins, and otherwise its folder",
      )
  }
}
