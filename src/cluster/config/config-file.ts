/** Reads the file of `troupe up --config`, which has the cluster's options under their names in the library. */
import { object, trueOrFalse } from '../../base/schema.js'
import { parseValue, readDocument } from '../../flags/document.js'
import { type ClusterOptions, clusterOptions } from './cluster-options.js'
import { schemasOf } from './option-table.js'

/** The options that are plain data, and the `--ephemeral` flag. */
export type ConfigFile = Omit<ClusterOptions, 'signal' | 'onLog'> & { readonly ephemeral?: boolean }

const schema = object({ ...schemasOf(clusterOptions, 'inFile'), ephemeral: trueOrFalse })

/** Checks names and types; ranges are checked when the cluster starts. Throws 'FileUnusable'. */
export const readConfigFile = (file: string, text: string): ConfigFile => parseValue(file, schema, readDocument(file, text)) as ConfigFile
