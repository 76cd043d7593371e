/** The grader of docs/study/labs/raft-election.md. */
import { defineLab, type Lab, type LabTest } from '../lab.js'
import { violation } from '../violation.js'
import type { Cluster } from './cluster.js'
import { electionAttacks, longOutage, lostCandidacy, shortElections, succession } from './election-attacks.js'
import { grantedVote, oldHeartbeats, refusedRequests } from './election-timer.js'
import { everyPathOf, sampling } from './runners.js'
import { raftSystem, type Setting } from './system.js'

const idleMs = 3_000
const idleMessagesMax = 300

/** Throws if any of the group has announced a later term. */
async function expectNoElection(cluster: Cluster, group: readonly string[], term: number, rule: string): Promise<void> {
  for (const { announced } of await cluster.statuses(group))
    if (announced && announced.term > term)
      throw violation(`${rule}, but ${announced.leader} became the leader of term ${announced.term}`, [announced.leader])
}

async function staysQuiet(cluster: Cluster): Promise<void> {
  const { term } = await cluster.stableLeader()
  const before = await cluster.messages()
  await cluster.system.sleep(idleMs)
  const sent = (await cluster.messages()) - before
  await expectNoElection(cluster, cluster.servers, term, `Stability: nothing failed in term ${term}`)
  if (sent > idleMessagesMax)
    throw violation(`Economy: idle servers sent ${sent} messages in ${idleMs} ms, and may send ${idleMessagesMax}`, cluster.servers)
}

async function replacesLeaders(cluster: Cluster): Promise<void> {
  for (let i = 0; i < 4; i++) {
    const { leader } = await cluster.leader()
    const fault = await cluster.system.choose(['the leader is cut off', 'the leader crashes', 'all servers crash'], { withinMs: 200 })
    if (fault === 'the leader is cut off') await cluster.withMajority((group) => cluster.leader(group), leader)
    else await cluster.crash(fault === 'the leader crashes' ? [leader] : cluster.servers)
  }
  await staysQuiet(cluster)
}

async function needsMajority(cluster: Cluster): Promise<void> {
  const { system, servers } = cluster
  const { term, leader } = await cluster.stableLeader()
  const order = system.random.shuffle(servers)
  const heals = [await cluster.isolate(order.slice(0, 2)), await cluster.isolate(order.slice(2, 4))]
  await system.sleep(system.random.pick([1_000, 3_000, 8_000]))
  await expectNoElection(cluster, servers, term, 'Majority: no three servers were connected')
  for (const heal of heals) await heal()
  await cluster.withMajority((group) => cluster.leader(group), leader)
  await cluster.leader()
}

async function recovers(cluster: Cluster): Promise<void> {
  await cluster.obeyAdversary({})
  await cluster.withMajority((group) => cluster.leader(group))
  await cluster.leader()
}

const on =
  (setting: Setting): LabTest['system'] =>
  ({ raft }) =>
    raftSystem(setting, raft)

const attacked = (servers: Setting['servers']) => on({ servers, hasAdversary: true, scenario: recovers })

export const refusedRequestsTest: Omit<LabTest, 'points'> = {
  name: 'refused vote requests',
  seeds: 16,
  system: on({ servers: 3, keepsCopies: true, scenario: refusedRequests }),
}

export const oldHeartbeatsTest: Omit<LabTest, 'points'> = {
  name: 'heartbeats of an old leader',
  seeds: 4,
  system: on({ servers: 3, keepsCopies: true, scenario: oldHeartbeats }),
}

export const grantedVoteTest: Omit<LabTest, 'points'> = {
  name: 'a granted vote',
  seeds: 80,
  system: on({ servers: 3, keepsCopies: true, speedOfS3: 0.01, scenario: grantedVote }),
}

export const raftElection: Lab = defineLab({
  name: 'raft-election',
  title: 'Raft: leader election',
  goal: 'Elect at most one leader in each term, and replace it when it fails.',
  exports: ['raft'],
  tests: [
    { name: 'one leader, which stays', points: 10, seeds: 10, system: on({ servers: 3, scenario: staysQuiet }) },
    { name: 'leaders fail', points: 15, seeds: 20, system: on({ servers: 3, scenario: replacesLeaders }) },
    { name: 'no majority', points: 10, seeds: 10, system: on({ servers: 5, scenario: needsMajority }) },
    { ...refusedRequestsTest, points: 4 },
    { ...oldHeartbeatsTest, points: 4 },
    { ...grantedVoteTest, points: 2 },
    {
      name: 'every short election',
      points: 15,
      ...everyPathOf(
        shortElections,
        'No failure after two timeouts and any six further timeouts, deliveries of a link or crashes, with at most one crash.',
      ),
      system: attacked(3),
    },
    { name: 'rivals among three servers', points: 15, ...sampling(electionAttacks, 40, 20), system: attacked(3) },
    { name: 'rivals among five servers', points: 15, ...sampling(electionAttacks, 40, 20), system: attacked(5) },
    {
      name: 'recovery',
      points: 10,
      ...sampling([succession, succession, succession, longOutage, lostCandidacy], 100),
      system: attacked(3),
    },
  ],
})
