/** Assigns a template's replicas to members. */
import { formatTime } from '../api/meta/time.js'
import type { EvictionTask, MemberCluster, Placement, Schedule, TargetCluster } from './resources.js'
import { byName, matchesCluster } from './selection.js'

/** The longest that moved replicas wait for their replacements to become healthy. */
const evictionTimeoutMs = 600_000

/** Webster's method, under which adding a replica never takes one away from a member. Ties go to the earlier entry. */
export function divide(replicas: number, weights: readonly number[]): number[] {
  const total = weights.reduce((sum, weight) => sum + weight, 0)
  // A lower bound of each share, so that the loop runs at most twice per member.
  const shares = weights.map((weight) => ({ weight, count: Math.floor((Math.max(0, replicas - weights.length) * weight) / total) }))
  for (let left = replicas - shares.reduce((sum, { count }) => sum + count, 0); left > 0 && total > 0; left--)
    shares.reduce((best, one) => (one.weight * (2 * best.count + 1) > best.weight * (2 * one.count + 1) ? one : best)).count++
  return shares.map(({ count }) => count)
}

export function assign(
  ready: readonly MemberCluster[],
  { clusterAffinity, replicaScheduling }: Placement,
  replicas: number | undefined,
): TargetCluster[] {
  const candidates = ready.filter((cluster) => matchesCluster(cluster, clusterAffinity)).sort(byName)
  if (replicas === undefined || replicaScheduling?.replicaSchedulingType !== 'Divided')
    return candidates.map(({ metadata: { name } }) => ({ name, replicas }))
  const rules = replicaScheduling.weightPreference?.staticWeightList ?? []
  const listed = candidates.map((cluster) =>
    Math.max(0, ...rules.filter(({ targetCluster }) => matchesCluster(cluster, targetCluster)).map(({ weight }) => weight)),
  )
  const weights = listed.some((weight) => weight > 0) ? listed : listed.map(() => 1)
  const shares = divide(replicas, weights)
  return candidates.flatMap(({ metadata: { name } }, i) => (weights[i] ? { name, replicas: shares[i] } : []))
}

/** What the members run: their assignment, or more while replicas are moving away. */
export function effectiveTargets({ clusters, gracefulEvictionTasks }: Schedule): TargetCluster[] {
  const held = gracefulEvictionTasks.map(({ fromCluster: name, replicas }) => ({ name, replicas }))
  return [...clusters.filter(({ name }) => !held.some((one) => one.name === name)), ...held]
}

/** The replicas that ready members lose by a move. A change of the template's own count takes effect at once. */
export function evictionTasks(
  before: Schedule | undefined,
  next: Omit<Schedule, 'gracefulEvictionTasks'>,
  ready: readonly MemberCluster[],
  now: number,
): EvictionTask[] {
  if (!before || before.replicas !== next.replicas) return []
  return effectiveTargets(before).flatMap(({ name, replicas }) => {
    const target = next.clusters.find((one) => one.name === name)
    const loses = !target || (target.replicas ?? 0) < (replicas ?? 0)
    const { creationTimestamp = formatTime(now) } = before.gracefulEvictionTasks.find(({ fromCluster }) => fromCluster === name) ?? {}
    const waits = loses && ready.some(({ metadata }) => metadata.name === name) && now < Date.parse(creationTimestamp) + evictionTimeoutMs
    return waits ? { fromCluster: name, replicas, creationTimestamp } : []
  })
}
