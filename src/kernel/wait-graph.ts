/**
 * The wait-for graph, used to detect deadlocks. Each long-outstanding call is an edge from caller to callee, and a cycle is a likely
 * deadlock. Actors report their own long calls (wait-report.ts), so the graph costs nothing while responses are quick.
 *
 * An actor handles several messages concurrently, so a cycle alone proves nothing. It is reported only after each of its calls has been
 * reported again since the cycle was found. Even then the calls may be unrelated, which is why breaking cycles is optional.
 */
import type { Address } from './address.js'

/** An outstanding call, as its caller reports it. `id` is unique within the caller. */
export interface ReportedWait {
  readonly id: string
  readonly callee: string
  readonly method: string
  readonly ageMs: number
}

/** An edge of the graph. */
export interface Wait {
  /** The actor that waits. */
  readonly caller: string
  /** The actor that has not responded. */
  readonly callee: string
  /** The method that was called. */
  readonly method: string
  /** Identifies the call. */
  readonly id: string
  /** Milliseconds it has been outstanding. */
  readonly ageMs: number
}

export interface WaitGraph {
  /** Replaces an actor's outgoing edges. */
  report(caller: Address, waits: readonly ReportedWait[]): void
  /** Removes the outgoing edges of an incarnation that exited. */
  forget(caller: Address): void
  waits(): readonly Wait[]
  /** Returns the reported cycles that still exist. */
  cycles(): readonly (readonly Wait[])[]
}

interface Edge extends Omit<Wait, 'ageMs'> {
  /** On the graph's own clock. */
  readonly since: number
  /** The sequence number of the last report that included this edge. A report after its cycle was found confirms the edge. */
  readonly reportedAt: number
}

interface Cycle {
  readonly edges: readonly Edge[]
  readonly foundAt: number
  isReported: boolean
}

export function createWaitGraph(
  monotonic: () => number,
  listener: {
    /** Reports a confirmed cycle. Its edges are in order, starting from the alphabetically first actor. */
    found(cycle: readonly Wait[]): void
    /** Reports that a confirmed cycle has dissolved. */
    gone(cycle: readonly Wait[]): void
  },
): WaitGraph {
  const edges = new Map<string, { readonly incarnation: number; readonly callees: ReadonlySet<string>; readonly waits: readonly Edge[] }>()
  const known = new Map<string, Cycle>()
  let reports = 0
  const toWait = ({ caller, callee, method, id, since }: Edge): Wait => ({ caller, callee, method, id, ageMs: monotonic() - since })

  function waitsForItself(name: string): boolean {
    const reached = new Set([name])
    for (const caller of reached)
      for (const callee of edges.get(caller)?.callees ?? []) {
        if (callee === name) return true
        reached.add(callee)
      }
    return false
  }

  /** Searches only if `changed` is or was on a cycle: a thousand kubelets may be waiting for a slow API server. */
  function updateCycles(changed: string): void {
    const wasOnCycle = [...known.values()].some((cycle) => cycle.edges.some(({ caller }) => caller === changed))
    if (!wasOnCycle && !waitsForItself(changed)) return
    const found = findCycles((name) => edges.get(name)?.waits ?? [], [...edges.keys()].sort())
    const keys = new Set(found.map(keyOf))
    for (const [key, cycle] of known)
      if (!keys.has(key)) {
        known.delete(key)
        if (cycle.isReported) listener.gone(cycle.edges.map(toWait))
      }
    for (const cycle of found) {
      const key = keyOf(cycle)
      const before = known.get(key)
      const now: Cycle = { edges: cycle, foundAt: before?.foundAt ?? reports, isReported: before?.isReported ?? false }
      known.set(key, now)
      if (now.isReported || cycle.some((edge) => edge.reportedAt <= now.foundAt)) continue
      now.isReported = true
      listener.found(cycle.map(toWait))
    }
  }

  return {
    report({ name, incarnation }, waits) {
      if ((edges.get(name)?.incarnation ?? 0) > incarnation) return
      reports++
      if (waits.length === 0) edges.delete(name)
      else
        edges.set(name, {
          incarnation,
          callees: new Set(waits.map(({ callee }) => callee)),
          waits: waits.map(({ ageMs, ...wait }) => ({ ...wait, caller: name, since: monotonic() - ageMs, reportedAt: reports })),
        })
      updateCycles(name)
    },
    forget({ name, incarnation }) {
      if (edges.get(name)?.incarnation !== incarnation) return
      edges.delete(name)
      updateCycles(name)
    },
    waits: () => [...edges.values()].flatMap(({ waits }) => waits.map(toWait)),
    cycles: () => [...known.values()].filter(({ isReported }) => isReported).map((cycle) => cycle.edges.map(toWait)),
  }
}

function keyOf(cycle: readonly Edge[]): string {
  return cycle.map(({ caller, id }) => `${caller}/${id}`).join(' ')
}

/** Bounds on the search. A large, dense graph has more cycles than a report can use. */
const cyclesMax = 16
const stepsMax = 10_000

/** Finds each elementary cycle once, starting from its smallest name. Only the oldest call between two actors is considered. */
function findCycles(waitsOf: (name: string) => readonly Edge[], names: readonly string[]): (readonly Edge[])[] {
  const found: Edge[][] = []
  let steps = 0
  const walk = (first: string, path: readonly Edge[], name: string): void => {
    for (const edge of oldestByCallee(waitsOf(name))) {
      if (steps++ > stepsMax || found.length >= cyclesMax) return
      if (edge.callee === first) found.push([...path, edge])
      else if (edge.callee > first && path.every(({ caller }) => caller !== edge.callee)) walk(first, [...path, edge], edge.callee)
    }
  }
  for (const first of names) walk(first, [], first)
  return found
}

function oldestByCallee(waits: readonly Edge[]): Edge[] {
  const oldest = new Map<string, Edge>()
  for (const wait of waits) if (wait.since < (oldest.get(wait.callee)?.since ?? Number.POSITIVE_INFINITY)) oldest.set(wait.callee, wait)
  return [...oldest.values()]
}
