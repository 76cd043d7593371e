/**
 * Options that relax PodSpec validation. An update may keep a value that the old object had and that newer rules reject
 * (GetValidationOptionsFromPodSpecAndMeta).
 */
import { tally } from '../../../../base/lists.js'
import { type Gates, isGateOn } from '../../gates/history.js'
import { mergesSpreadKeys } from '../../kinds/core/pod-affinity.js'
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
  readonly gates: Gates
  readonly allowRestartAllContainers: boolean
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
const strictPodOptions = {
  allowInvalidSelectorValues: false,
  allowInvalidNodeAffinityValues: false,
  allowInvalidSpreadSelectors: false,
  allowOverlappingSpreadKeys: false,
  allowIndivisibleHugePages: false,
  allowNonLocalTokenPaths: false,
  allowHostNamespaceSysctls: false,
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
export function podValidationOptions(
  old: PodSpec | undefined,
  meta: Partial<ObjectMeta> | undefined,
  gates: Gates,
  isPod = false,
): PodValidationOptions {
  const allowRestartAllContainers = isGateOn('RestartAllContainersOnContainerExits', gates)
  const allowInvalidDeletionCost = !isGateOn('PodDeletionCost', gates)
  if (!old) return { ...strictPodOptions, isPod, gates, allowRestartAllContainers, allowInvalidDeletionCost }
  const { affinity, securityContext, topologySpreadConstraints: spread = [] } = old
  const containers = containersOf(old).map(({ container }) => container)
  return {
    isPod,
    gates,
    allowRestartAllContainers: allowRestartAllContainers || usesRestartAllContainers(old),
    allowInvalidSelectorValues: affinityTerms(old).some(
      ({ labelSelector, namespaceSelector }) => selectorHasInvalidValues(labelSelector) || selectorHasInvalidValues(namespaceSelector),
    ),
    allowInvalidNodeAffinityValues: hasInvalidLabelValues(affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution),
    allowInvalidSpreadSelectors: spread.some(({ labelSelector }) => validateLabelSelector(labelSelector, field('')).length > 0),
    allowOverlappingSpreadKeys: spread.some(({ labelSelector, matchLabelKeys = [] }) =>
      overlaps(labelSelector, matchLabelKeys, mergesSpreadKeys(gates) ? 1 : 0),
    ),
    allowIndivisibleHugePages: containers.some(({ resources }) => hasPartialPages({ ...resources?.limits, ...resources?.requests })),
    allowNonLocalTokenPaths: (old.volumes ?? []).some(({ projected }) =>
      (projected?.sources ?? []).some(
        ({ serviceAccountToken: token }) => token !== undefined && validateUnreservedPath(token.path, field('')).length > 0,
      ),
    ),
    allowHostNamespaceSysctls: (securityContext?.sysctls ?? []).some(({ name }) => validateHostSysctl(name, old, field('')).length > 0),
    allowInvalidDeletionCost: allowInvalidDeletionCost || !isDeletionCost(meta?.annotations?.[deletionCost]),
    allowUserNamespaceVolumeDevices: old.hostUsers === false && containers.some(({ volumeDevices }) => volumeDevices?.length),
  }
}

/** Returns the options for a workload's Pod template. */
export const templateValidationOptions = (old: PodTemplateSpec | undefined, gates: Gates): PodValidationOptions =>
  podValidationOptions(old?.spec, old ? (old.metadata ?? {}) : undefined, gates)

/** The feature added the action, and rules for sidecars. */
const usesRestartAllContainers = (spec: PodSpec): boolean =>
  containersOf(spec).some(({ container: { restartPolicy, restartPolicyRules: rules = [] }, list }) =>
    rules.some(({ action }) => action === 'RestartAllContainers' || (list === 'initContainers' && restartPolicy === 'Always')),
  )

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

/** `merged` is the number of requirements that the server itself added for each key. */
function overlaps(selector: LabelSelector | undefined, keys: readonly string[], merged: number): boolean {
  if (keys.length > 0 && !selector) return true
  const selected = [...Object.keys(selector?.matchLabels ?? {}), ...(selector?.matchExpressions ?? []).map(({ key }) => key)]
  const counts = tally(selected)
  return keys.some((key) => (counts.get(key) ?? 0) > merged)
}

const hasPartialPages = (resources: Readonly<Record<string, string>>): boolean =>
  Object.entries(resources).some(([name, value]) => {
    const size = isHugePages(name) ? Quantity.tryParse(name.slice('hugepages-'.length)) : undefined
    return size !== undefined && size.sign() > 0 && quantityOf(value).value() % size.value() !== 0n
  })
