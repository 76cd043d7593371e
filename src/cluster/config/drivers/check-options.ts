/** Checks the names and types of createCluster()'s options. resolveOptions() checks their ranges. */
import { checkTypes } from '../../../base/platform/check-options.js'
import { type ClusterOptions, clusterOptions } from '../cluster-options.js'
import { schemasOf } from '../option-table.js'

/** Throws InvalidOption for a value of the wrong type, and for an unknown name. `only` narrows the known names. */
export function checkOptions(options: unknown, only?: readonly (keyof ClusterOptions)[]): void {
  const table = only ? Object.fromEntries(only.map((name) => [name, clusterOptions[name]])) : clusterOptions
  checkTypes(options, schemasOf(table, 'inCall'), { action: 'start a cluster' })
}
