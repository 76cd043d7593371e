/** Pure functions that compute the EvictionInProgress condition of a DeviceTaintRule. */
import type { Condition } from '../../api/types/meta-v1.js'
import type { DeviceTaintRule } from '../../api/types/resource-v1alpha3.js'

export const evictionInProgress = 'EvictionInProgress'

export interface EvictionCounts {
  /** The pods pending eviction, and the number of their namespaces. A rule with the effect None is counted as NoExecute. */
  readonly pods: number
  readonly namespaces: number
  /** Counts the published and the allocated devices that the rule selects. Called only for a rule with the effect None. */
  readonly selected: () => { readonly published: number; readonly allocated: number }
  /** The pods evicted since the controller started. */
  readonly evicted: number
}

/** Returns the desired condition, without lastTransitionTime. */
export function conditionOf({ metadata, spec }: DeviceTaintRule, counts: EvictionCounts): Omit<Condition, 'lastTransitionTime'> {
  const { reason, message } = describeEviction(spec.taint.effect, counts)
  const past = counts.evicted > 0 ? `${pluralize(counts.evicted, 'pod', 'pods')} evicted since starting the controller.` : ''
  return {
    type: evictionInProgress,
    status: reason === 'PodsPendingEviction' ? 'True' : 'False',
    reason,
    message: [message, past].filter((text) => text !== '').join(' '),
    observedGeneration: metadata.generation,
  }
}

function describeEviction(
  effect: string,
  { pods, namespaces, selected, evicted }: EvictionCounts,
): { readonly reason: string; readonly message: string } {
  const where = pluralize(namespaces, 'namespace', 'different namespaces')
  if (effect === 'NoExecute') {
    if (pods === 0) return { reason: evicted > 0 ? 'Completed' : 'NotStarted', message: '' }
    return { reason: 'PodsPendingEviction', message: `${pluralize(pods, 'pod needs', 'pods need')} to be evicted in ${where}.` }
  }
  if (effect !== 'None') return { reason: 'OtherEffect', message: 'Eviction only happens for the NoExecute effect.' }
  const { published, allocated } = selected()
  return {
    reason: 'NoEffect',
    message: [
      `${pluralize(published, 'published device', 'published devices')} selected.`,
      `${pluralize(allocated, 'allocated device', 'allocated devices')} selected.`,
      `${pluralize(pods, 'pod', 'pods')} would be evicted in ${where} if the effect was NoExecute.`,
      'This information will not be updated again. Recreate the DeviceTaintRule to trigger an update.',
    ].join(' '),
  }
}

const pluralize = (count: number, one: string, more: string): string => `${count} ${count === 1 ? one : more}`
