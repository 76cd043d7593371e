export const lab = 'paxos'

export function proposer({ actor, after, random }, { id, proposers, acceptors }) {
  let ballot = id - proposers
  let round
  let finish
  let timer
  const broadcast = (method, message) => acceptors.map((name) => actor(name).cast(method, message))
  function begin(value) {
    ballot += proposers
    round = { value, highest: 0, promises: new Set(), votes: new Set() }
    broadcast('prepare', { ballot })
    timer = after(random.between(100, 300), () => begin(value))
  }
  return {
    propose(value) {
      begin(value)
      return new Promise((resolve) => (finish = resolve)).finally(() => timer.cancel())
    },
    promise(promise, from) {
      if (promise.ballot !== ballot || round.promises.size >= 2) return
      const { accepted } = promise
      if (accepted && accepted.ballot > round.highest) Object.assign(round, { value: accepted.value, highest: accepted.ballot })
      if (round.promises.add(from).size === 2) broadcast('accept', { ballot, value: round.value })
    },
    accepted(vote, from) {
      if (vote.ballot === ballot && round.votes.add(from).size === 2) finish(round.value)
    },
  }
}

export function acceptor({ actor, storage }) {
  let { promised = 0, accepted } = storage.get('state') ?? {}
  return {
    prepare({ ballot }, from) {
      if (ballot <= promised) return
      promised = ballot
      storage.set('state', { promised, accepted })
      actor(from).cast('promise', { ballot, accepted })
    },
    accept(proposal, from) {
      if (proposal.ballot < promised) return
      promised = proposal.ballot
      accepted = proposal
      storage.set('state', { promised, accepted: proposal })
      actor(from).cast('accepted', { ballot: proposal.ballot })
    },
  }
}
