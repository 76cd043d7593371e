/** Checks a Raft group's liveness after its faults. A timeout hides most such bugs, so a group that has a leader must work without ticks. */
import type { ConfState, NodeId } from '../../../../store/raft/types.js'
import { must } from '../must.js'
import type { Member, RaftGroup } from './group.js'
import { votersOf } from './rules.js'

const ticksMax = 400

const isVoter = (members: ConfState, id: NodeId): boolean => votersOf(members).includes(id)
const memberIds = (members: ConfState): NodeId[] => [...new Set([...votersOf(members), ...members.learners])]

/** Ends all faults, except that the members in `down` stop for good. */
export function mustRecover(group: RaftGroup, down: readonly NodeId[]): void {
  group.cut.clear()
  for (const { id, node } of group.members.values())
    if (down.includes(id)) group.crash(id)
    else if (!node) group.start(id)
  const leader = awaitLeader(group)
  const { term } = group.node(leader.id).status()
  for (let ticks = 0; ticks < 12; ticks++) tick(group, runningOf(group, leader))
  must(group.leaderNow === leader && leader.node?.status().term === term, `member ${leader.id} loses its leadership without a fault`)
  for (const { id } of runningOf(group, leader)) must(serves(group, leader, id, `through ${id}`), `member ${id} needs a tick to serve`)
  const { id } = group.random.pick(runningOf(group, leader).filter((member) => isVoter(leader.machine.members, member.id)))
  group.act(id, (node) => node.transferLeadership(id))
  group.stabilize()
  must(group.leaderNow?.id === id, `the leadership does not pass from ${leader.id} to ${id}`)
}

const runningOf = (group: RaftGroup, leader: Member): Member[] =>
  memberIds(leader.machine.members).flatMap((id) => (group.member(id).node ? group.member(id) : []))

function tick(group: RaftGroup, members: Iterable<Member>): void {
  for (const { id } of members) group.act(id, (node) => node.tick())
  group.stabilize()
}

/** Whether a write and a read through one member succeed, and all members then have the same state. */
function serves(group: RaftGroup, leader: Member, id: NodeId, mark: string): boolean {
  group.propose(id, mark)
  group.read(id, mark)
  group.stabilize()
  const running = runningOf(group, leader)
  const hasWritten = running.every(({ machine }) => machine.applied === leader.machine.applied && machine.data.at(-1) === mark)
  if (hasWritten)
    for (const { id, machine } of running) must(machine.data.join() === leader.machine.data.join(), `member ${id} has another state`)
  return hasWritten && group.answers.has(mark)
}

/** Ticks until a leader serves, in a configuration that is not joint and will not change. */
function awaitLeader(group: RaftGroup): Member {
  for (let ticks = 0; ticks < ticksMax; ticks++) {
    tick(group, group.members.values())
    const leader = group.leaderNow
    if (!leader) continue
    const { members } = leader.machine
    const takesProposals = memberIds(members).includes(leader.id)
    if (takesProposals && members.votersOutgoing.length > 0 && !members.autoLeave)
      group.act(leader.id, (node) => void node.proposeConfigChange({ transition: 'auto', changes: [] }))
    // A removed leader keeps leading until another is elected, so stop it as an operator would.
    else if (!isVoter(members, leader.id)) group.crash(leader.id)
    else if (serves(group, leader, leader.id, `after ${ticks} ticks`) && isFinal(group, leader)) return leader
  }
  const states = [...group.members.values()].map(({ id, node }) => {
    const { role = 'down', term, commit, lastIndex, members } = node?.status() ?? {}
    return `${id}: ${role} ${JSON.stringify({ term, commit, lastIndex, members })}`
  })
  must(false, `the group did not recover after the faults stopped:\n${states.join('\n')}`)
}

/** Also stops the nodes that are no members, which could still disturb the others. */
function isFinal(group: RaftGroup, leader: Member): boolean {
  const { members } = leader.machine
  const willPromote = group.options.promoteLearners && members.learners.some((id) => group.member(id).node)
  if (group.leaderNow !== leader || members.votersOutgoing.length > 0 || willPromote || !isVoter(members, leader.id)) return false
  for (const id of group.members.keys()) if (!memberIds(members).includes(id)) group.crash(id)
  return leader.node?.status().transferee === 0
}
