/** Reads the annotations with which Helm and Argo CD order the objects of a release. */
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { annotationList } from '../objects.js'
import type { Action } from '../rehearsal-spec.js'
import type { ReleaseEvent } from './entries.js'
import type { PolicyOf } from './sync-policy.js'

/** Argo CD's sync phases. Helm's pre hooks correspond to PreSync, and its post hooks to PostSync. */
export type Phase = 'PreSync' | 'Sync' | 'PostSync'
export const phases: readonly Phase[] = ['PreSync', 'Sync', 'PostSync']

/** The values of an annotation: helm(job, 'hook') can be ['pre-install', 'pre-upgrade']. */
const helm = (object: KubeObject, key: string): string[] => annotationList(object, `helm.sh/${key}`)
const argo = (object: KubeObject, key: string): string[] => annotationList(object, `argocd.argoproj.io/${key}`)
export const hooksOf = (object: KubeObject): string[] => [...argo(object, 'hook'), ...helm(object, 'hook')]
export const waveOf = (object: KubeObject): number =>
  Number([argo(object, 'sync-wave'), helm(object, 'hook-weight')].map(String).find((text) => /^[+-]?\d+$/.test(text)) ?? 0)
export const deletion = (object: KubeObject): Action => ({ type: 'delete', object })

/**
 * Returns the phases in which the object is applied. The list is empty for a hook that runs at none of `events`. Argo CD's annotation takes
 * precedence over Helm's.
 */
export function phasesOf(object: KubeObject, events: readonly ReleaseEvent[]): Phase[] {
  if (hooksOf(object).length === 0) return ['Sync']
  if (argo(object, 'hook').length > 0) return phases.filter((phase) => argo(object, 'hook').includes(phase.toLowerCase()))
  const runs = (when: string): boolean => events.some((event) => helm(object, 'hook').includes(`${when}-${event}`))
  return phases.filter((phase) => (phase === 'PreSync' && runs('pre')) || (phase === 'PostSync' && runs('post')))
}

/** Whether a hook has this deletion policy. Helm writes hook-succeeded, and Argo CD writes HookSucceeded. */
function hasPolicy(object: KubeObject, policy: 'beforehookcreation' | 'hooksucceeded'): boolean {
  const given = [...argo(object, 'hook-delete-policy'), ...helm(object, 'hook-delete-policy')].map((one) => one.replaceAll('-', ''))
  const policies = given.length > 0 ? given : ['beforehookcreation']
  return hooksOf(object).length > 0 && policies.includes(policy)
}

/** Whether the object is deleted before each write. */
function isReplaced(object: KubeObject, policyOf: PolicyOf | undefined): boolean {
  if (hasPolicy(object, 'beforehookcreation')) return true
  const policy = policyOf?.(object)
  if (policy) return policy.verb === 'replace' && policy.isRecreated === true
  return ['force=true', 'replace=true'].every((one) => argo(object, 'sync-options').includes(one))
}

export const creation = (objects: readonly KubeObject[], policyOf?: PolicyOf): Action[] => [
  ...objects.filter((one) => isReplaced(one, policyOf)).map(deletion),
  { type: 'sync', objects },
]
export const cleanUp = (objects: readonly KubeObject[]): Action[] => objects.filter((one) => hasPolicy(one, 'hooksucceeded')).map(deletion)
