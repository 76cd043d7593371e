/**
 * Counters, gauges and histograms, with Prometheus text output. No library is used because this code must not read a clock or keep a
 * process-wide registry: every actor has its own, and the simulator runs many in one process.
 */

/** The Content-Type of Metrics.text(). */
export const metricsContentType = 'text/plain; version=0.0.4; charset=utf-8'

export type Labels = Readonly<Record<string, string>>

export interface Counter {
  add(amount?: number, labels?: Labels): void
  /** Binds a label set, so that a hot path formats the labels only once. */
  series(labels: Labels): { add(amount?: number): void }
}
export interface Gauge {
  set(value: number, labels?: Labels): void
  /** Removes all series. Call it before setting the current ones, to drop those that are stale. */
  reset(): void
}
export interface Histogram {
  observe(value: number, labels?: Labels): void
  /** See Counter.series. */
  series(labels: Labels): Pick<Histogram, 'observe'>
}

export interface Metrics {
  /** Returns the counter with this name, creating it on first use. */
  counter(name: string, help: string): Counter
  gauge(name: string, help: string): Gauge
  /** `buckets` are upper bounds in ascending order; +Inf is added. */
  histogram(name: string, help: string, buckets: readonly number[]): Histogram
  /** A counter whose total is kept elsewhere. */
  total(name: string, help: string): Pick<Gauge, 'set'>
  /** Calls `collect` before each snapshot, to set values that need no counting. It replaces an earlier function with the same key. */
  onCollect(key: string, collect: () => void): void
  /**
   * Removes every series that has all the labels of one of these sets. The sets must have the same label names. What series() has returned
   * for a removed series must not be used again.
   */
  forget(labelSets: readonly Labels[]): void
  snapshot(): MetricsSnapshot
  /** Renders all metrics in Prometheus text exposition format 0.0.4. */
  text(): string
}

/** The current values as plain data, which can be sent to another actor. */
export type MetricsSnapshot = readonly FamilySnapshot[]

interface FamilySnapshot {
  readonly name: string
  readonly type: Family['type']
  readonly help: string
  readonly buckets: readonly number[]
  /** Rendered labels with one value, or for a histogram with the sum, the count and the observations in each bucket. */
  readonly series: readonly (readonly [labels: string, numbers: readonly number[]])[]
}

/** Multiplies step by step, as Prometheus's Go client does, so that the bounds have the same rounding errors as upstream's. */
export function exponentialBuckets(first: number, factor: number, count: number): number[] {
  const bounds = [first]
  while (bounds.length < count) bounds.push((bounds.at(-1) as number) * factor)
  return bounds
}

/** The default buckets of Prometheus's clients, in seconds. */
export const defaultBuckets: readonly number[] = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10]

interface Series {
  /** Observations per bucket, not cumulative. */
  readonly counts: number[]
  sum: number
  count: number
}

interface Family {
  readonly type: 'counter' | 'gauge' | 'histogram'
  readonly help: string
  readonly values: Map<string, number>
  readonly buckets?: readonly number[]
  readonly series?: Map<string, Series>
}

