/**
 * Reporting shared by all benchmarks: summarizes samples, prints each result as a JSON line on stdout, and formats the final table. Every
 * result includes the load average, because results from a busy machine mostly reflect its load.
 */
import { cpus, loadavg, release, totalmem } from 'node:os'

/** One benchmark result. Times come from the benchmark's own clock. Absent fields were not measured. */
export interface Figure {
  readonly bench: string
  /** A description of the measurement. */
  readonly what: string
  readonly unit: 'ms' | 'MiB' | '1/s' | '1/min' | 'ratio'
  /** The number of samples. */
  readonly samples: number
  readonly min: number
  readonly median: number
  readonly p99?: number
  readonly max: number
  /** Throughput over the whole measurement, operations (or what `what` names) per second. */
  readonly perSecond?: number
  /** One-minute load average when it was measured. */
  readonly load: number
}

/** The machine that ran the benchmarks. */
export interface Machine {
  readonly node: string
  readonly platform: string
  readonly cpu: string
  readonly cores: number
  readonly memoryMiB: number
  readonly load: readonly number[]
}

const tidy = (value: number) => (Math.abs(value) >= 100 ? Math.round(value) : Number(value.toPrecision(3)))

export function machine(): Machine {
  const cores = cpus()
  return {
    node: process.version,
    platform: `${process.platform} ${release()} ${process.arch}`,
    cpu: cores[0]?.model ?? 'unknown',
    cores: cores.length,
    memoryMiB: Math.round(totalmem() / 2 ** 20),
    load: loadavg().map(tidy),
  }
}

/**
 * Returns the quantile `share` (0 to 1) by the nearest-rank method. The median of an even number of samples is the mean of the middle two.
 */
export function quantile(sorted: readonly number[], share: number): number {
  if (share === 0.5 && sorted.length % 2 === 0) {
    const half = sorted.length / 2
    return ((sorted[half - 1] ?? Number.NaN) + (sorted[half] ?? Number.NaN)) / 2
  }
  return sorted[Math.max(0, Math.ceil(share * sorted.length) - 1)] ?? Number.NaN
}

export const median = (samples: readonly number[]): number =>
  quantile(
    samples.toSorted((a, b) => a - b),
    0.5,
  )

/** Prints a summary of the samples. The 99th percentile is included only with at least 100 samples. */
export function report(
  head: { readonly bench: string; readonly what: string; readonly unit: Figure['unit']; readonly perSecond?: number },
  samples: readonly number[],
): void {
  const { perSecond, ...rest } = head
  const sorted = [...samples].sort((a, b) => a - b)
  const figure: Figure = {
    ...rest,
    samples: sorted.length,
    min: tidy(quantile(sorted, 0)),
    median: tidy(quantile(sorted, 0.5)),
    ...(sorted.length >= 100 ? { p99: tidy(quantile(sorted, 0.99)) } : {}),
    max: tidy(quantile(sorted, 1)),
    ...(perSecond === undefined ? {} : { perSecond: tidy(perSecond) }),
    load: tidy(loadavg()[0] ?? Number.NaN),
  }
  process.stdout.write(`${JSON.stringify(figure)}\n`)
}

/** Prints the ratio of two figures from the same run. */
export function reportRatio(bench: string, what: string, ratio: number): void {
  report({ bench, what, unit: 'ratio' }, [ratio])
}

/** Prints Troupe's times and, if there are any, upstream's and the ratio of the medians. */
export function reportBesidePeer({ bench, what }, ours: readonly number[], theirs: readonly number[]): void {
  report({ bench, what, unit: 'ms' }, ours)
  if (theirs.length === 0) return
  report({ bench, what: `${what} (upstream)`, unit: 'ms' }, theirs)
  reportRatio(bench, `${what}: Troupe's time / upstream's`, median(ours) / median(theirs))
}

/** Prints this build's samples and, if there are any, the baseline's and the ratio of the medians. */
export function reportBesideBaseline({ bench, what, unit }, [ours, theirs]: readonly (readonly number[])[]): void {
  report({ bench, what, unit }, ours)
  if (theirs.length === 0) return
  report({ bench, what: `${what} (baseline)`, unit }, theirs)
  reportRatio(bench, `${what} / the baseline's`, median(ours) / median(theirs))
}

/** Formats the results as a text table, one per row. */
export function table(figures: readonly Figure[]): string {
  const rows = [
    ['benchmark', 'what', 'unit', 'samples', 'min', 'median', 'p99', 'max', 'per second', 'load'],
    ...figures.map(({ bench, what, unit, samples, min, median, p99, max, perSecond, load }) =>
      [bench, what, unit, samples, min, median, p99 ?? '', max, perSecond ?? '', load].map(String),
    ),
  ]
  const widths = (rows[0] ?? []).map((_, i) => Math.max(...rows.map((row) => row[i]?.length ?? 0)))
  const words = 3
  return rows
    .map((row) =>
      row
        .map((cell, i) => (i < words ? cell.padEnd(widths[i] ?? 0) : cell.padStart(widths[i] ?? 0)))
        .join('  ')
        .trimEnd(),
    )
    .join('\n')
}
