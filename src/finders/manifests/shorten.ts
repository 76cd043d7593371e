/** Looks for fewer steps that show the same finding, so that the finding is faster to replay and has fewer events to read. */
import { shrink } from '../../base/shrink.js'
import { findingId } from './finding-id.js'
import type { RehearsalReport, Sighting } from './rehearsal-spec.js'
import { kindOfStep } from './steps.js'

/** One finished run. */
export interface Trial {
  readonly seed: string
  readonly steps: readonly string[]
  readonly report: RehearsalReport
}

/** A finding or note, with a run that shows it. */
export interface Witness {
  readonly trial: Trial
  readonly sighting: Sighting
}

/** Executes a run with only these steps. */
export type Attempt = (seed: string, steps: readonly string[]) => Promise<Trial>

/** The upgrade always runs, because the later steps act on its objects. */
const isOptional = (step: string): boolean => step !== 'upgrade'

/**
 * Returns the shortest run found that still has the finding. For a finding in a drain, for example:
 *
 * 1. It drops the steps after the drains. They cannot have caused the finding, so this needs no new run.
 * 2. If `attempt` is given, it tries the drains alone. That reproduces most findings, and the findings of one phase share this run.
 * 3. If `isThorough`, it goes on removing steps until the finding needs all that remain.
 */
export async function shorten({ trial, sighting }: Witness, attempt: Attempt | undefined, isThorough: boolean): Promise<Witness> {
  const isOfPhase = (step: string): boolean => kindOfStep(step) === sighting.step
  const upToPhase = trial.steps.slice(0, trial.steps.findLastIndex(isOfPhase) + 1)
  let best: Witness = { sighting, trial: { ...trial, steps: upToPhase } }
  if (!attempt) return best

  const keepIfReproduced = async (kept: readonly string[]): Promise<boolean> => {
    const steps = trial.steps.filter((step) => !isOptional(step) || kept.includes(step))
    const shorter = await attempt(trial.seed, steps)
    const again = shorter.report.sightings.find((one) => !one.isNote && findingId(one) === findingId(sighting))
    if (again) best = { trial: shorter, sighting: again }
    return again !== undefined
  }
  const hasEarlierPhases = upToPhase.some((step) => isOptional(step) && !isOfPhase(step))
  if (hasEarlierPhases) await keepIfReproduced(upToPhase.filter(isOfPhase))
  if (isThorough) await shrink(best.trial.steps.filter(isOptional), keepIfReproduced)
  return best
}
