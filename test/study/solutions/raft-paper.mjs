// Figure 2 of the Raft paper, without extensions. Reads go through the log. Changing `lab` makes it solve the other two Raft labs.
export const lab = 'raft-kv'

export function raft({ name, actor, after, every, random, storage, expose }, { peers, announce, apply }) {
  let { term, votedFor, log } = storage.get('state') ?? { term: 0, votedFor: null, log: [] }
  let role = 'follower'
  let commitIndex = 0
  let votes = new Set()
  let timer
  const nextIndex = {}
  const matchIndex = {}
  const isMajority = (count) => 2 * count > peers.length + 1
  const termAt = (index) => (index === 0 ? 0 : log[index - 1]?.term)
  const save = () => storage.set('state', { term, votedFor, log })
  const send = (to, method, fields) => actor(to).cast(method, { term, ...fields })

  function resetTimer() {
    timer?.cancel()
    timer = after(random.between(300, 600), campaign)
  }
  function campaign() {
    role = 'candidate'
    term++
    votedFor = name
    save()
    votes = new Set([name])
    resetTimer()
    for (const peer of peers) send(peer, 'requestVote', { lastIndex: log.length, lastTerm: termAt(log.length) })
  }
  function lead() {
    role = 'leader'
    announce(term, name)
    for (const peer of peers) {
      nextIndex[peer] = log.length + 1
      matchIndex[peer] = 0
    }
    timer.cancel()
    timer = every(100, () => peers.forEach(replicate))
    peers.forEach(replicate)
  }
  function observe(message) {
    if (message.term <= term) return
    if (role === 'leader') resetTimer()
    role = 'follower'
    term = message.term
    votedFor = null
    save()
  }
  function replicate(peer) {
    const previous = nextIndex[peer] - 1
    send(peer, 'append', { previous, previousTerm: termAt(previous), entries: log.slice(previous), commit: commitIndex })
  }
  function commitTo(index) {
    while (commitIndex < index) apply(log[commitIndex++].command)
  }

  resetTimer()
  expose(() => ({ role, commitIndex }))
  return {
    submit(command) {
      if (role !== 'leader') return false
      log.push({ term, command })
      save()
      peers.forEach(replicate)
      return true
    },
    requestVote(request, from) {
      observe(request)
      const lastTerm = termAt(log.length)
      const isUpToDate = request.lastTerm > lastTerm || (request.lastTerm === lastTerm && request.lastIndex >= log.length)
      const granted = request.term === term && (votedFor ?? from) === from && isUpToDate
      if (granted) {
        votedFor = from
        save()
        resetTimer()
      }
      send(from, 'vote', { granted })
    },
    vote(reply, from) {
      observe(reply)
      if (role !== 'candidate' || reply.term !== term || !reply.granted) return
      votes.add(from)
      if (isMajority(votes.size)) lead()
    },
    append(request, from) {
      observe(request)
      const { previous, previousTerm, entries, commit } = request
      if (request.term < term) return send(from, 'appended', { previous })
      role = 'follower'
      resetTimer()
      announce(term, from)
      if (termAt(previous) !== previousTerm) return send(from, 'appended', { previous })
      if (entries.some((entry, i) => termAt(previous + i + 1) !== entry.term)) {
        log = [...log.slice(0, previous), ...entries]
        save()
      }
      const match = previous + entries.length
      commitTo(Math.min(commit, match))
      send(from, 'appended', { ok: true, match })
    },
    appended(reply, from) {
      observe(reply)
      if (role !== 'leader' || reply.term !== term) return
      if (reply.ok) {
        matchIndex[from] = Math.max(matchIndex[from], reply.match)
        nextIndex[from] = matchIndex[from] + 1
        const index = matchIndex[from]
        const copies = 1 + peers.filter((peer) => matchIndex[peer] >= index).length
        if (isMajority(copies) && termAt(index) === term) commitTo(index)
      } else if (reply.previous === nextIndex[from] - 1 && reply.previous > matchIndex[from]) {
        nextIndex[from]--
        replicate(from)
      }
    },
  }
}

export function server(context, { peers, announce }) {
  const values = new Map()
  const sessions = new Map()
  const waiting = new Map()
  const respond = (to, id, value) => context.actor(to).cast('result', { id, value })
  function apply({ from, id, type, key, value }) {
    if (id > (sessions.get(from)?.id ?? 0)) {
      if (type !== 'get') values.set(key, type === 'put' ? value : (values.get(key) ?? '') + value)
      sessions.set(from, { id, result: values.get(key) ?? '' })
    }
    if (waiting.get(from) !== id) return
    waiting.delete(from)
    respond(from, id, sessions.get(from).result)
  }
  const node = raft(context, { peers, announce, apply })
  return {
    ...node,
    execute(request, from) {
      if (node.submit({ ...request, from })) waiting.set(from, request.id)
    },
  }
}

export function client({ actor, every }, { servers }) {
  let id = 0
  let target = 0
  let finish
  return {
    async request(operation) {
      id++
      const send = () => actor(servers[target % servers.length]).cast('execute', { ...operation, id })
      const retry = every(150, () => {
        target++
        send()
      })
      send()
      const value = await new Promise((resolve) => (finish = resolve))
      retry.cancel()
      return value
    },
    result(reply) {
      if (reply.id === id) finish(reply.value)
    },
  }
}
