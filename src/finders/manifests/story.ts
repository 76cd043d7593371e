/** Writes the story of a finding: the events that led to it, such as "A drain of node-1 starts" and "Pod web-0 is evicted from node-1". */
import { nodeOf, type TrackedPod } from './pod-tracker.js'
import type { PodState, StoryLine } from './types.js'

/** Something that the rehearsal or an autoscaler did. */
export interface Action extends StoryLine {
  /** The workload that it concerns. Absent if it concerns all, as a drain does. */
  readonly workload?: string | undefined
  /** It is a consequence, so no story starts with it. */
  readonly isEffect?: true
}

/** How many lines a long story keeps at each end. */
const shown = { first: 3, last: 6 }
/** A shorter wait is not worth a line, because every pod is pending and starting for a moment. */
const noticeableMs = 3_000

/** The phrase for each reason of a pod's DisruptionTarget condition. */
const endings: Readonly<Record<string, string>> = {
  EvictionByEvictionAPI: 'is evicted from',
  PreemptionByScheduler: 'is preempted on',
  DeletionByTaintManager: 'is evicted by a taint of',
}

/** Merges the actions with the pods' changes of state between two times. */
export function storyOf(actions: readonly Action[], pods: readonly TrackedPod[], fromMs: number, toMs: number): StoryLine[] {
  const podLines = pods.flatMap(linesOf).filter(({ atMs }) => atMs >= fromMs && atMs <= toMs)
  const lines = [...actions.map(({ atMs, text }) => ({ atMs, text })), ...podLines].sort((a, b) => a.atMs - b.atMs)
  const omitted = lines.length - shown.first - shown.last
  if (omitted > 1) lines.splice(shown.first, omitted, { atMs: lines[shown.first]?.atMs ?? 0, text: `(${omitted} more changes)` })
  return lines
}

function linesOf(tracked: TrackedPod): StoryLine[] {
  return tracked.states.flatMap(({ atMs, state }, i, states) => {
    const sincePreviousMs = atMs - (states[i - 1]?.atMs ?? atMs)
    const untilNextMs = (states[i + 1]?.atMs ?? Number.POSITIVE_INFINITY) - atMs
    const text = describe(tracked, state, untilNextMs > noticeableMs, sincePreviousMs > noticeableMs)
    return text ? { atMs, text: `Pod ${tracked.pod.metadata.name} ${text}` } : []
  })
}

/** Describes a pod's change to `state`, if that is worth a line. `lasted`: it stayed long in this state. `isLate`: in the one before. */
function describe(tracked: TrackedPod, state: PodState, lasted: boolean, isLate: boolean): string | undefined {
  const node = nodeOf(tracked)
  const reason = tracked.pod.status?.reason
  switch (state) {
    case 'pending':
      return lasted ? 'fits on no node' : undefined
    case 'starting':
      return lasted ? `starts on ${node}, and is not ready yet` : `starts on ${node}`
    case 'ready':
      return isLate ? 'becomes ready' : undefined
    case 'terminating':
      return node && `${endings[tracked.disruption ?? ''] ?? 'is deleted from'} ${node}`
    case 'down':
      return `goes down with ${node}`
    case 'finished':
      return reason && `fails on ${node} with the reason ${reason}`
    case 'gone':
      return undefined
  }
}
