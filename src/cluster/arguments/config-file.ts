/**
 * `troupe up --config FILE.yaml`: the library's options as a file, read strictly. Arguments of components are under the
 * options' names, by upstream's flag names:
 *
 *   nodes: 2
 *   disable: [scheduler]
 *   kubeApiServer:
 *     audit-policy-file: policy.yaml
 */
import type { ClusterOptions } from '../options.js'
import { type ComponentOption, catalogue } from './catalogue.js'
import { asBoolean, asFields, asInteger, asText, asTexts, type Fields, Place, readDocument } from './document.js'

/** What a file may say: options that are plain data, and whether nothing is kept. */
export type ConfigFile = Omit<ClusterOptions, 'signal' | 'onLog'> & { readonly ephemeral?: boolean }

const readers = {
  name: asText,
  nodes: asInteger,
  runtime: asText,
  replicas: asInteger,
  host: asText,
  advertiseAddress: asText,
  port: asInteger,
  apiServers: asInteger,
  federation: asBoolean,
  pki: asText,
  tlsSans: asTexts,
  dataDir: asText,
  ephemeral: asBoolean,
  kubeconfig: asText,
  seed: asText,
  hangMs: asInteger,
  startTimeoutMs: asInteger,
  manifests: asTexts,
  raftProfile: asText,
  chaos: asBoolean,
  addons: (value: unknown, place: Place) => (typeof value === 'string' ? value : asTexts(value, place)),
  addonOptions: asFields,
  disable: asTexts,
  sharedThreads: asTexts,
} as const

/** The names of everything that a file may say. */
export const configFileFields: readonly string[] = [...Object.keys(readers), ...Object.keys(catalogue)]

/** Throws code 'FileUnusable'. What values mean is checked when the cluster starts. */
export function readConfigFile(file: string, text: string): ConfigFile {
  const place = new Place(file)
  const fields = asFields(readDocument(file, text), place, configFileFields)
  const found: Record<string, unknown> = {}
  for (const [name, value] of Object.entries(fields)) {
    const reader = Object.hasOwn(readers, name) ? readers[name as keyof typeof readers] : undefined
    found[name] = reader ? reader(value, place.field(name)) : readArguments(value, place.field(name))
  }
  return found as ConfigFile
}

function readArguments(value: unknown, place: Place): Fields {
  const fields = asFields(value, place)
  for (const [name, one] of Object.entries(fields)) if (one === null) place.field(name).fail('it has no value')
  return fields
}

/** One's arguments over another's, flag by flag. */
export function joinArguments(under: ConfigFile, over: Readonly<Partial<Record<ComponentOption, Fields>>>): Partial<ConfigFile> {
  const names = Object.keys(catalogue) as ComponentOption[]
  return Object.fromEntries(names.flatMap((name) => (under[name] || over[name] ? [[name, { ...under[name], ...over[name] }]] : [])))
}
