import { CodedError, defineSystem, supervisor, worker } from 'troupe/actors'

const replicas = ['s1', 's2', 's3']
const notLeader = () => new CodedError('NotLeader', 'This replica is not the leader')

function replica({ name, actor, expose }) {
  const state = { term: 1, leader: name === 's1', value: 'one' }
  expose(() => state)
  /** Resolves when one other replica agrees, which makes a majority of three. */
  function majority(method, message) {
    const ask = (other) => actor(other).call(method, { term: state.term, ...message })
    return Promise.any(replicas.filter((other) => other !== name).map(ask)).catch(() => Promise.reject(notLeader()))
  }
  function follow({ term }) {
    if (term < state.term) throw notLeader()
    Object.assign(state, { term, leader: false })
  }
  return {
    follow,
    append({ term, value }) {
      follow({ term })
      state.value = value
    },
    async campaign() {
      state.term++
      await majority('follow')
      state.leader = true
    },
    async write(value) {
      if (!state.leader) throw notLeader()
      await majority('append', { value })
      state.value = value
    },
    async read() {
      if (!state.leader) throw notLeader()
      return state.value
    },
  }
}

export default defineSystem({
  title: 'Split brain',
  root: supervisor(Object.fromEntries(replicas.map((name) => [name, worker(replica)]))),
  faults: { partitions: 1 },
  async scenario(system) {
    const read = (name) => system.record({ read: name }, () => system.actor(name).call('read'))
    await system.actor('s2').call('campaign')
    await system.record({ write: 'two' }, () => system.actor('s2').call('write', 'two'))
    await read('s1').catch(() => read('s2'))
  },
  linearizable: {
    initial: 'one',
    apply: (state, { write }) => (write ? { state: write } : { state, output: state }),
  },
})
