/** Reads a kubelet's /metrics/resource, and computes usage from two of its samples. */

export interface Sample {
  /** The kubelet's time, in milliseconds. */
  at: number
  cpuSeconds: number
  memoryBytes: number
  startSeconds: number
}

export interface Usage {
  readonly at: number
  readonly windowMs: number
  readonly cores: number
  readonly memoryBytes: number
}

export const containerKey = (namespace = '', pod = '', container = ''): string => `${namespace}/${pod}/${container}`
/** The node's own series have none of these labels. */
export const nodeKey = containerKey()

const series = /^(?:node|container)_(cpu_usage_seconds_total|memory_working_set_bytes|start_time_seconds)(?:\{(.*)\})? (\S+)(?: (\d+))?$/gm

/** By key. Incomplete samples are left out. */
export function parseSamples(text: string): Map<string, Sample> {
  const samples = new Map<string, Sample>()
  for (const [, name, labels = '', value, timestamp] of text.matchAll(series)) {
    const { namespace, pod, container } = Object.fromEntries(Array.from(labels.matchAll(/(\w+)="([^"]*)"/g), (match) => match.slice(1)))
    const key = containerKey(namespace, pod, container)
    const sample = samples.get(key) ?? { at: Number.NaN, cpuSeconds: Number.NaN, memoryBytes: Number.NaN, startSeconds: 0 }
    samples.set(key, sample)
    if (name === 'start_time_seconds') sample.startSeconds = Number(value)
    else if (name === 'memory_working_set_bytes') sample.memoryBytes = Number(value)
    else Object.assign(sample, { at: Number(timestamp), cpuSeconds: Number(value) })
  }
  return new Map(
    [...samples].filter(([, sample]) => Object.values(sample).every((value) => value >= 0 && value <= Number.MAX_SAFE_INTEGER)),
  )
}

/** Undefined unless both samples are of the same run of the container, at different times. */
export function usageBetween(before: Sample | undefined, { at, cpuSeconds, memoryBytes, startSeconds }: Sample): Usage | undefined {
  if (!before || before.startSeconds !== startSeconds || before.at >= at || before.cpuSeconds > cpuSeconds) return undefined
  const windowMs = at - before.at
  return { at, windowMs, memoryBytes, cores: ((cpuSeconds - before.cpuSeconds) * 1000) / windowMs }
}
