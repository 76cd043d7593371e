/** Looks for fewer steps that show the same finding. */
import { shrink } from '../../base/shrink.js'
import { findingId } from './finding-id.js'
import type { RehearsalReport, Sighting } from './rehearsal-spec.js'
import { kindOfStep } from './steps.js'

export interface Trial {
  readonly seed: string
  readonly steps: readonly string[]
  readonly report: RehearsalReport
}

export interface Witness {
  readonly trial: Trial
  readonly sighting: Sighting
}

export type Attempt = (seed: string, steps: readonly string[]) => Promise<Trial>

/** Most findings need only their own phase. `isThorough` goes on until no step can be left out. */
export async function shorten(first: Witness, attempt: Attempt | undefined, isThorough: boolean): Promise<Witness> {
  const {
    trial: { seed, steps },
    sighting,
  } = first
  // A run without its later phases is the same up to their start, so that needs no attempt.
  const isOfPhase = (step: string): boolean => kindOfStep(step) === sighting.step
  const upToPhase = steps.slice(0, steps.findLastIndex(isOfPhase) + 1)
  let best: Witness = { sighting, trial: { ...first.trial, steps: upToPhase } }
  const shows = async (kept: readonly string[]): Promise<boolean> => {
    const trial = await attempt?.(
      seed,
      steps.filter((step) => step === 'upgrade' || kept.includes(step)),
    )
    const again = trial?.report.sightings.find((one) => !one.isNote && findingId(one) === findingId(sighting))
    if (trial && again) best = { trial, sighting: again }
    return again !== undefined
  }
  const ofPhase = upToPhase.filter(isOfPhase)
  // All findings of one phase share this run.
  if (upToPhase.some((step) => step !== 'upgrade' && !ofPhase.includes(step))) await shows(ofPhase)
  if (isThorough)
    await shrink(
      best.trial.steps.filter((step) => step !== 'upgrade'),
      shows,
    )
  return best
}
