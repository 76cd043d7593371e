/** Workload: pkg/registry/scheduling/workload. As upstream does, it drops the fields of disabled feature gates. */
import type { Strategy, StrategyContext } from '../../kind.js'
import { ageRow, tablePrinterWithColumns } from '../../printers/cells.js'
import type { PodGroupTemplate, Workload } from '../../types/scheduling-v1alpha2.js'
import { validateWorkload, validateWorkloadUpdate } from '../../validation/scheduling/workload.js'

type Group = Partial<PodGroupTemplate> | undefined

/** The feature gate of each gated field of a PodGroup or PodGroupTemplate. */
const gateOf = {
  schedulingConstraints: 'TopologyAwareWorkloadScheduling',
  resourceClaims: 'DRAWorkloadResourceClaims',
  disruptionMode: 'WorkloadAwarePreemption',
  priorityClassName: 'WorkloadAwarePreemption',
  priority: 'WorkloadAwarePreemption',
} as const
type GatedField = keyof typeof gateOf
const gatedFields = Object.keys(gateOf) as GatedField[]

export const isGateEnabled = (name: GatedField, { gatesOn = [] }: StrategyContext): boolean => gatesOn.includes(gateOf[name])

/** A gated field is kept if its gate is enabled or the old object already used it. */
export function mayKeepField(name: GatedField, old: Group, context: StrategyContext): boolean {
  const had = old?.[name]
  return isGateEnabled(name, context) || (had !== undefined && had !== '' && !(Array.isArray(had) && had.length === 0))
}

/** Drops the fields of disabled gates from a PodGroup's spec or a PodGroupTemplate. */
export function dropDisabledFields(group: Group, old: Group, context: StrategyContext): void {
  for (const name of gatedFields) if (!mayKeepField(name, old, context)) delete group?.[name]
}

const templatesOf = (object: Workload): readonly PodGroupTemplate[] => object.spec?.podGroupTemplates ?? []

function dropAll(object: Workload, old: readonly PodGroupTemplate[], context: StrategyContext): void {
  for (const [i, template] of templatesOf(object).entries()) dropDisabledFields(template, old[i], context)
}

export const workloadStrategy: Strategy<Workload> = {
  prepareForCreate: (object, context) => dropAll(object, [], context),
  prepareForUpdate: (object, old, context) => dropAll(object, templatesOf(old), context),
  validate: validateWorkload,
  validateUpdate: validateWorkloadUpdate,
  ...tablePrinterWithColumns([['Age', 'string']], ageRow),
}
