/** PriorityClass: pkg/registry/scheduling/priorityclass/strategy.go and SetDefaults_PriorityClass. */
import type { Strategy } from '../../kind.js'
import { tablePrinter } from '../../printers/cells.js'
import { priorityClassRow } from '../../printers/scheduling.js'
import type { PriorityClass } from '../../types/scheduling-v1.js'
import { validatePriorityClass, validatePriorityClassUpdate } from '../../validation/scheduling/priority-class.js'

export const priorityClassStrategy: Strategy<PriorityClass> = {
  validate: validatePriorityClass,
  validateUpdate: validatePriorityClassUpdate,
  applyDefaults: (priorityClass) => {
    priorityClass.preemptionPolicy ??= 'PreemptLowerPriority'
  },
  hasGeneration: 'uncounted',
  ...tablePrinter('PriorityClass', priorityClassRow),
}
