/**
 * A network that works against Paxos. Its rare bugs need several ballots in a row that each reach only one acceptor, and random choices
 * almost never do that. So the proposers take turns here, and each is cut off soon after a majority has answered. At that point the
 * run also forks: the proposer finishes, and another asks a different majority for the chosen value.
 *
 * It reads only who sends to whom, and takes only steps that the model offers. Any failure is therefore a real run, whatever the design.
 */
import { createRandom, type Random } from '../../base/random.js'
import { scenarioName } from '../../user-actors/definition.js'
import type { Choice } from '../../user-actors/model/choices.js'
import type { Model, Position } from '../../user-actors/model/model.js'
import { complete } from '../../user-actors/model/runs.js'
import type { Flight } from '../../user-actors/model/world.js'

export const proposers = ['p1', 'p2', 'p3']
export const acceptors = ['a1', 'a2', 'a3']
/** No message is kept back beyond this time. */
export const hostileMs = 20_000

/** The trials of one seed share a model, which remembers the actors' steps. */
const trials = 8
/** The number of forks in each turn. Few bugs show in the first ballot. */
const forksByTurn = [1, 2, 3, 1]
const broadcastsMax = 8
const timersMax = 30

/** The chances that a trial draws at its start. */
interface Habits {
  /** A delivered reply leaves a copy in flight. A request does so less often. */
  readonly copy: number
  /** An acceptor crashes in or after a step. */
  readonly crash: number
}

const isBad = ({ verdict }: Position): boolean => verdict !== undefined && verdict.outcome !== 'passed'

export async function runAgainstPaxos(model: Model, start: Position, seed: string): Promise<Position> {
  const random = createRandom(`adversary/${seed}`)
  let end = start
  for (let i = 0; i < trials && !isBad(end); i++)
    end = await new Trial(model, start, random, { copy: random.pick([0, 0, 0, 1]), crash: random.pick([0, 0, 0, 0, 0.3, 1]) }).run()
  return complete(model, end)
}

class Trial {
  readonly #model: Model
  readonly #random: Random
  readonly #habits: Habits
  #position: Position
  /** For each actor, the serial number of the first message of its last step that sent any. */
  #latest = new Map<string, number>()
  #returned: readonly string[] = []

  constructor(model: Model, position: Position, random: Random, habits: Habits) {
    this.#model = model
    this.#position = position
    this.#random = random
    this.#habits = habits
  }

  async run(): Promise<Position> {
    const random = this.#random
    const rivals = random.shuffle(proposers).slice(0, random.pick([2, 2, 2, 2, 3]))
    const keptBack: Flight[] = []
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
      const requests = random.shuffle(this.#newest(proposer))
      for (const request of requests.splice(0, random.chance(0.85) ? 1 : 0)) {
        await (random.chance(0.5) ? this.#deliver(request) : this.#exchange(request))
        reached = request.message.to
      }
      keptBack.push(...requests)
    }
    return this.#position
  }

  #fork(): Trial {
    const fork = new Trial(this.#model, this.#position, this.#random, this.#habits)
    fork.#latest = new Map(this.#latest)
    fork.#returned = this.#returned
    return fork
  }

  #isDone(proposer: string): boolean {
    return this.#returned.includes(proposer) || this.#position.verdict !== undefined
  }

