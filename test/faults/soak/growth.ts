/** Samples each actor's memory during a run and estimates its growth, to detect leaks. */

import type { MemorySeries } from '../../../src/faults/report/extra-sections.js'
import { wholeProcess } from '../../../src/faults/report/extra-sections.js'
import type { Cluster } from '../../../src/library/index.js'

/** Memory grows during warm-up, so the slope ignores this share of the run. */
const warmShare = 0.25

export function watchGrowth(cluster: Cluster, everyMs: number) {
  const began = performance.now()
  const samples = new Map<string, { atMs: number; bytes: number; incarnation: number }[]>()
  const heapAtFirst = process.memoryUsage().heapTotal
  const add = (name: string, sample: { atMs: number; bytes: number; incarnation: number }): void => {
    const known = samples.get(name)
    if (known) known.push(sample)
    else samples.set(name, [sample])
  }
  const look = async (): Promise<void> => {
    const atMs = performance.now() - began
    for (const { name, heapBytes, externalBytes = 0, incarnation } of await cluster.actors().catch(() => []))
      if (heapBytes !== undefined) add(name, { atMs, bytes: heapBytes + externalBytes, incarnation })
    const { rss, heapTotal, heapUsed, external } = process.memoryUsage()
    // Subtract the main thread's heap growth, because the checkers keep their whole history there.
    add(wholeProcess, { atMs, bytes: rss - (heapTotal - heapAtFirst), incarnation: 0 })
    add('main thread', { atMs, bytes: heapUsed + external, incarnation: 0 })
  }
  const timer = setInterval(() => void look(), everyMs)
  return {
    stop(): MemorySeries[] {
      clearInterval(timer)
      return [...samples].map(([name, all]) => ({ name, samples: all, ...trendOf(all) }))
    },
  }
}

/** Fits a line to the minimum of each interval, because most of a heap's size is garbage that has not been collected yet. */
function trendOf(all: readonly { atMs: number; bytes: number }[]): { readonly slopeBytesPerMinute: number; readonly peakBytes: number } {
  const last = all.at(-1)?.atMs ?? 0
  const warm = all.filter(({ atMs }) => atMs >= last * warmShare)
  const stretches = 10
  const lows = Array.from({ length: stretches }, (_, i) => {
    const [from, to] = [warmShare + ((1 - warmShare) * i) / stretches, warmShare + ((1 - warmShare) * (i + 1)) / stretches]
    return warm
      .filter(({ atMs }) => atMs >= from * last && atMs < to * last)
      .reduce<{ atMs: number; bytes: number } | undefined>((low, one) => (low && low.bytes <= one.bytes ? low : one), undefined)
  }).flatMap((low) => (low ? [low] : []))
  return { slopeBytesPerMinute: slopeOf(lows) * 60_000, peakBytes: Math.max(0, ...all.map(({ bytes }) => bytes)) }
}

/** Returns the least-squares slope, in bytes per millisecond. */
function slopeOf(points: readonly { atMs: number; bytes: number }[]): number {
  const mean = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0) / Math.max(1, values.length)
  const [x, y] = [mean(points.map(({ atMs }) => atMs)), mean(points.map(({ bytes }) => bytes))]
  const over = points.reduce((sum, { atMs, bytes }) => sum + (atMs - x) * (bytes - y), 0)
  const under = points.reduce((sum, { atMs }) => sum + (atMs - x) ** 2, 0)
  return under === 0 ? 0 : over / under
}
