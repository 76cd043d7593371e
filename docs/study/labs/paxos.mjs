// Read paxos.md, and check your work with: troupe study grade paxos.mjs
// api.md describes what this code can call. To cancel a timer: const timer = after(ms, run); timer.cancel()
export const lab = 'paxos'

/** `id` is from 1 to `proposers`, and `acceptors` has the acceptors' names. A proposer never crashes, and proposes once. */
export function proposer({ actor }, { acceptors }) {
  let resolve
  return {
    /** Resolves with the chosen value, which may be another proposer's. */
    propose(value) {
      actor(acceptors[0]).cast('accept', { value })
      return new Promise((done) => (resolve = done))
    },
    accepted({ value }) {
      resolve(value)
    },
  }
}

/** Runs again after each crash. Only `context.storage` survives. */
export function acceptor({ actor, expose }) {
  let accepted
  expose(() => ({ accepted }))
  return {
    accept({ value }, from) {
      accepted ??= value
      actor(from).cast('accepted', { value: accepted })
    },
  }
}