export function createMetrics(): Metrics {
  const families = new Map<string, Family>()
  const family = (name: string, make: () => Family): Family => {
    const found = families.get(name)
    if (found) return found
    const made = make()
    families.set(name, made)
    return made
  }
  const collectors = new Map<string, () => void>()
  function snapshot(): MetricsSnapshot {
    for (const collect of collectors.values()) collect()
    return [...families].map(([name, { type, help, buckets = [], values, series }]) => ({
      name,
      type,
      help,
      buckets,
      series: series
        ? [...series].map(([labels, { sum, count, counts }]) => [labels, [sum, count, ...counts]])
        : [...values].map(([labels, value]) => [labels, [value]]),
    }))
  }
  return {
    counter(name, help) {
      const { values } = family(name, () => ({ type: 'counter', help, values: new Map() }))
      const into = (key: string, amount: number): void => void values.set(key, (values.get(key) ?? 0) + amount)
      return {
        add: (amount = 1, labels) => into(render(labels), amount),
        series(labels) {
          const key = render(labels)
          return { add: (amount = 1) => into(key, amount) }
        },
      }
    },
    total(name, help) {
      const { values } = family(name, () => ({ type: 'counter', help, values: new Map() }))
      return { set: (value, labels) => void values.set(render(labels), value) }
    },
    gauge(name, help) {
      const { values } = family(name, () => ({ type: 'gauge', help, values: new Map() }))
      return { set: (value, labels) => void values.set(render(labels), value), reset: () => values.clear() }
    },
    histogram(name, help, buckets) {
      const { series = new Map<string, Series>() } = family(name, () => ({
        type: 'histogram',
        help,
        values: new Map(),
        buckets,
        series: new Map(),
      }))
      const seriesOf = (labels: Labels | undefined): Series => {
        const key = render(labels)
        let one = series.get(key)
        if (!one) series.set(key, (one = { counts: buckets.map(() => 0), sum: 0, count: 0 }))
        return one
      }
      const into = (one: Series, value: number): void => {
        one.sum += value
        one.count++
        let i = 0
        while (i < buckets.length && value > (buckets[i] as number)) i++
        if (i < buckets.length) (one.counts[i] as number)++
      }
      return {
        observe: (value, labels) => into(seriesOf(labels), value),
        series(labels) {
          const one = seriesOf(labels)
          return { observe: (value) => into(one, value) }
        },
      }
    },
    onCollect: (key, collect) => void collectors.set(key, collect),
    forget(labelSets) {
      const [first = {}] = labelSets
      const names = Object.keys(first)
      const unwanted = new Set(labelSets.map(render))
      for (const { values, series = values } of families.values())
        for (const key of series.keys()) if (unwanted.has(onlyLabels(key, names))) series.delete(key)
    },
    snapshot,
    text: () => renderSnapshot(snapshot()),
  }
}

/** Adds up the series that have the same name and labels. */
export function sumSnapshots(snapshots: readonly MetricsSnapshot[]): MetricsSnapshot {
  const families = new Map<string, { readonly first: FamilySnapshot; readonly sums: Map<string, readonly number[]> }>()
  for (const family of snapshots.flat()) {
    const found = families.get(family.name) ?? { first: family, sums: new Map() }
    families.set(family.name, found)
    for (const [labels, numbers] of family.series) {
      const before = found.sums.get(labels)
      found.sums.set(labels, before ? numbers.map((value, i) => value + (before[i] as number)) : numbers)
    }
  }
  return [...families.values()].map(({ first, sums }) => ({ ...first, series: [...sums] }))
}

/** Prometheus text exposition format 0.0.4. */
export const renderSnapshot = (snapshot: MetricsSnapshot): string => snapshot.map(describe).join('')

function describe({ name, type, help, buckets, series }: FamilySnapshot): string {
  const lines = [`# HELP ${name} ${help}`, `# TYPE ${name} ${type}`]
  const bounds = buckets.map(formatBound)
  for (const [labels, [value, count, ...counts]] of series) {
    const braced = labels ? `{${labels}}` : ''
    if (type !== 'histogram') {
      lines.push(`${name}${braced} ${value}`)
      continue
    }
    const prefix = labels ? `${labels},` : ''
    let below = 0
    for (const [i, bound] of bounds.entries()) {
      below += counts[i] as number
      lines.push(`${name}_bucket{${prefix}le="${bound}"} ${below}`)
    }
    lines.push(`${name}_bucket{${prefix}le="+Inf"} ${count}`, `${name}_sum${braced} ${value}`, `${name}_count${braced} ${count}`)
  }
  return `${lines.join('\n')}\n`
}

/** As Go prints it, because queries match the label as text. */
function formatBound(bound: number): string {
  return bound === 0 || (bound >= 1e-4 && bound < 1e6) ? String(bound) : bound.toExponential().replace(/(?<=e[+-])\d$/, '0$&')
}

function render(labels: Labels | undefined): string {
  if (!labels) return ''
  let text = ''
  for (const key of Object.keys(labels).sort()) text += `${text && ','}${key}="${escaped(labels[key] as string)}"`
  return text
}

/** The part of rendered labels that has these names. */
function onlyLabels(rendered: string, names: readonly string[]): string {
  const labels = [...rendered.matchAll(/(\w+)="(?:[^"\\]|\\.)*"/g)]
  return labels.flatMap(([label, name = '']) => (names.includes(name) ? label : [])).join(',')
}

const escaped = (value: string): string => (/[\\"\n]/.test(value) ? value.replace(/[\\"]/g, '\\$&').replaceAll('\n', '\\n') : value)
