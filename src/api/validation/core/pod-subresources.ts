/** What a Pod's subresources may change: containers for debugging come in by ephemeralcontainers, resources change by resize. */
import { qosClassOf } from '../../kinds/core/pod-resources.js'
import type { KubeObject } from '../../meta/object.js'
import type { Container, EphemeralContainer, Pod, PodSpec, ResourceRequirements } from '../../types/core-v1.js'
import { each, same } from '../checks.js'
import { type FieldError, type FieldPath, field, forbiddenField, invalid } from '../field-path.js'
import { podUpdateBasics } from './pod.js'
import { podAnnotationsUpdate } from './pod-annotations.js'
import { ephemeralContainerDiff } from './spec-diff.js'

const specPath = field('spec')
const specOf = (pod: Pod): PodSpec => pod.spec ?? { containers: [] }
const isStatic = ({ metadata }: Pod): boolean => metadata.annotations?.['kubernetes.io/config.mirror'] !== undefined

/** ValidatePodEphemeralContainersUpdate: containers can be added, none changed or taken away. */
export function validateEphemeralContainersUpdate(object: KubeObject, before: KubeObject): FieldError[] {
  const [pod, old] = [object as Pod, before as Pod]
  if (isStatic(old)) return [forbiddenField(field(''), 'static pods do not support ephemeral containers')]
  const { errors, rules } = podUpdateBasics(pod, old)
  const path = specPath.child('ephemeralContainers')
  const kept = (was: EphemeralContainer): FieldError[] => {
    const is = specOf(pod).ephemeralContainers?.find(({ name }) => name === was.name)
    const container = `existing ephemeral containers ${JSON.stringify(was.name)}`
    if (!is) return [forbiddenField(path, `${container} may not be removed\n`)]
    return same(is, was) ? [] : [forbiddenField(path, `${container} may not be changed\n${ephemeralContainerDiff(was, is)}`)]
  }
  return [
    ...errors,
    ...podAnnotationsUpdate(pod, old, field('metadata', 'annotations'), rules),
    ...(specOf(old).ephemeralContainers ?? []).flatMap(kept),
  ]
}

/** ValidatePodResize: cpu and memory of containers and of the Pod, without taking any away or changing the quality of service. */
export function validatePodResize(object: KubeObject, before: KubeObject): FieldError[] {
  const [pod, old] = [object as Pod, before as Pod]
  const [spec, was] = [specOf(pod), specOf(old)]
  if (isStatic(old)) return [forbiddenField(field(''), 'static pods cannot be resized')]
  if (was.os?.name === 'windows') return [forbiddenField(field(''), 'windows pods cannot be resized')]
  const { errors } = podUpdateBasics(pod, old)
  if ((old.status?.qosClass || qosClassOf(was)) !== qosClassOf(spec))
    errors.push(invalid(specPath, pod.status?.qosClass ?? '', 'Pod QOS Class may not change as a result of resizing'))
  if (!nodeResizes(old)) errors.push(forbiddenField(specPath, 'Pod running on node without support for resize'))
  const rest = structuredClone(spec)
  if (amounts(spec.resources) + amounts(was.resources) > 0) errors.push(...podLevelResize(rest, was))
  const moved = [...sameOrder(spec, was, 'containers'), ...sameOrder(spec, was, 'initContainers')]
  if (moved.length > 0) return [...errors, ...moved]
  for (const list of ['initContainers', 'containers'] as const)
    errors.push(
      ...each(spec[list], specPath.child(list), ({ resources }, at, i) =>
        kept(resources, was[list]?.[i]?.resources, at.child('resources')),
      ),
    )
  errors.push(...onlyComputeResources(rest, was))
  if (errors.length > 0 || same(rest, was)) return errors
  return [forbiddenField(specPath, 'only cpu and memory resources are mutable')]
}

const amounts = (resources: ResourceRequirements | undefined): number =>
  Object.keys(resources?.requests ?? {}).length + Object.keys(resources?.limits ?? {}).length

