/**
 * Options that relax PodSpec validation. An update may keep a value that the old object had and that newer rules reject
 * (GetValidationOptionsFromPodSpecAndMeta).
 */
import { validateLabelSelector } from '../../meta/labels.js'
import type { LabelSelector, ObjectMeta } from '../../meta/object.js'
import { Quantity } from '../../meta/quantity.js'
import type { Container, EphemeralContainer, PodAffinityTerm, PodSpec, PodTemplateSpec } from '../../types/core-v1.js'
import { quantityOf } from '../checks.js'
import { field } from '../field-path.js'
import { isLabelValue } from '../names.js'
import { validateUnreservedPath } from '../paths.js'
import { hasInvalidLabelValues } from './node-selector.js'
import { isHugePages } from './resources.js'
import { validateHostSysctl } from './security-context.js'

export interface PodValidationOptions {
  /** True for a Pod, false for a template. */
  readonly isPod: boolean
  readonly allowInvalidSelectorValues: boolean
  readonly allowInvalidNodeAffinityValues: boolean
  readonly allowInvalidSpreadSelectors: boolean
  readonly allowOverlappingSpreadKeys: boolean
  readonly allowIndivisibleHugePages: boolean
  readonly allowNonLocalTokenPaths: boolean
  readonly allowHostNamespaceSysctls: boolean
  readonly allowInvalidDeletionCost: boolean
  readonly allowUserNamespaceVolumeDevices: boolean
}

/** The options for a new object. */
const strictPodOptions: PodValidationOptions = {
  isPod: false,
  allowInvalidSelectorValues: false,
  allowInvalidNodeAffinityValues: false,
  allowInvalidSpreadSelectors: false,
  allowOverlappingSpreadKeys: false,
  allowIndivisibleHugePages: false,
  allowNonLocalTokenPaths: false,
  allowHostNamespaceSysctls: false,
  allowInvalidDeletionCost: false,
  allowUserNamespaceVolumeDevices: false,
}

type AnyContainer = Container | EphemeralContainer

/** Returns every container with its list and index, in the order in which upstream visits them. */
export function containersOf(
  spec: PodSpec,
): { readonly container: AnyContainer; readonly list: 'initContainers' | 'containers' | 'ephemeralContainers'; readonly i: number }[] {
  return (['initContainers', 'containers', 'ephemeralContainers'] as const).flatMap((list) =>
    (spec[list] ?? []).map((container: AnyContainer, i) => ({ container, list, i })),
  )
}

/** Returns the options for a spec that replaces `old`, which is undefined for a create. */
export function podValidationOptions(old: PodSpec | undefined, meta: Partial<ObjectMeta> | undefined, isPod = false): PodValidationOptions {
  if (!old) return { ...strictPodOptions, isPod }
  const { affinity, securityContext, topologySpreadConstraints: spread = [] } = old
  const containers = containersOf(old).map(({ container }) => container)
  return {
    isPod,
    allowInvalidSelectorValues: affinityTerms(old).some(
      ({ labelSelector, namespaceSelector }) => selectorHasInvalidValues(labelSelector) || selectorHasInvalidValues(namespaceSelector),
    ),
    allowInvalidNodeAffinityValues: hasInvalidLabelValues(affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution),
    allowInvalidSpreadSelectors: spread.some(({ labelSelector }) => validateLabelSelector(labelSelector, field('')).length > 0),
    allowOverlappingSpreadKeys: spread.some(({ labelSelector, matchLabelKeys = [] }) => overlaps(labelSelector, matchLabelKeys)),
    allowIndivisibleHugePages: containers.some(({ resources }) => hasPartialPages({ ...resources?.limits, ...resources?.requests })),
    allowNonLocalTokenPaths: (old.volumes ?? []).some(({ projected }) =>
      (projected?.sources ?? []).some(
        ({ serviceAccountToken: token }) => token !== undefined && validateUnreservedPath(token.path, field('')).length > 0,
      ),
    ),
    allowHostNamespaceSysctls: (securityContext?.sysctls ?? []).some(({ name }) => validateHostSysctl(name, old, field('')).length > 0),
    allowInvalidDeletionCost: meta !== undefined && !isDeletionCost(meta.annotations?.[deletionCost]),
    allowUserNamespaceVolumeDevices: old.hostUsers === false && containers.some(({ volumeDevices }) => volumeDevices?.length),
  }
}

/** Returns the options for a workload's Pod template. */
export const templateValidationOptions = (old: PodTemplateSpec | undefined): PodValidationOptions =>
  podValidationOptions(old?.spec, old ? (old.metadata ?? {}) : undefined)

export const deletionCost = 'controller.kubernetes.io/pod-deletion-cost'

/** Accepts a 32-bit integer without a plus sign or leading zeros. */
export function isDeletionCost(text: string | undefined): boolean {
  if (text === undefined) return true
  return /^(0|-?[1-9]\d*)$/.test(text) && Number(text) >= -(2 ** 31) && Number(text) < 2 ** 31
}

function affinityTerms({ affinity }: PodSpec): PodAffinityTerm[] {
  return [affinity?.podAffinity, affinity?.podAntiAffinity].flatMap((part) => [
    ...(part?.requiredDuringSchedulingIgnoredDuringExecution ?? []),
    ...(part?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map(({ podAffinityTerm }) => podAffinityTerm),
  ])
}

const selectorHasInvalidValues = (selector: LabelSelector | undefined): boolean =>
  (selector?.matchExpressions ?? []).some(({ values }) => (values ?? []).some((value) => isLabelValue(value).length > 0))

function overlaps(selector: LabelSelector | undefined, keys: readonly string[]): boolean {
  if (keys.length > 0 && !selector) return true
  const selected = [...Object.keys(selector?.matchLabels ?? {}), ...(selector?.matchExpressions ?? []).map(({ key }) => key)]
  return keys.some((key) => selected.filter((other) => other === key).length > 1)
}

const hasPartialPages = (resources: Readonly<Record<string, string>>): boolean =>
  Object.entries(resources).some(([name, value]) => {
    const size = isHugePages(name) ? Quantity.tryParse(name.slice('hugepages-'.length)) : undefined
    return size !== undefined && size.sign() > 0 && quantityOf(value).value() % size.value() !== 0n
  })
