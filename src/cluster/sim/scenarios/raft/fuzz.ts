/** Runs random operations and faults on a group of bare Raft nodes, which is far cheaper for each election than replicas with disks. */
import { createRandom, type Random } from '../../../../base/random.js'
import type { createRaftNode } from '../../../../store/raft/node.js'
import { confState, type NodeId } from '../../../../store/raft/types.js'
import { type Member, RaftGroup } from './group.js'
import { mustRecover } from './recovery.js'
import type { ConfigChange } from './rules.js'

const operations = 1_500

/** Throws at the first violation. `shortcutShare` is the probability of a shortcut after each operation. Default: the seed chooses. */
export function fuzzRaft(seed: number | string, createNode: typeof createRaftNode, shortcutShare?: number): RaftGroup {
  const draw = createRandom(`plan ${seed}`)
  const size = draw.pick([3, 3, 5])
  const ids = Array.from({ length: size }, (_, at) => at + 1)
  const reconfigures = draw.chance(0.35)
  const extra = createRandom(`extra ${seed}`)
  const group = new RaftGroup(
    seed,
    ids,
    {
      preVote: draw.chance(0.7),
      checkQuorum: draw.chance(0.7),
      asyncStorageWrites: draw.chance(0.4),
      messageBytesMax: draw.pick([0, 40, 1024]),
      inflightMessagesMax: draw.pick([1, 3, 256]),
      stepDownOnRemoval: draw.chance(0.5),
      promoteLearners: extra.chance(0.3),
      leaderLossHint: extra.chance(0.3),
      ...(shortcutShare === undefined && extra.chance(0.2) && { uncommittedBytesMax: 30, inflightBytesMax: 1024 }),
      createNode,
    },
    confState(reconfigures ? ids.slice(0, size - 1) : ids),
  )
  const faults = {
    drop: draw.pick([0, 0.05, 0.3]),
    duplicate: draw.pick([0, 0.05, 0.2]),
    reorder: draw.pick([0, 0.2, 1]),
    crash: draw.pick([0, 0.004, 0.02]),
    cut: draw.pick([0, 0.004, 0.02]),
    compact: draw.pick([0, 0.01, 0.03]),
    slowDisk: draw.pick([0.2, 0.5, 1]),
    reconfigure: reconfigures ? 0.02 : 0,
  }
  const share = shortcutShare ?? extra.pick([0.005, 0.03, 0.1])
  for (let at = 0; at < operations; at++) {
    randomOperation(group, ids, faults, at)
    if (extra.chance(share)) takeShortcut(group, ids, extra)
  }
  // With a bare majority, every vote is needed.
  const down = reconfigures || extra.chance(0.3) ? [] : extra.shuffle(ids).slice(0, (size - 1) / 2)
  mustRecover(group, down)
  return group
}

/** Reaches in one step a state that single operations seldom do, or makes a call that only rare events cause. */
function takeShortcut(group: RaftGroup, ids: readonly NodeId[], random: Random): void {
  const some = ids.filter(() => random.chance(0.7))
  const id = random.pick(ids)
  const tick = (): void => {
    for (let ticks = random.between(1, 6); ticks > 0; ticks--) for (const one of some) group.act(one, (node) => node.tick())
  }
  const propose = (): void => {
    for (let left = random.between(2, 6); left > 0; left--) group.propose(id, `burst ${left}`)
  }
  const stabilize = (): void => group.stabilize(some)
  const forget = (): void => group.act(id, (node) => (random.chance(0.5) ? node.forgetLeader() : node.stepDown()))
  random.pick([tick, tick, propose, stabilize, stabilize, stabilize, forget])()
}

/** The probability of each fault. */
type Faults = Record<'drop' | 'duplicate' | 'reorder' | 'crash' | 'cut' | 'compact' | 'slowDisk' | 'reconfigure', number>

function randomOperation(group: RaftGroup, ids: readonly NodeId[], faults: Faults, at: number): void {
  const { random } = group
  const id = random.pick(ids)
  const member = group.member(id)
  if (!member.node) {
    if (random.chance(0.05)) group.start(id)
    return
  }
  if (random.chance(faults.crash)) {
    group.crash(id)
    for (const other of ids) group.act(other, (node) => node.leaderLost(id))
    return
  }
  if (random.chance(faults.cut)) return cutSomething(group, ids)
  if (random.chance(faults.compact)) return group.compact(id, random.below(5))
  if (random.chance(faults.reconfigure)) return group.act(id, (node) => void node.proposeConfigChange(someChange(group, ids, member)))
  const roll = random.float()
  if (roll < 0.1) group.act(id, (node) => node.tick())
  else if (roll < 0.16) group.propose(id, `p${at}`)
  else if (roll < 0.19) group.read(id, `r${at}`)
  else if (roll < 0.195) group.act(id, (node) => node.campaign())
  else if (roll < 0.2) group.act(id, (node) => node.transferLeadership(random.pick(ids)))
  else if (roll < 0.55) work(group, id, faults)
  else deliverSomething(group, faults)
}

function work(group: RaftGroup, id: NodeId, faults: Faults): void {
  group.take(id)
  if (group.random.chance(faults.slowDisk)) group.persist(id)
  if (group.random.chance(faults.slowDisk)) group.apply(id)
}

function deliverSomething(group: RaftGroup, faults: Faults): void {
  const { random, network } = group
  if (network.length === 0) return
  const at = random.chance(faults.reorder) ? random.below(network.length) : 0
  if (random.chance(faults.drop) || network.length > 500) {
    const [lost] = network.splice(at, 1)
    if (lost?.type === 'snapshot') group.act(lost.from, (node) => node.reportSnapshot(lost.to, false))
    return
  }
  group.deliver(at, { keep: random.chance(faults.duplicate) })
}

function cutSomething(group: RaftGroup, ids: readonly NodeId[]): void {
  const { random, cut } = group
  cut.clear()
  const kind = random.below(4)
  if (kind === 0) return
  const island = random.shuffle(ids).slice(0, 1 + random.below(ids.length - 1))
  for (const from of ids)
    for (const to of ids) {
      const crossing = island.includes(from) !== island.includes(to)
      if (kind === 1 ? crossing : kind === 2 ? crossing && island.includes(from) : from !== to && random.chance(0.3))
        cut.add(`${from}>${to}`)
    }
}

function someChange(group: RaftGroup, ids: readonly NodeId[], member: Member): ConfigChange {
  const { random } = group
  if (member.machine.members.votersOutgoing.length > 0 && random.chance(0.7)) return { transition: 'auto', changes: [] }
  const changes = random
    .shuffle(ids)
    .slice(0, random.pick([1, 1, 2, 3]))
    .map((id) => ({ type: random.pick(['addVoter', 'addVoter', 'addVoter', 'addLearner', 'remove'] as const), id }))
  return { transition: random.pick(['auto', 'auto', 'jointImplicit', 'jointExplicit'] as const), changes }
}
