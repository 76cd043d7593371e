/** Forces a split vote through timing: several servers time out at once, and the voters hear from different candidates first. */
import { CodedError } from '../../../../base/errors.js'
import { majorityOf } from '../../elections.js'
import type { RaftCluster } from './cluster.js'
import type { Server } from './server.js'

/** The running servers on the majority's side of the partition. Throws if their timing alone might not split the vote. */
function electorateOf({ servers, network }: RaftCluster): Server[] {
  const refusal = (reason: string) => new CodedError('InvalidOption', `Cannot force a split vote: ${reason}`)
  const sides = servers.map((one) => servers.filter(({ id, node }) => node && network.connects(id, one.id)))
  const electorate = sides.find(({ length }) => length >= majorityOf(servers.length))
  if (!electorate) throw refusal('no majority of the servers is running and connected')
  const positions = new Set(electorate.map(({ term, log }) => [term, log.length, log.at(-1)?.term].join()))
  if (positions.size > 1) throw refusal('the servers differ in their terms or logs. Play until they agree')
  return electorate
}

/** Forces a split vote, and returns a description of the action for the event list. */
export function forceSplitVote(cluster: RaftCluster): string {
  const majority = majorityOf(cluster.servers.length)
  const electorate = electorateOf(cluster)
  const leader = electorate.find(({ isLeader }) => isLeader)
  leader?.stop()
  // Restart the leader if the others are no majority without it, so that the next election can still succeed.
  if (electorate.length === majority) leader?.start()
  const voters = electorate.filter(({ node }) => node)
  const candidates = voters.slice(0, Math.ceil(voters.length / (majority - 1)))
  cluster.network.remove(() => true)
  cluster.network.race = {
    term: Math.max(...voters.map(({ term }) => term)) + 1,
    nearest: new Map(voters.map(({ id }, i) => [id, candidates[i % candidates.length]?.id ?? id])),
  }
  // With check quorum, a voter ignores candidates until its own election timeout has passed, unless it forgets its leader.
  for (const { node } of voters) node?.forgetLeader()
  for (const candidate of candidates) candidate.timeOut()
  const first = leader ? `${leader.node ? 'restart' : 'stop'} ${leader.name}, ` : ''
  return `${first}drop all messages, and let ${candidates.map(({ name }) => name).join(' and ')} time out together`
}
