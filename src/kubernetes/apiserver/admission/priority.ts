/** Priority: sets the priority of a Pod or PodGroup from its PriorityClass, and rejects any other value (plugin/pkg/admission/priority). */
import { isGateOn } from '../../api/gates/history.js'
import type { KubeObject } from '../../api/meta/object.js'
import type { Pod, PodSpec } from '../../api/types/core-v1.js'
import type { PriorityClass } from '../../api/types/scheduling-v1.js'
import type { PodGroup } from '../../api/types/scheduling-v1alpha2.js'
import type { Attributes } from './attributes.js'
import { forbiddenBy, isAbout } from './forbidden-by.js'
import type { AdmissionContext, AdmissionPlugin } from './plugin.js'

const classes = { group: 'scheduling.k8s.io', resource: 'priorityclasses' }

export const priority: AdmissionPlugin = {
  name: 'Priority',
  resources: ['pods', 'podgroups', 'priorityclasses'],
  async admit(attributes, context) {
    if (isAbout(attributes, 'scheduling.k8s.io', 'podgroups')) return admitPodGroup(attributes, context)
    if (!isAbout(attributes, '', 'pods')) return
    const { spec } = (attributes.object as (Pod & KubeObject) | undefined) ?? {}
    if (!spec) return
    if (attributes.operation === 'UPDATE') {
      const old = (attributes.old as Pod | undefined)?.spec
      spec.priority ??= old?.priority
      spec.preemptionPolicy ??= old?.preemptionPolicy
      if (spec.priority === undefined) delete spec.priority
      if (spec.preemptionPolicy === undefined) delete spec.preemptionPolicy
    } else if (attributes.operation === 'CREATE') await admitPod(attributes, spec, context)
  },
  validate(attributes, context) {
    if (!isAbout(attributes, 'scheduling.k8s.io', 'priorityclasses') || !attributes.object) return
    if (attributes.operation !== 'CREATE' && attributes.operation !== 'UPDATE') return
    const { globalDefault, metadata } = attributes.object as PriorityClass
    const other = globalDefault ? defaultClass(context) : undefined
    if (other && other.metadata.name !== metadata.name)
      throw forbiddenBy(attributes, `PriorityClass ${other.metadata.name} is already marked as default. Only one default can exist`)
  },
}

async function admitPod(attributes: Attributes, spec: PodSpec, context: AdmissionContext): Promise<void> {
  const { found, value } = await resolveClass(attributes, spec, context)
  if (spec.priority !== undefined && spec.priority !== value)
    throw forbiddenBy(
      attributes,
      `the integer value of priority (${spec.priority}) must not be provided in pod spec; priority admission controller computed ${value} from the given PriorityClass name`,
    )
  spec.priority = value
  const policy = found?.preemptionPolicy ?? 'PreemptLowerPriority'
  if (spec.preemptionPolicy !== undefined && spec.preemptionPolicy !== policy)
    throw forbiddenBy(
      attributes,
      `the string value of PreemptionPolicy (${spec.preemptionPolicy}) must not be provided in pod spec; priority admission controller computed ${policy} from the given PriorityClass name`,
    )
  spec.preemptionPolicy = policy
}

async function admitPodGroup(attributes: Attributes, context: AdmissionContext): Promise<void> {
  const { spec } = (attributes.object as (PodGroup & KubeObject) | undefined) ?? {}
  if (!spec || attributes.operation !== 'CREATE' || !isGateOn('WorkloadAwarePreemption', context.gates)) return
  const { value } = await resolveClass(attributes, spec, context)
  if (spec.priority !== undefined && spec.priority !== value)
    throw forbiddenBy(
      attributes,
      `priority set in the pod group (${spec.priority}) must match the priority computed (${value}) based on the priority class set in the spec`,
    )
  spec.priority = value
}

/** Resolves the named PriorityClass. If none is named, uses the default class and writes its name into the spec. */
async function resolveClass(
  attributes: Attributes,
  spec: { priorityClassName?: string | undefined },
  context: AdmissionContext,
): Promise<{ readonly found: PriorityClass | undefined; readonly value: number }> {
  const found = spec.priorityClassName ? await classOf(attributes, spec.priorityClassName, context) : defaultClass(context)
  if (found) spec.priorityClassName = found.metadata.name
  return { found, value: found?.value ?? 0 }
}

async function classOf(attributes: Attributes, name: string, context: AdmissionContext): Promise<PriorityClass> {
  let found = context.lookup.get<PriorityClass>(classes, '', name)
  if (!found) {
    await context.lookup.refresh()
    found = context.lookup.get<PriorityClass>(classes, '', name)
  }
  if (!found) throw forbiddenBy(attributes, `no PriorityClass with name ${name} was found`)
  return found
}

/** A race can leave several default classes. The one with the lowest value wins. */
function defaultClass(context: AdmissionContext): PriorityClass | undefined {
  const all = context.lookup.list<PriorityClass>(classes)
  return all.filter((one) => one.globalDefault).sort((a, b) => (a.value ?? 0) - (b.value ?? 0))[0]
}
