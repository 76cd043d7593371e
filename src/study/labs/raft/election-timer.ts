/**
 * Scenarios for the rule that says what restarts the election timer. A needless restart usually only delays an election. Here the message
 * that causes it keeps arriving, so the election never comes, and Progress fails.
 */
import { violation } from '../violation.js'
import { type Cluster, commonLeader, type Obstacle, type Status, without } from './cluster.js'
import type { Copy } from './copies.js'

/** Shorter than any election timeout that the lab's instructions allow. */
const repeatMs = 45
const pollMs = 50
/** The longest election timeout that the lab's instructions allow, plus a margin for solutions that poll their deadline. */
const timeoutMsMax = 1_500

/**
 * If a voter becomes the leader less than this long after the candidate that it voted for, its vote did not restart its election timer. The
 * lab allows no timeout below 50 ms.
 */
const hastyMs = 60
const rule = 'Election timer'

const ruleFor = (what: string): Obstacle => ({
  what,
  rule,
  advice:
    'Does the timer restart only for a new election, a granted vote or the current leader? Is it random, and does a candidate time out again?',
})

/** Waits for a common leader, while the network delivers the copies again and again. */
async function electDespite(cluster: Cluster, group: readonly string[], copies: readonly Copy[], what: string): Promise<void> {
  let isOver = false
  const repeat = async (): Promise<void> => {
    for (; !isOver; await cluster.system.sleep(repeatMs)) cluster.repeat(copies)
  }
  void repeat()
  await cluster.until(group, 'agree on a leader among them', (statuses) => commonLeader(group, statuses), ruleFor(what))
  isOver = true
}

/**
 * Each server votes for itself, and then gets the others' requests. A server may grant a copy, and rightly restart its timer each time.
 * But the server with the highest term refuses them all, so it must time out.
 */
async function afterSplitVote(cluster: Cluster): Promise<void> {
  const { system, servers } = cluster
  const heals = await Promise.all(servers.slice(1).map((name) => cluster.isolate([name])))
  const requests = async (): Promise<Copy[]> =>
    (await Promise.all(servers.map((name) => cluster.copiesOf(name)))).flatMap((one) => one.latest)
  const isSplit = (sent: readonly Copy[]): boolean => servers.every((name) => sent.some(({ from }) => from === name))
  for (let ms = 0; ms < timeoutMsMax && !isSplit(await requests()); ms += pollMs) await system.sleep(pollMs)
  const copies = await requests()
  // A restart turns the candidates into followers.
  if (system.random.chance(0.5)) await cluster.crash(servers)
  for (const heal of heals) await heal()
  await electDespite(cluster, servers, copies, 'copies of the vote requests of a split vote kept arriving')
}

/**
 * A leader is replaced, and its successor crashes. The two other servers must then elect a leader, while copies of the first leader's
 * messages keep arriving from an old term.
 */
async function afterTwoLeaders(cluster: Cluster, kind: 'vote requests' | 'heartbeats'): Promise<void> {
  const { leader, term } = await cluster.stableLeader()
  const { latest, beforeLeading } = await cluster.copiesOf(leader)
  const group = without(cluster.servers, leader)
  await cluster.mute(leader, 'now')
  await cluster.system.drop(group, leader)
  await cluster.crash([(await cluster.leader(group)).leader])
  const what = `copies of the ${kind} that ${leader} sent in the old term ${term} kept arriving`
  await electDespite(cluster, group, kind === 'heartbeats' ? latest : beforeLeading, what)
}

export const refusedRequests = (cluster: Cluster): Promise<void> =>
  cluster.system.random.chance(0.7) ? afterSplitVote(cluster) : afterTwoLeaders(cluster, 'vote requests')

export const oldHeartbeats = (cluster: Cluster): Promise<void> => afterTwoLeaders(cluster, 'heartbeats')

/**
 * s3 lacks a committed command, and with `speedOfS3` above 1 it is the first to time out in every term. The other servers must still elect
 * a leader. One election is enough to pass, because s3 may depose each new leader at once.
 */
export async function outdatedCandidate(cluster: Cluster, commit: (group: readonly string[]) => Promise<void>): Promise<void> {
  const group = without(cluster.servers, 's3')
  const heal = await cluster.isolate(['s3'])
  await commit(group)
  const { leader, term } = await cluster.leader(group)
  await cluster.crash([leader])
  await heal()
  const hasElected = (statuses: readonly Status[]): boolean => statuses.some(({ announced }) => announced && announced.term > term)
  await cluster.until(group, 'elect a new leader', hasElected, ruleFor('s3 kept asking for votes, with an outdated log and a fast clock'))
}

/**
 * Checks that granting a vote restarts the timer. s1 can win only with the vote of s2, and is muted once it leads. s2 can then win with
 * the vote of s3, whose clock must be slow (`speedOfS3` far below 1). In some seeds, s2 was about to time out when it voted.
 */
export async function grantedVote(cluster: Cluster): Promise<void> {
  await cluster.system.partition('s1', 's3')
  await cluster.mute('s1', 'once it leads')
  for (let ms = 0; ms < timeoutMsMax; ms += 2 * pollMs) {
    await cluster.system.sleep(2 * pollMs)
    const { ledAt: second } = await cluster.copiesOf('s2')
    if (second === undefined) continue
    const { ledAt: first = Number.POSITIVE_INFINITY } = await cluster.copiesOf('s1')
    if (second < first || second - first >= hastyMs) return
    throw violation(
      `${rule}: s2 voted for s1, and replaced it only ${second - first} ms later. Granting a vote must restart the timer.\n  This test loses all messages of s1 once it has won, and slows the clock of s3.`,
      ['s1', 's2'],
    )
  }
  await cluster.until(['s1', 's2'], 'elect a leader', (statuses) => statuses.some(({ announced }) => announced))
}
