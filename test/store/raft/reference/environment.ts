/**
 * Runs the commands of etcd's interaction scripts on Troupe's Raft core, and prints the output in etcd's format. Nothing happens by itself:
 * messages wait in one queue and writes stay pending until a command processes them.
 */
import { createRandom } from '../../../../src/base/random.js'
import { type ConfigChange, decodeConfigChange, encodeConfigChange, isVoter } from '../../../../src/store/raft/membership.js'
import { createMemoryStorage, type MemoryStorage } from '../../../../src/store/raft/memory-storage.js'
import { createRaftNode, type RaftNode } from '../../../../src/store/raft/node.js'
import type { Ready } from '../../../../src/store/raft/ready.js'
import {
  confState,
  type Entry,
  type Message,
  type NodeId,
  type Snapshot,
  type StorageAppend,
  type StorageApply,
  type StorageResponse,
} from '../../../../src/store/raft/types.js'
import { type Case, listOf } from './data-file.js'
import { describeEntry, describeMessage, describeProgress, describeReady, roleName, typeName } from './describe.js'

interface Member {
  readonly id: NodeId
  readonly node: RaftNode
  readonly disk: MemoryStorage
  readonly async: boolean
  /** The state machine after each applied entry. The last one serves as the member's snapshot. */
  readonly history: Snapshot[]
  readonly appends: StorageAppend[]
  readonly applies: StorageApply[]
}

const electionTicks = 3

export class Environment {
  readonly #members: Member[] = []
  #network: (Message | StorageResponse)[] = []
  /** The encoded changes that were proposed in etcd's V1 form. */
  readonly #simple = new Set<string>()
  #quiet = false
  #lines: string[] = []

  /** Runs one command and returns its output. */
  run(step: Case): string {
    this.#lines = []
    const error = this.#command(step)
    if (error !== undefined) this.#print(error)
    if (this.#quiet || step.args.get('log-level') === 'none') return error ?? 'ok'
    return this.#lines.length === 0 ? 'ok' : this.#lines.join('\n')
  }

  #print(text: string, indent = ''): void {
    for (const line of text.split('\n')) this.#lines.push(indent + line)
  }

