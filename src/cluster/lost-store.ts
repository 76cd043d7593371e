/**
 * A store that cannot come to life by itself: most of its replicas have lost what they held, or have what is not theirs. Waiting changes nothing
 * then, and nothing is changed: whoever starts it is told what is wrong with which of them, and how to begin again.
 */
import { type Clock, sleep } from '../base/clock.js'
import { CodedError } from '../base/errors.js'
import type { Supervisor } from '../kernel/supervision/supervisor.js'

const lookMs = 1_000
/** So long may replicas with empty disks take to find out whether they are the first, or are taken in. */
const emptyMs = 10_000

/** Calls `found` with a 'StartFailed' if it ever comes to that, until the signal is aborted. Never rejects. */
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
      await sleep(clock, lookMs, signal)
      const reasons = await Promise.all(replicas.map((name) => lossOf(supervisor, name, clock.monotonic() - began >= emptyMs)))
      const lost = reasons.flatMap((reason, i) => (reason === undefined ? [] : `${replicas[i]}: ${reason}`))
      if ((replicas.length - lost.length) * 2 > replicas.length) continue
      return found(
        new CodedError(
          'StartFailed',
          `Cannot start the store: ${lost.length} of ${replicas.length} replicas have unusable data, and the rest are not a majority.\n` +
            `${lost.map((one) => `  ${one}\n`).join('')}` +
            `Nothing was changed. Run "troupe store snapshot save FILE --data-dir ${directory}" to save the most complete replica, then restore that snapshot.`,
        ),
      )
    }
  } catch {
    // It has started, or is being stopped.
  }
}

/** Why a replica has no log to go on from; of one whose disk is empty only if that `counts`. */
async function lossOf(supervisor: Supervisor, name: string, counts: boolean): Promise<string | undefined> {
  const said = (await supervisor
    .incarnation(name)
    ?.inspect()
    .catch(() => undefined)) as Readonly<Record<string, unknown>> | undefined
  return said?.['joining'] === true && (counts || said['state'] === 'lost') ? String(said['reason']) : undefined
}
