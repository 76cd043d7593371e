/** The ids of findings. Users keep them in files of accepted findings, so the same problem must keep its id. */

import { digestOf } from '../../base/digest.js'
import { canonicalJson } from '../../kubernetes/api/meta/equality.js'
import { valueAt } from './objects.js'
import type { FieldPath, ManifestObject, ManifestRule } from './types.js'

interface Subject {
  readonly rule: ManifestRule
  readonly object: ManifestObject
  /** From causeDigest(). */
  readonly cause?: string | undefined
}

/** The rules that one object can break in several ways. Their ids end in a digest of the cause. */
const rulesWithCauses: readonly ManifestRule[] = [
  'sync-failed',
  'helm-failed',
  'refused',
  'upgrade-refused',
  'duplicate-key',
  'never-ready',
  'broken-link',
  'webhook-lockout',
  'pod-churn',
  'no-recovery',
  'rollout-stuck',
  'shared-claim',
  'drain-blocked',
  'selects-nothing',
  'preemption',
  'budget-broken',
  'autoscaler-conflict',
  'scale-stuck',
  'rollout-skew',
  'scale-skew',
  'install-skew',
]

/** `cause` is plain data that tells the problem from the object's other problems under this rule. */
export const causeDigest = (rule: ManifestRule, cause: unknown): string | undefined =>
  rulesWithCauses.includes(rule) ? digestOf(cause).slice(0, 8) : undefined

/** Returns `RULE/NAMESPACE/KIND/NAME`, which up to 0.5.0 was the whole id. A cluster-scoped object has `-` for its namespace. */
export const ruleAndObjectId = ({ rule, object }: Subject): string =>
  [rule, object.namespace || '-', object.kind.toLowerCase(), object.name].join('/')

/** Returns an id such as `rollout-stuck/default/deployment/web/5f0c2a91`. */
export const findingId = (subject: Subject): string => [ruleAndObjectId(subject), ...(subject.cause ? [subject.cause] : [])].join('/')

/** An id can have the name of an application and a colon before it. */
export const isFindingId = (text: string): boolean => /(^|:)[a-z-]+\/[^/]+\/[^/]+\/./.test(text)

/** The fields that identify an item of a list, such as a container, a route or a port. The first one that an item has is used. */
const itemKeys = ['name', 'host', 'path', 'matches', 'hosts', 'topologyKey', 'key', 'port', 'containerPort']

/** Names a field without the positions of list items, so that the name stays when other items are added, removed or moved. */
export function stablePath(object: unknown, field: FieldPath): string[] {
  return field.map((step, i) => {
    if (typeof step === 'string') return step
    const item = valueAt(object, ...field.slice(0, i + 1))
    return canonicalJson(itemKeys.map((key) => valueAt(item, key)).find((value) => value !== undefined))
  })
}

/** The cause of a failure that has only a message from Helm or the API server. Numbers, temporary paths and the order of words can vary. */
export const wordsOf = (message: string): string[] => [...new Set(message.replace(/(?<![\w.])\/\S+/g, '').match(/[A-Za-z]+/g))].sort()
