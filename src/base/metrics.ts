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
  /** Renders all metrics in Prometheus text exposition format 0.0.4. */
  text(): string
}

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
    text: () => [...families].map(([name, one]) => describe(name, one)).join(''),
  }
}

function describe(name: string, { type, help, values, buckets = [], series = new Map() }: Family): string {
  const lines = [`# HELP ${name} ${help}`, `# TYPE ${name} ${type}`]
  for (const [labels, value] of values) lines.push(`${name}${labels ? `{${labels}}` : ''} ${value}`)
  for (const [labels, { counts, sum, count }] of series) {
    const prefix = labels ? `${labels},` : ''
    let below = 0
    for (const [i, bound] of buckets.entries()) {
      below += counts[i] as number
      lines.push(`${name}_bucket{${prefix}le="${bound}"} ${below}`)
    }
    lines.push(`${name}_bucket{${prefix}le="+Inf"} ${count}`)
    lines.push(`${name}_sum${labels ? `{${labels}}` : ''} ${sum}`, `${name}_count${labels ? `{${labels}}` : ''} ${count}`)
  }
  return `${lines.join('\n')}\n`
}

function render(labels: Labels | undefined): string {
  if (!labels) return ''
  let text = ''
  for (const key of Object.keys(labels).sort()) text += `${text && ','}${key}="${escaped(labels[key] as string)}"`
  return text
}

const escaped = (value: string): string => (/[\\"\n]/.test(value) ? value.replace(/[\\"]/g, '\\$&').replaceAll('\n', '\\n') : value)
