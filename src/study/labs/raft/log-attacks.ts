/** Attempts to get two different commands applied at the same log index. */
import type { Adversary } from './adversary.js'
import { without } from './cluster.js'
import { randomWalk } from './election-attacks.js'
import { noNoise } from './network.js'
import { crashAll, type Move, type Plan } from './runners.js'

export const submitOption = (server: string): string => `submit to ${server}`

async function submit({ network }: Adversary, server: string, count = 1): Promise<void> {
  for (let i = 0; i < count; i++) await network.choose(submitOption(server))
}

/** Submits commands to the leader, and withholds its messages so that no follower receives them. */
async function submitUnheard(adversary: Adversary, leader: string, count: number): Promise<void> {
  for (let i = 0; i < count; i++) {
    await submit(adversary, leader)
    await adversary.network.withhold(({ from }) => from === leader)
  }
}

async function commit(adversary: Adversary, leader: string, followers: readonly string[]): Promise<void> {
  const { length } = adversary.history(leader).applied
  await submit(adversary, leader)
  await adversary.replicateUntil(leader, followers, () => adversary.history(leader).applied.length > length)
}

/** The servers whose storage seems to lack the last command that was applied. This only guides the search, and decides no verdict. */
function lacking(adversary: Adversary): string[] {
  const { network, servers } = adversary
  const longest = servers.map((name) => adversary.history(name).applied).reduce((a, b) => (b.length > a.length ? b : a))
  return longest.length > 0 ? servers.filter((name) => !network.storageOf(name).includes(`${longest.at(-1)}`)) : []
}

/** Tries to get each candidate elected and to have it commit a new command. Each attempt is rolled back unless the run fails. */
async function tryOverwriting(adversary: Adversary, candidates: readonly string[], voters: readonly string[]): Promise<void> {
  const { network } = adversary
  const before = network.save()
  for (const candidate of candidates) {
    await network.crash(...voters)
    const others = without(voters, candidate)
    await network.withNoise(noNoise, async () => (await adversary.elect(candidate, others)) && commit(adversary, candidate, others))
    if (network.run.outcome) break
    network.restore(before)
  }
}

/** If a majority lacks an applied command, this tries to overwrite the command at once, before the next heartbeat repairs their logs. */
async function exploit(adversary: Adversary): Promise<void> {
  const group = lacking(adversary)
  if (group.length > adversary.minority) await tryOverwriting(adversary, group, group)
}

/** Tries to elect servers that lack an applied command. In a correct solution, they cannot win. */
const electLaggards: Move = (adversary) =>
  tryOverwriting(adversary, adversary.random.shuffle(lacking(adversary)).slice(0, 2), adversary.servers)

/** How a lab gives a leader work, and what it does after each of the adversary's actions. */
export interface Workload {
  submit(adversary: Adversary, server: string): Promise<void>
  readonly afterAction: Move
}

async function randomAction(adversary: Adversary, leader: string, workload: Workload): Promise<void> {
  const { network, random, minority } = adversary
  const followers = adversary.others(leader).slice(0, random.pick([1, minority, minority, 2 * minority]))
  for (let i = random.pick([0, 0, 1, 1, 1, 2, 3]); i > 0; i--) await workload.submit(adversary, leader)
  if (random.chance(0.2)) await network.withhold(({ from }) => from === leader)
  await random.pick([
    () => adversary.replicate(leader, followers),
    () => adversary.replicate(leader, followers),
    () => adversary.replicate(leader, followers, random.between(1, 2)),
    () => adversary.holdReplies(leader, followers),
    () => network.withhold(),
  ])()
  await workload.afterAction(adversary)
  if (!random.chance(0.3)) return
  for (const flight of random.shuffle(network.old()).slice(0, 4)) {
    await network.deliver(flight)
    await workload.afterAction(adversary)
  }
}

/** A series of short terms, in which leaders reach few followers. Earlier leaders keep working, and often come back. */
export function shortTerms(workload: Workload): Move {
  return async (adversary) => {
    const { network, random, servers } = adversary
    const crashChance = random.pick([0, 0, 0.15, 0.5])
    for (let terms = random.between(2, 5); terms > 0; terms--) {
      const [latest, previous] = adversary.leaders()
      const candidate = (random.chance(0.5) && previous) || random.pick(without(servers, latest))
      const voters = random.chance(0.7) ? adversary.others(candidate, latest) : adversary.others(candidate)
      for (const name of [candidate, ...voters]) if (await adversary.elect(name, without([...voters, candidate], name))) break
      for (let actions = random.pick([1, 1, 2, 4]); actions > 0; actions--)
        await randomAction(adversary, adversary.leaders()[random.chance(0.15) ? 1 : 0] ?? candidate, workload)
      await network.crash(...servers.filter(() => random.chance(crashChance)))
    }
  }
}

async function divergingLogs(adversary: Adversary): Promise<void> {
  await shortTerms({ submit, afterAction: exploit })(adversary)
  await electLaggards(adversary)
}

