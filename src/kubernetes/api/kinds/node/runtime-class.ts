/** RuntimeClass: pkg/registry/node/runtimeclass/strategy.go. */
import type { Strategy } from '../../kind.js'
import { tablePrinter } from '../../printers/cells.js'
import { runtimeClassRow } from '../../printers/scheduling.js'
import type { RuntimeClass } from '../../types/node-v1.js'
import { field } from '../../validation/field-path.js'
import { validateRuntimeClass, validateRuntimeClassUpdate } from '../../validation/node/runtime-class.js'
import { labelWarnings } from '../core/label-warnings.js'

export const runtimeClassStrategy: Strategy<RuntimeClass> = {
  validate: validateRuntimeClass,
  validateUpdate: validateRuntimeClassUpdate,
  allowCreateOnUpdate: true,
  allowUnconditionalUpdate: false,
  warnings: (object) => {
    const path = field('scheduling', 'nodeSelector')
    return Object.keys(object.scheduling?.nodeSelector ?? {}).flatMap((name) => labelWarnings(name, path))
  },
  revalidatesMetadata: 'both',
  ...tablePrinter('RuntimeClass', runtimeClassRow),
}
