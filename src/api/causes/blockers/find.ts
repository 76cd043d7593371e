/** Finds what an object waits for, and what those objects wait for in turn, from the cluster's present state. */
import type { ApiObject } from '../../meta/object.js'
import type { Blocker, Explanation, ObjectName } from '../explanation.js'
import { historyKey } from '../history.js'
import { beginsDeletion, isCut } from '../writes.js'
import { autoscalerRule, scaledRule } from './autoscalers.js'
import { claimRule } from './claims.js'
import { budgetRule, drainRule, evictionRule } from './drains.js'
import { fightsOver } from './fights.js'
import { type ClusterView, type Finding, type Inquiry, named, type Rule } from './inquiry.js'
import { nodeRule, podRule } from './pods.js'
import { rejectionRule, replacementRule } from './replacements.js'
import { serviceRule } from './services.js'
import { skewRule } from './spread.js'
import { terminationRule } from './termination.js'
import { daemonSetRule, deploymentRule, jobRule, replicaSetRule, statefulSetRule } from './workloads.js'

type Rules = Readonly<Record<string, readonly Rule<never>[]>>

const rules: Rules = {
  '/Node': [nodeRule],
  '/PersistentVolumeClaim': [claimRule],
  '/Pod': [podRule],
  '/ReplicationController': [replacementRule, replicaSetRule],
  '/Service': [serviceRule],
  'apps/DaemonSet': [replacementRule, daemonSetRule],
  'apps/Deployment': [deploymentRule],
  'apps/ReplicaSet': [replacementRule, replicaSetRule],
  'apps/StatefulSet': [replacementRule, statefulSetRule],
  'batch/Job': [jobRule],
}

/** These apply only to the object in question, because what they find does not hold up an object that waits for it. */
const ownRules: Rules = {
  '/Node': [drainRule],
  '/Pod': [rejectionRule, evictionRule],
  '/ReplicationController': [scaledRule],
  'apps/Deployment': [scaledRule, skewRule],
  'apps/ReplicaSet': [scaledRule, skewRule],
  'apps/StatefulSet': [scaledRule, skewRule],
  'autoscaling/HorizontalPodAutoscaler': [autoscalerRule],
  'policy/PodDisruptionBudget': [budgetRule],
}

const examinedMax = 200
/** The blockers listed for the object in question, and below each blocker. */
const ownMax = 20
const shownMax = 5
const messageLengthMax = 1000

/** A question about a field is answered only with the fights over it. `skip` is told of a limit that was reached. */
export async function findBlockers(
  view: ClusterView,
  { object, field }: Pick<Explanation, 'object' | 'field'>,
  stored: ApiObject,
  skip: (why: string) => void,
): Promise<Blocker[]> {
  let examined = 0
  async function examine(name: ObjectName, target: ApiObject, path: readonly string[]): Promise<Finding[]> {
    const key = historyKey(name)
    if (path.includes(key)) return []
    if (++examined > examinedMax) {
      skip(`only ${examinedMax} objects were examined`)
      return []
    }
    const kind = `${name.group}/${name.kind}`
    const ofKind = [...(rules[kind] ?? []), ...(path.length === 0 ? (ownRules[kind] ?? []) : [])]
    const inquiry: Inquiry = { ...view, follow: (type, next) => examine(named(type, next), next, [...path, key]) }
    const found: Finding[] = []
    for (const rule of target.metadata.deletionTimestamp ? [terminationRule] : ofKind)
      found.push(...(await rule(inquiry, target as never, name)))
    return found
  }
  const writes = await view.writes(object)
  const fights = writes ? fightsOver(writes, stored.metadata.uid, view.nowMs, field) : []
  const waits = field === undefined ? await examine(object, stored, []) : []
  if (waits.length + fights.length > ownMax) skip(`only the first ${ownMax} blockers are listed`)
  return Promise.all([...waits, ...fights].slice(0, ownMax).map((finding) => toBlocker(view, finding)))
}

const isStuck = ({ stuck = false, blockers = [] }: Finding): boolean => stuck || blockers.some(isStuck)

async function toBlocker(view: ClusterView, finding: Finding): Promise<Blocker> {
  const { object, reason, message, blockers = [] } = finding
  const shown = [...blockers.filter(isStuck), ...blockers.filter((one) => !isStuck(one))].slice(0, shownMax)
  const by = await writerOf(view, finding)
  return {
    object,
    reason,
    message: message.length > messageLengthMax ? `${message.slice(0, messageLengthMax)}…` : message,
    stuck: isStuck(finding),
    ...(by && { by }),
    blockers: await Promise.all(shown.map((one) => toBlocker(view, one))),
    ...(blockers.length > shownMax && { more: blockers.length - shownMax }),
  }
}

async function writerOf(view: ClusterView, { object, setIn }: Finding): Promise<Blocker['by']> {
  const writes = setIn && (await view.writes(object))
  if (!setIn || !writes) return undefined
  const stored = await view.get(object)
  const last = writes.records.at(-1)
  const found =
    typeof stored === 'object'
      ? writes.lastChange(Number(stored.metadata.resourceVersion), [setIn])
      : writes.records.find((record) => record.uid === last?.uid && beginsDeletion(record))
  if (!found || isCut(found)) return undefined
  const { actor, user, outside, revision, timeMs } = found
  return { actor, user, outside, resourceVersion: String(revision), time: new Date(timeMs).toISOString() }
}
