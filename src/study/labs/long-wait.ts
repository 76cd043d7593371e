/** Helpers for tests with long-lasting faults. These tests find solutions that give up, forget or trust something after a timeout. */
import type { System } from '../user-actors/types.js'

/**
 * The length of a long fault. It exceeds two of the longest timeouts that withShortTimeouts() allows, but is short enough that a solution
 * with fast timers stays within the step limit.
 */
export const longMs = 11_000

/**
 * Waits until every message that is delayed by at most `ms` has arrived. It sleeps one second at a time, because virtual time jumps from
 * timer to timer, and a delayed message ages only through such jumps.
 */
export async function outwait(system: System, ms: number): Promise<void> {
  for (let waited = 0; waited <= ms; waited += 1_000) await system.sleep(1_000)
}
