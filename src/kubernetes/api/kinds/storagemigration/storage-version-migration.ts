/** StorageVersionMigration: pkg/registry/storagemigration. Its controller writes its status. */
import type { Strategy } from '../../kind.js'
import { tablePrinterWithColumns } from '../../printers/cells.js'
import { storageVersionMigrationRow } from '../../printers/cluster.js'
import type { StorageVersionMigration } from '../../types/storagemigration-v1beta1.js'
import {
  validateStorageVersionMigration,
  validateStorageVersionMigrationStatus,
  validateStorageVersionMigrationUpdate,
} from '../../validation/storagemigration/storage-version-migration.js'
import { keepAllButStatus } from '../carry-over.js'

export const storageVersionMigrationStrategy: Strategy<StorageVersionMigration> = {
  validate: validateStorageVersionMigration,
  validateUpdate: validateStorageVersionMigrationUpdate,
  prepareForStatusUpdate: keepAllButStatus,
  validateStatusUpdate: validateStorageVersionMigrationStatus,
  allowUnconditionalUpdate: false,
  resetFields: { main: ['status'], status: ['metadata', 'spec'] },
  ...tablePrinterWithColumns(
    [
      ['Resource', 'string'],
      ['Status', 'string'],
    ],
    storageVersionMigrationRow,
  ),
}
