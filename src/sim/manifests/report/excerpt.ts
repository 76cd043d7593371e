/** Selects the part of a run that one chart shows. */
import { count } from '../../../checks/report/parts.js'
import type { ManifestFinding, NodeState, PodState, PodTimeline } from '../types.js'

interface Period<State = PodState> {
  readonly state: State
  readonly fromMs: number
  /** Infinite for the last state. */
  readonly toMs: number
}

/** The time that one pod spent on a node, or without one. */
export interface Stay {
  readonly name: string
  readonly workload: string
  readonly periods: readonly Period[]
}

export interface NodeRow {
  readonly name: string
  readonly zone: string
  readonly outages: readonly Period<NodeState>[]
  readonly stays: readonly Stay[]
}

export interface Excerpt {
  readonly fromMs: number
  readonly toMs: number
  readonly phases: PodTimeline['phases']
  /** By zone and name. */
  readonly nodes: readonly NodeRow[]
  readonly unscheduled: readonly Stay[]
  /** Such as 'the start of the run'. */
  readonly omitted: readonly string[]
}

/** What the chart of a finding is about. */
export type Focus = Pick<ManifestFinding, 'workloads' | 'story'>

const nodesShown = { overview: 60, finding: 12 }
/** How much of the past a finding's chart shows, in changes of its pods and of nodes. */
const changesBeforeStory = 60

export function excerptOf(run: PodTimeline, focus?: Focus): Excerpt {
  const workloads = new Set(focus?.workloads)
  const pods = run.pods.filter(({ workload }) => !focus || workloads.has(workload))
  const window = windowOf(run, pods, focus?.story ?? [])
  const periodsOf = <State>(states: readonly { atMs: number; state: State }[], except: State): Period<State>[] =>
    states
      .map(({ atMs, state }, i) => ({ state, fromMs: atMs, toMs: states[i + 1]?.atMs ?? Number.POSITIVE_INFINITY }))
      .filter(({ state, fromMs, toMs }) => state !== except && fromMs <= window.toMs && toMs > window.fromMs)
  const rows = new Map<string, NodeRow & { stays: Stay[] }>(
    run.nodes.map(({ name, zone, states }) => [name, { name, zone, outages: periodsOf(states, 'ready'), stays: [] }]),
  )
  const unscheduled: Stay[] = []
  for (const { name, workload, node, states } of pods) {
    const periods = periodsOf(states, 'gone')
    const isBound = ({ state }: Period): boolean => node !== '' && state !== 'pending'
    if (!periods.every(isBound)) unscheduled.push({ name, workload, periods: periods.filter((one) => !isBound(one)) })
    if (!periods.some(isBound)) continue
    // spec.nodeName can name a node that does not exist.
    if (!rows.has(node)) rows.set(node, { name: node, zone: 'not in the cluster', outages: [], stays: [] })
    rows.get(node)?.stays.push({ name, workload, periods: periods.filter(isBound) })
  }
  const ranked = byRelevance([...rows.values()], window.toMs)
  const rest = ranked.splice(focus ? nodesShown.finding : nodesShown.overview)
  const hiddenPods = rest.reduce((sum, { stays }) => sum + stays.length, 0)
  const omitted = [
    ...window.omitted,
    ...(rest.length > 0 ? [`${count(rest.length, 'node')} with ${hiddenPods || 'none'} of these pods`] : []),
  ]
  return { ...window, nodes: ranked.sort((a, b) => (sortKey(a) < sortKey(b) ? -1 : 1)), unscheduled, omitted }
}

/** Puts node-2 before node-10. */
const sortKey = ({ zone, name }: NodeRow): string => `${zone}\n${name}`.replace(/\d+/g, (digits) => digits.padStart(12, '0'))

/** It ends before the first change after the story. The rehearsal forces its way past what is stuck, which would look like a recovery. */
function windowOf(
  { phases, nodes }: PodTimeline,
  pods: PodTimeline['pods'],
  story: Focus['story'],
): Omit<Excerpt, 'nodes' | 'unscheduled'> {
  const changes = [...pods, ...nodes].flatMap(({ states }) => states.map(({ atMs }) => atMs))
  const [startMs, endMs] = [phases[0]?.fromMs ?? 0, changes.reduce((a, b) => Math.max(a, b), phases.at(-1)?.toMs ?? 0)]
  const earlier = changes.filter((ms) => ms < (story[0]?.atMs ?? 0)).sort((a, b) => b - a)
  const fromMs = Math.max(startMs, earlier[changesBeforeStory] ?? 0)
  const lastMs = story.at(-1)?.atMs ?? endMs
  const phaseEndMs = phases.find((phase) => phase.toMs >= lastMs)?.toMs ?? endMs
  const unchangedToMs = changes.reduce((least, ms) => (ms > lastMs ? Math.min(least, ms - 1) : least), phaseEndMs)
  const toMs = Math.max(fromMs + 1, lastMs, unchangedToMs)
  return {
    fromMs,
    toMs,
    phases: phases.filter((phase) => phase.fromMs < toMs && phase.toMs > fromMs),
    omitted: [...(fromMs > startMs ? ['the start of the run'] : []), ...(toMs < endMs ? ['the run after the story'] : [])],
  }
}

/** Nodes with pods come first: those where something is amiss at the moment, and then those that changed nearest to it. */
function byRelevance(rows: readonly NodeRow[], momentMs: number): NodeRow[] {
  const scored = rows.map((row) => {
    const periods = [...row.outages, ...row.stays.flatMap((stay) => stay.periods)]
    const isAmiss = periods.some(
      ({ state, fromMs, toMs }) => state !== 'ready' && state !== 'finished' && fromMs <= momentMs && momentMs <= toMs,
    )
    const distanceMs = periods.reduce((least, { fromMs }) => Math.min(least, Math.abs(fromMs - momentMs)), Number.MAX_SAFE_INTEGER)
    return { row, isAmiss, rank: (row.stays.length > 0 ? 0 : 2) + (isAmiss ? 0 : 1), distanceMs }
  })
  // An empty node that is out of service can be why a pod waits. A whole lost zone must not crowd out the pods, though.
  for (const one of scored.filter(({ row, isAmiss }) => isAmiss && row.stays.length === 0).slice(0, 2)) one.rank = 0
  return scored.sort((a, b) => a.rank - b.rank || a.distanceMs - b.distanceMs).map(({ row }) => row)
}
