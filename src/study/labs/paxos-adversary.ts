/**
 * A network that works against Paxos. Its rare bugs need several ballots in a row that each reach only one acceptor, and random choices
 * almost never do that. So the proposers take turns here, and each is cut off soon after a majority has answered. At that point the
 * run also forks: the proposer finishes, and another asks a different majority for the chosen value.
 *
 * It reads only who sends to whom and which requests look alike, so it works with any design.
 */

import type { Random } from '../../base/random.js'
import { canonical } from '../user-actors/values.js'
import { steer } from './steer.js'
import type { MessageInFlight, Runner, SteeredRun } from './types.js'

export const proposers = ['p1', 'p2', 'p3']
export const acceptors = ['a1', 'a2', 'a3']
/** No message is kept back beyond this time. */
export const hostileMs = 20_000

/** The trials of one seed are forks of one run, which remembers the actors' steps. */
const trials = 8
const trialsByPhase = 3
const sendsMax = 30
/** The number of forks in each turn. Few bugs show in the first ballot. */
const forksByTurn = [1, 2, 3, 1]
/** The first turn in which two earlier ballots can have left different votes. */
const outbidTurn = 2
const broadcastsMax = 8
const openingsMax = 6
const timersMax = 300

/** The chances that a trial draws at its start, and what it knows of the design. */
interface Habits {
  /** See probe(). */
  readonly waits: boolean
  /** A delivered reply leaves a copy in flight. A request does so less often. */
  readonly copy: number
  /** An acceptor crashes in or after a step. */
  readonly crash: number
}

const isBad = ({ outcome }: SteeredRun): boolean => outcome !== undefined && outcome !== 'passed'

/** A request without its numbers, so that it is the same in every ballot. */
const shapeOf = ({ method, value }: MessageInFlight): string => `${method} ${canonical(value).replace(/[\d.]+/g, '')}`

export const runAgainstPaxos: Runner = steer(async (start) => {
  const { random } = start
  const { waits, broadcasts } = await new Trial(start.fork(), random.fork('probe'), { waits: false, copy: 0, crash: 0 }).probe('p1')
  let end = start
  for (let i = 0; i < (broadcasts ? trials : trialsByPhase) && !isBad(end); i++) {
    const trial = new Trial(start.fork(), random, { waits, copy: random.pick([0, 0, 0, 1]), crash: random.pick([0, 0, 0, 0, 0.3, 1]) })
    end = await (broadcasts ? trial.run() : trial.runByPhase())
  }
  return end
})

class Trial {
  readonly #random: Random
  readonly #habits: Habits
  #run: SteeredRun
  /** For each actor, the id of the first message of its last step that sent any. */
  #latest = new Map<string, number>()
  /** For each proposer, the shape of the request with which it opens a ballot. */
  #openings = new Map<string, string>()
  #returned: readonly string[] = []

  constructor(run: SteeredRun, random: Random, habits: Habits) {
    this.#run = run
    this.#random = random
    this.#habits = habits
  }

