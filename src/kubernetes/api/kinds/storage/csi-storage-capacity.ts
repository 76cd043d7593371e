/** CSIStorageCapacity: pkg/registry/storage/csistoragecapacity/strategy.go. */
import type { Strategy } from '../../kind.js'
import type { CSIStorageCapacity } from '../../types/storage-v1.js'
import { field } from '../../validation/field-path.js'
import { validateCsiStorageCapacity, validateCsiStorageCapacityUpdate } from '../../validation/storage/csi.js'
import { labelWarnings, termWarnings } from '../core/label-warnings.js'

export const csiStorageCapacityStrategy: Strategy<CSIStorageCapacity> = {
  validate: validateCsiStorageCapacity,
  validateUpdate: validateCsiStorageCapacityUpdate,
  allowUnconditionalUpdate: false,
  warnings: ({ nodeTopology }) => {
    const path = field('nodeTopology')
    const labels = path.child('matchLabels')
    return [
      ...termWarnings(nodeTopology, path),
      ...Object.keys(nodeTopology?.matchLabels ?? {}).flatMap((name) => labelWarnings(name, labels.child(name))),
    ]
  },
}
