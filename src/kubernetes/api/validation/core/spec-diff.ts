/** Diffs for the errors about immutable specs. As upstream, they compare the internal types. */

import { minorOf } from '../../../../base/kubernetes-version.js'
import { exactJson } from '../../codec/exact-json.js'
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

/** The internal types spell out every unset field, so their JSON can be a hundred times as long. */
const comparedCharactersMax = 128 * 1024

function diffOf<T>(previous: T, current: T, formOf: (value: T) => unknown): string {
  if (exactJson([previous, current]).length > comparedCharactersMax)
    return '(the old and new values are too large to show their difference)\n'
  return unifiedDiff(formOf(previous), formOf(current))
}

export const podSpecDiff = (previous: PodSpec, current: PodSpec, gates: Gates = {}): string =>
  diffOf(previous, current, (spec) => podSpecForm(spec, gates))

export const claimSpecDiff = (previous: PersistentVolumeClaimSpec, current: PersistentVolumeClaimSpec): string =>
  diffOf(previous, current, (spec) => internalForm('PersistentVolumeClaimSpec', spec))

export const volumeSourceDiff = (previous: PersistentVolumeSpec, current: PersistentVolumeSpec): string =>
  diffOf(previous, current, (spec) => internalForm('PersistentVolumeSource', spec))

export const ephemeralContainerDiff = (previous: EphemeralContainer, current: EphemeralContainer): string =>
  diffOf(previous, current, (container) => internalForm('EphemeralContainer', container))
