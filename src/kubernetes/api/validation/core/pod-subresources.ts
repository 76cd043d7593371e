/** Validates updates of a Pod's ephemeralcontainers and resize subresources. */

import { grouped } from '../../../../base/lists.js'
import { cloneJson } from '../../../../base/records.js'
import { type Gates, isGateOn } from '../../gates/history.js'
import { qosClassOf } from '../../kinds/core/pod-resources.js'
import { sameInternal } from '../../schema/internal.js'
import type { Container, EphemeralContainer, Pod, PodSpec, ResourceRequirements } from '../../types/core-v1.js'
import { each, same } from '../checks.js'
import { errorsOf, type FieldError, type FieldPath, field, forbiddenField, invalid } from '../field-path.js'
import { validatePodUpdateCommon } from './pod.js'
import { validatePodAnnotationsUpdate } from './pod-annotations.js'
import { ephemeralContainerDiff } from './spec-diff.js'

const specPath = field('spec')
const specOf = (pod: Pod): PodSpec => pod.spec ?? { containers: [] }
const isStatic = ({ metadata }: Pod): boolean => metadata.annotations?.['kubernetes.io/config.mirror'] !== undefined

/** Ephemeral containers can be added, but not changed or removed (ValidatePodEphemeralContainersUpdate). */
export function validateEphemeralContainersUpdate(pod: Pod, old: Pod, _warn: unknown, gates: Gates): FieldError[] {
  if (isStatic(old)) return [forbiddenField(field('[]'), 'static pods do not support ephemeral containers')]
  const { errors, rules } = validatePodUpdateCommon(pod, old, gates)
  const path = specPath.child('ephemeralContainers')
  const containers = grouped(specOf(pod).ephemeralContainers ?? [], ({ name }) => name)
  const kept = (previous: EphemeralContainer): FieldError[] => {
    const current = containers.get(previous.name)?.[0]
    const container = `existing ephemeral containers ${JSON.stringify(previous.name)}`
    if (!current) return [forbiddenField(path, `${container} may not be removed\n`)]
    return sameInternal('EphemeralContainer', current, previous)
      ? []
      : [forbiddenField(path, `${container} may not be changed\n${ephemeralContainerDiff(previous, current)}`)]
  }
  return [
    ...errors,
    ...validatePodAnnotationsUpdate(pod, old, field('metadata', 'annotations'), rules),
    ...errorsOf(specOf(old).ephemeralContainers ?? [], kept),
  ]
}

/**
 * A resize may change the cpu and memory of the containers and the Pod. It may not remove a resource or change the QoS class
 * (ValidatePodResize).
 */
export function validatePodResize(pod: Pod, old: Pod, _warn: unknown, gates: Gates): FieldError[] {
  const spec = specOf(pod)
  const previous = specOf(old)
  if (isStatic(old)) return [forbiddenField(field('[]'), 'static pods cannot be resized')]
  if (previous.os?.name === 'windows') return [forbiddenField(field('[]'), 'windows pods cannot be resized')]
  const { errors } = validatePodUpdateCommon(pod, old, gates)
  if ((old.status?.qosClass || qosClassOf(previous, gates)) !== qosClassOf(spec, gates))
    errors.push(invalid(specPath, pod.status?.qosClass ?? '', 'Pod QOS Class may not change as a result of resizing'))
  if (!nodeSupportsResize(old)) errors.push(forbiddenField(specPath, 'Pod running on node without support for resize'))
  const rest = cloneJson(spec)
  if (resourceCount(spec.resources) + resourceCount(previous.resources) > 0) {
    if (!isGateOn('InPlacePodLevelResourcesVerticalScaling', gates)) return refusePodLevelResize(errors, gates)
    errors.push(...validatePodLevelResize(rest, previous))
  }
  const moved = [...validateSameOrder(spec, previous, 'containers'), ...validateSameOrder(spec, previous, 'initContainers')]
  if (moved.length > 0) return [...errors, ...moved]
  for (const list of ['initContainers', 'containers'] as const)
    errors.push(
      ...each(spec[list], specPath.child(list), (container, at, i) =>
        list === 'initContainers' && !isResizableInit(container, gates)
          ? []
          : validateNoneRemoved(container.resources, previous[list]?.[i]?.resources, at.child('resources')),
      ),
    )
  errors.push(...validateOnlyComputeResources(rest, previous, gates))
  if (errors.length > 0 || same(rest, previous)) return errors
  return [forbiddenField(specPath, 'only cpu and memory resources are mutable')]
}

/** Kubernetes 1.34 has no gate for it, and reports nothing else. */
function refusePodLevelResize(errors: readonly FieldError[], gates: Gates): FieldError[] {
  if (gates.kubernetesVersion === '1.34') return [forbiddenField(field('[]'), 'pods with pod-level resources cannot be resized')]
  const text =
    'resize of pods with pod-level resources is forbidden when InPlacePodLevelResourcesVerticalScalingEnabled feature gate is disabled'
  return [...errors, forbiddenField(field('[]'), text)]
}

