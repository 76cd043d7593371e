/** The end of a run with a user's controllers: waits for their retries, and reports those that did not work. */
import { sleep } from '../../base/clock.js'
import { type Obligation, outOfScope, suspected, unmeasured } from '../../base/obligations.js'
import type { ControllerProgress } from './own-controller.js'
import type { ScenarioContext } from './scenario-context.js'
import type { ScenarioOptions } from './scenarios/scenario.js'

const retryMsMin = 15_000
const retryMsMax = 120_000
/** A reconcile that takes this long after the faults is taken to block its controller's only worker. */
const blockedMs = 10_000
const pollMs = 200
const keysMax = 5

async function progressOf({ supervisor }: ScenarioContext, name: string): Promise<ControllerProgress | undefined> {
  return (await supervisor.incarnation(name)?.inspect()) as ControllerProgress | undefined
}

/** A backoff that grew during the faults looks like idleness. It doubles each time, so it is about as long as the run so far. */
export async function awaitControllers(sim: ScenarioContext, names: readonly string[], { reporter }: ScenarioOptions): Promise<void> {
  const { clock } = sim.context
  const deadline = clock.monotonic() + Math.min(retryMsMax, Math.max(retryMsMin, clock.monotonic()))
  for (const name of names) {
    let progress = await progressOf(sim, name)
    let sinceMs = clock.monotonic()
    while (progress && Object.keys(progress.unfinished).length > 0 && clock.monotonic() < deadline) {
      const { reconciles } = progress
      await sleep(clock, pollMs)
      progress = await progressOf(sim, name)
      if (progress?.reconciles !== reconciles) sinceMs = clock.monotonic()
    }
    if (progress?.current !== undefined && clock.monotonic() - sinceMs > blockedMs)
      reporter.measured(suspected(`Controller "${name}" is blocked: the reconcile of ${progress.current} has not returned`))
  }
}

export async function reportControllers(sim: ScenarioContext, names: readonly string[], { reporter }: ScenarioOptions): Promise<void> {
  for (const name of names) {
    const progress = await progressOf(sim, name)
    reporter.measured(progress ? mustHaveWorked(name, progress) : unmeasured(`Controller "${name}" was not running at the end`))
    const [invalidKey] = Object.entries(progress?.sentInvalid ?? {}).find(([, isInvalid]) => isInvalid) ?? []
    if (invalidKey !== undefined)
      reporter.measured(suspected(`Controller "${name}" sends an invalid request: ${invalidKey} ${progress?.unfinished[invalidKey]}`))
    for (const text of progress?.warnings ?? []) sim.warn(`Controller "${name}": ${text}`)
    for (const [key, state] of Object.entries(progress?.unfinished ?? {}).slice(0, keysMax)) {
      sim.warn(`Controller "${name}": the reconcile of ${key} ${state}`)
      reporter.measured(outOfScope(`the unfinished work of controller "${name}" on ${key}`))
    }
  }
}

function mustHaveWorked(name: string, { reconciles, succeeded }: ControllerProgress): Obligation {
  return {
    measured: succeeded,
    met: `controller "${name}": ${succeeded} of ${reconciles} reconciles succeeded`,
    unmet:
      reconciles === 0
        ? `Controller "${name}" never reconciled an object. Check its \`watches\` and the workload.`
        : `Controller "${name}" never completed a reconcile`,
  }
}
