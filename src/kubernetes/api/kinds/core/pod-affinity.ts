/**
 * Expands matchLabelKeys and mismatchLabelKeys into selector requirements when a Pod is created, using the Pod's labels. The scheduler then
 * needs only the selectors (mutatePodAffinity, mutateTopologySpreadConstraints).
 */

import { getOwn } from '../../../../base/records.js'
import { type Gates, isGateOn } from '../../gates/history.js'
import type { LabelSelector } from '../../meta/object.js'
import type { Pod, PodAffinityTerm } from '../../types/core-v1.js'

export const mergesSpreadKeys = (gates: Gates): boolean =>
  isGateOn('MatchLabelKeysInPodTopologySpread', gates) && isGateOn('MatchLabelKeysInPodTopologySpreadSelectorMerge', gates)

/** Expands the keys in the affinity terms and topology spread constraints of a new Pod. */
export function mergeLabelKeys({ metadata, spec }: Pod, gates: Gates): void {
  const labels = metadata.labels ?? {}
  const { podAffinity, podAntiAffinity } = spec?.affinity ?? {}
  for (const affinity of [podAffinity, podAntiAffinity]) {
    for (const { podAffinityTerm } of affinity?.preferredDuringSchedulingIgnoredDuringExecution ?? []) mergeTerm(podAffinityTerm, labels)
    for (const term of affinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []) mergeTerm(term, labels)
  }
  if (!mergesSpreadKeys(gates)) return
  for (const { labelSelector, matchLabelKeys } of spec?.topologySpreadConstraints ?? [])
    addRequirements(labelSelector, matchLabelKeys, 'In', labels)
}

function mergeTerm({ labelSelector, matchLabelKeys, mismatchLabelKeys }: PodAffinityTerm, labels: Readonly<Record<string, string>>): void {
  addRequirements(labelSelector, matchLabelKeys, 'In', labels)
  addRequirements(labelSelector, mismatchLabelKeys, 'NotIn', labels)
}

/** Adds a requirement for each key that the Pod has a label for. An absent selector matches nothing and stays absent. */
function addRequirements(
  selector: LabelSelector | undefined,
  keys: readonly string[] | undefined,
  operator: 'In' | 'NotIn',
  labels: Readonly<Record<string, string>>,
): void {
  if (!selector) return
  for (const key of keys ?? []) {
    const value = getOwn(labels, key)
    if (value !== undefined) (selector.matchExpressions ??= []).push({ key, operator, values: [value] })
  }
}
