/**
 * Detects a store that can never form a quorum, because too many replicas have lost their data or hold another cluster's. The start then
 * fails with each replica's problem and how to restore. No data is changed.
 */
import { type Clock, sleep } from '../../../base/clock.js'
import { CodedError } from '../../../base/errors.js'
import { shellOf } from '../../../base/shell.js'
import type { Supervisor } from '../../../kernel/supervision/supervisor.js'

const pollMs = 1_000
/** How long a replica with an empty disk may take to bootstrap or rejoin before it counts as lost. */
const emptyMs = 10_000

/** Polls until the signal aborts, and calls `found` with a 'StartFailed' if the quorum is lost. Never rejects. */
export async function watchForLoss(
  {
    supervisor,
    replicas,
    directory,
  }: { readonly supervisor: Supervisor; readonly replicas: readonly string[]; readonly directory: string },
  clock: Clock,
  signal: AbortSignal,
  found: (error: CodedError) => void,
): Promise<void> {
  const began = clock.monotonic()
  try {
    for (;;) {
      await sleep(clock, pollMs, signal)
      const reasons = await Promise.all(replicas.map((name) => lossOf(supervisor, name, clock.monotonic() - began >= emptyMs)))
      const lost = reasons.flatMap((reason, i) => (reason === undefined ? [] : `${replicas[i]}: ${reason}`))
      if ((replicas.length - lost.length) * 2 > replicas.length) continue
      return found(
        new CodedError(
          'StartFailed',
          `Cannot start the store: ${lost.length} of ${replicas.length} replicas have unusable data, and the rest are not a majority.\n` +
            `${lost.map((one) => `  ${one}\n`).join('')}` +
            `Nothing was changed. Run "troupe store snapshot save FILE --data-dir ${shellOf(process).word(directory)}" to save the most complete replica, then restore that snapshot.`,
        ),
      )
    }
  } catch {
    // The cluster has started or is stopping.
  }
}

/** Why the replica has no usable log, or undefined if it has one. An empty disk is a reason only if `counts` is true. */
async function lossOf(supervisor: Supervisor, name: string, counts: boolean): Promise<string | undefined> {
  const details = (await supervisor
    .incarnation(name)
    ?.inspect()
    .catch(() => undefined)) as Readonly<Record<string, unknown>> | undefined
  return details?.['joining'] === true && (counts || details['state'] === 'lost') ? String(details['reason']) : undefined
}
