/**
 * Performs the actions of an installation, an upgrade, a rollback or an uninstall, in order: writes, deletions, and waits for hooks and
 * workloads. Where Helm or Argo CD would wait for ever, it reports a finding and goes on with the next action.
 */

import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import { some } from '../../../faults/verdicts/report/parts.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { isHook } from '../../../kubernetes/api/meta/release-hooks.js'
import { affectsPods } from '../input/entries.js'
import { writtenBy } from '../input/plan.js'
import { annotationList, identityOf, isKind, podSpecOf, valueAt } from '../objects.js'
import type { HelmFailure } from '../recording.js'
import { needsOf } from '../references.js'
import type { Action } from '../rehearsal-spec.js'
import { reportStuck } from '../rules/stuck.js'
import { EarlyWebhooks } from './early-webhooks.js'
import { reportMissing } from './missing.js'
import type { Progress } from './progress.js'
import { awaitWave } from './waves.js'
import { applyAll, repeatWrite, reportRefusal } from './writes.js'

/** The time that a hook Pod gets to exit, beyond the longest delay in the manifests. */
const exitMarginMs = 10_000
/** A pod younger than this would not be running yet in a real cluster. */
const realStartMs = 1_000
/** Enough time for the namespace controller, which waits before it starts and again for pods to end. */
const namespaceDeletionMs = 60_000

export async function performActions(progress: Progress): Promise<void> {
  const { run, step, remaining } = progress
  const webhooks = new EarlyWebhooks(progress)
  for (let action = remaining.shift(); action; action = remaining.shift()) {
    const brokenBefore = run.broken.size
    webhooks.observe(action)
    await perform(progress, action)
    if (action.type === 'wait' && action.wave) await awaitWave(progress, action.wave)
    if (action.type === 'wait') webhooks.afterWait(action.isForRelease ?? false)
    const hasFailed = action.type === 'fail' || (action.type === 'wait' && run.broken.size > brokenBefore)
    if (hasFailed && step === 'install') run.failedAction ??= action
  }
  await webhooks.report()
}

async function perform(progress: Progress, action: Action): Promise<void> {
  if (action.type === 'sync') return applyAll(progress, action.objects)
  if (action.type === 'wait') return wait(progress, action.objects, action.description)
  if (action.type === 'fail') return fail(progress, action.failure)
  const { ofHelm, installer } = progress.run
  const scoped = installer.scoped(action.object)
  if (action.type === 'delete') {
    ofHelm.delete(identityOf(scoped))
    return remove(progress, action.object)
  }
  ofHelm.set(identityOf(scoped), scoped)
  return repeatWrite(progress, action)
}

/** Reports the error with which Helm exited when its requests were recorded. */
function fail({ run, release, step }: Progress, failure: HelmFailure): void {
  const { ledger } = run
  const { noteFilter } = ledger
  // A rollback that shrinks a claim is refused whatever the chart does, so that failure is only a note.
  const shrinksClaim = step === 'rollback' && isKind(failure.object, 'PersistentVolumeClaim') && failure.field.includes('resources')
  if (shrinksClaim) ledger.noteFilter = 'grown-claim'
  reportRefusal(run, failure, release.helm)
  ledger.noteFilter = noteFilter
  ledger.skipped.add(`what Helm would have done after its ${step} failed`)
  if (step === 'install' && ledger.isOld) ledger.doubts.add('the upgrade did not run, because Helm could not install the first chart')
}

/** Waits until the hooks among the objects have succeeded and the other workloads are ready. Reports those that never get there. */
async function wait(progress: Progress, objects: readonly KubeObject[], description: string): Promise<void> {
  const { run } = progress
  const awaited = (): KubeObject[] => objects.flatMap((one) => (run.broken.has(describeObject(one)) ? [] : (run.live(one) ?? [])))
  const unfinished = (): KubeObject[] => awaited().filter((one) => run.shortfallOf(one) || isRunningHook(one))
  if (objects.length === 0) return
  for (const object of objects) run.ledger.observe(description, object)
  run.rest.noteProgress()
  if (await run.rest.wait(() => unfinished().length === 0)) return
  // A running Pod counts as converged, so the wait can end while a hook Pod's container is still about to exit. Give it more time.
  if (unfinished().some((one) => isKind(one, 'Pod'))) await run.sleep(run.spec.longestWaitMs + exitMarginMs)
  for (const workload of unfinished()) {
    const rule = progress.ruleOf(workload)
    if (!run.shortfallOf(workload)) reportEndlessHook(progress, workload)
    else if (!(await reportMissing(progress, workload, rule, description))) await reportStuck(run, workload, rule)
    run.broken.add(describeObject(workload))
  }
}

