/**
 * RuntimeClass: checks that a Pod's class exists, and applies its overhead and scheduling constraints (plugin/pkg/admission/runtimeclass).
 */

import { cloneJson, getOwn } from '../../../base/records.js'
import { canonicalJson } from '../../api/meta/equality.js'
import type { KubeObject } from '../../api/meta/object.js'
import { ApiError } from '../../api/meta/status.js'
import type { Pod, PodSpec } from '../../api/types/core-v1.js'
import type { RuntimeClass } from '../../api/types/node-v1.js'
import { sameData } from '../resource/equal.js'
import type { Attributes } from './attributes.js'
import { forbiddenBy, isAbout, unsendableName } from './forbidden-by.js'
import type { AdmissionContext, AdmissionPlugin } from './plugin.js'

const classes = { group: 'node.k8s.io', resource: 'runtimeclasses' }

export const runtimeClass: AdmissionPlugin = {
  name: 'RuntimeClass',
  resources: ['pods'],
  async admit(attributes, context) {
    if (attributes.operation !== 'CREATE' || !isAbout(attributes, '', 'pods')) return
    const { spec } = attributes.object as Pod & KubeObject
    const found = spec?.runtimeClassName ? await classOf(attributes, spec.runtimeClassName, context) : undefined
    if (!spec || !found) return
    const overhead = found.overhead?.podFixed
    if (overhead) {
      if (spec.overhead && !sameData(spec.overhead, overhead))
        throw forbiddenBy(attributes, "pod rejected: Pod's Overhead doesn't match RuntimeClass's defined Overhead")
      spec.overhead = { ...overhead }
    }
    if (found.scheduling) schedule(attributes, spec, found.scheduling)
  },
  validate(attributes, context) {
    if (attributes.operation !== 'CREATE' || !isAbout(attributes, '', 'pods')) return
    const { spec } = attributes.object as Pod & KubeObject
    const found = spec?.runtimeClassName ? context.lookup.get<RuntimeClass>(classes, '', spec.runtimeClassName) : undefined
    if (spec?.overhead && Object.keys(spec.overhead).length > 0 && !found?.overhead)
      throw forbiddenBy(attributes, 'pod rejected: Pod Overhead set without corresponding RuntimeClass defined Overhead')
  },
}

async function classOf(attributes: Attributes, name: string, context: AdmissionContext): Promise<RuntimeClass> {
  const problem = unsendableName(name)
  if (problem) throw new ApiError(500, '', problem)
  let found = context.lookup.get<RuntimeClass>(classes, '', name)
  if (!found) {
    await context.lookup.refresh()
    found = context.lookup.get<RuntimeClass>(classes, '', name)
  }
  if (!found) throw forbiddenBy(attributes, `pod rejected: RuntimeClass ${JSON.stringify(name)} not found`)
  return found
}

function schedule(
  attributes: Attributes,
  spec: PodSpec,
  { nodeSelector = {}, tolerations = [] }: NonNullable<RuntimeClass['scheduling']>,
): void {
  for (const [name, value] of Object.entries(nodeSelector)) {
    const own = getOwn(spec.nodeSelector, name)
    if (own !== undefined && own !== value)
      throw forbiddenBy(
        attributes,
        `conflict: runtimeClass.scheduling.nodeSelector[${name}] = ${value}; pod.spec.nodeSelector[${name}] = ${own}`,
      )
  }
  if (Object.keys(nodeSelector).length > 0) spec.nodeSelector = { ...spec.nodeSelector, ...nodeSelector }
  const own = new Set(spec.tolerations?.map(canonicalJson))
  const added = tolerations.filter((toleration) => !own.has(canonicalJson(toleration)))
  if (added.length > 0) spec.tolerations = [...(spec.tolerations ?? []), ...cloneJson(added)]
}
