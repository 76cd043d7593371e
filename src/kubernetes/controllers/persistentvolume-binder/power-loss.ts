/** The built-in provisioner's StorageClass parameter `powerLoss`, which puts each volume on a disk of its own. */
import { Quantity } from '../../api/meta/quantity.js'
import type { PersistentVolume, PersistentVolumeClaim } from '../../api/types/core-v1.js'
import { powerLossAnnotation } from '../../api/volumes/power-loss.js'

/** A much smaller ext4 gets no journal. */
const smallest = '16Mi'
const largest = '1Ti'

const exceeds = (a = '0', b = '0'): boolean => Quantity.parse(a).cmp(Quantity.parse(b)) > 0

/** Why the claim cannot have such a volume, as a phrase about the parameter. */
export function powerLossRefusal({ spec }: PersistentVolumeClaim): string | undefined {
  if (spec?.volumeMode === 'Block') return 'does not support volumeMode Block'
  const shared = spec?.accessModes?.find((mode) => mode.endsWith('Many'))
  if (shared) return `does not support the access mode ${shared}: a disk is on one node at a time`
  return exceeds(spec?.resources?.requests?.['storage'], largest) ? `supports claims of at most ${largest}` : undefined
}

export function withPowerLoss({ metadata, spec, ...rest }: PersistentVolume): PersistentVolume {
  return {
    ...rest,
    metadata: { ...metadata, annotations: { ...metadata.annotations, [powerLossAnnotation]: 'true' } },
    spec: exceeds(smallest, spec?.capacity?.['storage']) ? { ...spec, capacity: { storage: smallest } } : spec,
  }
}
