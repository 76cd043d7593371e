/** Tells what happened to some workloads in a period of a rehearsal. */
import { nodeOf, type TrackedPod } from './pod-tracker.js'
import type { PodState, StoryLine } from './types.js'

/** Something that the rehearsal or an autoscaler did. */
export interface Action extends StoryLine {
  /** Absent if it concerns all. */
  readonly workload?: string | undefined
  /** It is a consequence, so no story starts with it. */
  readonly isEffect?: true
}

const shown = { first: 3, last: 6 }
/** Every pod is pending for a moment. */
const noticeableMs = 3_000

const endings: Readonly<Record<string, string>> = {
  EvictionByEvictionAPI: 'is evicted from',
  PreemptionByScheduler: 'is preempted on',
  DeletionByTaintManager: 'is evicted by a taint of',
}

export function storyOf(actions: readonly Action[], pods: readonly TrackedPod[], fromMs: number, toMs: number): StoryLine[] {
  const ofPods = pods.flatMap((tracked) =>
    tracked.states.flatMap(({ atMs, state }, i, states) => {
      if (atMs < fromMs || atMs > toMs) return []
      const lastedMs = (states[i + 1]?.atMs ?? Number.POSITIVE_INFINITY) - atMs
      const text = describe(tracked, state, lastedMs > noticeableMs, atMs - (states[i - 1]?.atMs ?? atMs) > noticeableMs)
      return text ? { atMs, text: `Pod ${tracked.pod.metadata.name} ${text}` } : []
    }),
  )
  const lines = [...actions.map(({ atMs, text }) => ({ atMs, text })), ...ofPods].sort((a, b) => a.atMs - b.atMs)
  const omitted = lines.length - shown.first - shown.last
  if (omitted > 1) lines.splice(shown.first, omitted, { atMs: lines[shown.first]?.atMs ?? 0, text: `(${omitted} more changes)` })
  return lines
}

function describe(tracked: TrackedPod, state: PodState, lasted: boolean, isLate: boolean): string | undefined {
  const [node, reason] = [nodeOf(tracked), tracked.pod.status?.reason]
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
