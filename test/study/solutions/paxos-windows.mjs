// Another design: classes, and a proposer that collects replies for a while and only then counts them.
export const lab = 'paxos'

class Proposer {
  #inbox = []
  constructor(context, config) {
    this.context = context
    this.config = config
  }
  async #ask(kind, ballot, value) {
    const { actor, sleep, random } = this.context
    const replies = () => [
      ...new Map(this.#inbox.filter((one) => one.kind === kind && one.ballot === ballot).map((one) => [one.from, one])).values(),
    ]
    this.#inbox = []
    for (const name of this.config.acceptors) actor(name).cast('ask', { kind, ballot, value })
    await sleep(random.between(20, 200))
    return replies().length >= 2 && replies()
  }
  async propose(own) {
    for (let ballot = this.config.id; ; ballot += 10) {
      const promises = await this.#ask('prepare', ballot)
      const votes = (promises || []).flatMap(({ vote }) => vote ?? []).sort((a, b) => b.ballot - a.ballot)
      const value = votes[0]?.value ?? own
      if (promises && (await this.#ask('accept', ballot, value))) return value
      await this.context.sleep(this.context.random.between(0, 400))
    }
  }
  granted(reply, from) {
    this.#inbox.push({ ...reply, from })
  }
}

class Acceptor {
  constructor(context) {
    this.context = context
    this.state = context.storage.get('state') ?? { promised: 0 }
  }
  ask({ kind, ballot, value }, from) {
    const { state, context } = this
    if (ballot < state.promised) return
    state.promised = ballot
    if (kind === 'accept') state.vote = { ballot, value }
    context.storage.set('state', state)
    context.actor(from).cast('granted', { kind, ballot, vote: state.vote })
  }
}

export const proposer = (context, config) => new Proposer(context, config)
export const acceptor = (context) => new Acceptor(context)
