/** ConfigMap: pkg/registry/core/configmap/strategy.go. */
import type { Strategy } from '../../kind.js'
import { tablePrinter } from '../../printers/cells.js'
import { configMapRow } from '../../printers/cluster.js'
import type { ConfigMap } from '../../types/core-v1.js'
import { validateConfigMap, validateConfigMapUpdate } from '../../validation/core/data.js'

export const configMapStrategy: Strategy<ConfigMap> = {
  validate: validateConfigMap,
  validateUpdate: validateConfigMapUpdate,
  ...tablePrinter('ConfigMap', configMapRow),
}
