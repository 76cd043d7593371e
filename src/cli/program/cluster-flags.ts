/** Derives the flags of `troupe up` from the table of cluster options, and applies their values over the configuration file. */
import { resolve } from 'node:path'
import { Option as Flag, InvalidArgumentError, type OptionValues } from 'commander'
import { CodedError } from '../../base/errors.js'
import { clusterOptions } from '../../cluster/config/cluster-options.js'
import type { ConfigFile } from '../../cluster/config/config-file.js'
import { entriesOf, type FlagFormat, isKeyed, type Option, valueAt, withValue } from '../../cluster/config/option-table.js'
import { formatDuration } from '../../kubernetes/api/meta/duration.js'
import { mergeAddonOptions } from '../addon-options.js'
import { mergeComponentFlags } from '../component-flags.js'
import { collected, duration, integer, listed } from './arguments.js'

interface Format {
  /** Commander's parser for one occurrence of the flag. */
  parse?(text: string, earlier: never): unknown
  /** Converts the parsed flag to the option's value. Without this function, the flag replaces the file's value. */
  merge?(flag: never, fromFile: never, name: never): unknown
}

const invalid = (problem: string): CodedError => new CodedError('InvalidOption', `Cannot start a cluster: ${problem}`)
const repeated = (text: string, earlier: readonly string[] = []): string[] => collected(text, earlier)
const repeatedList = (text: string, earlier: readonly string[] = []): string[] => listed(text, earlier)
const added = (items: readonly string[], fromFile: readonly string[] = []): string[] => [...fromFile, ...items]

const formats: Readonly<Record<FlagFormat, Format>> = {
  text: {},
  textOrNone: { merge: (text: string, fromFile: unknown) => text || fromFile },
  absolutePath: { merge: (path: string) => resolve(path) },
  integer: { parse: integer },
  integers: { parse: (text, earlier: readonly number[] = []) => [...earlier, ...text.split(',').map(integer)] },
  duration: { parse: duration },
  // The file can have an object with the group's options, which also means on.
  switch: { merge: (_: true, fromFile: unknown) => fromFile || true },
  repeated: { parse: repeated },
  list: { parse: (text) => listed(text, []) },
  addedList: { parse: repeatedList, merge: added },
  publishedPorts: {
    parse: repeatedList,
    merge: async (items, fromFile) => (await import('../../cluster/config/published-ports.js')).mergePublish(items, fromFile),
  },
  nodeMounts: { parse: repeated, merge: added },
  runtimes: { parse: runtimes },
  etcdUrls: { merge: etcdUrls },
  addonOptions: { parse: repeated, merge: mergeAddonOptions },
  componentFlags: { parse: repeated, merge: mergeComponentFlags },
}

/** Checked while parsing, so that a typing error is reported before --restore writes anything. */
function runtimes(text: string): string {
  if (text === 'auto' || text === 'cri' || text.split(',').every((name) => ['oci', 'process', 'sim'].includes(name.trim()))) return text
  throw new InvalidArgumentError('Allowed choices are process, sim, auto, oci, cri, or a list such as oci,sim.')
}

function etcdUrls(store: string): string[] {
  if (!store.startsWith('etcd=')) throw invalid(`--store is "${store}", it must be etcd=URL[,URL...]`)
  return listed(store.slice('etcd='.length), [])
}

function helpOf({ help = '', default: value, format }: Option): string {
  if (value === undefined) return help
  // Go writes an hour as 1h0m0s.
  const shown = format === 'duration' ? formatDuration(Number(value)).replace(/(?<=[hm])(0m)?0s$/, '') : JSON.stringify(value)
  return `${help} (default: ${shown})`
}

const entries = entriesOf(clusterOptions).flatMap(({ path, option }) => {
  if (!option.flag) return []
  const format = formats[option.format ?? 'text']
  const { flag: syntax } = option
  const newFlag = (): Flag => {
    const flag = new Flag(syntax, helpOf(option))
    return format.parse ? flag.argParser<never>(format.parse as never) : flag
  }
  return [{ path, option, format, newFlag, flag: newFlag() }]
})

/** They have no defaults in commander, so that a flag that is not given leaves the file's value alone. */
export const clusterFlags = (): Flag[] => entries.map(({ newFlag }) => newFlag())

/** The file's options, overridden by the flags that commander parsed. Throws 'InvalidOption'. */
export async function applyClusterFlags(file: ConfigFile, values: OptionValues): Promise<ConfigFile> {
  let options = file
  for (const { path, format, flag } of entries) {
    const given = values[flag.attributeName()]
    if (given === undefined) continue
    const [first, ...dependents] = entries.filter((other) => other.path[0] === path[0]).map((other) => other.flag)
    if (flag !== first && !valueAt(options, path.slice(0, 1))) {
      const names = new Intl.ListFormat('en-GB').format(dependents.map(({ long = '' }) => long))
      throw invalid(`${names} ${dependents.length > 1 ? 'need' : 'needs'} ${first?.long}`)
    }
    const value = format.merge ? await format.merge(given as never, valueAt(options, path) as never, path[0] as never) : given
    options = withValue(options, path, value) as ConfigFile
  }
  return options
}

/** The options of the flags alone. It leaves out groups, whose other fields may be remembered. Throws 'InvalidOption'. */
export function topLevelOptionsOf(values: OptionValues): Promise<ConfigFile> {
  const nested = entries.filter(({ path }) => path.length > 1).map(({ flag }) => [flag.attributeName(), undefined])
  return applyClusterFlags({}, { ...values, ...Object.fromEntries(nested) })
}

/** Puts the file's items before those of each repeatable flag, which then adds to the file's list instead of replacing it. */
export function withListsOf<Values extends OptionValues>(file: ConfigFile, values: Values): Values {
  const lists = entries.flatMap(({ path, option, flag }) => {
    const given = option.format === 'repeated' && values[flag.attributeName()]
    return given ? [[flag.attributeName(), [valueAt(file, path) ?? [], given].flat()]] : []
  })
  return { ...values, ...Object.fromEntries(lists) }
}

/** The options whose remembered values the given flags replace as a whole. */
export const pathsReplacedBy = (values: OptionValues): (readonly string[])[] =>
  entries.flatMap(({ path, option, flag }) =>
    values[flag.attributeName()] === undefined || isKeyed(option) || option.fields ? [] : [path],
  )
