/** Node: pkg/registry/core/node/strategy.go and SetDefaults_NodeStatus. A node may be created with its status. */

import { cloneJson } from '../../../../base/records.js'
import type { Strategy } from '../../kind.js'
import { tablePrinter } from '../../printers/cells.js'
import { nodeRow } from '../../printers/cluster.js'
import type { Node, NodeSpec } from '../../types/core-v1.js'
import { validateNode, validateNodeStatusUpdate, validateNodeUpdate } from '../../validation/core/node.js'
import { field } from '../../validation/field-path.js'
import { warningsForCidr } from '../../validation/ip.js'
import { keepStatus } from '../carry-over.js'
import { roundResources } from './resource-list.js'

export const nodeStrategy: Strategy<Node> = {
  applyDefaults,
  // Storage loses an empty list of resources, which is then defaulted like an absent one.
  finishWrite: ({ status }) => {
    if (status?.capacity && Object.keys(status.allocatable ?? {}).length === 0) status.allocatable = { ...status.capacity }
  },
  validate: validateNode,
  validateUpdate: validateNodeUpdate,
  validateStatusUpdate: validateNodeStatusUpdate,
  prepareForCreate: ({ spec, status }) => {
    delete spec?.configSource
    delete status?.config
  },
  prepareForUpdate: (object, old) => {
    keepStatus(object, old)
    if (!old.spec?.configSource) delete object.spec?.configSource
  },
  prepareForStatusUpdate: (object, old) => {
    object.spec = cloneJson(old.spec)
    if (!old.status?.config) delete object.status?.config
  },
  warnings: (object) => nodeWarnings(object.spec ?? {}),
  selectableFields: { 'spec.unschedulable': (object) => String(object.spec?.unschedulable ?? false) },
  ...tablePrinter('Node', nodeRow),
}

function nodeWarnings({ configSource, externalID, podCIDRs = [] }: NodeSpec): string[] {
  return [
    ...(configSource ? ['spec.configSource: the feature is removed'] : []),
    ...(externalID ? ['spec.externalID: this field is deprecated, and is unused by Kubernetes'] : []),
    ...podCIDRs.flatMap((cidr, i) => warningsForCidr(field('spec', 'podCIDRs').index(i), cidr)),
  ]
}

function applyDefaults({ spec, status }: Node): void {
  if (spec) normalizePodCidrs(spec)
  if (!status) return
  if (!status.allocatable && status.capacity) status.allocatable = { ...status.capacity }
  roundResources(status.capacity)
  roundResources(status.allocatable)
}

/** Keeps podCIDR equal to the first entry of podCIDRs (Convert_v1_NodeSpec_To_core_NodeSpec). */
function normalizePodCidrs(spec: NodeSpec): void {
  if (spec.podCIDR && spec.podCIDRs?.[0] !== spec.podCIDR) spec.podCIDRs = [spec.podCIDR]
  else if (!spec.podCIDR && spec.podCIDRs?.[0]) spec.podCIDR = spec.podCIDRs[0]
}
