/**
 * Selects the part of a run that one chart shows: a window of time, and the nodes that matter most in it. A finding's story is the list of
 * events that led to the finding.
 */
import { count } from '../../../faults/verdicts/report/parts.js'
import type { ManifestFinding, NodeState, PodState, PodTimeline } from '../types.js'

/** The time that a pod or node spent in one state. */
interface Period<State = PodState> {
  readonly state: State
  readonly fromMs: number
  /** Infinite for the last state. */
  readonly toMs: number
}

/** The states that one pod went through on a node, or while it had no node. */
export interface Stay {
  readonly name: string
  readonly workload: string
  readonly periods: readonly Period[]
}

export interface NodeRow {
  readonly name: string
  readonly zone: string
  /** The periods in which the node was cordoned or stopped. */
  readonly outages: readonly Period<NodeState>[]
  readonly stays: readonly Stay[]
}

export interface Excerpt {
  readonly fromMs: number
  readonly toMs: number
  readonly phases: PodTimeline['phases']
  /** Sorted by zone and name. */
  readonly nodes: readonly NodeRow[]
  readonly unscheduled: readonly Stay[]
  /** What the chart leaves out, for its caption, such as 'the start of the run'. */
  readonly omitted: readonly string[]
}

/** What the chart of a finding is about. */
export type Focus = Pick<ManifestFinding, 'workloads' | 'story'>

type TimeWindow = Omit<Excerpt, 'nodes' | 'unscheduled'>

const nodesShown = { overview: 60, finding: 12 }
/** At most this many cordoned or stopped nodes without pods are shown ahead of healthy nodes with pods. */
const emptyNodesPreferred = 2
/** A finding's chart starts this many state changes of pods and nodes before the first event of the story. */
const changesBeforeStory = 60

/** Selects the pods and the time of one finding or, without a focus, the whole run. */
export function excerptOf(run: PodTimeline, focus?: Focus): Excerpt {
  const workloads = new Set(focus?.workloads)
  const pods = run.pods.filter(({ workload }) => !focus || workloads.has(workload))
  const window = windowOf(run, pods, focus?.story ?? [])
  const { rows, unscheduled } = rowsOf(run, pods, window)
  const ranked = byRelevance(rows, window.toMs)
  const limit = focus ? nodesShown.finding : nodesShown.overview
  const shown = ranked.slice(0, limit)
  const hidden = ranked.slice(limit)
  const hiddenPods = hidden.reduce((sum, { stays }) => sum + stays.length, 0)
  const omitted = [...window.omitted]
  if (hidden.length > 0) omitted.push(`${count(hidden.length, 'node')} with ${hiddenPods || 'none'} of these pods`)
  return { ...window, nodes: shown.sort((a, b) => (sortKey(a) < sortKey(b) ? -1 : 1)), unscheduled, omitted }
}

/** Turns a list of state changes into the periods that overlap the window. Periods in the state `except` are left out. */
function periodsIn<State>(window: TimeWindow, states: readonly { atMs: number; state: State }[], except: State): Period<State>[] {
  return states
    .map(({ atMs, state }, i) => ({ state, fromMs: atMs, toMs: states[i + 1]?.atMs ?? Number.POSITIVE_INFINITY }))
    .filter(({ state, fromMs, toMs }) => state !== except && fromMs <= window.toMs && toMs > window.fromMs)
}

/** Puts each pod in the row of its node. The time before it had a node goes to `unscheduled`. */
function rowsOf(run: PodTimeline, pods: PodTimeline['pods'], window: TimeWindow): { rows: NodeRow[]; unscheduled: Stay[] } {
  const rows = new Map<string, NodeRow & { stays: Stay[] }>(
    run.nodes.map(({ name, zone, states }) => [name, { name, zone, outages: periodsIn(window, states, 'ready'), stays: [] }]),
  )
  const unscheduled: Stay[] = []
  for (const { name, workload, node, states } of pods) {
    const periods = periodsIn(window, states, 'gone')
    const isBound = ({ state }: Period): boolean => node !== '' && state !== 'pending'
    if (!periods.every(isBound)) unscheduled.push({ name, workload, periods: periods.filter((one) => !isBound(one)) })
    if (!periods.some(isBound)) continue
    // spec.nodeName can name a node that does not exist.
    if (!rows.has(node)) rows.set(node, { name: node, zone: 'not in the cluster', outages: [], stays: [] })
    rows.get(node)?.stays.push({ name, workload, periods: periods.filter(isBound) })
  }
  return { rows: [...rows.values()], unscheduled }
}

