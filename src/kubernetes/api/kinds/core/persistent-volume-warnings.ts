/** Warnings for PersistentVolumes (pkg/api/persistentvolume/util.go). */
import type { PersistentVolume } from '../../types/core-v1.js'
import { field } from '../../validation/field-path.js'
import { termWarnings } from './label-warnings.js'
import { deprecatedVolumeWarnings } from './retired-volumes.js'

const annotations: readonly (readonly [string, string])[] = [
  ['volume.beta.kubernetes.io/storage-class', 'deprecated since v1.8; use "storageClassName" attribute instead'],
  ['volume.beta.kubernetes.io/mount-options', 'deprecated since v1.31; use "mountOptions" attribute instead'],
]

const retired = ['cephfs', 'photonPersistentDisk', 'scaleIO', 'storageos', 'glusterfs', 'rbd'] as const

export function persistentVolumeWarnings({ metadata, spec = {} }: PersistentVolume): string[] {
  const path = field('spec')
  const terms = path.child('nodeAffinity', 'required', 'nodeSelectorTerms')
  return [
    ...annotations
      .filter(([name]) => metadata.annotations?.[name] !== undefined)
      .map(([name, text]) => `${field('metadata', 'annotations').key(name)}: ${text}`),
    ...(spec.persistentVolumeReclaimPolicy === 'Recycle'
      ? [
          `${path.child('persistentVolumeReclaimPolicy')}: The Recycle reclaim policy is deprecated. Instead, the recommended approach is to use dynamic provisioning.`,
        ]
      : []),
    ...(spec.nodeAffinity?.required?.nodeSelectorTerms ?? []).flatMap((term, i) => termWarnings(term, terms.index(i))),
    ...deprecatedVolumeWarnings(spec, retired, path),
  ]
}
