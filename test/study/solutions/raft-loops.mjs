// Raft in the style of threads: loops that sleep and await remote calls. Entries travel only with heartbeats, a conflict skips a whole
// term, and the log is stored apart from the vote. The store keeps its data on disk, and a client asks all servers at once.
export const lab = 'raft-kv'

export function raft({ name, incarnation, actor, now, sleep, random, storage }, { peers, announce, apply }) {
  let ballot = storage.get('ballot') ?? { term: 0 }
  const log = storage.get('log') ?? []
  const calls = new Map()
  let [callCount, applied, deadline] = [0, 0, 0]
  /** The latest term in which this server became the leader. */
  let led
  const postpone = () => (deadline = now() + random.between(400, 800))
  const setBallot = (term, vote) => storage.set('ballot', (ballot = { term, vote }))
  const termOf = (length) => log[length - 1]?.[0] ?? 0
  const applyUpTo = (length) => {
    for (; applied < length; applied++) apply(log[applied][1])
  }
  /** Resolves only if the response arrives in the same term. */
  const call = (peer, procedure, input) =>
    new Promise((resolve) => {
      const id = `${incarnation}.${++callCount}`
      calls.set(id, { term: ballot.term, resolve })
      actor(peer).cast('call', { id, procedure, term: ballot.term, input })
    })

  async function watch() {
    for (postpone(); ; await sleep(Math.min(400, deadline - now()))) {
      if (led === ballot.term) postpone()
      if (now() < deadline) continue
      postpone()
      setBallot(ballot.term + 1, name)
      let missing = peers.length / 2
      peers.forEach(async (peer) => {
        if ((await call(peer, 'vote', { length: log.length, lastTerm: termOf(log.length) })) && --missing === 0) await lead(ballot.term)
      })
    }
  }
  function lead(term) {
    led = term
    announce(term, name)
    const followers = peers.map((peer) => ({ peer, start: log.length, stored: 0 }))
    const loop = async (follower) => {
      for (; ballot.term === term; await sleep(100)) void update(follower, followers)
    }
    return Promise.all(followers.map(loop))
  }
  async function update(follower, followers) {
    const [start, end] = [follower.start, log.length]
    const { retryFrom } = await call(follower.peer, 'store', { start, before: termOf(start), entries: log.slice(start), commit: applied })
    if (retryFrom === undefined) follower.stored = Math.max(follower.stored, end)
    follower.start = Math.max(follower.stored, retryFrom ?? 0)
    if (termOf(end) === led && followers.filter(({ stored }) => stored >= end).length >= peers.length / 2) applyUpTo(end)
  }
  const procedures = {
    vote({ length, lastTerm }, from) {
      const own = termOf(log.length)
      if (ballot.vote || lastTerm < own || (lastTerm === own && length < log.length)) return false
      setBallot(ballot.term, from)
      postpone()
      return true
    },
    store({ start, before, entries, commit }, from) {
      postpone()
      announce(ballot.term, from)
      if (start > log.length) return { retryFrom: log.length }
      if (termOf(start) !== before) return { retryFrom: log.findIndex(([term]) => term === termOf(start)) }
      const same = entries.findIndex(([term], i) => term !== termOf(start + i + 1))
      if (same >= 0) {
        log.splice(start + same, log.length, ...entries.slice(same))
        storage.set('log', log)
      }
      applyUpTo(Math.min(commit, start + entries.length))
      return {}
    },
  }

  void watch()
  return {
    submit(command) {
      if (led !== ballot.term) return false
      log.push([led, command])
      storage.set('log', log)
      return true
    },
    call({ id, procedure, term, input }, from) {
      if (term > ballot.term) setBallot(term)
      const output = term === ballot.term ? procedures[procedure](input, from) : null
      actor(from).cast('response', { id, term: ballot.term, output })
    },
    response({ id, term, output }) {
      if (term > ballot.term) setBallot(term)
      if (calls.get(id)?.term === ballot.term) calls.get(id).resolve(output)
      calls.delete(id)
    },
  }
}

export function server(context, { peers, announce }) {
  const { actor, storage } = context
  const { data, latest } = storage.get('store') ?? { data: {}, latest: {} }
  const respond = (to) => actor(to).cast('done', latest[to])
  function apply([from, number, type, key, value]) {
    if (number <= latest[from]?.number) return
    data[key] = { get: data[key] ?? '', put: value, append: (data[key] ?? '') + value }[type]
    latest[from] = { number, value: data[key] }
    storage.set('store', { data, latest })
    respond(from)
  }
  const { submit, ...handlers } = raft(context, { peers, announce, apply })
  return {
    ...handlers,
    perform({ number, type, key, value = '' }, from) {
      if (number <= latest[from]?.number) respond(from)
      else submit([from, number, type, key, value])
    },
  }
}

export function client({ actor, sleep }, { servers }) {
  const resolvers = []
  return {
    async request(operation) {
      const result = new Promise((resolve) => resolvers.push(resolve))
      for (;;) {
        for (const name of servers) actor(name).cast('perform', { ...operation, number: resolvers.length })
        const value = await Promise.race([result, sleep(400)])
        if (value !== undefined) return value
      }
    },
    done: ({ number, value }) => resolvers[number - 1](value),
  }
}
