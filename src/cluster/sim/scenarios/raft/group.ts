/**
 * A seeded group of bare Raft nodes, without actors or time. A crash loses whatever was not persisted, and the caller can
 * drop, duplicate, delay and reorder messages. After every operation, Raft's safety properties (paper, figure 3) are checked against the
 * history of all members, and each step against rules.ts.
 */
import { createRandom, type Random } from '../../../../base/random.js'
import { createRaftNode, type RaftNode, type SubmitResult } from '../../../../store/raft/node.js'
import {
  type ConfState,
  confState,
  type Entry,
  type Message,
  type NodeId,
  type StorageAppend,
  type StorageApply,
  type StorageResponse,
} from '../../../../store/raft/types.js'
import { must } from '../must.js'
import { createLogDisk, type LogDisk } from './log-disk.js'
import { type ConfigChange, checked } from './rules.js'

type Ready = ReturnType<RaftNode['ready']>

/** Only a member's disk survives a crash. */
export interface Member {
  readonly id: NodeId
  disk: LogDisk
  /** Undefined while the member is down. */
  node: RaftNode | undefined
  /** Pending writes and applies, oldest first. Without asyncStorageWrites, a Ready moves from `writing` to `applying`. */
  writing: (Ready | StorageAppend)[]
  applying: (Ready | StorageApply)[]
  /** The state machine: its applied index, its configuration, and the data of all normal entries in order. */
  machine: { applied: number; members: ConfState; data: string[] }
  commitSeen: number
  termSeen: number
}

const encoder = new TextEncoder()
const decoder = new TextDecoder()

export interface GroupOptions extends Partial<Parameters<typeof createRaftNode>[0]> {
  /** Replaces the production core, for example with a mutant. */
  readonly createNode?: typeof createRaftNode
}

export class RaftGroup {
  readonly random: Random
  readonly members = new Map<NodeId, Member>()
  readonly options: GroupOptions
  network: Message[] = []
  /** The links that lose all messages, as "from>to". */
  readonly cut = new Set<string>()
  /** The cluster's history: leaders by term, entries by index and term, committed entries by index, and votes. */
  readonly leaders = new Map<number, NodeId>()
  readonly entries = new Map<string, string>()
  readonly committed = new Map<number, string>()
  /** The term in which each entry was committed. */
  readonly #committedIn = new Map<number, number>()
  readonly votes = new Map<string, NodeId>()
  /** Requested reads by context: the requesting member, and the lowest read index that would be linearizable. */
  readonly reads = new Map<string, { readonly id: NodeId; readonly needed: number }>()
  /** The read index of each completed read, by context. */
  readonly answers = new Map<string, number>()
  readsAnswered = 0
  snapshotsInstalled = 0
  commitMax = 0
  #starts = 0

  constructor(seed: number | string, ids: readonly NodeId[], options: GroupOptions = {}, configuration: ConfState = confState(ids)) {
    this.random = createRandom(seed)
    this.options = options
    for (const id of ids) this.add(id, configuration)
  }

  /** Adds and starts a new member with the given initial configuration. */
  add(id: NodeId, configuration: ConfState): void {
    this.members.set(id, {
      id,
      disk: createLogDisk(configuration),
      node: undefined,
      writing: [],
      applying: [],
      machine: { applied: 0, members: configuration, data: [] },
      commitSeen: 0,
      termSeen: 0,
    })
    this.start(id)
  }

  /** Restarts a member with another disk. */
  replaceDisk(id: NodeId, disk: LogDisk): void {
    this.crash(id)
    this.member(id).disk = disk
    this.start(id)
  }

  member(id: NodeId): Member {
    const member = this.members.get(id)
    if (!member) throw new Error(`no member ${id}`)
    return member
  }

  node(id: NodeId): RaftNode {
    const { node } = this.member(id)
    if (!node) throw new Error(`member ${id} is down`)
    return node
  }

  /** Starts a member from its disk. The state machine starts at the snapshot, and the log replays the rest. */
  start(id: NodeId): void {
    const member = this.member(id)
    const snapshot = member.disk.snapshot()
    must(snapshot, 'the disk has no snapshot')
    member.machine = { applied: snapshot.index, members: snapshot.members, data: decodeMachine(snapshot.data) }
    member.commitSeen = 0
    this.#starts += 1
    const { createNode = createRaftNode, ...options } = this.options
    const random = this.random.fork(`node ${id} start ${this.#starts}`)
    member.node = checked(createNode({ electionTicks: 5, ...options, id }, member.disk, random))
    this.check(member)
  }

