/** StorageClass: pkg/registry/storage/storageclass/strategy.go and SetDefaults_StorageClass. */
import type { Strategy } from '../../kind.js'
import { tablePrinter } from '../../printers/cells.js'
import { storageClassRow } from '../../printers/storage.js'
import type { StorageClass } from '../../types/storage-v1.js'
import { field } from '../../validation/field-path.js'
import { validateStorageClass, validateStorageClassUpdate } from '../../validation/storage/storage-class.js'
import { labelWarnings } from '../core/label-warnings.js'

export const storageClassStrategy: Strategy<StorageClass> = {
  validate: validateStorageClass,
  validateUpdate: validateStorageClassUpdate,
  applyDefaults: (storageClass) => {
    storageClass.reclaimPolicy ??= 'Delete'
    storageClass.volumeBindingMode ??= 'Immediate'
  },
  warnings: (object) =>
    (object.allowedTopologies ?? []).flatMap(({ matchLabelExpressions: expressions }, i) =>
      (expressions ?? []).flatMap(({ key }, j) =>
        labelWarnings(key, field('allowedTopologies').index(i).child('matchLabelExpressions').index(j).child('key')),
      ),
    ),
  ...tablePrinter('StorageClass', storageClassRow),
}
