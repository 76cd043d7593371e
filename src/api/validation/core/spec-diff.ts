/** Diffs for the errors about immutable specs. As upstream, they compare the internal types. */
import { internalForm } from '../../schema/internal.js'
import type { EphemeralContainer, PersistentVolumeClaimSpec, PersistentVolumeSpec, PodSpec } from '../../types/core-v1.js'
import { unifiedDiff } from '../unified-diff.js'

export const podSpecDiff = (previous: PodSpec, current: PodSpec): string =>
  unifiedDiff(internalForm('PodSpec', previous), internalForm('PodSpec', current))

export const claimSpecDiff = (previous: PersistentVolumeClaimSpec, current: PersistentVolumeClaimSpec): string =>
  unifiedDiff(internalForm('PersistentVolumeClaimSpec', previous), internalForm('PersistentVolumeClaimSpec', current))

export const volumeSourceDiff = (previous: PersistentVolumeSpec, current: PersistentVolumeSpec): string =>
  unifiedDiff(internalForm('PersistentVolumeSource', previous), internalForm('PersistentVolumeSource', current))

export const ephemeralContainerDiff = (previous: EphemeralContainer, current: EphemeralContainer): string =>
  unifiedDiff(internalForm('EphemeralContainer', previous), internalForm('EphemeralContainer', current))
