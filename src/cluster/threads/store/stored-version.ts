/**
 * The Kubernetes version of a cluster's data. The data directory's state records it, so that a start is refused before it changes anything.
 * A key in the store repeats it, so that a snapshot carries it. Data without a record is from 1.36, the first version that Troupe served.
 */
import { CodedError } from '../../../base/errors.js'
import { defaultKubernetesVersion, isKubernetesVersion, type KubernetesVersion, minorOf } from '../../../base/kubernetes-version.js'
import type { DataDir } from '../drivers/data-dir.js'

export const unrecordedVersion = '1.36'
export const versionKey = '/troupe/kubernetes-version'

/** `hasStore` is whether the directory has a replica. Returns undefined for a directory that has no data yet. */
export function storedVersion(state: Record<string, unknown>, hasStore: boolean): string | undefined {
  const recorded = state['kubernetesVersion']
  return typeof recorded === 'string' ? recorded : hasStore ? unrecordedVersion : undefined
}

/** The version to run. Throws 'DataDirUnusable' if it is older than the data. */
export function chooseVersion(requested: KubernetesVersion | undefined, stored: string | undefined, path: string): KubernetesVersion {
  const version = requested ?? (isKubernetesVersion(stored) ? stored : defaultKubernetesVersion)
  if (stored === undefined || minorOf(stored) <= minorOf(version)) return version
  const remedy = isKubernetesVersion(stored) ? `Start it as ${stored}, or use another name or directory` : 'Use a newer Troupe'
  const message = `Cannot use the data directory "${path}": it holds Kubernetes ${stored} and cannot move down to ${version}. ${remedy}`
  throw new CodedError('DataDirUnusable', message, { details: { path, kubernetesVersion: stored } })
}

/** Call it just before the actors start, so that a start that fails earlier does not move the directory up. Returns whether it has a record. */
export async function recordVersion(dataDir: DataDir, kubernetesVersion: KubernetesVersion): Promise<boolean> {
  const state = await dataDir.readState()
  const recorded = state['kubernetesVersion']
  if ((recorded ?? unrecordedVersion) === kubernetesVersion) return recorded !== undefined
  await dataDir.writeState({ ...state, kubernetesVersion })
  return true
}
