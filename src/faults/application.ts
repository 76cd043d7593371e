/** What the user's application did in a run, under each fault and without faults, from clients, probes and the status of pods. */

import { type ApplicationFigures, type ApplicationResult, clientSource, probeSource, type Source } from './application-result.js'
import { type Interval, merge, outagesOf, type Sample } from './outages.js'
import type { ChaosResult } from './result.js'
import type { PodIncident, WorkloadLog } from './verdicts/invariants/pod-log.js'
import { percentile } from './verdicts/report/parts.js'
import { countWrites, type WriteCounts } from './write-counts.js'

type Run = Pick<ChaosResult, 'plan' | 'events' | 'lengthMs' | 'clients'>
type Observed = Pick<ApplicationResult, 'sources' | 'workloads'>
type Injected = Interval & { readonly step: string; readonly beganMs: number }

/** An effect can be dated a little before its fault. */
const leadMs = 1_000
/** An effect can show this long after its fault has ended. */
const lagMs = 5_000
/** The least time that counts as under a fault, which matters for a kill. */
const faultMsMin = 1_000
const chartSlots = 120
const outagesKept = 200

const round = (ms: number): number => Math.round(ms * 10) / 10
const lengthOf = ({ fromMs, toMs }: Interval): number => toMs - fromMs
const instant = ({ atMs }: PodIncident): Interval => ({ fromMs: atMs, toMs: atMs })
const longest = (all: readonly Interval[]): number => Math.round(all.reduce((most, one) => Math.max(most, lengthOf(one)), 0))

/** The times of `clients` and `logs` are those of the monotonic clock, on which the run started at `beganMs`. */
export function applicationOf(run: Run, beganMs: number, clients: readonly Source[], logs: readonly WorkloadLog[] = []): ApplicationResult {
  const shift = <T extends { readonly atMs: number }>(one: T): T => ({ ...one, atMs: round(one.atMs - beganMs) })
  const sources = [...clients.map(({ source, samples }) => ({ source, samples: samples.map(shift) })), ...probeSources(run)]
    .filter(({ samples }) => samples.length > 0)
    .map((one) => ({ ...one, outages: outagesOf(one.samples) }))
  const isEventful = ({ incidents, outages }: WorkloadLog): boolean => incidents.length + outages.length > 0
  const workloads = logs.filter(isEventful).map(({ workload, incidents, outages }) => ({
    workload,
    incidents: incidents.map(shift),
    outages: outages.map(({ fromMs, toMs }) => ({
      fromMs: round(fromMs - beganMs),
      ...(toMs === undefined ? { toMs: run.lengthMs, ongoing: true } : { toMs: round(toMs - beganMs) }),
    })),
  }))
  return {
    ...periodsOf(run, { sources, workloads }),
    sources: sources.map((one) => ({ source: one.source, ...chartsOf(one, run), outages: longestOf(one.outages) })),
    workloadsWatched: logs.filter((log) => isEventful(log) || !log.workload.includes(' kube-system/')).length,
    workloads,
  }
}

/** When each injection was in force. */
export function injectionsOf({ events, lengthMs }: Run): Injected[] {
  const healed = new Map(events.flatMap((event) => (event.type === 'healed' ? [[event.id, event] as const] : [])))
  return events.flatMap((event) => {
    if (event.type !== 'injected' || event.actors.length === 0) return []
    const { atMs = lengthMs, inForceMs = lengthMs } = healed.get(event.id) ?? {}
    return { step: event.step, beganMs: event.atMs - (event.tookMs ?? 0), fromMs: event.atMs, toMs: Math.min(atMs, event.atMs + inForceMs) }
  })
}

/** Probes of actors and of API objects observe the cluster. A check that fails before the plan is only waiting for the start. */
function probeSources({ plan, events }: Run): Source[] {
  const checks = events.flatMap((one) => (one.type === 'probe' && !one.inconclusive && (one.ok || one.phase !== 'before') ? one : []))
  return plan.probes
    .filter(({ check }) => check.type !== 'actor' && check.type !== 'object')
    .map(({ name }) => ({
      source: probeSource(name),
      samples: checks
        .filter(({ probe }) => probe === name)
        .map(({ atMs, ms = 0, ok, phase }, i, own) => ({
          atMs: round(atMs - ms),
          ms,
          ok,
          // Probes pause while the cluster recovers.
          ...(phase === 'after' && own[i - 1]?.phase === 'during' && { afterPause: true }),
        })),
    }))
}

/** The faults in force or being injected when an effect began, and the nearest one that was about to begin or had just ended. */
function causesOf({ fromMs: atMs, evidentMs = atMs }: Interval, faults: readonly Injected[]): Injected[] {
  const next = faults.find(({ beganMs }) => beganMs > evidentMs && beganMs - atMs <= leadMs)
  const past = faults.filter(({ toMs }) => toMs < atMs && atMs - toMs <= lagMs)
  const distance = ({ beganMs, toMs }: Injected): number => Math.max(beganMs - evidentMs, atMs - toMs)
  const [nearest] = [...past, ...(next ? [next] : [])].sort((a, b) => distance(a) - distance(b))
  const active = faults.filter((fault) => distance(fault) <= 0)
  // A kill is never in force, and can fall in the time of a lasting fault.
  return nearest && (active.length === 0 || distance(nearest) <= leadMs) ? [...active, nearest] : active
}