  /** Stops a member, which loses everything that it has not persisted. */
  crash(id: NodeId): void {
    const member = this.member(id)
    member.node = undefined
    member.writing = []
    member.applying = []
  }

  /** Calls the node if it is running, then checks the invariants. */
  act(id: NodeId, action: (node: RaftNode) => void): void {
    const member = this.member(id)
    if (!member.node) return
    action(member.node)
    this.check(member)
  }

  /** Takes the next Ready and sends its immediate messages. persist() and apply() do the rest. */
  take(id: NodeId): boolean {
    const member = this.member(id)
    if (!member.node?.hasReady()) return false
    if (!this.options.asyncStorageWrites && member.writing.length + member.applying.length > 0) return false
    const ready = member.node.ready()
    this.send(ready.messages)
    for (const read of ready.readStates) this.#answer(id, read)
    if (!this.options.asyncStorageWrites) member.writing.push(ready)
    if (ready.append) member.writing.push(ready.append)
    if (ready.apply) member.applying.push(ready.apply)
    this.check(member)
    return true
  }

  /** Completes the oldest pending write, then sends the responses that waited for it. */
  persist(id: NodeId): boolean {
    const member = this.member(id)
    const work = member.writing.shift()
    if (!work || !member.node) return false
    this.#write(member, work)
    if ('responses' in work) this.#deliverOwn(id, work.responses)
    else {
      this.send(work.messagesAfterPersist)
      member.applying.push(work)
    }
    return true
  }

