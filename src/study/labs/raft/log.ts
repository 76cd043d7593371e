/** The grader of docs/study/labs/raft-log.md. */
import { ask, defineLab, type Lab, type LabTest } from '../lab.js'
import { violation } from '../violation.js'
import { type Cluster, commonLeader, type Status, without } from './cluster.js'
import { grantedVoteTest, oldHeartbeatsTest, refusedRequestsTest } from './election.js'
import { electionAttacks } from './election-attacks.js'
import { outdatedCandidate } from './election-timer.js'
import { comeback, fourTerms, logAttacks, longLogs, submitOption } from './log-attacks.js'
import { everyPathOf, sampling } from './runners.js'
import { raftSystem, type Setting } from './system.js'

/** Submits commands that are all different, and checks that nothing else is applied. */
class Commands {
  readonly #cluster: Cluster
  readonly #submitted: unknown[] = []

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  /** The server may refuse these commands, or lose them. */
  offer(server: string, count = 1): void {
    for (let i = 0; i < count; i++) this.#cluster.system.actor(server).cast('submit', this.#next())
  }

  /**
   * Waits until a group has applied a new command. Each term's leader accepts only one command, so that a later command cannot hide the
   * loss of an earlier one.
   */
  async commit(group: readonly string[] = this.#cluster.servers): Promise<void> {
    let accepted: { readonly term: number; readonly command: string } | undefined
    await this.#cluster.until(group, 'agree on a leader and apply a new command', async (statuses) => {
      for (const [i, status] of statuses.entries()) this.#check(group[i] as string, status)
      if (statuses.every(({ applied }) => applied.includes(accepted?.command))) return true
      const current = commonLeader(group, statuses)
      if (!current || current.term === accepted?.term) return false
      const command = this.#next()
      if (await ask(this.#cluster.system, current.leader, 'submit', command)) accepted = { term: current.term, command }
      return false
    })
  }

  #next(): string {
    const command = `x${String(this.#submitted.length + 1).padStart(2, '0')}`
    this.#submitted.push(command)
    return command
  }

  #check(server: string, { applied }: Status): void {
    for (const [index, command] of applied.entries()) {
      if (!this.#submitted.includes(command)) throw violation(`Validity: ${server} applied "${command}", which nobody submitted`, [server])
      if (applied.indexOf(command) < index) throw violation(`Validity: ${server} applied "${command}" twice`, [server])
    }
  }
}

async function appliesInOrder(cluster: Cluster): Promise<void> {
  const { system, servers } = cluster
  const { leader } = await cluster.stableLeader()
  const commands = Array.from({ length: 12 }, () => system.random.pick(['left', 'right', 'up']))
  for (const follower of without(servers, leader))
    if (await ask(system, follower, 'submit', 'down')) throw violation(`Validity: the follower ${follower} accepted a command`, [follower])
  for (const command of commands) {
    await system.choose([submitOption(leader)], { withinMs: 100 })
    if (!(await ask(system, leader, 'submit', command)))
      throw violation(`Progress: submit of the leader ${leader} did not return true`, [leader])
  }
  await cluster.until(servers, `apply ${commands.join(', ')}`, (all) => all.every(({ applied }) => applied.join() === commands.join()))
}

async function repairsLogs(cluster: Cluster): Promise<void> {
  const { system, servers } = cluster
  const commands = new Commands(cluster)
  for (let i = 0; i < 2; i++) {
    const { leader } = await cluster.leader()
    const victim = system.random.pick([leader, system.random.pick(servers)])
    await cluster.withMajority(async (group) => {
      commands.offer(victim, system.random.pick([1, 3, 12]))
      commands.offer((await cluster.leader(group)).leader, system.random.pick([0, 2, 12]))
      await commands.commit(group)
    }, victim)
  }
  const { leader } = await cluster.leader()
  const [latest] = await cluster.statuses([leader])
  await cluster.until(servers, 'catch up', (all) => all.every(({ applied }) => applied.length >= (latest?.applied.length ?? 0)))
  await commands.commit()
}

async function survivesCrashes(cluster: Cluster): Promise<void> {
  const { system, servers } = cluster
  const commands = new Commands(cluster)
  await system.drop(servers, servers, 0.1)
  for (let i = 0; i < 3; i++) {
    await commands.commit()
    const { leader } = await cluster.leader()
    commands.offer(leader)
    const victims = { 'all servers crash': servers, 'the leader crashes': [leader], 'the followers crash': without(servers, leader) }
    await cluster.crash(victims[await system.choose(Object.keys(victims) as (keyof typeof victims)[], { withinMs: 100 })])
  }
  await commands.commit()
}

async function recovers(cluster: Cluster): Promise<void> {
  const commands = new Commands(cluster)
  await cluster.obeyAdversary(Object.fromEntries(cluster.servers.map((name) => [submitOption(name), () => commands.offer(name)])))
  if (cluster.system.random.chance(0.5)) await cluster.withMajority((group) => commands.commit(group))
  await commands.commit()
}

const on =
  (setting: Setting): LabTest['system'] =>
  ({ raft }) =>
    raftSystem(setting, raft)

export const attackedLog = (servers: Setting['servers']): LabTest['system'] => on({ servers, hasAdversary: true, scenario: recovers })

export const fourTermsTest: Omit<LabTest, 'points'> = {
  name: 'every sequence of four terms',
  ...everyPathOf(fourTerms, 'No failure in four terms, with each choice of a new leader, its voter, and a planned way to end its term.'),
  system: attackedLog(3),
}

export const outdatedCandidateTest: Omit<LabTest, 'points'> = {
  name: 'an outdated candidate',
  seeds: 6,
  // At this speed, the longest timeout of a usual range ends before another server's shortest.
  system: on({
    servers: 3,
    speedOfS3: 3,
    scenario: (cluster) => outdatedCandidate(cluster, (group) => new Commands(cluster).commit(group)),
  }),
}

export const raftLog: Lab = defineLab({
  name: 'raft-log',
  title: 'Raft: the replicated log',
  goal: 'Have all servers apply the same commands in the same order, through partitions and crashes.',
  exports: ['raft'],
  tests: [
    { name: 'commands in order', points: 10, seeds: 5, system: on({ servers: 3, scenario: appliesInOrder }) },
    { name: 'servers catch up', points: 10, seeds: 8, system: on({ servers: 5, scenario: repairsLogs }) },
    { name: 'crashes and lost messages', points: 15, seeds: 12, system: on({ servers: 3, scenario: survivesCrashes }) },
    { ...refusedRequestsTest, points: 2 },
    { ...oldHeartbeatsTest, points: 2 },
    { ...grantedVoteTest, points: 2 },
    { ...outdatedCandidateTest, points: 4 },
    { name: 'rival candidates', points: 10, ...sampling(electionAttacks, 10, 30), system: attackedLog(5) },
    { ...fourTermsTest, points: 15 },
    { name: 'short terms of three servers', points: 15, ...sampling(logAttacks, 80, 7), system: attackedLog(3) },
    { name: 'short terms of five servers', points: 10, ...sampling([...logAttacks, comeback, comeback], 25, 9), system: attackedLog(5) },
    { name: 'long logs', points: 5, ...sampling([longLogs], 10, 3), system: attackedLog(3) },
  ],
})
