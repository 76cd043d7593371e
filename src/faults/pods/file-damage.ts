/** The settings of faults that damage a file, and the claim of a pod that they act on. */

import type { ClaimMounts, FileEffect } from '../../base/pod-effects.js'
import type { Pod } from '../../kubernetes/api/types/core-v1.js'
import { type PlanReader, refusePlan } from '../plan/plan-reader.js'
import { show } from '../verdicts/report/parts.js'
import { isValidGlob, pathLengthMax } from './io-time.js'

export type FileFault = { readonly volume?: string; readonly path?: string } & (
  | { readonly type: 'pod-file-truncate'; readonly bytes: number }
  | { readonly type: 'pod-file-bitflip'; readonly bits: number }
)

const fileFaultTypes: readonly string[] = ['pod-file-truncate', 'pod-file-bitflip']

export const isFileFault = (fault: { readonly type: string }): fault is FileFault => fileFaultTypes.includes(fault.type)

export function parseClaimGlob(reader: PlanReader, name: string): string {
  const glob = reader.text(name)
  const refuse = (problem: string): never => refusePlan(reader.at(name), `is ${show(glob)}, ${problem}`)
  if (glob.split('/').some((one) => ['', '.', '..'].includes(one)))
    refuse("but must be relative to the claim's root, such as wal/*.log, without . or ..")
  if (glob.length > pathLengthMax) refuse(`but must have at most ${pathLengthMax} characters`)
  return glob.includes('\0') || !isValidGlob(`/${glob}`) ? refuse('which is not a valid glob') : glob
}

/** Returns the reason if the pod has no such claim that it can write to. */
export function claimOf({ spec }: Pod, fault: FileFault): ClaimMounts | string {
  const claims = (spec?.volumes ?? []).filter(({ persistentVolumeClaim, ephemeral }) => persistentVolumeClaim ?? ephemeral)
  if (claims.length === 0) return 'the pod has no PersistentVolumeClaim'
  const claim = claims.find(({ name }) => fault.volume === undefined || name === fault.volume)
  if (!claim) return `volume "${fault.volume}" is not one of the pod's claims: ${claims.map(({ name }) => name).join(', ')}`
  const mounts = [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])].flatMap(({ name: container, volumeMounts = [] }) =>
    volumeMounts.filter(({ name, readOnly }) => name === claim.name && !readOnly).map(({ mountPath }) => ({ container, mountPath })),
  )
  if (mounts.length === 0 || claim.persistentVolumeClaim?.readOnly) return `no container mounts volume "${claim.name}" for writing`
  return { volume: claim.name, mounts }
}

/** Throws if the pod has no such claim. */
export function fileEffectOf(pod: Pod, fault: FileFault, seed: number): FileEffect {
  const claim = claimOf(pod, fault)
  if (typeof claim === 'string') throw new Error(claim)
  const damage = fault.type === 'pod-file-truncate' ? { bytes: fault.bytes } : { bits: fault.bits }
  return { type: 'file', ...claim, path: fault.path ?? '**', damage, seed }
}
