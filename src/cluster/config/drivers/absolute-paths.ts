/** Makes the paths in a cluster's options absolute, so that the options mean the same in any working directory. */
import { resolve } from 'node:path'
import type { ComponentOption } from '../../../flags/catalog.js'
import { clusterOptions } from '../cluster-options.js'
import type { ConfigFile } from '../config-file.js'
import { entriesOf, type Option, valueAt, withValue } from '../option-table.js'

type Convert = (text: string) => string

const absolute: Convert = (path) => path && resolve(path)
const each =
  (separator: string, convert: Convert): Convert =>
  (text) =>
    text.split(separator).map(convert).join(separator)
const commaList = each(',', (path) => absolute(path.trim()))

/** Component flags that hold paths, other than those of the type 'file'. */
const flagsWithPaths: Readonly<Record<string, Convert>> = {
  'audit-log-path': (path) => (path === '-' ? path : absolute(path)),
  'cert-dir': absolute,
  'service-account-key-file': commaList,
  // CERTIFICATE,KEY[:NAMES]
  'tls-sni-cert-key': each('\n', (item) => item.replace(/^[^:]*/, commaList)),
}

function mapValues(values: unknown, change: (value: unknown, name: string) => unknown): unknown {
  return Object.fromEntries(Object.entries(Object(values)).map(([name, value]) => [name, change(value, name)]))
}

function converted(value: unknown, convert: Convert | undefined): unknown {
  if (Array.isArray(value)) return value.map((item) => converted(item, convert))
  return convert && typeof value === 'string' ? convert(value) : value
}

async function absoluteValue(value: unknown, name: string, { format, isPath }: Option): Promise<unknown> {
  if (isPath || format === 'absolutePath') return converted(value, absolute)
  if (format === 'addonOptions')
    return mapValues(value, (options) =>
      mapValues(options, (one, option) => converted(one, option.endsWith('File') ? absolute : undefined)),
    )
  if (format !== 'componentFlags') return value
  const { acts } = (await import('../../../flags/catalog.js')).flagCatalog[name as ComponentOption]
  return mapValues(value, (one, flag) => converted(one, valueAt(acts, [flag, 'form']) === 'file' ? absolute : flagsWithPaths[flag]))
}

export async function withAbsolutePaths(given: ConfigFile): Promise<ConfigFile> {
  let options: unknown = given
  for (const { path, option } of entriesOf(clusterOptions)) {
    const value = valueAt(options, path)
    if (value !== undefined) options = withValue(options, path, await absoluteValue(value, path.join('.'), option))
  }
  return options as ConfigFile
}
