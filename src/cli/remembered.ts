/** The options that `troupe up` keeps in a data directory, and applies again at the cluster's next start. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { CodedError } from '../base/errors.js'
import { isRecord } from '../base/records.js'
import { clusterOptions } from '../cluster/config/cluster-options.js'
import type { ConfigFile } from '../cluster/config/config-file.js'
import { withAbsolutePaths } from '../cluster/config/drivers/absolute-paths.js'
import { nodeNamesOf } from '../cluster/config/node-names.js'
import { withDefaults } from '../cluster/config/option-table.js'
import { describeOptions, lastingOptions, pathOfOption, without, withoutUnusedAddonOptions } from '../cluster/config/remembered-options.js'
import { peekState, writePrivateFile } from '../cluster/threads/drivers/data-dir.js'
import { contentOf } from '../cluster/threads/drivers/delete-data-dir.js'
import { withRelocatedPaths } from '../cluster/threads/drivers/relocation.js'
import { namesOf } from '../kubernetes/addons/framework/names.js'
import { readRecord } from './local-clusters/registry.js'
import { applyClusterFlags, pathsReplacedBy } from './program/cluster-flags.js'

const format = 2

/** The content of options.json. */
interface Memory {
  /** Absent in format 1. */
  readonly format?: typeof format
  /** As in a configuration file, with absolute paths. */
  readonly options: ConfigFile
  /** The options that the last --config set. The next --config replaces them all. */
  readonly fromFile?: readonly string[]
  readonly containerRuntimeEndpoint?: string | undefined
}

interface Flags {
  readonly config?: string
  readonly forget?: readonly string[]
  readonly containerRuntimeEndpoint?: string | undefined
}

export interface Recalled {
  /** What was remembered, overridden by the file and then by the flags. */
  readonly options: ConfigFile
  readonly containerRuntimeEndpoint: string | undefined
  /** The remembered part, as flags for display. */
  readonly remembered: readonly string[]
  /** If --forget covers the node mounts, drops those that an older data directory has inherited too. Call it before the start. */
  forgetInheritedMounts(): Promise<void>
  /** Call it once the cluster has started, so that the options of a failed start are not kept. */
  save(): Promise<void>
}

const endpointFlag = 'container-runtime-endpoint'
const fileIn = (dataDir: string): string => join(dataDir, 'options.json')

async function readMemory(dataDir: string): Promise<Memory> {
  if (contentOf(dataDir) !== 'cluster') return { options: {} }
  const path = fileIn(dataDir)
  if (!existsSync(path)) return { options: await (await import('./inferred-options.js')).inferOptions(dataDir) }
  const stored = readRecord<Memory>(path)
  if (!stored || !isRecord(stored.options))
    throw new CodedError('FileUnusable', `Cannot read the remembered options in "${path}". Give them again, with --forget all`)
  const options = stored.format === undefined ? fromFormat1(stored.options) : stored.options
  const memory = { ...stored, options: await withRelocatedPaths(options, dataDir) }
  // The library may have run the directory since, with more nodes.
  const { nodes, nodeNames } = withDefaults(clusterOptions, memory.options)
  const names = nodeNamesOf(nodes, nodeNames)
  const removed = ((peekState(dataDir)['removedNodes'] ?? []) as string[]).filter((name) => names.includes(name))
  return removed.length > 0 ? { ...memory, options: { ...memory.options, skipNodes: removed } } : memory
}

/** In format 1, the default was no add-ons, `all` left out the system add-on, and `troupe start` stored its own list of runtimes. */
function fromFormat1({ addons: stored, ...options }: ConfigFile): ConfigFile {
  const names = namesOf(stored)
  const listed = names.map((name) => (name === 'all' ? 'metrics,logs,cloud,ingress' : name)).join(',') || 'none'
  const addons = names.includes('all') && names.includes('system') ? 'all' : listed
  const migrated = options.federation || options.advertiseAddress ? { ...options, ...(stored && { addons }) } : { ...options, addons }
  return options.runtime === 'oci,process,sim' ? without(migrated, [['runtime']]) : migrated
}

/** Older versions stored `publish` inside `container`. */
function withTopLevelPublish(memory: Memory): Memory {
  const { options, fromFile = [] } = memory
  if (!options.container) return memory
  const { publish, ...container }: typeof options.container & Pick<ConfigFile, 'publish'> = options.container
  if (!publish) return memory
  return {
    ...memory,
    options: { ...options, container, publish: [...publish, ...(options.publish ?? [])] },
    fromFile: fromFile.includes('container') ? [...fromFile, 'publish'] : fromFile,
  }
}

/**
 * `flags` holds the flags of the cluster's options too, although its type does not declare them. The defaults are remembered like given
 * options. Throws 'InvalidOption' or 'FileUnusable'.
 */
export async function recall(
  dataDir: string,
  file: ConfigFile,
  flags: Flags,
  defaultsFor: (options: ConfigFile) => ConfigFile = () => ({}),
): Promise<Recalled> {
  const { forget = [] } = flags
  const forgotten = forget.filter((name) => name !== 'all' && name !== endpointFlag).map(pathOfOption)
  const memory: Memory = forget.includes('all') ? { options: {} } : withTopLevelPublish(await readMemory(dataDir))
  const replacedByFile = flags.config === undefined ? [] : [...(memory.fromFile ?? []), ...Object.keys(file)]
  const dropped = [...forgotten, ...replacedByFile.map((name) => [name]), ...pathsReplacedBy(flags)]
  const rest = without(memory.options, dropped.some(([name]) => name === 'nodes') ? [...dropped, ['skipNodes']] : dropped)
  const given = await applyClusterFlags({ ...rest, ...file }, flags)
  const defaults = defaultsFor(given)
  const { addons } = { ...defaults, ...given }
  const kept = withoutUnusedAddonOptions(rest, addons)
  const options = await applyClusterFlags({ ...defaults, ...kept, ...file }, flags)

  const keepsEndpoint = String(options.runtime) === 'cri' && !forget.includes(endpointFlag) && !flags.containerRuntimeEndpoint
  const keptEndpoint = keepsEndpoint ? memory.containerRuntimeEndpoint : undefined
  const containerRuntimeEndpoint = flags.containerRuntimeEndpoint ?? keptEndpoint
  const fromFile = flags.config === undefined ? (memory.fromFile ?? []).filter((name) => name in kept) : Object.keys(file)
  const next: Memory = { format, options: await withAbsolutePaths(lastingOptions(options)), fromFile, containerRuntimeEndpoint }
  const inEffect = describeOptions(options)
  return {
    options,
    containerRuntimeEndpoint,
    remembered: [
      ...describeOptions(kept).filter((flag) => inEffect.includes(flag) && !describeOptions(defaults).includes(flag)),
      ...(keptEndpoint ? [`--${endpointFlag} ${keptEndpoint}`] : []),
    ],
    async forgetInheritedMounts() {
      const forgetsMounts = forget.includes('all') || forgotten.some(([name]) => name === 'nodeMounts')
      const { runtime, container } = peekState(dataDir)
      if (forgetsMounts && runtime === 'oci' && !container)
        await (await import('../cluster/threads/drivers/inherit-paths.js')).forgetInheritedPaths(dataDir)
    },
    save: () => writePrivateFile(fileIn(dataDir), `${JSON.stringify(next, null, 2)}\n`, { flush: true }),
  }
}
