/** Attempts to get two leaders elected in one term, or none at all. */
import type { Adversary } from './adversary.js'
import { without } from './cluster.js'
import { noNoise } from './network.js'
import type { Move, Plan } from './runners.js'

/** Two rivals time out equally often, so that they ask for votes in the same terms. Each message may be late, and each voter may crash. */
async function duel(adversary: Adversary): Promise<void> {
  const { network, random, servers } = adversary
  const rivals = adversary.others().slice(0, random.pick([2, 2, 2, 3]))
  const crashChance = random.pick([0, 0, 0.15, 0.4])
  const lateChance = random.pick([0, 0.2, 0.4])
  const areApart = random.chance(0.6)
  for (let round = random.between(1, 3); round > 0; round--) {
    for (const rival of rivals) await network.timeOut(rival)
    for (let i = random.between(2, 6 * servers.length); i > 0; i--) {
      if (areApart) await network.withhold(({ from, to }) => rivals.includes(from) && rivals.includes(to))
      const flight = (random.chance(0.25) && random.pick(network.old())) || random.pick(network.fresh())
      if (!flight) continue
      if (random.chance(lateChance)) network.hold([flight])
      else await network.deliver(flight)
      const { to } = flight
      if (random.chance(rivals.includes(to) ? crashChance / 4 : crashChance)) await network.crash(to)
    }
    network.hold(network.fresh(({ to }) => rivals.includes(to)))
    await network.withhold()
  }
}

/**
 * Two rival candidates take turns to reach some voters, while the other rival's requests wait. In the last round, delayed votes of earlier
 * rounds arrive, and the first rival may already act as the leader.
 */
async function canvass(adversary: Adversary): Promise<void> {
  const { network, random, minority } = adversary
  const rivals = adversary.others().slice(0, 2)
  for (let round = random.between(1, 3); round > 0; round--) {
    await network.withhold()
    for (const rival of rivals) await adversary.nominate(rival, adversary.others(...rivals))
    for (const rival of random.shuffle(rivals)) {
      const candidates = random.chance(0.8) ? adversary.others(...rivals) : adversary.others(rival)
      const voters = candidates.slice(0, round > 1 ? random.between(0, minority) : random.between(1, minority + 1))
      for (let trips = random.between(1, 3); trips > 0; trips--)
        for (const voter of voters) {
          await network.deliverAll(adversary.link(rival, voter))
          if (round > 1 && random.chance(0.5)) network.hold(adversary.link(voter, rival))
          await network.deliverAll(adversary.link(voter, rival))
        }
      if (round === 1) await adversary.release(rival)
      if (random.chance(0.3)) await network.crash(...random.pick([voters, voters, [rival]]))
    }
  }
}

/**
 * The same voters get the requests of two candidates in one term. Between the requests, a crash or another message may make a faulty voter
 * forget its vote.
 */
async function secondVote(adversary: Adversary): Promise<void> {
  const { network, random, minority } = adversary
  const rivals = adversary.others().slice(0, 2)
  const voters = adversary.others(...rivals).slice(0, minority)
  for (let terms = random.between(1, 3); terms > 0; terms--) {
    await network.withhold()
    for (const rival of rivals) await adversary.nominate(rival, voters)
  }
  await network.withhold(({ to }) => !voters.includes(to))
  network.hold(network.fresh())
  for (const rival of rivals) {
    // The voter contacts the rival and is refused. From the refusal, it learns of the term without voting in it.
    if (random.chance(0.4)) for (const voter of voters) await adversary.replicate(voter, [rival], 1)
    await network.deliverAll(network.old(({ from, to }) => from === rival && voters.includes(to)))
    await network.deliverAll(network.fresh(({ from, to }) => voters.includes(from) && to === rival))
    if (random.chance(0.3)) await adversary.replicate(rival, voters)
    if (random.chance(0.5)) await network.crash(...voters)
  }
}

/** Times a server out and withholds its messages until its storage changes, as when it steps down or starts an election. */
async function leaveAlone({ network }: Adversary, name: string): Promise<void> {
  const stored = network.storageOf(name)
  for (let i = 0; i < 25 && network.storageOf(name) === stored; i++) {
    await network.timeOut(name)
    await network.withhold(({ from }) => from === name)
  }
}

/** A server starts a new term, and each voter crashes partway through the step in which it stores that term. */
async function tearNewTerm(adversary: Adversary, candidate: string, voters: readonly string[]): Promise<void> {
  const { network } = adversary
  await network.withhold()
  await network.crash(candidate)
  await network.withNoise(noNoise, () => adversary.nominate(candidate, voters))
  await network.withNoise({ ...noNoise, interrupt: 1 }, () => adversary.replicate(candidate, voters, 1))
}

/**
 * A term already has a leader, while a rival's vote requests are still in flight. After each event that might erase a vote, including the
 * leader's vote for itself, the attack delivers those requests. It rolls the delivery back unless the run fails.
 */
