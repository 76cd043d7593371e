/** Reports workloads whose pods cannot start, because an object that they need does not exist at that time. */
import type { KubeObject } from '../../../api/meta/object.js'
import { describeObject } from '../../../checks/invariants/cluster-state.js'
import { diagnose } from '../checks/stuck.js'
import { deletedBy, deletionClause, writtenBy } from '../input/plan.js'
import { keysOf, type Need, needsOf } from '../needs.js'
import { identityOf, isBatch, isKind } from '../objects.js'
import type { Progress } from './progress.js'

interface Lack extends Need {
  /** Follows "needs". */
  readonly text: string
  readonly remedy: string
}

function lackOf({ run, release, remaining }: Progress, need: Need): Lack | undefined {
  const [name, identity, found] = [describeObject(need.object), identityOf(need.object), run.live(need.object)]
  const live = found?.metadata.deletionTimestamp ? undefined : found
  const key = live && need.keys.find((one) => !keysOf(live).includes(one))
  if (live && !key) return undefined
  const what = key ? `the key ${key} of ${name}` : name
  if (remaining.flatMap(writtenBy).some((one) => identityOf(one) === identity && (!key || keysOf(one).includes(key))))
    return {
      ...need,
      text: `${what}, which is created only later`,
      remedy: `Create ${name} in an earlier hook or wave, or start the pods later.`,
    }
  if (key) return { ...need, text: `${what}, which does not have it`, remedy: 'Add the key, correct its name, or make it optional.' }
  const deleted = deletedBy(release.actions).get(identity)
  const clause = deleted ? deletionClause(deleted) : release.absent[identity]
  const remedy = deleted
    ? `Keep ${name} for as long as pods need it, or change the reference.`
    : `Correct the name, or create the object. If ${name} is made elsewhere, add it to the manifests of the check.`
  return clause ? { ...need, text: `${name}, ${clause}`, remedy } : undefined
}

const lacksOf = (progress: Progress, workload: KubeObject): Lack[] => needsOf(workload).flatMap((need) => lackOf(progress, need) ?? [])

type Rule = 'never-ready' | 'rollout-stuck' | 'no-recovery'

/** For a workload that is stuck. Resolves with false if it lacks nothing. */
export async function reportMissing(progress: Progress, workload: KubeObject, rule: Rule, waiting?: string): Promise<boolean> {
  const [lack] = lacksOf(progress, workload)
  if (!lack) return false
  const { run } = progress
  const { why } = await diagnose(run, workload)
  const what = isBatch(workload) ? 'never completes' : rule === 'never-ready' ? 'never becomes ready' : 'cannot start a new pod'
  const message = `${describeObject(workload)} ${what}, because it needs ${lack.text}.${waiting ? ` ${waiting}.` : ''}`
  run.ledger.add({ rule, object: workload, field: lack.field, message, remedy: lack.remedy, why })
  return true
}

/** A pod that started before the object was deleted keeps running, so one is replaced to show the consequence. */
export async function checkNeeds(progress: Progress, sinceMs: number): Promise<void> {
  const { run } = progress
  const lacking = run.workloads().filter((one) => lacksOf(progress, one).length > 0)
  if (lacking.length > 0) await run.settle()
  for (const workload of lacking) {
    const name = describeObject(workload)
    const pod = run.shortfallOf(workload) || isBatch(workload) || isKind(workload, 'Pod') ? undefined : run.pods.present(name).at(-1)
    if (pod) {
      run.ledger.observe(`A pod of ${name} is replaced, as after an eviction`, workload)
      await run.installer.delete(pod.pod)
      await run.settle()
    }
    if (!run.shortfallOf(workload)) continue
    const isFromBefore = (pod?.states[0]?.atMs ?? sinceMs) < sinceMs
    await reportMissing(progress, workload, isFromBefore ? 'no-recovery' : progress.ruleOf(workload))
    run.broken.add(name)
  }
}
