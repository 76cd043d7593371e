/** `troupe/labs`: define a graded lab. See docs/guides/teach.md. study/site/worker/modules.ts offers the same names in a browser. */
import '../base/platform/guard-load.js'
import { runWithEchoes as echoes } from '../study/labs/echoes.js'
import { runWithOldCopies as oldCopies } from '../study/labs/old-copies.js'
import { runWithRareCrashes as rareCrashes } from '../study/labs/rare-crashes.js'
import { runWithStragglers as stragglers } from '../study/labs/stragglers.js'
import type { Runner } from '../study/labs/types.js'

export { withDeadline } from '../study/labs/deadline.js'
export { appendOnlyText, ask, castOnly, chosenRequests, defineLab, outage, requests } from '../study/labs/lab.js'
export { withShortTimeouts } from '../study/labs/short-timeouts.js'
export { steer } from '../study/labs/steer.js'
export type {
  ActorStatus,
  Adversary,
  Lab,
  LabTest,
  MessageInFlight,
  Runner,
  Solution,
  SteeredRun,
  SystematicBounds,
} from '../study/labs/types.js'

/** Delivers duplicates of old messages in bursts. Give the test about 12 `duplicates`. */
export const runWithEchoes: Runner = echoes

/**
 * Delays a few messages and duplicates until after timeouts and retries. Give the test about 20 each of `delays`, `reorders` and
 * `duplicates`.
 */
export const runWithStragglers: Runner = stragglers

/**
 * Delivers duplicates as late as `longestMs` allows. Give the test about 12 `duplicates`, and a scenario that waits that long in short
 * sleeps.
 */
export const runWithOldCopies: Runner = oldCopies

/** Tries up to 20 crashes for each seed, in and after the rarest kinds of step. Give the test `crashes: 1` and a long scenario. */
export const runWithRareCrashes: Runner = rareCrashes
