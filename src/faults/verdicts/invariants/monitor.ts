/**
 * Feeds a live or recorded stream of events to invariants. It maintains the current cluster state, and turns the checkers' findings into
 * deduplicated violations.
 */

import { ClusterState } from './cluster-state.js'
import { type Bounds, defaultBounds, type Finding, type Invariant } from './invariant.js'
import { kubernetesInvariants } from './kubernetes/catalog.js'
import type { ObjectEvent, Observed } from './observed.js'
import type { Violation } from './violation.js'

export interface MonitorOptions {
  /** Default: all built-in invariants. */
  readonly invariants?: readonly Invariant[]
  readonly bounds?: Partial<Bounds>
}

export interface Monitor {
  /** Processes one event and returns the new violations. Object events must arrive in resourceVersion order. */
  observe(event: Observed): readonly Violation[]
  /** Ends the stream and returns the violations of the final checks. */
  finish(): readonly Violation[]
  /** Returns the problems that the liveness invariants are still waiting on. */
  pending(): readonly Violation[]
  /** All violations so far. */
  readonly violations: readonly Violation[]
  readonly cluster: ClusterState
}

/** The most violations kept for one invariant. */
const violationsOfOneMax = 100

export function createMonitor({ invariants = kubernetesInvariants, bounds = {} }: MonitorOptions = {}): Monitor {
  const limits = { ...defaultBounds, ...bounds }
  const cluster = new ClusterState()
  const checkers = invariants.map(({ name, begin }) => ({ name, checker: begin(limits), reported: new Set<string>() }))
  const violations: Violation[] = []

  function report(one: (typeof checkers)[number], findings: readonly Finding[] | undefined, resourceVersion?: string): void {
    for (const { objects, message } of findings ?? []) {
      const about = objects.join(', ')
      if (one.reported.has(about) || one.reported.size >= violationsOfOneMax) continue
      one.reported.add(about)
      const at = resourceVersion === undefined ? {} : { resourceVersion }
      violations.push({ invariant: one.name, objects, message, ...at, timeMs: cluster.timeMs })
    }
  }

  return {
    cluster,
    violations,
    observe(event) {
      const before = violations.length
      const previous = cluster.apply(event)
      const change = isObjectEvent(event) ? { ...event, previous } : undefined
      for (const one of checkers) {
        if (change) report(one, one.checker.observe?.(change, cluster), change.object.metadata.resourceVersion)
        report(one, one.checker.tick?.(cluster))
      }
      return violations.slice(before)
    },
    pending: () => checkers.flatMap(({ name, checker }) => (checker.pending?.() ?? []).map((finding) => ({ invariant: name, ...finding }))),
    finish() {
      const before = violations.length
      for (const one of checkers) report(one, one.checker.finish?.(cluster))
      return violations.slice(before)
    },
  }
}

function isObjectEvent(event: Observed): event is ObjectEvent {
  return event.type === 'ADDED' || event.type === 'MODIFIED' || event.type === 'DELETED'
}

/**
 * Merges events that were recorded per kind into one stream. Object events are sorted by resourceVersion, which is one sequence across all
 * kinds, and their times are made monotonic. Other events are placed by time.
 */
export function inOrder(events: readonly Observed[]): Observed[] {
  const changes = events.filter(isObjectEvent).sort((a, b) => versionOf(a) - versionOf(b))
  const others = events.filter((event) => !isObjectEvent(event)).sort((a, b) => a.timeMs - b.timeMs)
  const merged: Observed[] = []
  let time = Number.NEGATIVE_INFINITY
  let next = 0
  for (const change of changes) {
    time = Math.max(time, change.timeMs)
    for (let other = others[next]; other && other.timeMs <= time; other = others[++next]) merged.push(other)
    merged.push({ ...change, timeMs: time })
  }
  return [...merged, ...others.slice(next)]
}

function versionOf({ object }: ObjectEvent): number {
  return Number(object.metadata.resourceVersion ?? 0)
}