function periodsOf(run: Run, observed: Observed): Pick<ApplicationResult, 'total' | 'steps' | 'underFaults' | 'withoutFaults'> {
  const faults = injectionsOf(run)
  const outages = [...observed.sources, ...observed.workloads].flatMap((one) => one.outages)
  const effects = [...outages, ...observed.workloads.flatMap(({ incidents }) => incidents.map(instant))]
  const onsetOf = ({ fromMs, evidentMs }: Interval): string => `${fromMs} ${evidentMs}`
  const causes = new Map(effects.map((effect) => [onsetOf(effect), causesOf(effect, faults)]))
  const periodOf = (isOwn: (fault: Injected) => boolean): Period => {
    const owns = (effect: Interval): boolean => causes.get(onsetOf(effect))?.some(isOwn) ?? false
    const inForce = faults
      .filter(isOwn)
      .map(({ fromMs, toMs }) => ({ fromMs, toMs: Math.min(run.lengthMs, Math.max(toMs, fromMs + faultMsMin)) }))
    const times = merge([...inForce, ...outages.filter(owns)])
    const has = ({ atMs, ms, ok }: Sample): boolean =>
      times.some(({ fromMs, toMs }) => atMs <= toMs && (ok ? atMs + ms > fromMs : atMs + ms >= fromMs))
    const partsOf = (outage: Interval): Interval[] =>
      times.map(({ fromMs, toMs }) => ({ fromMs: Math.max(fromMs, outage.fromMs), toMs: Math.min(toMs, outage.toMs) }))
    return { ms: times.reduce((sum, one) => sum + lengthOf(one), 0), has, owns, partsOf }
  }
  const all = periodOf(() => true)
  const steps = [...new Set(faults.map(({ step }) => step))]
  return {
    total: figuresOf(observed, { ms: run.lengthMs, has: () => true, owns: () => true }),
    steps: steps.map((step) => ({
      step,
      ...figuresOf(
        observed,
        periodOf((fault) => fault.step === step),
      ),
    })),
    underFaults: figuresOf(observed, all),
    withoutFaults: figuresOf(observed, { ms: run.lengthMs - all.ms, has: (one) => !all.has(one), owns: (one) => !all.owns(one) }),
  }
}

interface Period {
  readonly ms: number
  has(sample: Sample): boolean
  owns(effect: Interval): boolean
  /** The parts of an outage that fall in this period, although something else began it. */
  partsOf?(outage: Interval): Interval[]
}

function figuresOf({ sources, workloads }: Observed, { ms, has, owns, partsOf }: Period): ApplicationFigures {
  const longestIn = (outages: readonly Interval[]): number => longest(outages.flatMap((one) => (owns(one) ? one : (partsOf?.(one) ?? []))))
  const incidents = workloads.flatMap((one) => one.incidents).filter((one) => owns(instant(one)))
  const countOf = (wanted: PodIncident['type']): number => incidents.filter(({ type }) => type === wanted).length
  return {
    ms: Math.round(ms),
    operations: sources.map(({ source, samples, outages }) => {
      const own = samples.filter(has)
      const times = own.filter(({ ok }) => ok).map((one) => round(one.ms))
      const latency = times.length > 0 && { medianMs: percentile(times, 0.5), p99Ms: percentile(times, 0.99) }
      return { source, ok: times.length, failed: own.length - times.length, ...latency, longestOutageMs: longestIn(outages) }
    }),
    containerRestarts: countOf('restarted'),
    podsReplaced: countOf('replaced'),
    podsLost: countOf('lost'),
    longestUnreadyMs: longestIn(workloads.flatMap(({ outages }) => outages)),
  }
}

function longestOf(outages: readonly Interval[]): Interval[] {
  const kept = outages.toSorted((a, b) => lengthOf(b) - lengthOf(a)).slice(0, outagesKept)
  return kept.sort((a, b) => a.fromMs - b.fromMs)
}

function chartsOf({ source, samples }: Source, { clients, lengthMs }: Run): { samples: Sample[]; writes?: WriteCounts[] } {
  const { loss, anomaly } = clients?.find(({ name }) => source === clientSource(name)) ?? {}
  const lost = new Set(loss?.lines)
  const wrong = new Set([...lost, ...(anomaly?.operations ?? []).flatMap(({ line, problem }) => (problem ? line : []))])
  const writes = samples
    .filter(({ ok, kind }) => ok && kind === 'write')
    .map(({ atMs, line = 0 }) => ({ at: atMs, isLost: lost.has(line) }))
  return { samples: thin(samples, wrong, lengthMs), ...(lost.size > 0 && { writes: countWrites(writes, lengthMs) }) }
}

/** Keeps the slowest successful, failed and wrong operation of each slot of time. */
function thin(samples: readonly Sample[], wrongLines: ReadonlySet<number>, lengthMs: number): Sample[] {
  const kept = new Map<string, Sample>()
  for (const { atMs, ms, ok, line = 0 } of samples) {
    const wrong = ok && wrongLines.has(line)
    const slot = `${Math.floor((atMs / lengthMs) * chartSlots)} ${ok} ${wrong}`
    if (ms >= (kept.get(slot)?.ms ?? 0)) kept.set(slot, { atMs, ms: round(ms), ok, ...(wrong && { wrong }) })
  }
  return [...kept.values()]
}
