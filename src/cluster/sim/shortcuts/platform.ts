/** Overrides of an actor's platform for a run that takes shortcuts, which skip work that cannot affect its result. */
import type { Platform } from '../../../kernel/platform.js'

export const shortcutPlatform: Partial<Platform> = {
  // No scheduling strategy reorders the events of such a run, so a message can be handled within the event that delivers it.
  defer: (run) => void Promise.resolve().then(run),
  // Keep almost no tracing data, because only traces read vector clocks.
  tracing: { unrecordedSlots: 0, ringEvents: 16 },
}
