/** ControllerRevision: pkg/registry/apps/controllerrevision/strategy.go. */
import type { Strategy } from '../../kind.js'
import { tablePrinter } from '../../printers/cells.js'
import { controllerRevisionRow } from '../../printers/workloads.js'
import type { ControllerRevision } from '../../types/apps-v1.js'
import { validateControllerRevision, validateControllerRevisionUpdate } from '../../validation/apps/controller-revision.js'

export const controllerRevisionStrategy: Strategy<ControllerRevision> = {
  validate: validateControllerRevision,
  validateUpdate: validateControllerRevisionUpdate,
  ...tablePrinter('ControllerRevision', controllerRevisionRow),
}