  #member(id: NodeId): Member {
    const member = this.#members[id - 1]
    if (!member) throw new Error(`no member ${id}`)
    return member
  }

  /** Returns etcd's error message if the command failed. */
  #command(step: Case): string | undefined {
    const { command, words, args } = step
    const id = Number(words[0])
    const ids = words.filter((word) => /^\d+$/.test(word)).map(Number)
    switch (command) {
      case 'log-level':
        this.#quiet = words[0] === 'none'
        return
      case 'add-nodes':
        for (let count = 0; count < id; count++) this.#add(step)
        return
      case 'campaign':
        this.#member(id).node.campaign()
        return
      case 'propose':
        return this.#member(id).node.propose(new TextEncoder().encode(words[1])) === 'ok' ? undefined : 'raft proposal dropped'
      case 'propose-conf-change':
        return this.#proposeChange(id, step)
      case 'tick-election':
      case 'tick-heartbeat':
        for (let tick = 0; tick < (command === 'tick-election' ? electionTicks : 1); tick++) this.#member(id).node.tick()
        return
      case 'transfer-leadership':
        this.#member(Number(args.get('from'))).node.transferLeadership(Number(args.get('to')))
        return
      case 'forget-leader':
        this.#member(id).node.forgetLeader()
        return
      case 'report-unreachable':
        this.#member(id).node.reportUnreachable(Number(words[1]))
        return
      case 'set-randomized-election-timeout':
        this.#member(id).node.inspect().electionTimeout = Number(args.get('timeout'))
        return
      case 'send-snapshot':
        return this.#sendSnapshot(id, Number(words[1]))
      case 'compact':
        this.#compact(this.#member(id), Number(words[1]))
        return this.#log(id)
      case 'raft-log':
        return this.#log(id)
      case 'raft-state':
        return this.#state()
      case 'status':
        for (const [peer, progress] of this.#member(id).node.inspect().progress) this.#print(`${peer}: ${describeProgress(progress)}`)
        return
      case 'stabilize':
        return this.#stabilize(ids.length === 0 ? this.#members : ids.map((one) => this.#member(one)))
      case 'deliver-msgs':
        return this.#deliverCommand(step)
      case 'process-ready':
        return this.#each(ids, 'handling Ready', (member, indent) => this.#ready(member, indent))
      case 'process-append-thread':
        return this.#each(ids, 'processing append thread', (member, indent) => this.#append(member, indent))
      case 'process-apply-thread':
        return this.#each(ids, 'processing apply thread', (member, indent) => this.#apply(member, indent))
      default:
        throw new Error(`unknown command "${command}"`)
    }
  }

  /** Runs an action on each member. Prints a heading for each if there are several. */
  #each(ids: readonly NodeId[], what: string, action: (member: Member, indent: string) => void): undefined {
    for (const id of ids) {
      if (ids.length > 1) this.#print(`> ${id} ${what}`)
      action(this.#member(id), ids.length > 1 ? '  ' : '')
    }
  }

  #add({ args }: Case): void {
    const ids = (name: string): number[] => listOf(args.get(name)).map(Number)
    const flag = (name: string): boolean => args.get(name) === 'true'
    const id = this.#members.length + 1
    const index = Number(args.get('index') ?? 0)
    const members = confState(ids('voters'), ids('learners'))
    const start: Snapshot = { index, term: index > 0 ? 1 : 0, members, data: new Uint8Array() }
    const disk = createMemoryStorage({ snapshot: start })
    const history = [start]
    const async = flag('async-storage-writes')
    const inflight = args.get('inflight')
    const committed = args.get('max-committed-size-per-ready')
    const node = createRaftNode(
      {
        id,
        electionTicks,
        preVote: flag('prevote'),
        checkQuorum: flag('checkquorum'),
        leaseReads: args.get('read-only') === 'lease-based',
        applied: index,
        messageBytesMax: Number.POSITIVE_INFINITY,
        ...(inflight === undefined ? { inflightMessagesMax: Number.MAX_SAFE_INTEGER } : { inflightMessagesMax: Number(inflight) }),
        ...(committed === undefined ? {} : { committedBytesMax: Number(committed) }),
        stepDownOnRemoval: flag('step-down-on-removal'),
        disableConfigChangeValidation: flag('disable-conf-change-validation'),
        asyncStorageWrites: async,
      },
      { ...disk, snapshot: () => history.at(-1) },
      createRandom(id),
    )
    this.#members.push({ id, node, disk, async, history, appends: [], applies: [] })
  }

  #proposeChange(id: NodeId, { args, input }: Case): string | undefined {
    const types = { v: 'addVoter', l: 'addLearner', r: 'remove' } as const
    const changes = input
      .split(' ')
      .filter((word) => /^[vlr]/.test(word))
      .map((word) => ({ type: types[word[0] as keyof typeof types], id: Number(word.slice(1)) }))
    const transitions = { implicit: 'jointImplicit', explicit: 'jointExplicit' } as const
    const wanted = args.get('transition')
    const transition = wanted === 'implicit' || wanted === 'explicit' ? transitions[wanted] : 'auto'
    const change: ConfigChange = { transition, changes }
    if (args.get('v1') === 'true') this.#simple.add(encodeConfigChange(change).join())
    return this.#member(id).node.proposeConfigChange(change) === 'ok' ? undefined : 'raft proposal dropped'
  }

  readonly #isSimple = (entry: Entry): boolean => this.#simple.has(entry.data.join())

  #sendSnapshot(from: NodeId, to: NodeId): undefined {
    const { node, history } = this.#member(from)
    const snapshot = history.at(-1)
    if (!snapshot) throw new Error(`member ${from} has no snapshot`)
    const message: Message = { type: 'snapshot', from, to, term: node.status().term, snapshot }
    this.#network.push(message)
    this.#print(describeMessage(message, this.#isSimple))
  }

  #compact({ disk, history }: Member, index: number): void {
    const members = history.at(-1)?.members ?? confState([])
    disk.createSnapshot(index, members, new Uint8Array())
    disk.compact(index)
  }

  #log(id: NodeId): undefined {
    const { disk } = this.#member(id)
    const [first, last] = [disk.firstIndex(), disk.lastIndex()]
    if (last < first) this.#print(`log is empty: first index=${first}, last index=${last}`)
    else for (const entry of disk.entries(first, last + 1, Number.POSITIVE_INFINITY)) this.#print(describeEntry(entry, this.#isSimple))
  }

  #state(): undefined {
    for (const { id, node } of this.#members) {
      const { role, term, leader, members } = node.status()
      this.#print(`${id}: ${roleName(role)} (${isVoter(members, id) ? 'Voter' : 'Non-Voter'}) Term:${term} Lead:${leader}`)
    }
  }

  #stabilize(members: readonly Member[]): undefined {
    for (let progressed = true; progressed;) {
      progressed = false
      const each = (what: string, due: (member: Member) => boolean, action: (member: Member) => void): void => {
        for (const member of members) {
          if (!due(member)) continue
          progressed = true
          this.#print(`> ${member.id} ${what}`)
          action(member)
        }
      }
      each(
        'handling Ready',
        ({ node }) => node.hasReady(),
        (member) => this.#ready(member, '  '),
      )
      each(
        'receiving messages',
        ({ id }) => this.#network.some((message) => message.to === id),
        ({ id }) => void this.#deliver({ id, drop: false, type: undefined, indent: '  ' }),
      )
      each(
        'processing append thread',
        ({ appends }) => appends.length > 0,
        (member) => {
          while (member.appends.length > 0) this.#append(member, '  ')
        },
      )
      each(
        'processing apply thread',
        ({ applies }) => applies.length > 0,
        (member) => {
          while (member.applies.length > 0) this.#apply(member, '  ')
        },
      )
    }
  }

  #deliverCommand({ words, args }: Case): undefined {
    let count = 0
    for (const word of words) {
      const drop = word.startsWith('drop=')
      if (!drop && word.includes('=')) continue
      const ids = drop ? listOf(word.slice('drop='.length)) : [word]
      for (const id of ids) count += this.#deliver({ id: Number(id), drop, type: args.get('type'), indent: '' })
    }
    if (count === 0) this.#print('no messages')
  }

  /** Delivers or drops the messages queued for a member, and returns their number. A member's messages to itself are never dropped. */
  #deliver({ id, drop, type, indent }: { id: NodeId; drop: boolean; type: string | undefined; indent: string }): number {
    const local = (message: Message | StorageResponse): boolean => message.from === message.to || message.from < 0
    const due = this.#network.filter(
      (message) => message.to === id && !(drop && local(message)) && (type === undefined || typeName(message) === type),
    )
    this.#network = this.#network.filter((message) => !due.includes(message))
    for (const message of due) {
      this.#print(`${drop ? 'dropped: ' : ''}${describeMessage(message, this.#isSimple)}`, indent)
      if (drop) continue
      const { node } = this.#member(id)
      const unknown = message.from > 0 && message.type.endsWith('Response') && !node.inspect().progress.has(message.from)
      node.step(message)
      if (unknown) this.#print('raft: cannot step as peer not found', indent)
    }
    return due.length
  }

  #ready(member: Member, indent: string): void {
    const { node, disk, async } = member
    if (!node.hasReady()) {
      this.#print('<empty Ready>', indent)
      return
    }
    const before = disk.initialState().hardState
    const ready = node.ready()
    this.#print(describeReady(ready, mustSync(ready, before), this.#isSimple), indent)
    this.#network.push(...ready.messages, ...ready.messagesAfterPersist)
    if (ready.append) member.appends.push(ready.append)
    if (ready.apply) member.applies.push(ready.apply)
    if (async) return
    this.#write(member, ready)
    this.#applyEntries(member, ready.committedEntries)
    node.advance(ready)
  }

  #append(member: Member, indent: string): void {
    const request = member.appends.shift()
    if (!request) return this.#print('no append work to perform', indent)
    this.#processRequest(request, indent)
    this.#write(member, request)
  }

  #apply(member: Member, indent: string): void {
    const request = member.applies.shift()
    if (!request) return this.#print('no apply work to perform', indent)
    this.#processRequest(request, indent)
    this.#applyEntries(member, request.entries)
  }

  #processRequest(request: StorageAppend | StorageApply, indent: string): void {
    this.#print('Processing:', indent)
    this.#print(describeMessage({ ...request, responses: [] }, this.#isSimple), indent)
    this.#print('Responses:', indent)
    for (const response of request.responses) this.#print(describeMessage(response, this.#isSimple), indent)
    this.#network.push(...request.responses)
  }

  #write({ disk, history }: Member, { snapshot, entries, hardState }: Pick<Ready, 'snapshot' | 'entries' | 'hardState'>): void {
    if (snapshot) {
      disk.applySnapshot(snapshot)
      history.push(snapshot)
    }
    disk.append(entries)
    if (hardState) disk.setHardState(hardState)
  }

  #applyEntries({ node, history }: Member, entries: readonly Entry[]): void {
    for (const entry of entries) {
      const last = history.at(-1)
      if (!last) throw new Error('the history is empty')
      const members = entry.type === 'config' ? node.applyConfigChange(decodeConfigChange(entry.data)) : last.members
      history.push({ index: entry.index, term: entry.term, members, data: last.data })
    }
  }
}

/**
 * Returns etcd's MustSync, which covers only entries, terms and votes, and leaves syncing a snapshot to the caller. Troupe's Ready.mustSync
 * also covers snapshots.
 */
function mustSync({ entries, hardState, snapshot, mustSync: ours }: Ready, before: { term: number; vote: number }): boolean {
  const theirs = entries.length > 0 || (hardState !== undefined && (hardState.term !== before.term || hardState.vote !== before.vote))
  return snapshot && ours ? theirs : ours
}
