/**
 * Builds the plan (the ordered writes, deletions and waits) for plain manifests from their Helm and Argo CD annotations. Manifests without
 * such annotations are applied together.
 */

import { grouped } from '../../../base/lists.js'
import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { annotationList, annotationOf, isKind, isWorkload } from '../objects.js'
import type { Action } from '../rehearsal-spec.js'
import type { Assumptions } from './assumptions.js'
import { affectsPods, type Entry, isExported, type ReleaseEvent } from './entries.js'
import { existsAlready } from './gitops.js'
import { hookWait, objectsOf, type Plan, releaseWait } from './plan.js'

/** Argo CD's sync phases. Helm's pre hooks correspond to PreSync, and its post hooks to PostSync. */
type Phase = 'PreSync' | 'Sync' | 'PostSync'
const phases: readonly Phase[] = ['PreSync', 'Sync', 'PostSync']

/** The values of an annotation: helm(job, 'hook') can be ['pre-install', 'pre-upgrade']. */
const helm = (object: KubeObject, key: string): string[] => annotationList(object, `helm.sh/${key}`)
const argo = (object: KubeObject, key: string): string[] => annotationList(object, `argocd.argoproj.io/${key}`)
const hooksOf = (object: KubeObject): string[] => [...argo(object, 'hook'), ...helm(object, 'hook')]
const waveOf = (object: KubeObject): number => Number(argo(object, 'sync-wave')[0] ?? helm(object, 'hook-weight')[0]) || 0
const deletion = (object: KubeObject): Action => ({ type: 'delete', object })

/**
 * Returns the phases in which the object is applied. The list is empty for a hook that runs at none of `events`. Argo CD's annotation takes
 * precedence over Helm's.
 */
function phasesOf(object: KubeObject, events: readonly ReleaseEvent[]): Phase[] {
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

const isRecreated = (object: KubeObject): boolean =>
  hasPolicy(object, 'beforehookcreation') || ['force=true', 'replace=true'].every((one) => argo(object, 'sync-options').includes(one))

const creation = (objects: readonly KubeObject[]): Action[] => [...objects.filter(isRecreated).map(deletion), { type: 'sync', objects }]
const cleanUp = (objects: readonly KubeObject[]): Action[] => objects.filter((one) => hasPolicy(one, 'hooksucceeded')).map(deletion)

/** Returns the plan of one installation or upgrade. `pruned` are the objects of the previous release that the plan must delete. */
export function annotatedPlan(given: readonly Entry[], event: ReleaseEvent, pruned: readonly KubeObject[], assumed: Assumptions): Plan {
  const isArgo = given.some(({ object }) => ['hook', 'sync-wave'].some((key) => annotationOf(object, `argocd.argoproj.io/${key}`)))
  // Argo CD cannot tell an installation from an upgrade, so it runs Helm's hooks for both.
  const events: readonly ReleaseEvent[] = isArgo ? ['install', 'upgrade'] : [event]
  // Some objects are applied before any hook. Those exported from a cluster or owned by another application exist already, and a hook needs
  // its Namespace.
  const isFirst = ({ object, manifest }: Entry): boolean =>
    isExported(manifest.object) || existsAlready(manifest) || isKind(object, 'Namespace')
  const runs = (entry: Entry): boolean => (isFirst(entry) && !isWorkload(entry.object)) || phasesOf(entry.object, events).length > 0
  const entries = given.filter(runs)
  const idleHooks = objectsOf(given.filter((entry) => !runs(entry)))
  for (const hook of idleHooks.filter(isWorkload))
    assumed.assume('idle-hook', `These hooks do not run at an ${event}`, describeObject(hook))
  const active = entries.filter(({ object }) => affectsPods(object))
  const ordered = objectsOf(active.filter((entry) => !isFirst(entry)))
  const pruning = pruned.map(deletion)
  const hasOrder = ordered.some((object) => isArgo || hooksOf(object).length > 0)
  if (!hasOrder) return { entries, idleHooks, actions: [...creation(objectsOf(active)), ...pruning] }
  assumed.assume(
    'annotated-order',
    isArgo
      ? 'Argo CD syncs the manifests as one application, in the order of their hook and sync-wave annotations'
      : 'Helm did not install the rendered manifests, so they follow their hook annotations. A check of the chart itself runs Helm',
  )
  const inPhase: InPhase = (phase) => ordered.filter((object) => phasesOf(object, events).includes(phase))
  const actions = isArgo ? [...argoActions(inPhase, pruning), ...cleanUp(ordered)] : helmActions(inPhase, pruning)
  return { entries, idleHooks, actions: [{ type: 'sync', objects: objectsOf(active.filter(isFirst)) }, ...actions] }
}

type InPhase = (phase: Phase) => KubeObject[]

const argoActions = (inPhase: InPhase, pruning: readonly Action[]): Action[] => [
  ...waves(inPhase('PreSync'), 'PreSync'),
  ...waves(inPhase('Sync'), 'Sync'),
  ...pruning,
  ...waves(inPhase('PostSync'), 'PostSync'),
]

function helmActions(inPhase: InPhase, pruning: readonly Action[]): Action[] {
  const release = inPhase('Sync')
  const postHooks = inPhase('PostSync')
  const afterwards = postHooks.length > 0 ? [releaseWait(release), ...helmHooks(postHooks)] : []
  return [...helmHooks(inPhase('PreSync')), ...creation(release), ...pruning, ...afterwards]
}

/**
 * Returns the actions for Helm's hooks. Helm runs them one after another, ordered by weight, name and kind. It deletes the hooks with the
 * policy hook-succeeded only after all have succeeded.
 */
function helmHooks(hooks: KubeObject[]): Action[] {
  const byName = ({ metadata: a }: KubeObject, { metadata: b }: KubeObject): number => Number(a.name > b.name) - Number(a.name < b.name)
  hooks.sort((a, b) => waveOf(a) - waveOf(b) || byName(a, b) || Number(isWorkload(a)) - Number(isWorkload(b)))
  return [
    ...hooks.flatMap((hook) => [...creation([hook]), ...(isKind(hook, 'batch/Job', 'Pod') ? [hookWait(hook)] : [])]),
    ...cleanUp(hooks),
  ]
}

/** Argo CD applies the objects of one wave together, and waits for its workloads before the next wave. */
function waves(objects: readonly KubeObject[], phase: Phase): Action[] {
  return [...grouped(objects, waveOf)]
    .sort(([a], [b]) => a - b)
    .flatMap(([wave, members]): Action[] => [
      ...creation(members),
      {
        type: 'wait',
        objects: members.filter((one) => isWorkload(one) && !isKind(one, 'batch/CronJob')),
        description: `Argo CD waits for it in wave ${wave} of the phase ${phase}`,
      },
    ])
}
