/** PodTemplate: pkg/registry/core/podtemplate/strategy.go. */
import type { Strategy } from '../../kind.js'
import { tablePrinter } from '../../printers/cells.js'
import { podTemplateRow } from '../../printers/workloads.js'
import type { PodTemplate } from '../../types/core-v1.js'
import { validatePodTemplate, validatePodTemplateUpdate } from '../../validation/core/replication-controller.js'
import { defaultPodTemplate } from './pod-spec.js'
import { templateWarnings } from './pod-warnings.js'

export const podTemplateStrategy: Strategy<PodTemplate> = {
  validate: validatePodTemplate,
  validateUpdate: validatePodTemplateUpdate,
  applyDefaults: (object) => defaultPodTemplate((object.template ??= {})),
  warnings: (object, old) => templateWarnings(object, old, ['template']),
  hasGeneration: true,
  ...tablePrinter('PodTemplate', podTemplateRow),
}
