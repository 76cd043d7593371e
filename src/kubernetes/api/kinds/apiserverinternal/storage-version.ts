/** StorageVersion: pkg/registry/apiserverinternal/storageversion/strategy.go. Its spec is empty; API servers write its status. */
import type { Strategy } from '../../kind.js'
import { tablePrinter } from '../../printers/cells.js'
import { storageVersionRow } from '../../printers/cluster.js'
import type { StorageVersion } from '../../types/apiserverinternal-v1alpha1.js'
import { isStorageVersionName, validateStorageVersionStatus } from '../../validation/apiserverinternal/storage-version.js'
import { validateKubeFinalizers } from '../../validation/checks.js'
import { keepAllButStatus } from '../carry-over.js'

export const storageVersionStrategy: Strategy<StorageVersion> = {
  nameRule: isStorageVersionName,
  validate: ({ metadata }) => validateKubeFinalizers(metadata),
  validateUpdate: () => [],
  validateStatusUpdate: validateStorageVersionStatus,
  prepareForStatusUpdate: keepAllButStatus,
  allowUnconditionalUpdate: false,
  resetFields: { main: ['status'], status: ['metadata', 'spec'] },
  ...tablePrinter('StorageVersion', storageVersionRow),
}
