/** Makes the paths in a cluster's options absolute, so that the options mean the same in any working directory. */

import { resolve } from 'node:path'
import type { ComponentOption } from '../../../flags/catalog.js'
import { clusterOptions } from '../cluster-options.js'
import type { ConfigFile } from '../config-file.js'
import { withHostPath } from '../node-mounts.js'
import { entriesOf, type Option, valueAt, withValue } from '../option-table.js'

/** Makes the paths in one string absolute. */
type Resolver = (text: string) => string

/** An empty path means "none", and must not become the working directory. */
const resolvePath: Resolver = (path) => (path === '' ? path : resolve(path))

/** For 'PATH,PATH'. */
function resolvePathList(list: string): string {
  const paths = list.split(',').map((path) => resolvePath(path.trim()))
  return paths.join(',')
}

/** Each line is 'CERTIFICATE,KEY[:NAMES]'. Only the part before the colon has paths. */
function resolveSniCertificates(text: string): string {
  const lines = text.split('\n').map((line) => line.replace(/^[^:]*/, resolvePathList))
  return lines.join('\n')
}

/** Component flags that hold paths, although their form in the flag catalog is not 'file'. */
const resolversByFlag: Readonly<Record<string, Resolver>> = {
  // '-' is standard output.
  'audit-log-path': (path) => (path === '-' ? path : resolvePath(path)),
  'cert-dir': resolvePath,
  'service-account-key-file': resolvePathList,
  'tls-sni-cert-key': resolveSniCertificates,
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
function resolveOptionsOfAddon(options: unknown): unknown {
  return mapValues(options, (value, name) => (name.endsWith('File') ? resolveStrings(value, resolvePath) : value))
}

async function resolveComponentFlags(flags: unknown, component: ComponentOption): Promise<unknown> {
  const { flagCatalog } = await import('../../../flags/catalog.js')
  const supportedFlags = flagCatalog[component].acts
  return mapValues(flags, (value, flag) => {
    const isFile = valueAt(supportedFlags, [flag, 'form']) === 'file'
    const resolver = isFile ? resolvePath : resolversByFlag[flag]
    return resolver ? resolveStrings(value, resolver) : value
  })
}

async function resolveOption(value: unknown, name: string, { format, isPath }: Option): Promise<unknown> {
  if (isPath || format === 'absolutePath') return resolveStrings(value, resolvePath)
  if (format === 'nodeMounts') return resolveStrings(value, (mount) => withHostPath(mount, resolvePath))
  if (format === 'addonOptions') return mapValues(value, resolveOptionsOfAddon)
  if (format === 'componentFlags') return resolveComponentFlags(value, name as ComponentOption)
  return value
}

/** A copy of the options whose paths are resolved against the working directory. */
export async function withAbsolutePaths(given: ConfigFile): Promise<ConfigFile> {
  let options: unknown = given
  for (const { path, option } of entriesOf(clusterOptions)) {
    const value = valueAt(options, path)
    if (value !== undefined) options = withValue(options, path, await resolveOption(value, path.join('.'), option))
  }
  return options as ConfigFile
}
