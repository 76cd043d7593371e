/** Diffs for the errors about immutable specs. As upstream, they compare the internal types. */

import { minorOf } from '../../../base/kubernetes-version.js'
import type { Gates } from '../../gates/history.js'
import { internalForm } from '../../schema/internal.js'
import type { EphemeralContainer, PersistentVolumeClaimSpec, PersistentVolumeSpec, PodSpec } from '../../types/core-v1.js'
import { unifiedDiff } from '../unified-diff.js'

/** The last field differs by release. */
function podSpecForm(spec: PodSpec, { kubernetesVersion }: Gates): object {
  const { SchedulingGroup, ...form } = internalForm('PodSpec', spec) as Record<string, unknown>
  const minor = minorOf(kubernetesVersion)
  return minor < 35 ? form : { ...form, [minor < 36 ? 'WorkloadRef' : 'SchedulingGroup']: SchedulingGroup }
}

export const podSpecDiff = (previous: PodSpec, current: PodSpec, gates: Gates = {}): string =>
  unifiedDiff(podSpecForm(previous, gates), podSpecForm(current, gates))

export const claimSpecDiff = (previous: PersistentVolumeClaimSpec, current: PersistentVolumeClaimSpec): string =>
  unifiedDiff(internalForm('PersistentVolumeClaimSpec', previous), internalForm('PersistentVolumeClaimSpec', current))

export const volumeSourceDiff = (previous: PersistentVolumeSpec, current: PersistentVolumeSpec): string =>
  unifiedDiff(internalForm('PersistentVolumeSource', previous), internalForm('PersistentVolumeSource', current))

export const ephemeralContainerDiff = (previous: EphemeralContainer, current: EphemeralContainer): string =>
  unifiedDiff(internalForm('EphemeralContainer', previous), internalForm('EphemeralContainer', current))
