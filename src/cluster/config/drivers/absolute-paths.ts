/** Makes the paths in a cluster's options absolute, so that the options mean the same in any working directory. */

import { resolve } from 'node:path'
import type { ComponentOption } from '../../../kubernetes/flags/catalog.js'
import type { Component } from '../../../kubernetes/flags/flag.js'
import { clusterOptions } from '../cluster-options.js'
import type { ConfigFile } from '../config-file.js'
import { withHostPath } from '../node-mounts.js'
import { entriesOf, type Option, valueAt, withValue } from '../option-table.js'

/** Changes the paths in one string. */
type Resolver = (text: string) => string

/** Changes each path in a comma-separated list. */
function mapPathList(list: string, change: Resolver): string {
  const paths = list.split(',').map((path) => change(path.trim()))
  return paths.join(',')
}

/** Changes each path in the value of a component flag. Some flags hold paths although their form in the catalog is not 'file'. */
export function mapFlagPaths({ acts }: Component, flag: string, value: string, change: Resolver): string {
  if (acts[flag]?.form === 'file' || flag === 'cert-dir') return change(value)
  // '-' is standard output.
  if (flag === 'audit-log-path') return value === '-' ? value : change(value)
  if (flag === 'service-account-key-file') return mapPathList(value, change)
  // Each line is 'CERTIFICATE,KEY[:NAMES]'.
  return flag === 'tls-sni-cert-key' ? value.replace(/^[^:\n]*/gm, (pair) => mapPathList(pair, change)) : value
}

function mapValues(record: unknown, change: (value: unknown, name: string) => unknown): unknown {
  return Object.fromEntries(Object.entries(Object(record)).map(([name, value]) => [name, change(value, name)]))
}

/** Resolves a string, or each string of a list. Other values, such as an inline configuration, stay as they are. */
function resolveStrings(value: unknown, resolver: Resolver): unknown {
  if (Array.isArray(value)) return value.map((item) => resolveStrings(item, resolver))
  return typeof value === 'string' ? resolver(value) : value
}

/** An add-on's option is a path if its name ends in 'File'. */
function resolveOptionsOfAddon(options: unknown, resolvePath: Resolver): unknown {
  return mapValues(options, (value, name) => (name.endsWith('File') ? resolveStrings(value, resolvePath) : value))
}

async function resolveComponentFlags(flags: unknown, component: ComponentOption, resolvePath: Resolver): Promise<unknown> {
  const { flagCatalog } = await import('../../../kubernetes/flags/catalog.js')
  return mapValues(flags, (value, flag) => resolveStrings(value, (text) => mapFlagPaths(flagCatalog[component], flag, text, resolvePath)))
}

async function resolveOption(value: unknown, name: string, { format, isPath }: Option, resolvePath: Resolver): Promise<unknown> {
  if (isPath || format === 'absolutePath') return resolveStrings(value, resolvePath)
  if (format === 'nodeMounts') return resolveStrings(value, (mount) => withHostPath(mount, resolvePath))
  if (format === 'addonOptions') return mapValues(value, (options) => resolveOptionsOfAddon(options, resolvePath))
  if (format === 'componentFlags') return resolveComponentFlags(value, name as ComponentOption, resolvePath)
  return value
}

/** A copy of the options whose paths are resolved against the working directory. An empty path means "none", and stays. */
export const withAbsolutePaths = (given: ConfigFile): Promise<ConfigFile> =>
  withPaths(given, (path) => (path === '' ? path : resolve(path)))

/** A copy of the options in which `resolvePath` has changed every path. */
export async function withPaths(given: ConfigFile, resolvePath: Resolver): Promise<ConfigFile> {
  let options: unknown = given
  for (const { path, option } of entriesOf(clusterOptions)) {
    const value = valueAt(options, path)
    if (value !== undefined) options = withValue(options, path, await resolveOption(value, path.join('.'), option, resolvePath))
  }
  return options as ConfigFile
}