/** A key that sorts by zone and then by name, with node-2 before node-10. */
const sortKey = ({ zone, name }: NodeRow): string => `${zone}\n${name}`.replace(/\d+/g, (digits) => digits.padStart(12, '0'))

/**
 * Chooses the time that a chart covers. Without a story, that is the whole run. Otherwise the window starts somewhat before the story, and
 * ends just before the first change after the story. That change may be the check itself removing an obstacle, such as a budget that blocks
 * a drain, which would look like a recovery.
 */
function windowOf({ phases, nodes }: PodTimeline, pods: PodTimeline['pods'], story: Focus['story']): TimeWindow {
  const changes = [...pods, ...nodes].flatMap(({ states }) => states.map(({ atMs }) => atMs)).sort((a, b) => a - b)
  const runStartMs = phases[0]?.fromMs ?? 0
  const runEndMs = Math.max(phases.at(-1)?.toMs ?? 0, changes.at(-1) ?? 0)
  const storyStartMs = story[0]?.atMs ?? 0
  const storyEndMs = story.at(-1)?.atMs ?? runEndMs

  const earlier = changes.filter((ms) => ms < storyStartMs)
  const fromMs = Math.max(runStartMs, earlier.at(-1 - changesBeforeStory) ?? 0)

  const phaseEndMs = phases.find((phase) => phase.toMs >= storyEndMs)?.toMs ?? runEndMs
  const nextChangeMs = changes.find((ms) => ms > storyEndMs) ?? Number.POSITIVE_INFINITY
  const unchangedUntilMs = Math.min(phaseEndMs, nextChangeMs - 1)
  // The window is never empty, and always includes the story's last line.
  const toMs = Math.max(fromMs + 1, storyEndMs, unchangedUntilMs)
  return {
    fromMs,
    toMs,
    phases: phases.filter((phase) => phase.fromMs < toMs && phase.toMs > fromMs),
    omitted: [...(fromMs > runStartMs ? ['the start of the run'] : []), ...(toMs < runEndMs ? ['the run after the story'] : [])],
  }
}

/**
 * Sorts the nodes by rank, and within a rank by how close to `momentMs` they changed. A node is unhealthy if it, or a pod on it, is not
 * ready at that moment.
 *
 *   0  unhealthy, with pods      2  unhealthy, without pods
 *   1  healthy, with pods        3  healthy, without pods
 */
function byRelevance(rows: readonly NodeRow[], momentMs: number): NodeRow[] {
  const scored = rows.map((row) => {
    const periods = [...row.outages, ...row.stays.flatMap((stay) => stay.periods)]
    const isUnhealthy = periods.some(
      ({ state, fromMs, toMs }) => state !== 'ready' && state !== 'finished' && fromMs <= momentMs && momentMs <= toMs,
    )
    const distanceMs = periods.reduce((least, { fromMs }) => Math.min(least, Math.abs(fromMs - momentMs)), Number.MAX_SAFE_INTEGER)
    return { row, isUnhealthy, rank: (row.stays.length > 0 ? 0 : 2) + (isUnhealthy ? 0 : 1), distanceMs }
  })
  // An empty node that is out of service can be why a pod waits, so a few get the top rank. The limit keeps the nodes of a lost zone from
  // displacing the nodes with pods.
  for (const one of scored.filter(({ row, isUnhealthy }) => isUnhealthy && row.stays.length === 0).slice(0, emptyNodesPreferred))
    one.rank = 0
  return scored.sort((a, b) => a.rank - b.rank || a.distanceMs - b.distanceMs).map(({ row }) => row)
}