function isRunningHook(object: KubeObject): boolean {
  if (!isHook(object)) return false
  if (isKind(object, 'Pod')) return valueAt(object, 'status', 'phase') !== 'Succeeded'
  return isKind(object, 'batch/Job') && !valueAt(object, 'status', 'completionTime')
}

function reportEndlessHook({ run }: Progress, object: KubeObject): void {
  const restarts = podSpecOf(object).restartPolicy === 'Always'
  run.ledger.add({
    rule: 'never-ready',
    object,
    field: restarts ? ['spec', 'restartPolicy'] : ['spec'],
    message: `${describeObject(object)} is a hook that never succeeds, so the release never finishes.`,
    remedy: restarts ? 'Set restartPolicy to Never or OnFailure.' : 'Let it run to completion, or do not make it a hook.',
  })
}

/** Deletes an object. It waits for the deletion to finish if the object is a hook or a Namespace, or if a later action writes it again. */
async function remove(progress: Progress, object: KubeObject): Promise<void> {
  const { run } = progress
  if (!affectsPods(object)) return
  const existed = progress.written.delete(identityOf(object))
  run.applied.delete(identityOf(object))
  if (existed) run.ledger.observe(`${describeObject(object)} is deleted`)
  await run.installer.delete(object)
  if (!existed) return
  if (!isHook(object)) await replaceNewPodsThatNeed(progress, object)
  const mustBeGone = isHook(object) || isKind(object, 'Namespace') || isWrittenAgain(progress, object)
  if (mustBeGone) await awaitDeletion(progress, object)
}

async function awaitDeletion(progress: Progress, object: KubeObject): Promise<void> {
  const { run } = progress
  // The simulated cluster does not run the controller that removes a PersistentVolume's finalizer (see sim/lean.ts).
  if (isKind(object, 'PersistentVolume')) await run.installer.patch(object, { metadata: { finalizers: null } })
  run.rest.noteProgress()
  const isGone = (): boolean => !run.live(object)
  const hasGone = await run.rest.wait(isGone)
  if (isKind(object, 'Namespace')) await emptyNamespace(progress, object)
  else if (!hasGone && isKind(object, 'PersistentVolumeClaim'))
    run.ledger.add({
      rule: 'helm-failed',
      object,
      field: ['metadata', 'annotations'],
      message: `The release waits for ever for the deletion of ${describeObject(object)}, because a pod still uses it.`,
      remedy: 'Make the claim an ordinary object, or a hook only of the installation that is never deleted.',
    })
}

/**
 * Deletes the pods that have only just started and that need a deleted object. An upgrade may update a Deployment and then delete its
 * Secret. A simulated pod starts in the milliseconds between the two, but a real one would find the Secret gone.
 */
async function replaceNewPodsThatNeed({ run }: Progress, deleted: KubeObject): Promise<void> {
  const sinceMs = run.ledger.now() - realStartMs
  for (const { pod, owner } of run.pods.present()) {
    const isNew = run.pods.createdMs(pod) > sinceMs && !isKind(owner, 'Pod')
    if (isNew && needsOf(pod).some(({ object }) => identityOf(object) === identityOf(deleted))) await run.installer.delete(pod)
  }
}

const isWrittenAgain = ({ remaining }: Progress, object: KubeObject): boolean =>
  remaining.flatMap(writtenBy).some((one) => identityOf(one) === identityOf(object))

/** Reports the objects that the release still needs but loses with the deleted namespace. Then waits for the namespace to go away. */
async function emptyNamespace(progress: Progress, namespace: KubeObject): Promise<void> {
  const { run, step, written, remaining } = progress
  const contents = [...written.values()].filter(({ metadata }) => metadata.namespace === namespace.metadata.name)
  const pruned = new Set(remaining.flatMap((action) => (action.type === 'delete' ? identityOf(action.object) : [])))
  // An uninstall is meant to delete every object, except those annotated with helm.sh/resource-policy: keep.
  const isWanted = (one: KubeObject): boolean => step !== 'uninstall' || annotationList(one, 'helm.sh/resource-policy').includes('keep')
  const lost = contents.filter((one) => !isHook(one) && !pruned.has(identityOf(one)) && isWanted(one))
  for (const object of contents) run.applied.delete(identityOf(object))
  if (lost.length > 0)
    run.ledger.add({
      rule: 'helm-failed',
      object: namespace,
      field: [],
      workloads: lost.map(describeObject),
      message: `The release deletes ${describeObject(namespace)}, and with it ${some(lost.map(describeObject))}.`,
      remedy: 'Keep the Namespace as an ordinary object, or first release it with the annotation helm.sh/resource-policy: keep.',
    })
  if (run.live(namespace)) await run.sleep(namespaceDeletionMs)
}
