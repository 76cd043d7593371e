/** Finds the outages in the operations of a client or the checks of a probe. */
import { percentile } from './verdicts/report/parts.js'

export interface Sample {
  /** When it began. */
  readonly atMs: number
  /** How long it took. */
  readonly ms: number
  /** Whether it succeeded. */
  readonly ok: boolean
  /** A rejected comparison is no sign of an outage. */
  readonly kind?: 'read' | 'write' | 'rejected'
  /** Nothing was observed for some time before it. */
  readonly afterPause?: boolean
  /** For a client: its `invoke` line in the history. */
  readonly line?: number
  /** It succeeded, but its write was lost or it is part of an anomaly. */
  readonly wrong?: boolean
}

export interface Interval {
  /** When it began, in milliseconds since the start of the run. */
  readonly fromMs: number
  /** When it ended or was last observed. */
  readonly toMs: number
  /** For an outage of operations: when the first of them had failed or was overdue. Its cause can be as late as this. */
  readonly evidentMs?: number
  /** It had not ended when it was last observed. */
  readonly ongoing?: boolean
  /** It ended at some time after `toMs`, while nothing observed it. */
  readonly endUnknown?: boolean
}

/** A successful operation was blocked if it took this long, and this many times the median. */
const blocked = { msMin: 1_000, factor: 10 }

const endOf = ({ atMs, ms }: Sample): number => Math.round((atMs + ms) * 10) / 10

/** The times in which operations failed or were blocked, and none succeeded. It is enough that all reads or all writes do. */
export function outagesOf(samples: readonly Sample[]): Interval[] {
  const all = samples.filter(({ kind }) => kind !== 'rejected').sort((a, b) => endOf(a) - endOf(b))
  const ofKind = (wanted: Sample['kind']): Sample[] => all.filter(({ kind }) => kind === wanted)
  return merge([...gapsOf(all, 'success'), ...gapsOf(ofKind('read'), 'failure'), ...gapsOf(ofKind('write'), 'failure')])
}

/** A gap ends with the next success, or with its last failure, which suits operations that are tried seldom. */
function gapsOf(samples: readonly Sample[], endsWith: 'success' | 'failure'): Interval[] {
  const times = samples.filter(({ ok }) => ok).map(({ ms }) => ms)
  const overdueMs = blocked.factor * percentile(times, 0.5)
  const blockedMs = Math.max(blocked.msMin, overdueMs)
  const gaps: Interval[] = []
  let lastSuccessMs = Number.NEGATIVE_INFINITY
  let open: Interval | undefined
  for (const sample of samples) {
    if (open && sample.ok && sample.afterPause) {
      gaps.push({ ...open, endUnknown: true })
      open = undefined
    }
    const fromMs = Math.max(lastSuccessMs, sample.atMs)
    const toMs = endOf(sample)
    const evidentMs = Math.min(toMs, Math.ceil(fromMs + overdueMs), open?.evidentMs ?? toMs)
    if (!sample.ok || toMs - fromMs >= blockedMs) open = { fromMs: Math.min(fromMs, open?.fromMs ?? fromMs), toMs, evidentMs }
    if (!sample.ok) continue
    if (open) gaps.push(endsWith === 'success' ? { ...open, toMs } : open)
    open = undefined
    lastSuccessMs = toMs
  }
  return open ? [...gaps, { ...open, ongoing: true }] : gaps
}

/** Joins the intervals that overlap. */
export function merge(intervals: readonly Interval[]): Interval[] {
  const merged: Interval[] = []
  for (const next of intervals.toSorted((a, b) => a.fromMs - b.fromMs)) {
    const last = merged.at(-1)
    if (!last || next.fromMs >= last.toMs) merged.push(next)
    else
      merged[merged.length - 1] = {
        ...last,
        ...next,
        ...(last.evidentMs !== undefined && { evidentMs: last.evidentMs }),
        fromMs: last.fromMs,
        toMs: Math.max(last.toMs, next.toMs),
      }
  }
  return merged
}
