/** VolumeAttributesClass: pkg/registry/storage/volumeattributesclass/strategy.go. */
import type { Strategy } from '../../kind.js'
import { tablePrinter } from '../../printers/cells.js'
import { volumeAttributesClassRow } from '../../printers/storage.js'
import type { VolumeAttributesClass } from '../../types/storage-v1.js'
import { validateVolumeAttributesClass, validateVolumeAttributesClassUpdate } from '../../validation/storage/storage-class.js'

export const volumeAttributesClassStrategy: Strategy<VolumeAttributesClass> = {
  validate: validateVolumeAttributesClass,
  validateUpdate: validateVolumeAttributesClassUpdate,
  revalidatesMetadata: 'both',
  ...tablePrinter('VolumeAttributesClass', volumeAttributesClassRow),
}