/**
 * A leader loses its entries to a rival, and is then elected again. What it remembers of its followers' logs is now out of date, and so are
 * their delayed replies.
 */
export async function comeback(adversary: Adversary): Promise<void> {
  const { random, minority } = adversary
  const [leader = '', rival = '', ...rest] = adversary.others()
  const allies = rest.slice(0, minority - 1)
  const voters = rest.slice(minority - 1)
  await adversary.elect(leader, rest)
  if (random.chance(0.5)) await commit(adversary, leader, [rival, ...rest])
  await submit(adversary, leader, random.between(2, 5))
  await adversary.replicate(leader, allies)
  await submit(adversary, leader, random.below(2))
  await adversary.holdReplies(leader, allies)
  await adversary.elect(rival, voters)
  await submit(adversary, rival)
  await adversary.replicate(rival, random.pick([[], [leader], [leader], [leader], [leader, ...voters]]))
  await adversary.elect(leader, voters)
  for (let i = 0; i < 2; i++) {
    await submit(adversary, leader, random.pick([0, 1, 1, 2]))
    for (let j = 0; j < 2; j++) await adversary.replicate(leader, voters.slice(0, 1))
    await adversary.release(leader)
    await exploit(adversary)
  }
  await tryOverwriting(adversary, [rival], adversary.servers)
}

/** One leader has many messages in flight to a bare majority. They arrive in any order, and followers crash while they store them. */
async function busyTerm(adversary: Adversary): Promise<void> {
  const { network, random, minority } = adversary
  const [leader = '', ...followers] = adversary.others().slice(0, minority + 1)
  await adversary.elect(leader, followers)
  network.noise = { ...network.noise, hold: 0, interrupt: random.pick([0, 0.3, 0.5]) }
  for (let i = 0; i < 25 * minority; i++) {
    await network.withhold(({ to }) => to !== leader && !followers.includes(to))
    const flight = random.pick([...network.fresh(), ...network.old()])
    if (flight && random.chance(1 - 0.3 / minority)) await network.deliver(flight)
    else {
      const { lastId } = network.run
      await submit(adversary, leader, random.pick([0, 1, 1]))
      if (!network.fresh().some(({ id }) => id > lastId)) await network.timeOut(leader)
    }
    await exploit(adversary)
  }
}

/**
 * Delays a follower's reply until the leader has a newer command that needs just one more acknowledgement. A faulty leader counts the old
 * reply for the new command.
 */
async function acknowledgeLate(adversary: Adversary, leader: string, follower: string): Promise<void> {
  await adversary.holdReplies(leader, [follower])
  await submit(adversary, leader)
  await adversary.replicate(leader, adversary.others(leader, follower).slice(0, adversary.minority - 1))
  await adversary.release(leader)
  await exploit(adversary)
}

/**
 * A deposed leader has uncommitted entries, and the next leader commits different ones. A later leader then repairs the deposed leader's
 * log over a link that loses messages.
 */
async function staleTail(adversary: Adversary, backlog = 0): Promise<void> {
  const { network, random } = adversary
  const [old = '', leader = '', ...voters] = adversary.others()
  await adversary.elect(old, voters)
  await submitUnheard(adversary, old, backlog)
  await submit(adversary, old, random.below(4))
  await adversary.replicate(old, [leader, ...voters])
  await submit(adversary, old, random.between(1, 5))
  if (random.chance(0.5)) await network.crash(old)
  for (let terms = random.between(1, 2); terms > 0; terms--) {
    await adversary.elect(leader, voters)
    if (random.chance(0.3)) await acknowledgeLate(adversary, leader, old)
    for (let i = random.between(1, 2); i > 0; i--) await commit(adversary, leader, voters)
  }
  await adversary.replicate(leader, voters)
  const sender = random.pick([leader, ...voters])
  if (sender !== leader) await adversary.elect(sender, adversary.others(old, sender))
  for (let i = 0; i < 6; i++) {
    if (random.chance(0.4)) await network.withhold()
    await adversary.replicate(sender, [old], 1)
  }
}

/** A bare majority has the last command, and only the leader knows that it is committed. The followers then hear of a new term. */
async function unannouncedCommit(adversary: Adversary): Promise<void> {
  const { random, minority } = adversary
  const [leader = '', ...rest] = adversary.others()
  const followers = rest.slice(0, minority)
  await adversary.elect(leader, followers)
  for (let i = random.between(1, 3); i > 0; i--) await commit(adversary, leader, followers)
  await adversary.elect(leader, rest.slice(minority))
  await adversary.network.withhold()
  await adversary.replicate(leader, followers, 1)
  await exploit(adversary)
}

/** A candidate's log is up to date when it starts its election, but a command is committed before its vote requests arrive. */
async function overtakenCandidate(adversary: Adversary): Promise<void> {
  const { network } = adversary
  const [leader = '', candidate = '', ...voters] = adversary.others()
  await adversary.elect(leader, voters)
  await adversary.replicate(leader, [candidate])
  await adversary.nominate(candidate, voters)
  network.hold(network.fresh(({ from }) => from === candidate))
  await commit(adversary, leader, voters)
  await network.crash(...voters)
  await network.deliverAll(network.old(({ from }) => from === candidate))
  await network.deliverAll(network.fresh(({ to }) => to === candidate))
  if (adversary.leaders()[0] === candidate) await commit(adversary, candidate, voters)
}

