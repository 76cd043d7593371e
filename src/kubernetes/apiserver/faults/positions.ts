/** Tracks the revision that each `frozen`, `lagging` or `past` fault shows to clients, while the fault is active. */
import type { Timer } from '../../../base/clock.js'
import type { Context } from '../../../kernel/context.js'
import type { Faults } from '../../../kernel/faults.js'
import { type ApiSpec, apiSpecs } from './selector.js'

export interface Positions {
  /** The newest revision that the fault lets a client see, or undefined if it is not known yet. */
  of(spec: ApiSpec): number | undefined
}

export interface PositionsOptions {
  readonly context: Context
  readonly faults: Faults
  /** The watch cache's current revision. */
  readonly revision: () => number
}

/** The revision is sampled this many times per lag interval. */
const samplesPerLag = 20

/** Pins a revision when a `frozen` or `past` fault starts, and samples recent revisions for `lagging` faults. */
export function createPositions({ context, faults, revision }: PositionsOptions): Positions {
  const frozen = new Map<string, number>()
  let samples: { readonly at: number; readonly revision: number }[] = []
  let sampling: Timer | undefined
  const { clock } = context

  const sample = (keepMs: number): void => {
    const now = clock.monotonic()
    samples.push({ at: now, revision: revision() })
    // Keep the newest sample that is older than the lag, because that is the one to show.
    while (samples[1] !== undefined && samples[1].at <= now - keepMs) samples.shift()
  }
  faults.onChange(() => {
    const specs = apiSpecs(faults.of('api'))
    for (const id of [...frozen.keys()]) if (!specs.some((spec) => spec.id === id)) frozen.delete(id)
    for (const spec of specs) if ((spec.type === 'frozen' || spec.type === 'past') && !frozen.has(spec.id) && revision() > 0) freeze(spec)
    const lags = specs.flatMap((spec) => (spec.type === 'lagging' ? [spec.lagMs] : []))
    sampling?.cancel()
    sampling = undefined
    if (lags.length === 0) samples = []
    else {
      const keepMs = Math.max(...lags)
      sample(keepMs)
      sampling = clock.every(Math.max(5, Math.min(...lags) / samplesPerLag), () => sample(keepMs))
    }
  })
  const freeze = (spec: ApiSpec & { type: 'frozen' | 'past' }): number => {
    const now = revision()
    const at = spec.type === 'frozen' ? (spec.revision ?? now) : Math.max(1, now - spec.revisions)
    frozen.set(spec.id, at)
    return at
  }

  return {
    of(spec) {
      if (spec.type === 'frozen' || spec.type === 'past') return frozen.get(spec.id) ?? (revision() > 0 ? freeze(spec) : undefined)
      if (spec.type !== 'lagging') return undefined
      const until = clock.monotonic() - spec.lagMs
      return samples.findLast(({ at }) => at <= until)?.revision ?? samples[0]?.revision
    },
  }
}