/** A node that knows of resizing tells the resources of what runs. */
function nodeResizes({ status }: Pod): boolean {
  const running = status?.containerStatuses?.find(({ state }) => state?.running)
  return !running || running.resources !== undefined
}

/** Judges the Pod's own resources, and makes them what they were but for what may not change. */
function podLevelResize(rest: PodSpec, was: PodSpec): FieldError[] {
  const path = specPath.child('resources')
  if (was.resources && !rest.resources) return [forbiddenField(path, 'pod-level resources cannot be removed')]
  const errors = was.resources ? kept(rest.resources, was.resources, path, 'pod-level resource') : []
  rest.resources = withoutCompute(rest.resources, was.resources)
  if (!was.resources && amounts(rest.resources) === 0 && !rest.resources?.claims?.length) delete rest.resources
  return same(rest.resources, was.resources)
    ? errors
    : [...errors, forbiddenField(specPath, 'only cpu and memory resources are mutable at pod-level')]
}

function sameOrder(spec: PodSpec, was: PodSpec, list: 'containers' | 'initContainers'): FieldError[] {
  const [is, before] = [spec[list] ?? [], was[list] ?? []]
  const path = specPath.child(list)
  if (is.length !== before.length) return [forbiddenField(path, `${list} may not be added or removed on resize`)]
  return each(is, path, ({ name }, at, i) =>
    name === before[i]?.name ? [] : [forbiddenField(at.child('name'), `${list} may not be renamed or reordered on resize`)],
  )
}

function kept(
  is: ResourceRequirements | undefined,
  was: ResourceRequirements | undefined,
  path: FieldPath,
  what = 'resource',
): FieldError[] {
  return (['requests', 'limits'] as const).flatMap((list) =>
    Object.keys(was?.[list] ?? {}).some((name) => is?.[list]?.[name] === undefined)
      ? [forbiddenField(path.child(list), `${what} ${list} cannot be removed`)]
      : [],
  )
}

/** Refuses what else than cpu and memory was changed in `rest`, whose containers then are as they were but for that. */
function onlyComputeResources(rest: PodSpec, was: PodSpec): FieldError[] {
  const errors: FieldError[] = []
  for (const [i, container] of rest.containers.entries()) {
    container.resources = withoutCompute(container.resources, was.containers[i]?.resources) ?? {}
    if (!same(container, was.containers[i])) errors.push(forbiddenField(specPath, 'only cpu and memory resources are mutable'))
  }
  for (const [i, container] of (rest.initContainers ?? []).entries()) {
    const before = was.initContainers?.[i]
    const at = specPath.child('initContainers').index(i)
    const changed = !same(container, before)
    container.resources = withoutCompute(container.resources, before?.resources) ?? {}
    if (!same(container, before))
      errors.push(forbiddenField(at, 'only cpu and memory resources for init or sidecar containers are mutable'))
    if (changed && container.restartPolicy !== 'Always') errors.push(...restartingPolicies(container, at))
  }
  return errors
}

const restartingPolicies = ({ resizePolicy = [] }: Container, at: FieldPath): FieldError[] =>
  resizePolicy
    .filter(({ restartPolicy }) => restartPolicy === 'RestartContainer')
    .map(() => forbiddenField(at, 'non-sidecar init containers with a resize policy of RestartContainer cannot be resized'))

/** The requirements with the old amounts of cpu and memory. */
function withoutCompute(is: ResourceRequirements | undefined, was: ResourceRequirements | undefined): ResourceRequirements | undefined {
  if (!is) return is
  const list = (name: 'requests' | 'limits'): Record<string, string> => {
    const { cpu: _cpu, memory: _memory, ...others } = is[name] ?? {}
    const { cpu, memory } = was?.[name] ?? {}
    return { ...others, ...(cpu === undefined ? {} : { cpu }), ...(memory === undefined ? {} : { memory }) } as Record<string, string>
  }
  return { ...is, requests: list('requests'), limits: list('limits') }
}
