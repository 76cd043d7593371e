/** Table rows for PriorityClasses, PodGroups, RuntimeClasses and PodDisruptionBudgets (pkg/printers/internalversion). */
import type { RuntimeClass } from '../types/node-v1.js'
import type { PodDisruptionBudget } from '../types/policy-v1.js'
import type { PriorityClass } from '../types/scheduling-v1.js'
import type { PodGroup } from '../types/scheduling-v1alpha2.js'
import { createdAgo } from './cells.js'

/** NAME VALUE GLOBAL-DEFAULT AGE PREEMPTIONPOLICY. */
export function priorityClassRow(object: PriorityClass, now: number): unknown[] {
  const { metadata, value, globalDefault, preemptionPolicy } = object
  return [metadata.name, value ?? 0, globalDefault ?? false, createdAgo(object, now), preemptionPolicy ?? '']
}

/** NAME POLICY WORKLOAD STATUS AGE. */
export function podGroupRow(object: PodGroup, now: number): unknown[] {
  const { metadata, spec, status } = object
  const condition = (wanted: string) => status?.conditions?.findLast(({ type }) => type === wanted)
  const scheduled = condition('PodGroupScheduled')
  const state = scheduled === undefined ? 'Pending' : scheduled.status === 'True' ? 'Scheduled' : 'Unschedulable'
  return [
    metadata.name,
    spec.schedulingPolicy.gang ? 'Gang' : 'Basic',
    spec.podGroupTemplateRef?.workload?.workloadName ?? '<none>',
    condition('DisruptionTarget')?.reason ?? state,
    createdAgo(object, now),
  ]
}

export function runtimeClassRow(object: RuntimeClass, now: number): unknown[] {
  const { metadata, handler } = object
  return [metadata.name, handler, createdAgo(object, now)]
}

/** NAME MIN-AVAILABLE MAX-UNAVAILABLE ALLOWED-DISRUPTIONS AGE. */
export function podDisruptionBudgetRow(object: PodDisruptionBudget, now: number): unknown[] {
  const { metadata, spec, status } = object
  const amount = (value: number | string | undefined): string => (value === undefined ? 'N/A' : String(value))
  return [metadata.name, amount(spec?.minAvailable), amount(spec?.maxUnavailable), status?.disruptionsAllowed ?? 0, createdAgo(object, now)]
}
