/** What `troupe chaos run` and `troupe chaos search` do before they use a cluster. */
import { constants } from 'node:os'
import { parsePlan } from '../../faults/plan/parse-plan.js'
import type { Plan } from '../../faults/plan/plan.js'
import { readSavedSearch } from '../../finders/chaos/resume.js'
import { emptyPlan, newSeed } from '../../finders/chaos/settings.js'
import { note } from '../report-output.js'
import { readPlan } from './chaos.js'
import type { RunOptions } from './chaos-options.js'

/** The user's plan with the seed and duration of the flags. It has no steps if they are to be generated. */
export async function basePlan({ seed, duration, random, resume }: RunOptions, path: string | undefined): Promise<Plan> {
  const saved = resume === undefined ? undefined : await readSavedSearch(resume)
  const chosen = seed ?? saved?.seed ?? (random ? newSeed() : undefined)
  const plan = path ? await readPlan(path, chosen) : emptyPlan(chosen)
  if (random && plan.steps.length > 0) note("Warning: generated faults replace the plan's own steps")
  const steps = random ? [] : plan.steps
  return duration === undefined ? { ...plan, steps } : parsePlan({ ...plan, steps, durationMs: duration })
}

/** The first Ctrl-C aborts the signal, so that faults are healed before the command ends. The second exits at once. */
export function interruption(): AbortSignal {
  const controller = new AbortController()
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    process.on(signal, () => {
      if (controller.signal.aborted) process.exit(128 + constants.signals[signal])
      controller.abort()
    })
  return controller.signal
}
