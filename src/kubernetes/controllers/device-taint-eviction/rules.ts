/** Watches DeviceTaintRules and maintains their status. Used only with the DRADeviceTaintRules feature gate. */

import { isRuleFor } from '../../api/devices/taint-rules.js'
import { findCondition } from '../../api/meta/conditions.js'
import { semanticallyEqual } from '../../api/meta/equality.js'
import { apiVersionOf } from '../../api/meta/object.js'
import { inRelease } from '../../api/meta/promoted.js'
import { formatTime, parseTime } from '../../api/meta/time.js'
import type { Pod } from '../../api/types/core-v1.js'
import type { ResourceClaim, ResourceSlice } from '../../api/types/resource-v1.js'
import type { DeviceTaintRule } from '../../api/types/resource-v1alpha3.js'
import type { Informer } from '../../client/informer.js'
import { deviceTaintRules } from '../../client/resources.js'
import type { ControllerKit, ReconcileResult } from '../framework/controller.js'
import { currentDevices, deviceEviction, type Eviction, type Observed } from './reconcile.js'
import { conditionOf, type EvictionCounts, evictionInProgress } from './rule-status.js'

/** Marks a rule's key in the work queue. Pod keys contain no colon. */
const prefix = 'rule:'
/** The minimum interval between status updates for one generation of a rule. */
const statusPeriodMs = 10_000

export interface TaintRules {
  /** Returns the rules with the effect NoExecute. */
  evicting(): readonly DeviceTaintRule[]
  /** Records a pending or completed eviction, and schedules a status update for its rules. */
  recordEviction(eviction: Eviction, isDone: boolean): void
  /** Updates the status of the rule with this key. Returns undefined for a pod's key. */
  reconcile(key: string, client: ControllerKit['client']): Promise<ReconcileResult | undefined> | undefined
}

export interface RulesOptions {
  readonly name: string
  readonly pods: Informer<Pod>
  readonly claims: Informer<ResourceClaim>
  readonly slices: Informer<ResourceSlice>
  readonly observed: Omit<Observed, 'rules'>
  /** Called when a rule changes, which can affect any pod that uses devices. */
  readonly changed: () => void
}

export function watchTaintRules(kit: ControllerKit, { name, pods, claims, slices, observed, changed }: RulesOptions): TaintRules {
  const resource = inRelease(deviceTaintRules, kit.settings)
  const rules = kit.watch(resource)
  /** The number of evicted pods, by rule UID. */
  const evicted = new Map<string, number>()
  const evicting = () => rules.cache.list().filter(({ spec }) => spec.taint.effect === 'NoExecute')
  const keyOfRule = ({ metadata }: DeviceTaintRule): string => `${prefix}${metadata.name}`
  const uidOf = ({ metadata }: DeviceTaintRule): string => metadata.uid ?? ''
  const ruleChanged = (rule: DeviceTaintRule): void => {
    kit.queue.add(keyOfRule(rule))
    changed()
  }
  rules.addHandler({
    add: ruleChanged,
    update: (old, rule) => void (semanticallyEqual(old.spec, rule.spec) || ruleChanged(rule)),
    delete(rule) {
      evicted.delete(uidOf(rule))
      kit.writes.forget(keyOfRule(rule))
      changed()
    },
  })

  function publishedFor(rule: DeviceTaintRule): number {
    const pools = new Map(slices.cache.list().map(({ spec: { driver, pool } }) => [`${driver}/${pool.name}`, { driver, pool: pool.name }]))
    return [...pools.values()].flatMap((pool) =>
      currentDevices(observed.slices(pool.driver, pool.pool)).filter(({ name: device }) => isRuleFor(rule, { ...pool, device })),
    ).length
  }

  function countEvictions(rule: DeviceTaintRule): EvictionCounts {
    // The effect None is a dry run: count the pods that NoExecute would evict.
    const effective =
      rule.spec.taint.effect === 'None' ? { ...rule, spec: { ...rule.spec, taint: { ...rule.spec.taint, effect: 'NoExecute' } } } : rule
    const pending = pods.cache
      .list()
      .filter((pod) => !pod.metadata.deletionTimestamp && deviceEviction(pod, { ...observed, rules: () => [effective] })?.rules.length)
    return {
      pods: pending.length,
      namespaces: new Set(pending.map(({ metadata }) => metadata.namespace)).size,
      selected: () => ({ published: publishedFor(rule), allocated: allocatedFor(rule, claims.cache.list()) }),
      evicted: evicted.get(uidOf(rule)) ?? 0,
    }
  }

  async function update(
    client: ControllerKit['client'],
    key: string,
    rule: DeviceTaintRule | undefined,
  ): Promise<ReconcileResult | undefined> {
    if (!rule) return undefined
    const { generation, uid } = rule.metadata
    const before = findCondition(rule.status?.conditions, evictionInProgress)
    const waitMs = (parseTime(before?.lastTransitionTime) ?? 0) + statusPeriodMs - kit.now()
    if (before?.observedGeneration === generation && waitMs > 0) return { requeueAfterMs: waitMs }
    const condition = conditionOf(rule, countEvictions(rule))
    if (before && semanticallyEqual({ ...condition, lastTransitionTime: before.lastTransitionTime }, before)) return undefined
    const applied = {
      apiVersion: apiVersionOf(resource),
      kind: 'DeviceTaintRule',
      metadata: { name: rule.metadata.name, uid },
      status: { conditions: [{ ...condition, lastTransitionTime: formatTime(kit.now()) }] },
    }
    // The apply configuration has no spec, so the spec is unchanged.
    const options = { subresource: 'status', fieldManager: name, force: true }
    kit.writes.wrote(key, rules, await client.apply(resource, applied as unknown as DeviceTaintRule, options))
    return undefined
  }

  return {
    evicting,
    recordEviction(eviction, isDone) {
      for (const rule of eviction.rules) {
        if (isDone) evicted.set(uidOf(rule), (evicted.get(uidOf(rule)) ?? 0) + 1)
        kit.queue.addAfter(keyOfRule(rule), statusPeriodMs)
      }
    },
    reconcile: (key, client) => (key.startsWith(prefix) ? update(client, key, rules.cache.get(key.slice(prefix.length))) : undefined),
  }
}

const allocatedFor = (rule: DeviceTaintRule, claims: readonly ResourceClaim[]): number =>
  claims.flatMap(({ status }) => status?.allocation?.devices?.results ?? []).filter((result) => isRuleFor(rule, result)).length
