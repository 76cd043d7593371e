/** The evictions that PodDisruptionBudgets refuse. A refusal writes nothing, so a cordon is taken as the sign of a drain. */

import { findCondition } from '../../api/meta/conditions.js'
import { matchesLabels } from '../../api/meta/labels.js'
import { isPodTerminal } from '../../api/pods/phase.js'
import { belongsToNode, canEvictUnhealthy, ignoresBudgets } from '../../api/scheduling/eviction.js'
import { queryOf } from '../../api/scheduling/pod-info.js'
import type { Node, Pod } from '../../api/types/core-v1.js'
import type { PodDisruptionBudget } from '../../api/types/policy-v1.js'
import { workOf } from '../work.js'
import {
  controllersOf,
  core,
  type Finding,
  followAll,
  type Inquiry,
  isReady,
  listed,
  named,
  nodeNamed,
  type Rule,
  selectedPods,
  unobserved,
  withDetail,
} from './inquiry.js'

const budgetType = { group: 'policy', kind: 'PodDisruptionBudget' }
const budgetWork = workOf('disruption-controller', 'Pod')

export const drainRule: Rule<Node> = async (inquiry, node, object) => {
  if (!node.spec?.unschedulable) return []
  const blockers: Finding[] = []
  for (const pod of (await inquiry.list<Pod>(core('Pod'), '')) ?? [])
    if (pod.spec?.nodeName === object.name && !belongsToNode(pod))
      blockers.push(...(await (pod.metadata.deletionTimestamp ? inquiry.follow(core('Pod'), pod) : refusedEviction(inquiry, pod))))
  const message = 'is cordoned, and a drain has to wait for its pods'
  return blockers.length > 0 ? [{ object, reason: 'DrainBlocked', message, setIn: 'spec.unschedulable', blockers }] : []
}

export const evictionRule: Rule<Pod> = async (inquiry, pod) =>
  needsBudget(pod) && (await isOnCordonedNode(inquiry, pod)) ? refusedEviction(inquiry, pod) : []

export const budgetRule: Rule<PodDisruptionBudget> = async (inquiry, budget, object) => {
  const pods = (await selectedPods(inquiry, object.namespace, budget.spec?.selector)).filter(needsBudget)
  const shared = new Map<string, Pod[]>()
  for (const pod of pods)
    for (const { metadata } of await budgetsOf(inquiry, pod))
      if (metadata.name !== object.name) shared.set(metadata.name, [...(shared.get(metadata.name) ?? []), pod])
  const found: Finding[] = []
  for (const [other, both] of shared) {
    const message = `overlaps with PodDisruptionBudget ${other}, and a pod with two budgets cannot be evicted: ${listed(both.map(({ metadata }) => metadata.name))}`
    found.push(await withDrains(inquiry, { object, reason: 'BudgetOverlap', message, stuck: true }, both))
  }
  if (pods.length === 0 && !budget.status?.expectedPods && budget.status?.observedGeneration) return found
  const kept = pods.filter((pod) => !canEvictUnhealthy(budget, pod))
  for (const finding of await exhaustion(inquiry, budget)) found.push(await withDrains(inquiry, finding, kept))
  return found
}

/** A budget is not stuck by itself unless it holds up a drain. */
async function withDrains(inquiry: Inquiry, finding: Finding, pods: readonly Pod[]): Promise<Finding> {
  const held: string[] = []
  for (const pod of pods) if (await isOnCordonedNode(inquiry, pod)) held.push(`${pod.metadata.name} on the cordoned ${pod.spec?.nodeName}`)
  return held.length > 0 ? { ...finding, message: `${finding.message}. It keeps ${listed(held)}` } : { ...finding, stuck: false }
}

const needsBudget = (pod: Pod): boolean => !ignoresBudgets(pod) && !belongsToNode(pod)

async function isOnCordonedNode(inquiry: Inquiry, { spec }: Pod): Promise<boolean> {
  const node = spec?.nodeName && (await inquiry.get<Node>(nodeNamed(spec.nodeName)))
  return typeof node === 'object' && node.spec?.unschedulable === true
}

async function budgetsOf(inquiry: Inquiry, { metadata }: Pod): Promise<PodDisruptionBudget[]> {
  const budgets = (await inquiry.list<PodDisruptionBudget>(budgetType, metadata.namespace ?? '')) ?? []
  return budgets.filter(({ spec }) => matchesLabels(queryOf(spec?.selector), metadata.labels))
}

async function refusedEviction(inquiry: Inquiry, pod: Pod): Promise<Finding[]> {
  const budgets = ignoresBudgets(pod) ? [] : await budgetsOf(inquiry, pod)
  const object = named(core('Pod'), pod)
  const refusal = `cannot be evicted from ${pod.spec?.nodeName}`
  if (budgets.length > 1) {
    const message = `${refusal}, because more than one PodDisruptionBudget selects it: ${listed(budgets.map(({ metadata }) => metadata.name))}`
    return [{ object, reason: 'BudgetOverlap', message, stuck: true }]
  }
  const [budget] = budgets
  const blockers = budget && !canEvictUnhealthy(budget, pod) ? await exhaustion(inquiry, budget) : []
  const message = isReady(pod) ? refusal : `${refusal} although it is not ready, because unhealthyPodEvictionPolicy is not AlwaysAllow`
  return blockers.length > 0 ? [{ object, reason: 'EvictionRefused', message, blockers }] : []
}

async function exhaustion(inquiry: Inquiry, budget: PodDisruptionBudget): Promise<Finding[]> {
  const { metadata, spec, status } = budget
  const { observedGeneration = 0, disruptionsAllowed = 0, desiredHealthy = 0, currentHealthy = 0, expectedPods = 0 } = status ?? {}
  const object = named(budgetType, budget)
  const finding = { object, reason: 'NoDisruptionsAllowed' }
  const allowed = findCondition(status?.conditions, 'DisruptionAllowed')
  if (allowed?.reason === 'SyncFailed') return [{ ...finding, message: withDetail('allows no disruption', allowed.message), stuck: true }]
  if (observedGeneration < (metadata.generation ?? 0)) return [await unobserved(inquiry, object, budgetWork)]
  if (disruptionsAllowed > 0) return []
  const pods = (await selectedPods(inquiry, object.namespace, spec?.selector)).filter((pod) => !isPodTerminal(pod))
  const healthy = pods.filter((pod) => isReady(pod) && !pod.metadata.deletionTimestamp).length
  if (healthy > currentHealthy && expectedPods > 0)
    return [
      {
        object,
        reason: 'NotObserved',
        message: `allows no disruption: it has counted ${currentHealthy} of its ${healthy} healthy pods`,
        awaits: budgetWork,
      },
    ]
  const blockers = await followAll(
    inquiry,
    core('Pod'),
    pods.filter((pod) => !isReady(pod) || pod.metadata.deletionTimestamp),
  )
  if (blockers.length === 0)
    for (const [name, owner] of await controllersOf(inquiry, pods)) blockers.push(...(await inquiry.follow(name, owner)))
  const field = spec?.maxUnavailable === undefined ? 'minAvailable' : 'maxUnavailable'
  const need =
    expectedPods === 0
      ? 'finds no controller that says how many pods to expect'
      : `needs ${desiredHealthy} of ${expectedPods} pods healthy, and has ${currentHealthy}`
  const message = `allows no disruption: with ${field} ${spec?.[field] ?? 'unset'} it ${need}`
  return [{ ...finding, message, stuck: desiredHealthy >= expectedPods && blockers.length === 0, setIn: `spec.${field}`, blockers }]
}