const submitToLeader: Move = (adversary) => submit(adversary, adversary.leaders()[0] ?? 's1')

export const logAttacks: readonly Move[] = [
  divergingLogs,
  divergingLogs,
  divergingLogs,
  busyTerm,
  staleTail,
  unannouncedCommit,
  overtakenCandidate,
  randomWalk(submitToLeader),
]

/** What a new leader does during its term. `voter` is the follower that elected it. */
type Work = (adversary: Adversary, leader: string, voter: string) => Promise<void>

/** The leader accepts commands, but replicates none of them. */
const keeps =
  (commands: number): Work =>
  (adversary, leader) =>
    submit(adversary, leader, commands)

/** The leader replicates to its voter until the leader applies a command, which may be before the voter has the whole log. */
const repairsVoter: Work = (adversary, leader, voter) => {
  const { length } = adversary.history(leader).applied
  return adversary.replicateUntil(leader, [voter], () => adversary.history(leader).applied.length > length)
}

/** The leader replicates to its voter, and accepts a new command just before the voter's acknowledgement arrives. */
const repairsVoterAndKeeps: Work = async (adversary, leader, voter) => {
  const { network } = adversary
  const stored = network.storageOf(voter)
  for (let i = 0; i < 12 && network.storageOf(voter) === stored; i++) {
    await adversary.release(leader)
    await adversary.holdReplies(leader, [voter])
  }
  await submitUnheard(adversary, leader, 1)
  await adversary.release(leader)
}

const commitsWithVoter: Work = (adversary, leader, voter) => commit(adversary, leader, [voter])

/** The leader commits with the third server. Its first messages are lost, so that this server gets several entries at once. */
const commitsWithThird: Work = async (adversary, leader, voter) => {
  await adversary.network.withhold()
  await commit(adversary, leader, without(adversary.servers, leader, voter))
}

const commitsAndInformsThird: Work = async (adversary, leader, voter) => {
  await commit(adversary, leader, [voter])
  await adversary.replicate(leader, without(adversary.servers, leader, voter))
}

/**
 * Two stages of a plan. In the first, a leader of `pairs` is elected by its follower and does one of `works`. In the second, all servers
 * crash.
 */
function terms(pairs: readonly (readonly [string, string])[], works: readonly Work[]): Plan {
  const term =
    (leader: string, follower: string, work: Work): Move =>
    async (adversary) => {
      if (adversary.leaders()[0] === leader || !(await adversary.elect(leader, [follower]))) return false
      await work(adversary, leader, follower)
      return adversary.network.withhold()
    }
  return [pairs.flatMap(([leader, follower]) => works.map((work) => term(leader, follower, work))), [crashAll]]
}

const three = ['s1', 's2', 's3']
const allPairs = three.flatMap((leader) => without(three, leader).map((follower) => [leader, follower] as const))
const allWorks = [keeps(1), repairsVoter, commitsWithVoter, commitsWithThird]

/** Four terms of three servers, which crash after each. Figure 8 of the Raft paper is one of the paths. */
export const fourTerms: Plan = [
  ...terms([['s1', 's2']], [keeps(1), keeps(10), repairsVoter, commitsWithVoter]),
  ...terms(allPairs, allWorks),
  ...terms(allPairs, [...allWorks, repairsVoterAndKeeps]),
  ...terms(allPairs, [commitsAndInformsThird]),
].slice(0, -1)

/** Figure 8 of the Raft paper for three servers, with `backlog` entries of the first term. */
async function figure8(adversary: Adversary, backlog: number): Promise<void> {
  const [leader = '', rival = '', voter = ''] = adversary.others()
  await adversary.elect(leader, [voter])
  await submitUnheard(adversary, leader, backlog)
  await adversary.elect(rival, [voter])
  await submitUnheard(adversary, rival, 1)
  await adversary.network.crash(leader)
  await adversary.elect(leader, [voter])
  await repairsVoter(adversary, leader, voter)
  await tryOverwriting(adversary, [rival], adversary.servers)
}

/** Each acknowledgement arrives one command late, while the indexes grow to two digits. */
async function laggingFollower(adversary: Adversary): Promise<void> {
  const [leader = '', follower = ''] = adversary.others()
  await adversary.elect(leader, [follower])
  for (let i = 0; i < 20; i++) await acknowledgeLate(adversary, leader, follower)
}

/**
 * Attacks with logs that do not fit in one batch. The run is rolled back unless it fails, because a correct design may be slow to repair
 * such logs.
 */
export async function longLogs(adversary: Adversary): Promise<void> {
  const { network, random } = adversary
  const before = network.save()
  network.noise = noNoise
  await random.pick([staleTail, staleTail, figure8, laggingFollower])(adversary, random.pick([20, 40, 105]))
  if (!network.run.outcome) network.restore(before)
}
