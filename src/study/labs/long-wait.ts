/** What the tests with long faults share. They find designs that give up, forget or trust something after a timeout. */
import type { System } from '../../user-actors/types.js'

/** Outlasts two timeouts under withShortTimeouts(), and keeps a design with quick timers within the limit of steps. */
export const longMs = 11_000

/** Waits until everything that is at most `ms` late has arrived. Time passes only from timer to timer, so a message ages only by short sleeps. */
export async function outwait(system: System, ms: number): Promise<void> {
  for (let waited = 0; waited <= ms; waited += 1_000) await system.sleep(1_000)
}