const isResizableInit = ({ restartPolicy }: Container, gates: Gates): boolean =>
  restartPolicy === 'Always' || isGateOn('InPlacePodVerticalScalingInitContainers', gates)

const resourceCount = (resources: ResourceRequirements | undefined): number =>
  Object.keys(resources?.requests ?? {}).length + Object.keys(resources?.limits ?? {}).length

/** A kubelet that supports resizing reports the resources of running containers. */
function nodeSupportsResize({ status }: Pod): boolean {
  const running = status?.containerStatuses?.find(({ state }) => state?.running)
  return !running || running.resources !== undefined
}

/** Validates the Pod-level resources, and resets their cpu and memory in `rest` to the old values. */
function validatePodLevelResize(rest: PodSpec, previous: PodSpec): FieldError[] {
  const path = specPath.child('resources')
  if (previous.resources && !rest.resources) return [forbiddenField(path, 'pod-level resources cannot be removed')]
  const errors = previous.resources ? validateNoneRemoved(rest.resources, previous.resources, path, 'pod-level resource') : []
  rest.resources = withOldCpuAndMemory(rest.resources, previous.resources)
  if (!previous.resources && resourceCount(rest.resources) === 0 && !rest.resources?.claims?.length) delete rest.resources
  return same(rest.resources, previous.resources)
    ? errors
    : [...errors, forbiddenField(specPath, 'only cpu and memory resources are mutable at pod-level')]
}

function validateSameOrder(spec: PodSpec, previous: PodSpec, list: 'containers' | 'initContainers'): FieldError[] {
  const current = spec[list] ?? []
  const before = previous[list] ?? []
  const path = specPath.child(list)
  if (current.length !== before.length) return [forbiddenField(path, `${list} may not be added or removed on resize`)]
  return each(current, path, ({ name }, at, i) =>
    name === before[i]?.name ? [] : [forbiddenField(at.child('name'), `${list} may not be renamed or reordered on resize`)],
  )
}

function validateNoneRemoved(
  current: ResourceRequirements | undefined,
  previous: ResourceRequirements | undefined,
  path: FieldPath,
  what = 'resource',
): FieldError[] {
  return (['requests', 'limits'] as const).flatMap((list) =>
    Object.keys(previous?.[list] ?? {}).some((name) => current?.[list]?.[name] === undefined)
      ? [forbiddenField(path.child(list), `${what} ${list} cannot be removed`)]
      : [],
  )
}

/** Resets each container's cpu and memory in `rest` to the old values, and rejects any remaining difference. */
function validateOnlyComputeResources(rest: PodSpec, previous: PodSpec, gates: Gates): FieldError[] {
  const errors: FieldError[] = []
  for (const [i, container] of rest.containers.entries()) {
    container.resources = withOldCpuAndMemory(container.resources, previous.containers[i]?.resources) ?? {}
    if (!same(container, previous.containers[i])) errors.push(forbiddenField(specPath, 'only cpu and memory resources are mutable'))
  }
  for (const [i, container] of (rest.initContainers ?? []).entries()) {
    const before = previous.initContainers?.[i]
    const at = specPath.child('initContainers').index(i)
    const changed = !same(container, before)
    if (!isResizableInit(container, gates)) {
      if (changed) errors.push(forbiddenField(specPath, 'resources for non-sidecar init containers are immutable'))
      continue
    }
    container.resources = withOldCpuAndMemory(container.resources, before?.resources) ?? {}
    if (!same(container, before))
      errors.push(forbiddenField(at, 'only cpu and memory resources for init or sidecar containers are mutable'))
    if (changed && container.restartPolicy !== 'Always') errors.push(...validateInitResizePolicies(container, at))
  }
  return errors
}

const validateInitResizePolicies = ({ resizePolicy = [] }: Container, at: FieldPath): FieldError[] =>
  resizePolicy
    .filter(({ restartPolicy }) => restartPolicy === 'RestartContainer')
    .map(() => forbiddenField(at, 'non-sidecar init containers with a resize policy of RestartContainer cannot be resized'))

/** Returns the new requirements with the old cpu and memory values. */
function withOldCpuAndMemory(
  current: ResourceRequirements | undefined,
  previous: ResourceRequirements | undefined,
): ResourceRequirements | undefined {
  if (!current) return current
  const list = (name: 'requests' | 'limits'): Record<string, string> => {
    const { cpu: _cpu, memory: _memory, ...others } = current[name] ?? {}
    const { cpu, memory } = previous?.[name] ?? {}
    return { ...others, ...(cpu === undefined ? {} : { cpu }), ...(memory === undefined ? {} : { memory }) } as Record<string, string>
  }
  // Upstream leaves out the claims, so a container that has some cannot be resized.
  return { requests: list('requests'), limits: list('limits') }
}
