/** How the options that a data directory remembers combine with those of a new start. The table of options drives it. */

import { CodedError } from '../../base/errors.js'
import { nearest } from '../../base/nearest.js'
import { isAddonEnabled, namesOf } from '../../kubernetes/addons/framework/names.js'
import { formatDuration } from '../../kubernetes/api/meta/duration.js'
import { clusterOptions } from './cluster-options.js'
import type { ConfigFile } from './config-file.js'
import { entriesOf, isKeyed, type Option, valueAt, withValue } from './option-table.js'

const entries = entriesOf(clusterOptions)
const longFlagOf = ({ flag }: Option): string | undefined => flag?.split(' ')[0]

/** The options that describe the cluster, as opposed to one start. */
export function lastingOptions(options: ConfigFile): ConfigFile {
  const lasting = entries.filter(({ path, option }) => path.length === 1 && option.inFile && !option.isOneOff).map(({ path }) => path[0])
  return Object.fromEntries(Object.entries(options).filter(([name]) => lasting.includes(name)))
}

/** The path of an option from its flag or its name in the file. `FLAG=KEY` is one component flag or add-on option. Throws 'InvalidOption'. */
export function pathOfOption(text: string): readonly string[] {
  const [name = '', key] = text.replace(/^--/, '').split('=')
  const entry = entries.find(({ path, option }) => longFlagOf(option) === `--${name}` || path.join('.') === name)
  if (!entry || (key !== undefined && !isKeyed(entry.option))) {
    const near = nearest(
      name,
      entries.flatMap(({ option }) => longFlagOf(option)?.slice(2) ?? []),
    )
    const problem = `Cannot start a cluster: --forget has "${text}", which is not an option${near ? `; did you mean ${near}?` : ''}`
    throw new CodedError('InvalidOption', problem, { details: { option: 'forget' } })
  }
  const { path, option } = entry
  if (key !== undefined) return [...path, ...(option.format === 'addonOptions' ? key.split('.') : [key])]
  // A group cannot exist without its required field.
  return option.presence === 'required' ? path.slice(0, 1) : path
}

export function without(options: ConfigFile, paths: readonly (readonly string[])[]): ConfigFile {
  return paths.reduce(
    (rest, path) => (valueAt(rest, path) === undefined ? rest : (withValue(rest, path, undefined) as ConfigFile)),
    options,
  )
}

/** An add-on's options go when the add-on is turned off. */
export function withoutUnusedAddonOptions(options: ConfigFile, addons: ConfigFile['addons']): ConfigFile {
  const off = Object.keys(options.addonOptions ?? {}).filter((name) => !isAddonEnabled(addons, name))
  return without(
    options,
    off.map((name) => ['addonOptions', name]),
  )
}

/** The part of `wanted` that `actual` does not have. A list is covered by one with more items, unless it is empty. */
export function missingOptions(wanted: ConfigFile, actual: ConfigFile): ConfigFile {
  let missing: unknown = {}
  for (const { path, option } of entries) {
    const value = valueAt(wanted, path)
    if (value === undefined || (option.fields && !option.flag)) continue
    const paths = isKeyed(option) ? keyPaths(value, path, option.format === 'addonOptions' ? 2 : 1) : [path]
    for (const one of paths)
      if (!covers(valueAt(actual, one) ?? option.default, valueAt(wanted, one), option))
        missing = withValue(missing, one, valueAt(wanted, one))
  }
  return missing as ConfigFile
}

const keyPaths = (value: unknown, path: readonly string[], depth: number): (readonly string[])[] =>
  depth === 0 ? [path] : Object.entries(Object(value)).flatMap(([key, inner]) => keyPaths(inner, [...path, key], depth - 1))

function covers(actual: unknown, wanted: unknown, option: Option): boolean {
  if (option.format === 'switch') return Boolean(actual) === Boolean(wanted)
  const isAddons = option === clusterOptions.addons
  const itemsOf = (value: unknown): string[] => (isAddons ? namesOf(value as string) : [value ?? []].flat().map(textOf))
  const has = itemsOf(actual)
  const wants = itemsOf(wanted)
  if (isKeyed(option) || wants.length === 0) return has.join() === wants.join()
  return wants.every((item) => (isAddons ? isAddonEnabled(has, item) : has.includes(item)))
}

/** The options as flags, for display. Passwords in URLs are hidden. */
export function describeOptions(options: ConfigFile): string[] {
  const described = entries.flatMap(({ path, option }) => {
    const value = valueAt(options, path)
    const flag = longFlagOf(option)
    if (value === undefined || (option.fields && !flag)) return []
    if (!flag) return [`${path.join('.')}: ${JSON.stringify(value)}`]
    if (option.format === 'switch') return value ? [flag] : []
    return argumentsOf(value, option).map((text) => `${flag} ${/^[^\s"']+$/.test(text) ? text : JSON.stringify(text)}`)
  })
  return described.map((text) => text.replace(/:\/\/[^/\s]*@/g, '://***@'))
}

const textOf = (value: unknown): string => (typeof value === 'object' ? JSON.stringify(value) : String(value))
const pairsOf = (values: unknown): string[] => Object.entries(Object(values)).map(([name, value]) => `${name}=${textOf(value)}`)

function argumentsOf(value: unknown, { format }: Option): string[] {
  if (format === 'componentFlags') return pairsOf(value)
  if (format === 'addonOptions')
    return Object.entries(Object(value)).flatMap(([addon, own]) => pairsOf(own).map((pair) => `${addon}.${pair}`))
  if (format === 'duration') return [formatDuration(Number(value))]
  const items = [value].flat().map(textOf)
  return format === 'repeated' || format === 'nodeMounts' ? items : [`${format === 'etcdUrls' ? 'etcd=' : ''}${items.join(',')}`]
}
