/** PodDisruptionBudget: pkg/registry/policy/poddisruptionbudget/strategy.go. */
import type { Strategy } from '../../kind.js'
import { tablePrinter } from '../../printers/cells.js'
import { podDisruptionBudgetRow } from '../../printers/scheduling.js'
import type { PodDisruptionBudget } from '../../types/policy-v1.js'
import { validatePodDisruptionBudget, validatePodDisruptionBudgetStatusUpdate } from '../../validation/policy/pod-disruption-budget.js'

export const podDisruptionBudgetStrategy: Strategy<PodDisruptionBudget> = {
  validate: validatePodDisruptionBudget,
  validateStatusUpdate: validatePodDisruptionBudgetStatusUpdate,
  hasGeneration: true,
  allowUnconditionalUpdate: false,
  // Upstream validates the name only as a path segment.
  nameRule: 'path-segment',
  revalidatesMetadata: 'never',
  validatesMetadataLast: true,
  ...tablePrinter('PodDisruptionBudget', podDisruptionBudgetRow),
}
