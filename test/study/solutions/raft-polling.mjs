// A slow but correct Raft. It sends and applies only on a periodic timer, and bundles its messages into one for each peer. It sometimes
// skips a term, and stores each entry under its own key. After a log mismatch, it retries from half the index. A follower forwards the
// clients' requests to the leader.
export const lab = 'raft-kv'

export function raft({ name, actor, every, now, random, storage }, { peers, announce, apply }) {
  let [epoch, choice] = storage.get('epoch') ?? [100, null]
  const log = Array.from({ length: storage.get('size') ?? 0 }, (_, i) => storage.get(`entry${i}`))
  let [committed, applied, deadline] = [0, 0, 0]
  let leader, voters, followers
  const mail = new Map()
  const post = (to, kind, body) => mail.set(to, [...(mail.get(to) ?? []), [kind, epoch, body]])
  const wait = () => (deadline = now() + random.between(700, 1000))
  const epochAt = (size) => log[size - 1]?.epoch ?? 0

  function enter(newEpoch, newChoice) {
    if (leader === name) wait()
    leader = voters = undefined
    storage.set('epoch', [(epoch = newEpoch), (choice = newChoice)])
  }
  function write(at, entry) {
    if (at < log.length) storage.set('size', (log.length = at))
    storage.set(`entry${at}`, entry)
    storage.set('size', log.push(entry))
  }
  function stand() {
    enter(epoch + random.pick([1, 1, 2]), name)
    voters = new Set()
    wait()
    for (const peer of peers) post(peer, 'ask', { size: log.length, last: epochAt(log.length) })
  }
  function update(follower, peer) {
    const { start, sentAt, isBusy } = follower
    if (now() < sentAt + 250 && (isBusy || start === log.length)) return
    Object.assign(follower, { sentAt: now(), isBusy: true })
    post(peer, 'copy', { start, before: epochAt(start), entries: log.slice(start), commit: committed })
  }
  const on = {
    ask({ size, last }, from) {
      if (choice || (last - epochAt(log.length) || size - log.length) < 0) return
      enter(epoch, from)
      wait()
      post(from, 'grant')
    },
    grant(_, from) {
      if (leader || !voters || voters.add(from).size < peers.length / 2) return
      announce(epoch, (leader = name))
      followers = new Map(peers.map((peer) => [peer, { start: log.length, has: 0, sentAt: 0 }]))
      if (committed < log.length) write(log.length, { epoch })
    },
    copy({ start, before, entries, commit }, from) {
      wait()
      announce(epoch, (leader = from))
      if (epochAt(start) !== before) return post(from, 'copied', { has: 0, start: start >> 1 })
      for (const [i, entry] of entries.entries()) if (epochAt(start + i + 1) !== entry.epoch) write(start + i, entry)
      committed = Math.max(committed, Math.min(commit, start + entries.length))
      post(from, 'copied', { has: start + entries.length, start })
    },
    copied({ has, start }, from) {
      if (leader !== name) return
      const follower = followers.get(from)
      follower.has = Math.max(follower.has, has)
      Object.assign(follower, { start: Math.max(follower.has, start), isBusy: false })
      const copies = [...followers.values()].filter((one) => one.has >= has).length
      if (copies >= peers.length / 2 && epochAt(has) === epoch) committed = Math.max(committed, has)
    },
  }

  wait()
  every(20, () => {
    if (leader === name) followers.forEach(update)
    else if (now() >= deadline) stand()
    for (; applied < committed; applied++) if ('command' in log[applied]) apply(log[applied].command)
    for (const [to, letters] of mail) actor(to).cast('mail', letters)
    mail.clear()
  })
  return {
    mail(letters, from) {
      for (const [kind, sentIn, body] of letters) {
        if (sentIn > epoch) enter(sentIn, null)
        if (sentIn === epoch) on[kind]?.(body, from)
        else post(from, 'outdated')
      }
    },
    submit(command) {
      if (leader === name) write(log.length, { epoch, command })
      return leader === name
    },
    leader: () => leader,
  }
}

export function server(context, { peers, announce }) {
  const values = new Map()
  const answers = new Map()
  function apply({ client, serial, via, type, key, value }) {
    if (serial > (answers.get(client)?.serial ?? 0)) {
      if (type !== 'get') values.set(key, (type === 'put' ? '' : (values.get(key) ?? '')) + value)
      answers.set(client, { serial, value: values.get(key) ?? '' })
    }
    if (via === context.name) context.actor(client).cast('answer', answers.get(client))
  }
  const { mail, submit, leader } = raft(context, { peers, announce, apply })
  return {
    mail,
    forwarded: submit,
    order(order) {
      const command = { ...order, via: context.name }
      if (!submit(command) && leader()) context.actor(leader()).cast('forwarded', command)
    },
  }
}

export function client({ name, actor, after }, { servers }) {
  let [serial, turn] = [0, 0]
  let finish, timer
  function send(order) {
    actor(servers[turn++ % servers.length]).cast('order', order)
    timer = after(700, () => send(order))
  }
  return {
    request(operation) {
      send({ ...operation, client: name, serial: ++serial })
      return new Promise((resolve) => (finish = resolve))
    },
    answer(answer) {
      if (answer.serial !== serial) return
      timer.cancel()
      finish(answer.value)
    },
  }
}
