// Two replicas that are not linearizable: a read can overtake the copy of a finished write.
// troupe sim --scenario-file cache.mjs --strategy exhaustive
import { defineSystem, supervisor, worker } from 'troupe/actors'

function replica({ actor }, peer) {
  let value = 0
  const copy = (next) => void (value = next)
  return {
    copy,
    read: () => value,
    write(next) {
      copy(next)
      actor(peer).cast('copy', next)
    },
  }
}

export default defineSystem({
  root: supervisor({ left: worker(replica, { config: 'right' }), right: worker(replica, { config: 'left' }) }),
  faults: {},
  async scenario(system) {
    await system.record({ write: 1 }, () => system.actor('left').call('write', 1))
    await system.record({}, () => system.actor('right').call('read'))
  },
  linearizable: {
    initial: 0,
    apply: (state, { write }) => (write === undefined ? { state, output: state } : { state: write }),
  },
})