  /** Delivers the responses of a storage request: directly to the member itself, and over the network to others. */
  #deliverOwn(id: NodeId, responses: readonly (Message | StorageResponse)[]): void {
    for (const response of responses) {
      if (response.type === 'storageAppendResponse' || response.type === 'storageApplyResponse' || response.to === id)
        this.act(id, (node) => node.step(response))
      else this.send([response])
    }
  }

  #write(member: Member, ready: Pick<Ready, 'snapshot' | 'entries' | 'hardState'>): void {
    const { disk } = member
    const before = disk.initialState().hardState
    if (ready.snapshot) {
      this.snapshotsInstalled += 1
      disk.applySnapshot(ready.snapshot)
      // The snapshot is loaded together with the write, before any later entry is applied.
      if (ready.snapshot.index > member.machine.applied) {
        member.machine = { applied: ready.snapshot.index, members: ready.snapshot.members, data: decodeMachine(ready.snapshot.data) }
      }
    }
    disk.append(ready.entries)
    if (!ready.hardState) return
    must(ready.hardState.term >= before.term, `member ${member.id} persists term ${ready.hardState.term} after ${before.term}`)
    if (ready.hardState.term === before.term) {
      must(before.vote === 0 || before.vote === ready.hardState.vote, `member ${member.id} changes its vote in term ${before.term}`)
    }
    disk.setHardState(ready.hardState)
  }

  /** Applies the entries of the oldest durable Ready or apply request. */
  apply(id: NodeId): boolean {
    const member = this.member(id)
    const work = member.applying.shift()
    if (!work || !member.node) return false
    for (const entry of 'responses' in work ? work.entries : work.committedEntries) this.#applyEntry(member, entry)
    if ('responses' in work) this.#deliverOwn(id, work.responses)
    else this.act(id, (node) => node.advance(work))
    return true
  }

  #applyEntry(member: Member, entry: Entry): void {
    const { machine } = member
    if (entry.index <= machine.applied) return
    must(entry.index === machine.applied + 1, `member ${member.id} applies ${entry.index} after ${machine.applied}`)
    must(
      this.committed.get(entry.index) === describeEntry(entry),
      `member ${member.id} applies ${describeEntry(entry)}, committed was ${this.committed.get(entry.index)}`,
    )
    machine.applied = entry.index
    if (entry.type === 'config' && member.node) machine.members = member.node.applyConfigChange(changeIn(entry))
    else if (entry.data.byteLength > 0) machine.data.push(decoder.decode(entry.data))
  }

  #answer(id: NodeId, read: { index: number; context: string }): void {
    const request = this.reads.get(read.context)
    must(request?.id === id, `the read ${read.context} was not requested by member ${id}`)
    const { needed } = request
    must(read.index >= needed, `the read ${read.context} got index ${read.index}, but ${needed} was committed when it was requested`)
    this.readsAnswered += 1
    this.answers.set(read.context, read.index)
  }

  read(id: NodeId, context: string): SubmitResult {
    this.reads.set(context, { id, needed: this.commitMax })
    let outcome: SubmitResult = 'dropped'
    this.act(id, (node) => {
      outcome = node.readIndex(context)
    })
    return outcome
  }

  propose(id: NodeId, data: string): void {
    this.act(id, (node) => void node.propose(encoder.encode(data)))
  }

  /** Takes a snapshot of the state machine and compacts the log, keeping the last `keep` applied entries. */
  compact(id: NodeId, keep: number): void {
    const member = this.member(id)
    const { applied, members, data } = member.machine
    const snapshot = member.disk.snapshot()
    if (
      !member.node ||
      applied <= (snapshot?.index ?? 0) ||
      applied > member.disk.lastIndex() ||
      applied > member.disk.initialState().hardState.commit
    )
      return
    member.disk.createSnapshot(applied, members, encoder.encode(JSON.stringify(data)))
    member.disk.compact(Math.max(applied - keep, 0))
    this.check(member)
  }

  send(messages: readonly Message[]): void {
    for (const message of messages) {
      if (message.type === 'voteResponse' && !message.reject) this.#checkVote(message.from, message.term, message.to)
      this.network.push(message)
    }
  }

  #checkVote(voter: NodeId, term: number, candidate: NodeId): void {
    const key = `${voter} in term ${term}`
    must((this.votes.get(key) ?? candidate) === candidate, `member ${key} votes for ${this.votes.get(key)} and for ${candidate}`)
    this.votes.set(key, candidate)
    must(this.member(voter).disk.initialState().hardState.term >= term, `the vote of ${key} was sent before it was durable`)
  }

  /** Delivers one queued message, unless its link is cut or its receiver is down. `keep` leaves a duplicate in the queue. */
  deliver(at: number, { keep = false } = {}): void {
    const message = this.network[at]
    if (!message) return
    if (!keep) this.network.splice(at, 1)
    const member = this.members.get(message.to)
    const arrives = member?.node !== undefined && !this.cut.has(`${message.from}>${message.to}`)
    if (message.type === 'snapshot') this.act(message.from, (node) => node.reportSnapshot(message.to, arrives))
    if (arrives) this.act(message.to, (node) => node.step(message))
    else if (this.random.chance(0.3)) this.act(message.from, (node) => node.reportUnreachable(message.to))
  }

  /** Completes all pending work of one member. Returns whether there was any. */
  settle(id: NodeId): boolean {
    let any = false
    for (;;) {
      const did = [this.apply(id), this.persist(id), this.take(id)].some(Boolean)
      if (!did) return any
      any = true
    }
  }

  /** Completes all writes and delivers all messages in order, until the given members are idle. */
  stabilize(ids: readonly NodeId[] = [...this.members.keys()]): void {
    for (let round = 0; round < 10_000; round++) {
      let any = false
      for (const id of ids) any = this.settle(id) || any
      const due = this.network
      this.network = []
      const held: Message[] = []
      for (const message of due) {
        if (!ids.includes(message.to)) {
          held.push(message)
          continue
        }
        any = true
        this.network.unshift(message)
        this.deliver(0)
      }
      this.network = [...held, ...this.network]
      if (!any) return
    }
    must(false, 'the group does not become idle')
  }

  get leaderNow(): Member | undefined {
    const leaders = [...this.members.values()].filter((member) => member.node?.status().role === 'leader')
    return leaders.sort((a, b) => (b.node?.status().term ?? 0) - (a.node?.status().term ?? 0))[0]
  }

  /** Checks the safety properties that this member's last operation could have violated. */
  check(member: Member): void {
    const { node } = member
    if (!node) return
    node.check()
    const state = node.inspect()
    const { log } = state
    must(state.term >= member.termSeen || member.commitSeen === 0, `member ${member.id}: the term decreased`)
    member.termSeen = state.term
    // Log Matching: an entry's index and term determine its content and its predecessor's term.
    for (const entry of log.slice(Math.max(log.unstable.offset, log.firstIndex), log.lastIndex + 1, Number.POSITIVE_INFINITY) ?? []) {
      const key = `${entry.index}/${entry.term}`
      const content = `${log.term(entry.index - 1) ?? '?'} ${describeEntry(entry)}`
      must(
        (this.entries.get(key) ?? content) === content,
        `entry ${key} is ${this.entries.get(key)} and, at member ${member.id}, ${content}`,
      )
      this.entries.set(key, content)
    }
    must(log.committed >= member.commitSeen, `member ${member.id}: commit decreased from ${member.commitSeen} to ${log.committed}`)
    for (let index = Math.max(member.commitSeen + 1, log.firstIndex); index <= log.committed; index++) this.#checkCommitted(member, index)
    member.commitSeen = log.committed
    this.commitMax = Math.max(this.commitMax, log.committed)
    if (state.role === 'leader') this.#checkLeader(member)
  }

  #checkCommitted(member: Member, index: number): void {
    const state = member.node?.inspect()
    const entry = state?.log.slice(index, index + 1, 0)?.[0]
    must(state && entry, `committed entry ${index} is missing from the log of ${member.id}`)
    const known = this.committed.get(index)
    must(
      known === undefined || known === describeEntry(entry),
      `index ${index} is committed as ${known} and, at member ${member.id}, as ${describeEntry(entry)}`,
    )
    this.committed.set(index, describeEntry(entry))
    if (known === undefined) this.#committedIn.set(index, state.term)
    if (state.role !== 'leader' || known !== undefined) return
    // A quorum must have a committed entry on disk.
    const has = (id: NodeId): boolean => {
      const disk = this.members.get(id)?.disk
      return disk !== undefined && ((disk.snapshot()?.index ?? 0) >= index || disk.term(index) === entry.term)
    }
    // Counts the quorum independently of the code under test.
    const durable = [state.members.voters, state.members.votersOutgoing].every(
      (half) => half.length === 0 || 2 * half.filter(has).length > half.length,
    )
    must(durable, `leader ${member.id} commits ${describeEntry(entry)} at ${index}, which no quorum has on its disks`)
  }

  #checkLeader(member: Member): void {
    const state = member.node?.inspect()
    if (!state) return
    // Every match index must be backed by that member's disk, unless a later leader may have replaced its entries.
    for (const [id, { match }] of state.progress) {
      const disk = this.members.get(id)?.disk
      if (!disk || disk.initialState().hardState.term > state.term) continue
      // A new leader starts at its last index, which may not be durable yet. No count commits that entry of an earlier term.
      if (id === member.id && state.log.term(match) !== state.term) continue
      const has = (disk.snapshot()?.index ?? 0) >= match || disk.lastIndex() >= match
      must(has, `leader ${member.id} has match ${match} for ${id}, whose disk ends at ${disk.lastIndex()}`)
    }
    const known = this.leaders.get(state.term)
    must(known === undefined || known === member.id, `members ${known} and ${member.id} both lead term ${state.term}`)
    if (known !== undefined) return
    this.leaders.set(state.term, member.id)
    // Leader Completeness: an entry is in the log of each leader of a term after its commit. Late votes can elect one of an earlier term.
    for (const [index, content] of this.committed) {
      if (index < state.log.firstIndex || (this.#committedIn.get(index) ?? 0) > state.term) continue
      const entry = index <= state.log.lastIndex ? state.log.slice(index, index + 1, 0)?.[0] : undefined
      must(entry && describeEntry(entry) === content, `leader ${member.id} of term ${state.term} lacks committed ${content} at ${index}`)
    }
  }
}

function describeEntry(entry: Entry): string {
  return `${entry.term} ${entry.type} ${decoder.decode(entry.data)}`
}

const changeIn = ({ data }: Entry): ConfigChange =>
  data.length === 0 ? { transition: 'auto', changes: [] } : (JSON.parse(decoder.decode(data)) as ConfigChange)

function decodeMachine(data: Uint8Array): string[] {
  return data.byteLength === 0 ? [] : (JSON.parse(decoder.decode(data)) as string[])
}
