// Read raft-log.md, and check your work with: troupe study grade raft-log.mjs
// api.md describes what this code can call. To cancel a timer: const timer = after(ms, run); timer.cancel()
export const lab = 'raft-log'

/** Start from your function of raft-election.mjs. `apply` and `submit` are new. */
export function raft({ name, expose }, { announce, apply }) {
  const log = []
  expose(() => ({ log }))
  announce(1, name)

  return {
    /** A leader adds the command to its log, and returns true at once. Any other server returns false. */
    submit(command) {
      log.push({ term: 1, command })
      // This is too early: the entry is not committed.
      apply(command)
      return true
    },
  }
}
