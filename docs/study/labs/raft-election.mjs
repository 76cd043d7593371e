// Read raft-election.md, and check your work with: troupe study grade raft-election.mjs
// api.md describes what this code can call. To cancel a timer: const timer = after(ms, run); timer.cancel()
export const lab = 'raft-election'

/** One server. It runs again after each crash, and only `storage` survives. `peers` has the names of the other servers. */
export function raft({ name, actor, after, random, expose }, { peers, announce }) {
  let term = 0
  expose(() => ({ term }))

  // This server takes the lead without asking. Hold an election instead.
  after(random.between(300, 600), () => {
    term++
    announce(term, name)
    for (const peer of peers) actor(peer).cast('heartbeat', { term })
  })

  return {
    heartbeat(message, from) {
      announce(message.term, from)
    },
  }
}
