/** Warnings for selectors that use deprecated node labels (pkg/api/node/util.go). */

import { getOwn } from '../../../../base/records.js'
import type { NodeSelectorTerm } from '../../types/core-v1.js'
import type { LabelSelector } from '../../types/meta-v1.js'
import type { FieldPath } from '../../validation/field-path.js'

const deprecatedLabels: Readonly<Record<string, string>> = {
  'beta.kubernetes.io/arch': 'deprecated since v1.14; use "kubernetes.io/arch" instead',
  'beta.kubernetes.io/os': 'deprecated since v1.14; use "kubernetes.io/os" instead',
  'failure-domain.beta.kubernetes.io/region': 'deprecated since v1.17; use "topology.kubernetes.io/region" instead',
  'failure-domain.beta.kubernetes.io/zone': 'deprecated since v1.17; use "topology.kubernetes.io/zone" instead',
  'beta.kubernetes.io/instance-type': 'deprecated since v1.17; use "node.kubernetes.io/instance-type" instead',
}

/** `at` is the path that the warning reports. With `named`, the message also includes the label. */
export function labelWarnings(label: string, at: FieldPath, named = false): string[] {
  const text = getOwn(deprecatedLabels, label)
  return text === undefined ? [] : [`${at}: ${named ? `${label} is ` : ''}${text}`]
}

export const termWarnings = (term: NodeSelectorTerm | LabelSelector | undefined, path: FieldPath): string[] =>
  (term?.matchExpressions ?? []).flatMap(({ key }, i) => labelWarnings(key, path.child('matchExpressions').index(i).child('key'), true))
