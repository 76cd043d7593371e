/** Raft's elections and log replication, with the paper's timeouts. The scenario only offers commands to every server. */
import { defineSystem, supervisor, worker } from '../../../../src/library/actors.js'

const names = ['s1', 's2', 's3']

function server({ name, actor, storage, expose, after, every, random }, bug) {
  const peers = names.filter((other) => other !== name)
  let { term, votedFor, log } = storage.get('saved') ?? { term: 0, votedFor: null, log: [] }
  let [role, commit, votes, next, match, timeout] = ['follower', 0, new Set(), {}, {}, undefined]
  expose(() => ({ role, term, committed: log.slice(0, commit) }))
  const save = () => storage.set('saved', { term, votedFor, log })
  const termAt = (index) => log[index - 1]?.term ?? 0
  function wait() {
    timeout?.cancel()
    timeout = after(random.between(150, 300), campaign)
  }
  function campaign() {
    ;[role, term, votedFor, votes] = ['candidate', term + 1, name, new Set([name])]
    save()
    wait()
    for (const peer of peers) actor(peer).cast('requestVote', { term, length: log.length, last: termAt(log.length) })
  }
  function observe(message) {
    if (message.term <= term) return
    if (role === 'leader') wait()
    ;[role, term, votedFor] = ['follower', message.term, null]
    save()
  }
  function replicate() {
    for (const peer of role === 'leader' ? peers : [])
      actor(peer).cast('append', { term, index: next[peer], previous: termAt(next[peer]), entries: log.slice(next[peer]), commit })
  }
  function isUpToDate({ length, last }) {
    return bug || last === termAt(log.length) ? length >= log.length : last > termAt(log.length)
  }
  wait()
  every(50, replicate)
  return {
    command(value) {
      if (role !== 'leader') return
      log.push({ term, value })
      save()
    },
    requestVote(message, from) {
      observe(message)
      if (message.term < term || (votedFor ?? from) !== from || !isUpToDate(message)) return
      votedFor = from
      save()
      wait()
      actor(from).cast('vote', { term })
    },
    vote(message, from) {
      if (role !== 'candidate' || message.term !== term || votes.add(from).size < 2) return
      role = 'leader'
      timeout.cancel()
      for (const peer of peers) [next[peer], match[peer]] = [log.length, 0]
      replicate()
    },
    append(message, from) {
      const { index, previous, entries } = message
      observe(message)
      if (message.term < term) return actor(from).cast('appended', { term })
      role = 'follower'
      wait()
      if (index > log.length || termAt(index) !== previous) return actor(from).cast('appended', { term })
      if (entries.some((entry, i) => entry.term !== termAt(index + i + 1))) log = [...log.slice(0, index), ...entries]
      save()
      commit = Math.max(commit, Math.min(message.commit, index + entries.length))
      actor(from).cast('appended', { term, length: index + entries.length })
    },
    appended(message, from) {
      observe(message)
      if (role !== 'leader' || message.term !== term) return
      match[from] = Math.max(match[from], message.length ?? 0)
      next[from] = message.length ?? Math.max(0, next[from] - 1)
      if (termAt(match[from]) === term) commit = Math.max(commit, match[from])
    },
  }
}

const pairs = (states) => names.flatMap((one, i) => names.slice(0, i).map((other) => [states[one], states[other]]))

/** With the bug, a voter compares only the lengths of the logs. */
export const raft = (bug) =>
  defineSystem({
    root: supervisor(Object.fromEntries(names.map((name) => [name, worker(server, { config: bug })]))),
    faults: { partitions: 2, crashes: 1, drops: 2, delays: 2 },
    async scenario({ actor, sleep }) {
      for (let i = 0; i < 6; i++) {
        await sleep(250)
        for (const name of names) actor(name).cast('command', `${name}/${i}`)
      }
    },
    invariants: {
      oneLeader: (states) => pairs(states).every(([a, b]) => a.role !== 'leader' || b.role !== 'leader' || a.term !== b.term),
      sameCommits: (states) =>
        pairs(states).every(([a, b]) => (a.committed ?? []).every(({ value }, i) => (b.committed?.[i]?.value ?? value) === value)),
    },
    sometimes: { commits: ({ s1 }) => s1.committed?.length > 1 },
  })
