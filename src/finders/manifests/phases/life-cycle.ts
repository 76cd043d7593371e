/**
 * The steps that follow the installation of a chart: an upgrade to the same chart, a rollback and an uninstall. They run separately from
 * the other steps, such as scaling, because those change the release in ways that the recording of Helm does not reflect.
 */

import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { isHook } from '../../../kubernetes/api/meta/release-hooks.js'
import { affectsPods } from '../input/entries.js'
import { writtenBy } from '../input/plan.js'
import { performActions } from '../install/actions.js'
import { checkNeeds } from '../install/missing.js'
import type { Progress } from '../install/progress.js'
import { identityOf, isBatch, isKind, isWorkload, namespaceObject } from '../objects.js'
import { type LaterStep, laterSteps } from '../recording.js'
import type { Rehearsal } from '../rehearsal.js'
import type { Action, Release } from '../rehearsal-spec.js'
import { runPhase } from './phase.js'
import { removeTemporary } from './release.js'

const titles: Readonly<Record<LaterStep, string>> = {
  upgrade: 'upgrade to the same chart',
  rollback: 'rollback',
  uninstall: 'uninstall',
}

export async function lifeCycle(run: Rehearsal): Promise<void> {
  for (const step of laterSteps) {
    const release = run.spec.later?.[step]
    if (!release || !run.spec.steps.includes(step)) continue
    run.ledger.prefix = `In the ${titles[step]}: `
    run.ledger.hit(step)
    if (step === 'uninstall') await uninstall(run, release)
    else await redeploy(run, step, release)
  }
}

function progressOf(run: Rehearsal, step: LaterStep, release: Release): Progress {
  const present = [...run.ofHelm].filter(([, object]) => affectsPods(object) && run.live(object))
  const written = new Map(present)
  const existing = new Set(written.keys())
  const ruleOf: Progress['ruleOf'] = (one) =>
    existing.has(identityOf(one)) && !isBatch(one) && !isHook(one) ? 'rollout-stuck' : 'never-ready'
  return { run, step, release, remaining: [...release.actions], written, ruleOf }
}

async function redeploy(run: Rehearsal, step: LaterStep, release: Release): Promise<void> {
  const { ledger } = run
  const progress = progressOf(run, step, release)
  const sinceMs = ledger.now()
  // If the check has an upgrade to another chart, a rollback brings back the problems of the first chart. The upgrade may have been meant
  // to repair those problems, so most of them are only notes.
  ledger.isOld = run.spec.upgrade !== undefined
  ledger.fatalWhenOld = ['refused', 'upgrade-refused', 'helm-failed', 'never-ready']
  await runPhase(run, { step, occasion: `during the ${step}`, ruleOf: progress.ruleOf }, async () => {
    ledger.act(`${release.helm} starts the ${titles[step]}`)
    await performActions(progress)
    await run.sleep(1_000)
    await checkNeeds(progress, sinceMs)
  })
  ledger.isOld = false
  await removeTemporary(run)
}

/**
 * Uninstalls the release. If a failed installation could leave the delete hooks without an object that they need, it also simulates an
 * uninstall after such a failure.
 */
async function uninstall(run: Rehearsal, release: Release): Promise<void> {
  const { ledger, spec, failedAction } = run
  const hasHelmFailed = failedAction?.type === 'fail'
  if (!hasHelmFailed) {
    ledger.beginPhase('uninstall')
    ledger.act(`${release.helm} starts the uninstall`)
    await performActions(progressOf(run, 'uninstall', release))
    // The second simulation applies only to a chart with delete hooks. It is also skipped after an upgrade, because only the delete hooks
    // of the new chart were recorded.
    if (spec.upgrade || !release.actions.some(({ type }) => type === 'wait')) return
  }
  const { actions } = spec.release
  // If nothing failed, suppose that the first hook fails. Any hook can fail in a real cluster, and the first leaves the fewest objects.
  const end = failedAction ?? actions.find((action) => action.type === 'wait' && !action.isForRelease)
  if (!end) return
  const at = actions.indexOf(end)
  const hasWrittenAll = !actions.slice(at).some((action) => writtenBy(action).some((one) => affectsPods(one) && !isHook(one)))
  if (hasWrittenAll && !hasHelmFailed) return
  const supposed = !failedAction && end.type === 'wait' ? end.objects[0] : undefined
  ledger.prefix = supposed
    ? `If the hook ${describeObject(supposed)} fails the installation, then in the uninstall: `
    : 'In the uninstall after the failed installation: '
  ledger.noteFilter = supposed && 'supposed-failure'
  await uninstallPart(run, release, actions.slice(0, at))
  ledger.noteFilter = undefined
}

/** Resets the cluster to the objects that the installation's `done` actions created, and repeats the uninstall from that state. */
async function uninstallPart(run: Rehearsal, release: Release, done: readonly Action[]): Promise<void> {
  const { ledger, installer } = run
  const left = new Map<string, KubeObject>()
  for (const action of done) {
    if (action.type === 'delete') left.delete(identityOf(action.object))
    else if (action.type !== 'sync') for (const object of writtenBy(action)) left.set(identityOf(object), object)
  }
  ledger.beginPhase('uninstall', 'uninstall after a failure')
  for (const object of run.ofHelm.values()) if (affectsPods(object) && !isKind(object, 'Namespace')) await installer.delete(object)
  run.ofHelm.clear()
  await run.settle()
  const namespaces = new Set([...left.values(), ...release.active].flatMap(({ metadata }) => metadata.namespace ?? []))
  for (const name of namespaces) if (!run.live(namespaceObject(name))) await installer.apply(namespaceObject(name))
  for (const object of left.values()) if (affectsPods(object) && !isWorkload(object)) await installer.create(object)
  await run.settle()
  const installed = run.spec.release.actions.flatMap((action) => (action.type === 'sync' ? [] : writtenBy(action)))
  const neverCreated = new Set(installed.map(identityOf).filter((identity) => !left.has(identity)))
  ledger.act(`${release.helm} starts the uninstall of the failed release`)
  await performActions({ ...progressOf(run, 'uninstall', release), neverCreated })
}
