/** CSINode: pkg/registry/storage/csinode/strategy.go. */
import type { Strategy } from '../../kind.js'
import { tablePrinter } from '../../printers/cells.js'
import { csiNodeRow } from '../../printers/storage.js'
import type { CSINode } from '../../types/storage-v1.js'
import { validateCsiNode, validateCsiNodeUpdate } from '../../validation/storage/csi.js'

export const csiNodeStrategy: Strategy<CSINode> = {
  validate: validateCsiNode,
  validateUpdate: validateCsiNodeUpdate,
  allowUnconditionalUpdate: false,
  revalidatesMetadata: 'never',
  ...tablePrinter('CSINode', csiNodeRow),
}
