/** Detects an etcd whose revision went backwards, as it does after a restore from a snapshot. */
import type { ResponseHeader } from '../generated/messages.js'

export interface RollbackDetector {
  /** Sends a linearizable request. Its revision must not be below any that was seen before it was sent. */
  check<R extends { readonly header?: ResponseHeader | undefined }>(send: () => Promise<R>): Promise<R>
  /** Records the revision of a watch event. */
  saw(revision: number): void
}

export function createRollbackDetector(rolledBack: (from: number, to: number) => void): RollbackDetector {
  let highest = 0
  let rollbacks = 0
  const saw = (revision: number): void => {
    highest = Math.max(highest, revision)
  }
  return {
    saw,
    async check(send) {
      const before = { highest, rollbacks }
      const response = await send()
      if (!response.header || rollbacks !== before.rollbacks) return response
      const { revision } = response.header
      if (revision >= before.highest) saw(revision)
      else {
        rollbacks++
        highest = revision
        rolledBack(before.highest, revision)
      }
      return response
    },
  }
}
