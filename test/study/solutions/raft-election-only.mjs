// A correct solution of the election lab only. Servers do not reply to a heartbeat or to a vote request that they refuse. A candidate
// repeats its request, and a loop polls the clock.
export const lab = 'raft-election'

export function raft({ name, actor, now, sleep, random, storage }, { peers, announce }) {
  let [term, choice] = storage.get('vote') ?? [0, null]
  let supporters = new Set()
  let [deadline, sendAt] = [0, 0]
  const wait = () => (deadline = now() + random.between(500, 1000))
  const isLeader = () => supporters.size > (peers.length + 1) / 2
  function enter(newTerm, newChoice) {
    term = newTerm
    choice = newChoice
    storage.set('vote', [term, choice])
    supporters = new Set(choice === name ? [name] : [])
    wait()
  }
  async function poll() {
    for (wait(); ; await sleep(20)) {
      if (!isLeader() && now() >= deadline) enter(term + 1, name)
      if (supporters.size === 0 || now() < sendAt) continue
      sendAt = now() + 150
      for (const peer of peers) actor(peer).cast(isLeader() ? 'heartbeat' : 'ask', term)
    }
  }
  void poll()
  return {
    ask(asked, from) {
      if (asked > term) enter(asked, from)
      if (asked === term && choice === from) actor(from).cast('support', term)
    },
    support(supported, from) {
      if (supported !== term || supporters.size === 0) return
      supporters.add(from)
      if (isLeader()) announce(term, name)
    },
    heartbeat(led, from) {
      if (led < term) return
      enter(led, from)
      announce(term, from)
    },
  }
}
