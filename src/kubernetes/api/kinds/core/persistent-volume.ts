/** PersistentVolume: pkg/registry/core/persistentvolume/strategy.go and SetDefaults_PersistentVolume. */

import { cloneJson } from '../../../../base/records.js'
import type { Strategy, StrategyContext } from '../../kind.js'
import { formatTime } from '../../meta/time.js'
import { tablePrinter } from '../../printers/cells.js'
import { persistentVolumeRow } from '../../printers/storage.js'
import type { PersistentVolume, PersistentVolumeSpec } from '../../types/core-v1.js'
import {
  validatePersistentVolume,
  validatePersistentVolumeStatusUpdate,
  validatePersistentVolumeUpdate,
} from '../../validation/core/persistent-volume.js'
import { keepStatus } from '../carry-over.js'
import { persistentVolumeWarnings } from './persistent-volume-warnings.js'
import { roundResources } from './resource-list.js'
import { defaultAzureDisk, defaultRbd, defaultScaleIo } from './volumes.js'

export const persistentVolumeStrategy: Strategy<PersistentVolume> = {
  applyDefaults: (volume) => {
    const status = (volume.status ??= {})
    status.phase ||= 'Pending'
    defaultVolumeSpec((volume.spec ??= {}))
  },
  prepareForCreate: (object, { now }) => {
    object.status = { phase: 'Pending', lastPhaseTransitionTime: formatTime(now) }
  },
  prepareForUpdate: keepStatus,
  prepareForStatusUpdate,
  validate: validatePersistentVolume,
  validateUpdate: validatePersistentVolumeUpdate,
  validateStatusUpdate: validatePersistentVolumeStatusUpdate,
  warnings: persistentVolumeWarnings,
  revalidatesMetadata: 'never',
  ...tablePrinter('PersistentVolume', persistentVolumeRow),
}

/** Defaults the spec of a PersistentVolume, or a VolumeAttachment's inlineVolumeSpec. */
export function defaultVolumeSpec(spec: PersistentVolumeSpec): void {
  spec.persistentVolumeReclaimPolicy ||= 'Retain'
  spec.volumeMode ??= 'Filesystem'
  roundResources(spec.capacity)
  if (spec.hostPath) spec.hostPath.type ??= ''
  if (spec.rbd) defaultRbd(spec.rbd)
  if (spec.iscsi) spec.iscsi.iscsiInterface ||= 'default'
  if (spec.azureDisk) defaultAzureDisk(spec.azureDisk)
  if (spec.scaleIO) defaultScaleIo(spec.scaleIO)
}

/** Maintains lastPhaseTransitionTime, unless the client sets a new value. */
function prepareForStatusUpdate(object: PersistentVolume, old: PersistentVolume, { now }: StrategyContext): void {
  object.spec = cloneJson(old.spec)
  const before = old.status
  const status = (object.status ??= {})
  const same = status.lastPhaseTransitionTime === before?.lastPhaseTransitionTime
  if (status.phase !== before?.phase && (same || status.lastPhaseTransitionTime === undefined))
    status.lastPhaseTransitionTime = formatTime(now)
  else if (status.phase === before?.phase && status.lastPhaseTransitionTime === undefined && before?.lastPhaseTransitionTime)
    status.lastPhaseTransitionTime = before.lastPhaseTransitionTime
}