  /** Lets a proposer return. Then another runs without the last acceptor that the first heard from. */
  async #finish(proposer: string, rivals: readonly string[], keptBack: readonly Flight[]): Promise<Position> {
    const random = this.#random
    const oldReplies = random.pick([0, 0.5, 1, 1])
    let absent = random.pick(acceptors)
    for (const request of random.shuffle(this.#newest(proposer))) {
      await this.#deliverSome(({ message }) => message.to === proposer, oldReplies)
      if (this.#isDone(proposer)) break
      await this.#exchange(request)
      absent = request.message.to
    }
    if (!this.#isDone(proposer)) return this.#position
    if (random.chance(0.35)) for (const request of keptBack) await this.#exchange(request)
    const other = random.pick((random.chance(0.8) ? rivals : proposers).filter((name) => name !== proposer))
    if (random.chance(this.#habits.crash / 2)) {
      await this.#askMajority(other, absent, 0)
      await this.#wake(other)
    }
    for (let i = 0; i < 3 && !this.#isDone(other); i++) await this.#askMajority(other, absent, random.pick([0, 1]), i > 0)
    return this.#position
  }

  /**
   * Lets a proposer talk to all acceptors but one, until two have answered and it sends something new. Each old reply arrives meanwhile with
   * the chance `oldReplies`. Returns the request to the absent acceptor.
   */
  async #askMajority(proposer: string, absent: string, oldReplies: number, resumes = false): Promise<Flight | undefined> {
    if (!resumes && this.#newest(proposer).length < acceptors.length) await this.#wake(proposer)
    for (let i = 0; i < broadcastsMax && !this.#isDone(proposer); i++) {
      const broadcast = this.#latest.get(proposer)
      const hasMovedOn = (): boolean => this.#latest.get(proposer) !== broadcast
      const requests = this.#random.shuffle(this.#newest(proposer))
      let asked = 0
      for (const request of requests.filter(({ message }) => message.to !== absent)) {
        await this.#deliverSome(({ message }) => message.to === proposer, oldReplies)
        if (hasMovedOn()) break
        await this.#exchange(request)
        asked++
      }
      if (!hasMovedOn()) await this.#wake(proposer)
      else if (asked >= 2) return requests.find(({ message }) => message.to === absent)
    }
    return undefined
  }

  /** Delivers a request and its replies. */
  async #exchange(request: Flight): Promise<void> {
    const { from, to } = request.message
    const { sent } = this.#position.world
    await this.#deliver(request)
    await this.#deliverSome(({ message, serial }) => message.from === to && message.to === from && serial > sent, 1)
  }

  /** Starts a proposer, or lets time pass until it sends again. */
  async #wake(proposer: string): Promise<void> {
    const before = this.#latest.get(proposer)
    await this.#deliverSome(({ message }) => message.from === scenarioName && message.to === proposer, 1)
    for (let i = 0; i < timersMax && this.#latest.get(proposer) === before && !this.#isDone(proposer); i++)
      await this.#take(({ type, at }) => type === 'timer' && at < hostileMs)
  }

  #newest(sender: string): Flight[] {
    const first = this.#latest.get(sender) ?? 0
    return this.#position.world.network.filter(({ message, serial }) => message.from === sender && serial >= first)
  }

  async #deliverSome(matches: (flight: Flight) => boolean, chance: number): Promise<void> {
    const flights = this.#position.world.network.filter((flight) => matches(flight) && this.#random.chance(chance))
    for (const flight of flights) await this.#deliver(flight)
  }

  async #deliver({ serial, late, message: { to } }: Flight): Promise<void> {
    const isForAcceptor = acceptors.includes(to)
    if (!late && this.#random.chance(this.#habits.copy / (isForAcceptor ? 4 : 1)))
      await this.#take(({ type, flight }) => type === 'duplicate' && flight?.serial === serial)
    await this.#take(({ type, flight }) => type === 'deliver' && flight?.serial === serial)
    if (isForAcceptor && this.#random.chance(this.#habits.crash)) await this.#crash(to)
    await this.#take(({ type }) => type === 'restart')
  }

  /** A crash does the most harm before a store that the last step made after a send or another store. */
  async #crash(acceptor: string): Promise<void> {
    const { previous, visible } = this.#position
    const cuts = this.#model.interruptions(this.#position).filter(({ cut = 0 }) => visible[cut]?.type === 'store')
    if (previous && cuts.length > 0 && this.#random.chance(0.5)) this.#position = await this.#model.take(previous, this.#random.pick(cuts))
    else await this.#take(({ type, actor }) => type === 'crash' && actor === acceptor)
  }

  /** Does nothing if the model offers no such step. A proposer's result is delivered at once. */
  async #take(matches: (choice: Choice) => boolean): Promise<void> {
    const choice = this.#position.choices.find(matches)
    if (!choice) return
    const { sent } = this.#position.world
    this.#position = await this.#model.take(this.#position, choice)
    const { world } = this.#position
    if (world.sent > sent && choice.actor) this.#latest.set(choice.actor, sent + 1)
    const result = world.network.find(({ message }) => message.to === scenarioName && message.type !== 'cast')
    if (!result) return
    this.#returned = [...this.#returned, result.message.from]
    await this.#take(({ type, flight }) => type === 'deliver' && flight === result)
  }
}
