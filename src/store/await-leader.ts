/** Bounds the wait for a call that a follower has forwarded. */
import type { Clock } from '../base/clock.js'
import { CodedError } from '../base/errors.js'
import type { Replica } from './replica.js'

const pollMs = 50

/** Settles like `response`, but rejects with 'NoLeader' once the replica loses its current leader. The call must be safe to repeat. */
export function awaitLeader<T>(clock: Clock, replica: Replica, response: Promise<T>): Promise<T> {
  const { leader } = replica
  return new Promise((resolve, reject) => {
    const poll = clock.every(pollMs, () => {
      if (replica.leader !== leader || replica.isStalled)
        reject(new CodedError('NoLeader', 'Cannot forward the request: the leader is not responding'))
    })
    void response.then(resolve, reject).then(() => poll.cancel())
  })
}
