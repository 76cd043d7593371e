/** The part of an actor's platform that a run with shortcuts replaces. */
import type { Platform } from '../../kernel/platform.js'

export const shortcutPlatform: Partial<Platform> = {
  // No strategy reorders such a run, so a message is handled within the event that delivers it.
  defer: (run) => void Promise.resolve().then(run),
  // Only traces read vector clocks.
  tracing: { unrecordedSlots: 0, ringEvents: 16 },
}