  async run(): Promise<SteeredRun> {
    const random = this.#random
    const rivals = random.shuffle(proposers).slice(0, random.pick([2, 2, 2, 2, 3]))
    const keptBack: MessageInFlight[] = []
    let reached: string | undefined
    let next = 0
    for (const [turn, forks] of forksByTurn.entries()) {
      if (random.chance(0.9)) next++
      const proposer = rivals[next % rivals.length] as string
      // A majority that misses the last ballot lets a second value in.
      const absent = reached && random.chance(turn === 1 ? 0.7 : 0.2) ? reached : random.pick(acceptors)
      const spare = await this.#askMajority(proposer, absent, random.pick([0, 0, 0, 0, 0.5]))
      if (spare && random.chance(0.4)) await this.#deliver(spare)
      for (let i = 0; i < forks; i++) {
        const end = await this.#fork().#finish(proposer, rivals, keptBack)
        if (isBad(end)) return end
      }
      for (const acceptor of turn === outbidTurn ? acceptors : []) {
        const fork = this.#fork(random.fork(`outbid/${this.#run.steps}/${acceptor}`))
        const end = await fork.#finishOutbid(proposer, rivals, acceptor)
        if (isBad(end)) return end
      }
      const requests = random.shuffle(this.#newest(proposer))
      for (const request of requests.splice(0, random.chance(0.85) ? 1 : 0)) {
        await (random.chance(0.5) ? this.#deliver(request) : this.#exchange(request))
        reached = request.to
      }
      keptBack.push(...requests)
    }
    return this.#run
  }

  /** The same plan for proposers that ask only some acceptors, or one at a time. It chooses which acceptors each phase reaches. */
  async runByPhase(): Promise<SteeredRun> {
    const random = this.#random
    const rivals = random.shuffle(proposers).slice(1)
    const some = (count: number): string[] => random.shuffle(acceptors).slice(0, count)
    const keptBack: MessageInFlight[] = []
    let reached: string[] = []
    for (let turn = 0; turn < 3; turn++) {
      const [proposer, other] = (turn % 2 ? rivals : rivals.toReversed()) as [string, string]
      const promisers = turn === 1 && random.chance(0.7) ? acceptors.filter((name) => !reached.includes(name)) : some(2)
      const decided = this.#fork()
      await decided.#ballot(proposer, promisers, some(random.pick([1, 2, 2, 2])))
      if (random.chance(0.5)) for (const request of keptBack) await decided.#deliver(request)
      for (const absent of decided.#isDone(proposer) ? acceptors : []) {
        const fork = decided.#fork()
        await fork.#ballot(
          other,
          acceptors.filter((name) => name !== absent),
          acceptors,
        )
        if (isBad(fork.#run)) return fork.#run
      }
      reached = some(random.pick([0, 1, 1]))
      keptBack.push(...(await this.#ballot(proposer, promisers, reached, true)))
    }
    return this.#run
  }

  /** Runs a proposer until it returns or gives up a second phase. Returns the requests of that phase that were kept back. */
  async #ballot(proposer: string, promisers: readonly string[], voters: readonly string[], holdsVotes = false): Promise<MessageInFlight[]> {
    const keptBack: MessageInFlight[] = []
    const oldRepliesInOpening = this.#random.chance(0.2)
    for (let i = 0; i < sendsMax && !this.#isDone(proposer); i++) {
      const before = this.#latest.get(proposer)
      const isOpening = !this.#hasPassedOpening(proposer)
      if (isOpening && keptBack.length > 0 && voters.length < 2) break
      for (const request of this.#newest(proposer))
        if ((isOpening ? promisers : voters).includes(request.to))
          await (holdsVotes && !isOpening ? this.#deliver(request) : this.#exchange(request))
        else if (!isOpening) keptBack.push(request)
      if (isOpening ? oldRepliesInOpening : !holdsVotes) await this.#deliverSome((message) => message.to === proposer, 1)
      if (this.#latest.get(proposer) === before) await this.#wake(proposer)
    }
    return keptBack
  }

  #fork(random = this.#random): Trial {
    const fork = new Trial(this.#run.fork(), random, this.#habits)
    fork.#latest = new Map(this.#latest)
    fork.#openings = this.#openings
    fork.#returned = this.#returned
    return fork
  }

  #isDone(proposer: string): boolean {
    return this.#returned.includes(proposer) || this.#run.outcome !== undefined
  }

  /** Lets a proposer return. Then another runs without the last acceptor that the first heard from. */
  async #finish(proposer: string, rivals: readonly string[], keptBack: readonly MessageInFlight[]): Promise<SteeredRun> {
    const random = this.#random
    const oldReplies = random.pick([0, 0.5, 1, 1])
    let absent = random.pick(acceptors)
    let old = 0
    for (const [i, request] of random.shuffle(this.#newest(proposer)).entries()) {
      old += await this.#deliverSome((message) => message.to === proposer, oldReplies)
      if (i + old >= 2) await this.#returnByTimer(proposer)
      if (this.#isDone(proposer)) break
      await this.#exchange(request)
      absent = request.to
    }
    await this.#returnByTimer(proposer)
    if (!this.#isDone(proposer)) return this.#run
    if (random.chance(0.35)) for (const request of keptBack) await this.#exchange(request)
    const other = random.pick((random.chance(0.8) ? rivals : proposers).filter((name) => name !== proposer))
    if (random.chance(this.#habits.crash / 2)) {
      await this.#askMajority(other, absent, 0)
      await this.#wake(other)
    }
    for (let i = 0; i < 3 && !this.#isDone(other); i++) await this.#askMajority(other, absent, random.pick([0, 1]), i > 0)
    return this.#run
  }

  /** A rival opens a ballot at one acceptor first, so that the proposer's second phase may meet a rejection there. */
  async #finishOutbid(proposer: string, rivals: readonly string[], acceptor: string): Promise<SteeredRun> {
    const rival = this.#random.pick(rivals.filter((name) => name !== proposer))
    if (this.#hasPassedOpening(rival) || this.#random.chance(0.5)) await this.#wake(rival)
    for (const sender of [rival, proposer])
      for (const request of this.#newest(sender)) if (request.to === acceptor) await this.#exchange(request)
    return this.#finish(proposer, rivals, [])
  }

  /** Some proposers count their replies only when a timer fires. This lets time pass if the proposer then returns. */
  async #returnByTimer(proposer: string): Promise<void> {
    if (!this.#habits.waits || this.#isDone(proposer)) return
    const fork = this.#fork()
    await fork.#wake(proposer)
    if (fork.#isDone(proposer)) [this.#run, this.#latest, this.#returned] = [fork.#run, fork.#latest, fork.#returned]
  }

  /** Whether a proposer asks all acceptors at once, and whether it still waits for a timer when they have answered. */
  async probe(proposer: string): Promise<{ readonly broadcasts: boolean; readonly waits: boolean }> {
    await this.#wake(proposer)
    const broadcasts = this.#newest(proposer).length >= acceptors.length
    for (let i = 0; i < broadcastsMax && !this.#isDone(proposer); i++)
      for (const request of this.#newest(proposer)) await this.#exchange(request)
    return { broadcasts, waits: !this.#isDone(proposer) }
  }

  #hasPassedOpening(proposer: string): boolean {
    return this.#newest(proposer).some((request) => shapeOf(request) !== this.#openings.get(proposer))
  }

  /**
   * Lets a proposer talk to all acceptors but one, until two have answered and it sends something new. Each old reply arrives meanwhile with
   * the chance `oldReplies`. Returns the request to the absent acceptor.
   */
  async #askMajority(proposer: string, absent: string, oldReplies: number, resumes = false): Promise<MessageInFlight | undefined> {
    if (!resumes && this.#newest(proposer).length < acceptors.length) await this.#wake(proposer)
    for (let i = 0; i < broadcastsMax && !this.#isDone(proposer); i++) {
      const broadcast = this.#latest.get(proposer)
      const hasMovedOn = (): boolean => this.#latest.get(proposer) !== broadcast
      const requests = this.#random.shuffle(this.#newest(proposer))
      let asked = 0
      let old = 0
      for (const request of requests.filter((message) => message.to !== absent)) {
        old += await this.#deliverSome((message) => message.to === proposer, oldReplies)
        // A proposer that waits would get the fresh replies too, which hide that it counts old ones.
        if (hasMovedOn() || (this.#habits.waits && !resumes && asked + old >= 2)) break
        await this.#exchange(request)
        asked++
      }
      const isPrompt = hasMovedOn()
      if (!isPrompt) await this.#wake(proposer)
      if (isPrompt ? asked >= 2 : this.#habits.waits && asked + old >= 2 && this.#hasPassedOpening(proposer))
        return requests.find((message) => message.to === absent)
    }
    return undefined
  }

  /** Delivers a request and its replies. */
  async #exchange(request: MessageInFlight): Promise<void> {
    const { from, to } = request
    const { lastId } = this.#run
    await this.#deliver(request)
    await this.#deliverSome((message) => message.from === to && message.to === from && message.id > lastId, 1)
  }

  /** Starts a proposer, or lets time pass until it sends again. */
  async #wake(proposer: string): Promise<void> {
    const before = this.#latest.get(proposer)
    await this.#deliverSome((message) => message.from === 'scenario' && message.to === proposer, 1)
    for (let i = 0; i < timersMax && this.#latest.get(proposer) === before && !this.#isDone(proposer); i++) await this.#fireTimer()
    const [first] = this.#newest(proposer)
    if (before === undefined && first) this.#openings.set(proposer, shapeOf(first))
  }

  /** Proposers retry while they wait for their turn. Their openings and repeats would pile up and make every step slow, so they are lost. */
  async #fireTimer(): Promise<void> {
    const actor = this.#run.timers.find(({ at }) => at < hostileMs)?.actor
    if (!actor) return
    await this.#step(actor, () => this.#run.fireTimer(actor))
    const requests = this.#run.messages.filter(({ from }) => from === actor)
    if (requests.length <= openingsMax) return
    for (const request of requests.filter((one) => shapeOf(one) === this.#openings.get(actor)).slice(0, -openingsMax))
      await this.#run.drop(request)
    // The first of equal requests may have been kept back, and the last is the newest.
    const keys = requests.map(({ to, method, value }) => `${to} ${method} ${canonical(value)}`)
    for (const [i, key] of keys.entries())
      if (keys.indexOf(key) < i && i < keys.lastIndexOf(key)) await this.#run.drop(requests[i] as MessageInFlight)
  }

  #newest(sender: string): MessageInFlight[] {
    const first = this.#latest.get(sender) ?? 0
    return this.#run.messages.filter(({ from, id }) => from === sender && id >= first)
  }

  /** Returns the number of messages. */
  async #deliverSome(matches: (message: MessageInFlight) => boolean, chance: number): Promise<number> {
    const messages = this.#run.messages.filter((message) => matches(message) && this.#random.chance(chance))
    for (const message of messages) await this.#deliver(message)
    return messages.length
  }

  /** If the message has arrived already, this delivers any copy of it. */
  async #deliver(wanted: MessageInFlight): Promise<void> {
    const run = this.#run
    const { id, to, isLate } = wanted
    const message = run.messages.find((one) => one.id === id) ?? wanted
    const isForAcceptor = acceptors.includes(to)
    if (!isLate && this.#random.chance(this.#habits.copy / (isForAcceptor ? 4 : 1))) await run.duplicate(message)
    await this.#step(to, () => run.deliver(message))
    if (isForAcceptor && this.#random.chance(this.#habits.crash)) await this.#crash(to)
    await run.restart(to)
  }

  /** A crash does the most harm before a store that the last step made after a send or another store. */
  async #crash(acceptor: string): Promise<void> {
    const cuts = this.#run.effects.flatMap(({ type }, i) => (type === 'store' && i > 0 ? [i] : []))
    await (cuts.length > 0 && this.#random.chance(0.5) ? this.#run.interrupt(this.#random.pick(cuts)) : this.#run.crash(acceptor))
  }

  /** Notes what an actor sends in a step. A proposer's result is delivered at once. */
  async #step(actor: string, take: () => Promise<boolean>): Promise<void> {
    const { lastId } = this.#run
    await take()
    if (this.#run.lastId === lastId) return
    this.#latest.set(actor, lastId + 1)
    const result = this.#run.messages.find(({ to, method }) => to === 'scenario' && method === 'propose')
    if (!result) return
    this.#returned = [...this.#returned, result.from]
    await this.#run.deliver(result)
  }
}
