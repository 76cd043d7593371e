/** Volumes of the built-in provisioner that lose their unsynced data in the power-loss fault. */
import type { PersistentVolume } from '../types/core-v1.js'

export const powerLossAnnotation = 'troupe.dev/power-loss'

/** Its directory holds a disk image, and pods get the file system in that image. */
export const isPowerLossVolume = ({ metadata, spec }: PersistentVolume): boolean =>
  (spec?.hostPath ?? spec?.local) !== undefined && metadata.annotations?.[powerLossAnnotation] === 'true'
