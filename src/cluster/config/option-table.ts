/** The building blocks of cluster-options.ts, and the types, schemas and defaults that are derived from a table of options. */
import {
  anyObject,
  boolean,
  convert,
  either,
  type FieldSchemas,
  list,
  number,
  object,
  orOff,
  required,
  type Schema,
  string,
  strings,
  trueOrFalse,
  wholeNumber,
} from '../../base/schema.js'

/** How the command line spells a value. src/cli/program/cluster-flags.ts has the parsers. */
export type FlagFormat =
  | 'text'
  | 'textOrNone'
  | 'absolutePath'
  | 'integer'
  | 'integers'
  | 'duration'
  | 'switch'
  | 'repeated'
  | 'list'
  | 'addedList'
  | 'publishedPorts'
  | 'nodeMounts'
  | 'runtimes'
  | 'etcdUrls'
  | 'addonOptions'
  | 'componentFlags'

/** A type of value, in each of the three places where an option can be set. */
export interface OptionType<T> {
  /** What createCluster() accepts. */
  readonly inCall: Schema<T>
  /** What a configuration file accepts. Absent if the value is not plain data. */
  readonly inFile?: Schema<unknown>
  readonly format?: FlagFormat
  /** The nested options of a group. */
  readonly fields?: OptionTable
}

interface OptionDetails {
  /** The allowed values. They are checked at the start, after the flags have overridden the file. */
  readonly range?: Schema<unknown>
  /** The flag of `troupe up`, in commander's syntax. It needs a heading in src/cli/program/flag-groups.ts. */
  readonly flag?: string
  /** The flag's line in `--help`. The default is appended. */
  readonly help?: string
  /** Overrides the format of the option's type. */
  readonly format?: FlagFormat
  /** It applies to one start, so `troupe up` does not remember it. */
  readonly isOneOff?: boolean
  /** It is a path, which `troupe up` remembers in absolute form. The format 'absolutePath' implies this. */
  readonly isPath?: boolean
}

type Presence = 'optional' | 'defaulted' | 'required'

export interface Option<T = unknown, P extends Presence = Presence> extends OptionType<T>, OptionDetails {
  readonly presence: P
  readonly default?: T
}

export type OptionTable = Readonly<Record<string, Option>>

type ValueOf<O> = O extends Option<infer T> ? T : never

/** The type of an options object. Its properties keep the doc comments of the table's entries. */
export type OptionsOf<Table> = {
  readonly [K in keyof Table as Table[K] extends { presence: 'required' } ? K : never]: ValueOf<Table[K]>
} & { readonly [K in keyof Table as Table[K] extends { presence: 'required' } ? never : K]?: ValueOf<Table[K]> }

type Defaults<Table> = { readonly [K in keyof Table as Table[K] extends { presence: 'defaulted' } ? K : never]: ValueOf<Table[K]> }

export function option<T>(type: OptionType<T>, details: OptionDetails & { readonly default: NoInfer<T> }): Option<T, 'defaulted'>
export function option<T>(type: OptionType<T>, details: OptionDetails & { readonly required: true }): Option<T, 'required'>
export function option<T>(type: OptionType<T>, details?: OptionDetails): Option<T, 'optional'>
export function option<T>(type: OptionType<T>, details: OptionDetails = {}): Option<T> {
  return { ...type, ...details, presence: 'required' in details ? 'required' : 'default' in details ? 'defaulted' : 'optional' }
}

export const text: OptionType<string> = { inCall: string, inFile: string, format: 'text' }
export const texts: OptionType<readonly string[]> = { inCall: strings, inFile: list(string), format: 'list' }
export const count: OptionType<number> = { inCall: number, inFile: wholeNumber(), format: 'integer' }
export const milliseconds: OptionType<number> = { ...count, format: 'duration' }
export const toggle: OptionType<boolean> = { inCall: boolean, inFile: trueOrFalse, format: 'switch' }

/** Declares a more exact TypeScript type than the schemas check. The option's range, or the code that uses it, checks the rest. */
export const typed = <T>(type: OptionType<unknown>): OptionType<T> => type as OptionType<T>

/** In a call, null and false also turn the option off. */
export const switchable = <T>(type: OptionType<T>): OptionType<T> => ({ ...type, inCall: orOff(type.inCall) })

/** The flags of an upstream component. src/kubernetes/flags checks their names and values. */
export const componentFlags = <T>(): OptionType<T> =>
  typed({
    inCall: orOff(anyObject),
    inFile: convert(anyObject, (flags, fail) => {
      for (const [name, value] of Object.entries(flags)) if (value === null) fail('it has no value', name)
      return flags
    }),
    format: 'componentFlags',
  })

/** Nested options. The group's first flag turns it on, and its other flags need that one. */
export const group = <T>(fields: Readonly<Record<keyof T, Option>>): OptionType<T> =>
  typed({ inCall: object(schemasOf(fields, 'inCall')), inFile: object(schemasOf(fields, 'inFile')), fields })

/** A group that `true` turns on with its defaults. */
export function toggleOrGroup<T>(fields: Readonly<Record<keyof T, Option>>): OptionType<boolean | T> {
  const inFile = either(trueOrFalse, object(schemasOf(fields, 'inFile')))
  return { inCall: either(boolean, group<T>(fields).inCall), inFile, format: 'switch', fields }
}

/** The schema of each option that can be set in a call, or in a file. */
export function schemasOf(table: OptionTable, source: 'inCall' | 'inFile'): FieldSchemas {
  return Object.fromEntries(
    Object.entries(table).flatMap(([name, { [source]: schema, presence }]) =>
      schema ? [[name, presence === 'required' ? required(schema) : schema]] : [],
    ),
  )
}

export interface TableEntry {
  readonly path: readonly string[]
  readonly option: Option
}

/** Every option of the table. A group comes before its fields. */
export function entriesOf(table: OptionTable, parent: readonly string[] = []): TableEntry[] {
  return Object.entries(table).flatMap(([name, option]) => {
    const path = [...parent, name]
    return [{ path, option }, ...entriesOf(option.fields ?? {}, path)]
  })
}

/** Whether flags replace the option's values one by one. */
export const isKeyed = ({ format }: Option): boolean => format === 'componentFlags' || format === 'addonOptions'

export const valueAt = (options: unknown, path: readonly string[]): unknown => path.reduce((value, name) => Object(value)[name], options)

/** A copy with the value at this path replaced. `undefined` removes it. */
export function withValue(parent: unknown, [name, ...rest]: readonly string[], value: unknown): unknown {
  if (name === undefined) return value
  const changed = { ...Object(parent), [name]: withValue(valueAt(parent, [name]), rest, value) }
  if (changed[name] === undefined) delete changed[name]
  return changed
}

/** Fills in the defaults of the table's own options. A group's defaults take another call, with the group's table. */
export function withDefaults<Table extends OptionTable, Given extends object>(table: Table, given: Given): Given & Defaults<Table> {
  const values = Object.entries(table).flatMap(([name, option]) => {
    const value = valueAt(given, [name]) ?? option.default
    return value === undefined ? [] : [[name, value]]
  })
  return { ...given, ...Object.fromEntries(values) }
}
