/** The end of a run with a user's controllers: waits for their retries, and reports those that did not work. */
import { sleep } from '../base/clock.js'
import type { ControllerProgress } from './own-controller.js'
import type { ScenarioContext } from './scenario-context.js'
import type { ScenarioOptions } from './scenarios/scenario.js'

const retryMsMin = 15_000
const retryMsMax = 120_000
const pollMs = 200
const keysMax = 5

async function progressOf({ supervisor }: ScenarioContext, name: string): Promise<ControllerProgress | undefined> {
  return (await supervisor.incarnation(name)?.inspect()) as ControllerProgress | undefined
}

/** A backoff that grew during the faults looks like idleness. It doubles each time, so it is about as long as the run so far. */
export async function awaitControllers(sim: ScenarioContext, names: readonly string[]): Promise<void> {
  const { clock } = sim.context
  const deadline = clock.monotonic() + Math.min(retryMsMax, Math.max(retryMsMin, clock.monotonic()))
  for (const name of names)
    while (Object.keys((await progressOf(sim, name))?.unfinished ?? {}).length > 0 && clock.monotonic() < deadline)
      await sleep(clock, pollMs)
}

export async function reportControllers(sim: ScenarioContext, names: readonly string[], { onUnchecked }: ScenarioOptions): Promise<void> {
  for (const name of names) {
    const progress = await progressOf(sim, name)
    if (progress?.reconciles === 0)
      onUnchecked?.(`Controller "${name}" never reconciled an object. Check its \`watches\` and the workload.`)
    for (const [key, state] of Object.entries(progress?.unfinished ?? {}).slice(0, keysMax))
      sim.warn(`Controller "${name}": the reconcile of ${key} ${state}`)
  }
}
