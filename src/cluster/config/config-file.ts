/** Reads the file of `troupe up --config`, which has the cluster's options under their names in the library. */
import { isRecord } from '../../base/records.js'
import { anyObject, convert, either, list, object, required, select, string, trueOrFalse, wholeNumber } from '../../base/schema.js'
import { parseValue, readDocument } from '../../kubernetes/flags/document.js'
import { type ClusterOptions, clusterOptions } from './cluster-options.js'
import { nodeNamesOf } from './node-names.js'
import { schemasOf } from './option-table.js'

/** The options that are plain data, and the `--ephemeral` flag. */
export type ConfigFile = Omit<ClusterOptions, 'signal' | 'onLog'> & { readonly ephemeral?: boolean }

const labels = convert(anyObject, (given, fail) =>
  Object.entries(given).map(([key, value]) =>
    typeof value === 'string' ? `${key}=${value}` : fail('it must be a string. Put it in quotes, or write "" for an empty value', key),
  ),
)
const taint = convert(
  object({ key: required(string), value: string, effect: required(string) }),
  ({ key, value, effect }) => `${key}${value ? `=${value}` : ''}:${effect}`,
)
/** Gives NAME=VALUE for each field, with lists and maps written as in a flag. */
const pairs = convert(anyObject, (given, fail) =>
  Object.entries(given).map(([name, value]) => {
    if (value === null) fail('it has no value', name)
    const items = isRecord(value) ? Object.entries(value).map((entry) => entry.join('=')) : [value].flat()
    return `${name}=${items.join(',')}`
  }),
)
const nodeList = list(object({ labels, taints: list(either(string, taint)), capacity: pairs, kubelet: pairs }))
/** As in kind, `nodes` can be a list with an entry for each node. */
const nodes = select<unknown>('a number or a list', (value) => (Array.isArray(value) ? nodeList : wholeNumber()))

const schema = convert(object({ ...schemasOf(clusterOptions, 'inFile'), nodes, ephemeral: trueOrFalse }), (file) => {
  if (!Array.isArray(file.nodes)) return file
  const entries: readonly { labels?: string[]; taints?: string[]; capacity?: string[]; kubelet?: string[] }[] = file.nodes
  const names = nodeNamesOf(entries.length, (file as ConfigFile).nodeNames)
  const named = (field: 'labels' | 'taints' | 'capacity' | 'kubelet'): string[] =>
    entries.flatMap((entry, i) => (entry[field] ?? []).map((text) => `${names[i]}:${text}`))
  const { nodeLabels = [], nodeTaints = [], nodeCapacity = [], nodeKubeletArgs = [] } = file as ConfigFile
  return {
    ...file,
    nodes: entries.length,
    nodeLabels: [...named('labels'), ...nodeLabels],
    nodeTaints: [...named('taints'), ...nodeTaints],
    nodeCapacity: [...named('capacity'), ...nodeCapacity],
    nodeKubeletArgs: [...named('kubelet'), ...nodeKubeletArgs],
  }
})

/** Checks names and types; ranges are checked when the cluster starts. Throws 'FileUnusable'. */
export const readConfigFile = (file: string, text: string): ConfigFile => parseValue(file, schema, readDocument(file, text)) as ConfigFile
