import { defineSystem, supervisor, worker } from 'troupe/actors'

/** An entry is written as the term in which a leader created it. */
const logs = { s1: [1, 2], s2: [1], s3: [1, 3] }
const startsWith = (log, prefix) => prefix.every((entry, index) => log[index] === entry)
const isAsNew = (log, other) => log.at(-1) > other.at(-1) || (log.at(-1) === other.at(-1) && log.length >= other.length)

/** Raft for three servers, where one other server makes a majority. Each term has one candidate. */
function server({ name, actor, expose }) {
  const state = { term: 3, role: 'follower', log: [...logs[name]], committed: [1] }
  expose(() => state)
  const others = Object.keys(logs).filter((other) => other !== name)
  /** Steps down for a newer term, and returns whether the message belongs to the current one. */
  function isCurrent(term) {
    if (term > state.term) Object.assign(state, { term, role: 'follower' })
    return term === state.term
  }
  const replicate = (to, length) => actor(to).cast('append', { term: state.term, log: state.log.slice(0, length) })
  return {
    campaign(term) {
      if (!isCurrent(term)) return
      state.role = 'candidate'
      for (const other of others) actor(other).cast('requestVote', { term, log: state.log })
    },
    requestVote({ term, log }, from) {
      if (isCurrent(term) && isAsNew(log, state.log)) actor(from).cast('vote', { term })
    },
    vote({ term }) {
      if (!isCurrent(term) || state.role !== 'candidate') return
      Object.assign(state, { role: 'leader', log: [...state.log, term] })
      for (const other of others) replicate(other, 2)
    },
    append({ term, log }, from) {
      if (!isCurrent(term)) return
      if (!startsWith(state.log, log)) state.log = log
      actor(from).cast('appended', { term, length: log.length })
    },
    appended({ term, length }, from) {
      if (!isCurrent(term)) return
      if (length > state.committed.length) state.committed = state.log.slice(0, length)
      if (length < state.log.length) replicate(from, length + 1)
    },
  }
}

export default defineSystem({
  title: 'Figure 8 of the Raft paper',
  root: supervisor(Object.fromEntries(Object.keys(logs).map((name) => [name, worker(server)]))),
  faults: {},
  completeState: true,
  scenario(system) {
    system.actor('s1').cast('campaign', 4)
    system.actor('s3').cast('campaign', 5)
  },
  invariants: {
    LeaderCompleteness: ({ s1, s3 }) => s3.role !== 'leader' || startsWith(s3.log, s1.committed),
  },
  eventually: {
    SomethingCommits: ({ s1, s2, s3 }) => s1.committed.length > 1 || s3.committed.length > 1 || s2.log.includes(4),
  },
})
