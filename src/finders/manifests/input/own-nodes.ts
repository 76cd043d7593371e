/** Reads the Node objects of the input. */

import { CodedError } from '../../../base/errors.js'
import { isRecord } from '../../../base/records.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { Quantity } from '../../../kubernetes/api/meta/quantity.js'
import type { Node } from '../../../kubernetes/api/types/core-v1.js'
import { itemsOf } from '../objects.js'
import type { NodeModel } from '../rehearsal-spec.js'
import type { Manifest } from '../types.js'
import type { Assumptions } from './assumptions.js'

/** The taints that mirror a node's condition. They are dropped, and the node lifecycle controller sets them again if they apply. */
const conditionTaint = /^node\.kubernetes\.io\/(not-ready|unreachable|unschedulable|network-unavailable|.*-pressure)$/

export const isNodeName = (name = ''): boolean =>
  name.length <= 253 && name.split('.').every((part) => /^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/.test(part))

/** The simulated node for a Node object: its name, labels, taints and size. Throws 'InvalidManifest'. */
export function ownNode({ object, locate }: Manifest, assumed: Assumptions): NodeModel {
  const {
    metadata: { name, labels },
    spec,
    status,
  } = object as KubeObject & Node
  const refuse = (field: readonly string[], problem: string): never => {
    const { file, line } = locate(field)
    throw new CodedError(
      'InvalidManifest',
      `Cannot use the Node "${name}" (${file}${line ? `:${line}` : ''}): ${field.join('.')} ${problem}`,
    )
  }
  if (!isNodeName(name)) refuse(['metadata', 'name'], 'must be a DNS name in lower case')
  if (!isRecord(labels ?? {})) refuse(['metadata', 'labels'], 'must be a map')
  if (spec?.taints && itemsOf(spec.taints).length !== spec.taints.length) refuse(['spec', 'taints'], 'must be a list of objects')
  const capacity = new Map<string, string>()
  for (const list of ['capacity', 'allocatable'] as const)
    for (const [resource, amount] of Object.entries(status?.[list] ?? {})) {
      const quantity = Quantity.tryParse(String(amount))
      const isValid = quantity && quantity.toNumber() >= 0
      if (!isValid) refuse(['status', list, resource], 'must be a quantity, such as 4 or 16Gi')
      capacity.set(resource, String(amount))
    }
  if (!capacity.has('cpu') || !capacity.has('memory'))
    assumed.assume('node-size', 'A Node has 8 CPUs and 32 GiB unless its status.allocatable says otherwise')
  if (itemsOf(status?.conditions).some((one) => one.type === 'Ready' && ['False', 'Unknown'].includes(one.status)))
    assumed.assume('fixed-nodes', 'These Nodes are not Ready in the input, and have recovered', name)
  return {
    name,
    labels: { ...labels },
    taints: itemsOf(spec?.taints)
      .filter(({ key }) => !conditionTaint.test(key))
      .map(({ timeAdded: _, ...taint }) => taint),
    capacity: Object.fromEntries(capacity),
    ...(spec?.unschedulable && { unschedulable: spec.unschedulable }),
  }
}