async function lateRival(adversary: Adversary): Promise<void> {
  const { network, random, minority } = adversary
  const [rival = '', leader = '', ...others] = adversary.others()
  const majority = [leader, ...others.slice(0, minority)]
  network.noise = noNoise
  // Let both servers write to their storage once. Otherwise nominate() would mistake the first write for a new term.
  for (const name of [rival, leader]) await network.timeOut(name)
  await network.withhold()
  await adversary.nominate(rival, others)
  network.hold(network.fresh(({ from }) => from === rival))
  await adversary.elect(leader, majority.slice(1))
  for (let i = 0; i < 3 && !network.run.outcome; i++) {
    const name = random.pick(majority)
    const speak = () => adversary.replicate(name, without(majority, name), 2)
    const event = random.pick([
      speak,
      () => tearNewTerm(adversary, name, without(majority, name)),
      () => network.crash(name),
      () => leaveAlone(adversary, name),
    ])
    await network.withNoise({ ...noNoise, interrupt: random.pick([0, 0.5]) }, event)
    await network.withhold()
    const before = network.save()
    const target = random.pick(majority)
    await network.deliverAll(network.old(({ to }) => to === target || !majority.includes(to)))
    await network.deliverAll(network.fresh(({ to }) => to === rival))
    if (!network.run.outcome) network.restore(before)
  }
}

/** Several leaders are elected in a row, and few servers hear of each. Then every leader, oldest first, sends to one server again. */
export async function succession(adversary: Adversary): Promise<void> {
  const { network, random, servers } = adversary
  const some = (names: readonly string[], chance: number): string[] => names.filter(() => random.chance(chance))
  const informedChance = random.pick([0, 0.7])
  const [last = '', ...candidates] = adversary.others()
  for (const leader of candidates.slice(0, adversary.minority + 1)) {
    await adversary.elect(
      leader,
      random.chance(informedChance) ? adversary.others(leader) : adversary.others(leader, ...adversary.leaders()),
    )
    network.hold(network.fresh(() => random.chance(informedChance)))
    await adversary.replicate(leader, some(adversary.others(leader), informedChance))
  }
  if (!random.chance(informedChance)) await network.timeOut(last)
  await network.withhold()
  await network.crash(...some(servers, informedChance))
  await network.deliverAll(network.old())
  for (const leader of adversary.leaders().reverse()) await adversary.replicate(leader, [last], 1)
}

/** One server gets ahead of a working leader's term, and all of its requests for votes are lost. */
export async function lostCandidacy(adversary: Adversary): Promise<void> {
  const { network, random } = adversary
  const [leader = '', candidate = '', ...voters] = adversary.others()
  network.noise = noNoise
  await adversary.elect(leader, voters)
  await adversary.replicate(leader, [candidate])
  for (let i = random.between(1, 2); i > 0; i--) {
    await network.withhold()
    await adversary.nominate(candidate, voters)
  }
  await network.withhold()
  // After the restart, the candidate has to announce a leader again.
  await network.crash(candidate)
  await adversary.replicate(leader, voters)
}

/** Every election fails for a long time. */
export async function longOutage({ network, servers }: Adversary): Promise<void> {
  for (let i = 0; i < 12; i++) {
    for (const name of servers) await network.timeOut(name)
    await network.withhold()
  }
}

/** Any message, timer or crash can come next. It assumes nothing about the design. `act` adds the lab's own operations. */
export function randomWalk(act?: Move): Move {
  return async (adversary) => {
    const { network, random, servers } = adversary
    const timerChance = random.pick([0.03, 0.1])
    const crashChance = random.pick([0, 0.03])
    for (let i = act ? 100 : 50; i > 0; i--) {
      const flight = random.pick(random.chance(0.1) ? network.old() : network.fresh())
      const [leader] = adversary.leaders()
      if (act && random.chance(0.08)) await act(adversary)
      else if (random.chance(crashChance)) await network.crash(random.pick(servers))
      else if (!flight || random.chance(timerChance)) await network.timeOut((random.chance(0.5) && leader) || random.pick(servers))
      else if (random.chance(0.15)) await network.withhold(({ from, to }) => from === flight.from && to === flight.to)
      else await network.deliver(flight)
    }
  }
}

export const electionAttacks: readonly Move[] = [duel, duel, canvass, canvass, secondVote, lateRival, succession, randomWalk()]

const three = ['s1', 's2', 's3']

const timeOut =
  (name: string): Move =>
  ({ network }) =>
    network.timeOut(name)

const deliverLink =
  (from: string, to: string): Move =>
  async (adversary) =>
    adversary.link(from, to).length > 0 && adversary.network.deliverAll(adversary.link(from, to))

const crashOnce =
  (name: string): Move =>
  async ({ network }) =>
    three.every((one) => network.run.actor(one).incarnation === 1) && network.crash(name)

const events: readonly Move[] = [
  ...three.flatMap((from) => without(three, from).map((to) => deliverLink(from, to))),
  ...three.map(crashOnce),
  timeOut('s1'),
  timeOut('s2'),
]

/** Two of three servers time out, and any six events follow. */
export const shortElections: Plan = [[timeOut('s1')], [timeOut('s2')], ...Array.from({ length: 6 }, () => events)]
