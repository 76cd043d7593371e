/**
 * Builds the plan (the ordered writes, deletions and waits) for plain manifests from their Helm and Argo CD annotations. Manifests without
 * such annotations are applied together.
 */

import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { annotationOf, isKind, isWorkload } from '../objects.js'
import type { Action } from '../rehearsal-spec.js'
import { argoActions } from './argo-plan.js'
import type { Assumptions } from './assumptions.js'
import { affectsPods, type Entry, isExported, type ReleaseEvent } from './entries.js'
import { existsAlready } from './gitops.js'
import { cleanUp, creation, deletion, hooksOf, type Phase, phasesOf, waveOf } from './hooks.js'
import { hookWait, objectsOf, type Plan, releaseWait } from './plan.js'
import type { Sync } from './sync-policy.js'

/** Returns the plan of one installation or upgrade. `pruned` are the objects of the previous release that the plan must delete. */
export function annotatedPlan(
  given: readonly Entry[],
  event: ReleaseEvent,
  pruned: readonly KubeObject[],
  assumed: Assumptions,
  sync?: Sync,
): Plan {
  const has = (...keys: string[]): boolean => given.some(({ object }) => keys.some((key) => annotationOf(object, key)))
  const hasArgoOrder = has('argocd.argoproj.io/hook', 'argocd.argoproj.io/sync-wave')
  const isArgo = sync ? sync.isArgo && (hasArgoOrder || has('helm.sh/hook', 'helm.sh/hook-weight')) : hasArgoOrder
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
  if (!hasOrder) return { entries, idleHooks, actions: [...creation(objectsOf(active), sync?.policyOf), ...pruning] }
  assumed.assume(
    'annotated-order',
    isArgo
      ? 'Argo CD syncs the manifests as one application, in the order of their hook and sync-wave annotations'
      : 'Helm did not install the rendered manifests, so they follow their hook annotations. A check of the chart itself runs Helm',
  )
  const inPhase: InPhase = (phase) => ordered.filter((object) => phasesOf(object, events).includes(phase))
  const own = objectsOf(entries.filter((entry) => !isFirst(entry)))
  const actions = isArgo ? argoActions(own, pruned, sync?.policyOf) : helmActions(inPhase, pruning)
  return { entries, idleHooks, actions: [{ type: 'sync', objects: objectsOf(active.filter(isFirst)) }, ...actions] }
}

type InPhase = (phase: Phase) => KubeObject[]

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
