/** Reports workloads whose pods cannot start, because an object that they need does not exist at that time. */

import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { nearestNames } from '../../../kubernetes/why/links/nearest.js'
import { keysOf } from '../../../kubernetes/why/links/table/configuration.js'
import { deletedBy, deletionClause, writtenBy } from '../input/plan.js'
import { identityOf, isBatch, isKind } from '../objects.js'
import { type Need, needsOf } from '../references.js'
import { diagnose, type StuckRule } from '../rules/stuck.js'
import type { Progress } from './progress.js'

/** An object, or a key of one, that pods need and the cluster does not have. */
interface Lack extends Need {
  /** What is missing and why, such as 'Secret default/db, which is created only later'. */
  readonly text: string
  /** For the finding's id. It omits the name of an object that lacks a key, because kustomize changes that name with the content. */
  readonly cause: string
  readonly remedy: string
}

/** Describes what is missing for a need. Returns undefined if the need is met, or if the release does not explain why it is not. */
function lackOf({ run, step, release, remaining, neverCreated }: Progress, need: Need): Lack | undefined {
  const name = describeObject(need.object)
  const identity = identityOf(need.object)
  const found = run.live(need.object)
  const live = found?.metadata.deletionTimestamp ? undefined : found
  const missingKey = live && [...need.keys.keys()].find((key) => !keysOf(live).includes(key))
  if (live && !missingKey) return undefined

  const what = missingKey ? `the key ${missingKey} of ${name}` : name
  const cause = missingKey ? `${need.object.kind} key ${missingKey}` : name
  const lack = (clause: string, remedy: string): Lack => ({ ...need, text: `${what}, ${clause}`, cause, remedy })
  const meetsNeed = (object: KubeObject): boolean => identityOf(object) === identity && (!missingKey || keysOf(object).includes(missingKey))
  if (remaining.flatMap(writtenBy).some(meetsNeed))
    return lack('which is created only later', `Create ${name} in an earlier hook or wave, or start the pods later.`)
  if (missingKey) {
    const [nearest] = nearestNames(missingKey, keysOf(live))
    const clause = `which does not have it${nearest ? `, although it has ${nearest.name}` : ''}`
    return { ...lack(clause, 'Add the key, correct its name, or make it optional.'), field: need.keys.get(missingKey) ?? need.field }
  }
  if (neverCreated?.has(identity))
    return lack('which Helm had not created yet', `Give the hook its own ${need.object.kind}, as an earlier hook.`)
  const deleted = deletedBy(release.actions).get(identity)
  if (deleted) return lack(deletionClause(deleted, step), `Keep ${name} for as long as pods need it, or change the reference.`)
  const whyAbsent = release.absent[identity]
  if (!whyAbsent) return undefined
  return lack(whyAbsent, `Correct the name, or create the object. If ${name} is made elsewhere, add it to the manifests of the check.`)
}

const lacksOf = (progress: Progress, workload: KubeObject): Lack[] => needsOf(workload).flatMap((need) => lackOf(progress, need) ?? [])

function symptomOf(workload: KubeObject, rule: StuckRule): string {
  if (isBatch(workload)) return 'never completes'
  return rule === 'never-ready' ? 'never becomes ready' : 'cannot start a new pod'
}

/**
 * Reports each object that a stuck workload lacks, and resolves with whether it lacks any. `waiting` is appended to the message. It
 * names the wait that the workload blocks, such as 'Helm waits for this hook'.
 */
export async function reportMissing(progress: Progress, workload: KubeObject, rule: StuckRule, waiting?: string): Promise<boolean> {
  const lacks = lacksOf(progress, workload)
  if (lacks.length === 0) return false
  const { run } = progress
  const { why } = await diagnose(run, workload)
  for (const { text, field, cause, remedy } of lacks) {
    const message = `${describeObject(workload)} ${symptomOf(workload, rule)}, because it needs ${text}.${waiting ? ` ${waiting}.` : ''}`
    run.ledger.add({ rule, object: workload, field, cause, message, remedy, why })
  }
  return true
}

/**
 * Reports the workloads that lack an object at the end of the release that began at `sinceMs`. Running pods survive the deletion of a
 * Secret, for example, so one pod of a healthy workload is replaced to see whether a new one can start.
 */
export async function checkNeeds(progress: Progress, sinceMs: number): Promise<void> {
  const { run } = progress
  const lacking = run.workloads().filter((one) => lacksOf(progress, one).length > 0)
  if (lacking.length > 0) await run.settle()
  for (const workload of lacking) {
    const name = describeObject(workload)
    const needsNewPod = !run.shortfallOf(workload) && !isBatch(workload) && !isKind(workload, 'Pod')
    const pod = needsNewPod ? run.pods.present(name).at(-1) : undefined
    if (pod) {
      run.ledger.observe(`A pod of ${name} is replaced, as after an eviction`, workload)
      await run.installer.delete(pod.pod)
      await run.settle()
    }
    if (!run.shortfallOf(workload)) continue
    const podPredatesRelease = (pod?.states[0]?.atMs ?? sinceMs) < sinceMs
    await reportMissing(progress, workload, podPredatesRelease ? 'no-recovery' : progress.ruleOf(workload))
    run.broken.add(name)
  }
}
