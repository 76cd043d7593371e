/**
 * RaftNode is one member of a Raft cluster as a deterministic state machine. It has no clock, disk or network. The caller advances time
 * with tick(), supplies the random number generator, and performs the writes and sends that each Ready lists.
 *
 * After any call that may have changed the state, the caller runs this loop:
 *
 *     while (node.hasReady()) {
 *       const ready = node.ready()
 *       send(ready.messages)                                        // 1. May run in parallel with 2
 *       persist(ready.snapshot, ready.entries, ready.hardState)     // 2. One ordered write, synced if ready.mustSync
 *       send(ready.messagesAfterPersist)                            // 3. Only after 2 is durable
 *       load(ready.snapshot); apply(ready.committedEntries)         // 4. For a 'config' entry: node.applyConfigChange(decode(entry))
 *       serveReads(ready.readStates)                                // 5. Each read once its index is applied
 *       node.advance(ready)                                         // 6.
 *     }
 *
 * Step 4 must skip entries at or below the index of a snapshot that was loaded after they were returned.
 *
 * Persisted data must be visible through LogStorage before advance(). The caller may call step(), tick() and propose() during a write, and
 * their output appears in the next Ready. It must not call ready() again before advance().
 *
 * With asyncStorageWrites there is no advance(), and ready() may be called again at once. ready.append replaces steps 2 and 3, and
 * ready.apply replaces step 4. Any thread may process these requests, but each kind must be processed in order. After a request is done,
 * the caller delivers its responses: to this member through step(), and to others over the network. A snapshot must be loaded before the
 * responses to its append request are delivered.
 */
import { assert } from '../../base/assert.js'
import type { Random } from '../../base/random.js'
import { type RaftOptions, raftConfig } from './config.js'
import { leaderLost, startElection, stepDown } from './election.js'
import { proposeAtLeader, snapshotSent, unreachable } from './leader.js'
import { RaftLog } from './log.js'
import { type ConfigChange, encodeConfigChange } from './membership.js'
import { ReadQueue } from './read-index.js'
import type { Ready } from './ready.js'
import { ReadyBuilder } from './ready-builder.js'
import { applyConfigChange } from './reconfigure.js'
import { becomeFollower, checkRaft, envelope, type RaftState, send, setMembers } from './state.js'
import { step, tick } from './step.js'
import type { LogStorage } from './storage.js'
import { handleStorageResponse } from './storage-response.js'
import { type ConfState, confState, type Entry, type Message, type NodeId, noNode, type Role, type StorageResponse } from './types.js'

/**
 * 'ok' means that the request was accepted or forwarded, although it may still be lost. A request is 'dropped' if there is no leader,
 * during a leadership transfer, or if the leader has too much uncommitted data.
 */
export type SubmitResult = 'ok' | 'dropped'

/** The leader's view of a follower. */
interface ProgressStatus {
  readonly match: number
  readonly next: number
  readonly state: 'probe' | 'replicate' | 'snapshot'
  readonly recentActive: boolean
  readonly learner: boolean
}

export interface RaftStatus {
  readonly id: NodeId
  readonly role: Role
  readonly term: number
  readonly vote: NodeId
  readonly leader: NodeId
  readonly commit: number
  readonly applied: number
  readonly firstIndex: number
  readonly lastIndex: number
  /** The target of the current leadership transfer, or noNode. */
  readonly transferee: NodeId
  readonly members: ConfState
  /** Includes the leader itself. Empty unless this member is the leader. */
  readonly progress: ReadonlyMap<NodeId, ProgressStatus>
}

export interface RaftNode {
  /** Advances time by one tick. */
  tick(): void
  /** Handles a received message. Stale messages, duplicates and messages from unknown senders are safe. */
  step(message: Message | StorageResponse): void
  /** Proposes to append `data` to the log. A follower forwards the proposal to the leader. */
  propose(data: Uint8Array): SubmitResult
  /** Proposes a membership change. The leader replaces a change that is not allowed with an empty normal entry. */
  proposeConfigChange(change: ConfigChange): SubmitResult
  /** Must be called with the decoded data of each committed 'config' entry. Returns the new configuration. */
  applyConfigChange(change: ConfigChange): ConfState
  /**
   * Requests an index at which a read is linearizable. The result appears in Ready.readStates. The request can be lost, so the caller must
   * retry with a new context.
   */
  readIndex(context: string): SubmitResult
  /** Starts an election now. */
  campaign(): void
  /** Transfers leadership to another voter once that voter has the whole log. The transfer is aborted after electionTicks. */
  transferLeadership(to: NodeId): void
  /** Makes a leader a follower. It waits longer than the others before it campaigns, so that one of them succeeds it. */
  stepDown(): void
  /** Makes a follower forget its leader, so that it grants votes at once. The leader's next message restores it. */
  forgetLeader(): void
  /** Reports that the process of member `id` has died. Has no effect without the leaderLossHint option. */
  leaderLost(id: NodeId): void
  /** Reports that the last message to member `id` may have been lost. */
  reportUnreachable(id: NodeId): void
  /** Reports that member `id` lost synced writes: its log ends at `lastIndex`, although it may have acknowledged more. */
  reportLogLost(id: NodeId, lastIndex: number): void
  /** Reports whether a snapshot reached member `id`. Must be called for every snapshot sent. */
  reportSnapshot(id: NodeId, ok: boolean): void
  /** Returns whether ready() would have any work. */
  hasReady(): boolean
  ready(): Ready
  /** Reports that all the work of `ready` is done. Not used with asyncStorageWrites. */
  advance(ready: Ready): void
  status(): RaftStatus
  /** Asserts the invariants listed in state.ts. Tests and simulators call it after every other call. */
  check(): void
  /** The internal state, for tests and inspectors. Callers must not modify it. @internal */
  inspect(): RaftState
}

/** Creates a member that resumes from `storage` as a follower. */
export function createRaftNode(options: RaftOptions, storage: LogStorage, random: Random): RaftNode {
  const state = initialState(options, storage, random)
  const builder = new ReadyBuilder(state)
  return {
    tick: () => tick(state),
    step: (message) => {
      assert(message.to === state.id, `a message for ${message.to} must not be delivered to ${state.id}`)
      if (message.type === 'storageAppendResponse' || message.type === 'storageApplyResponse') {
        handleStorageResponse(state, message)
        return
      }
      if (isResponse(message) && !state.progress.has(message.from)) return
      step(state, message)
    },
    propose: (data) => propose(state, { type: 'normal', data }),
    proposeConfigChange: (change) => propose(state, { type: 'config', data: encodeConfigChange(change) }),
    applyConfigChange: (change) => applyConfigChange(state, change),
    readIndex: (context) => {
      if (state.leader === noNode) return 'dropped'
      step(state, { type: 'readIndex', from: state.id, to: state.id, term: 0, context })
      return 'ok'
    },
    campaign: () => startElection(state, { transfer: false }),
    transferLeadership: (transferee) => step(state, { type: 'transferLeader', ...envelope(state, state.id), transferee }),
    stepDown: () => stepDown(state),
    forgetLeader: () => {
      // With lease reads, the leader relies on its followers not voting before their timeout.
      if (state.role === 'follower' && !state.config.leaseReads) state.leader = noNode
    },
    leaderLost: (id) => leaderLost(state, id),
    reportUnreachable: (id) => {
      if (state.role === 'leader') unreachable(state, id)
    },
    reportLogLost: (id, lastIndex) => {
      const progress = state.progress.get(id)
      if (state.role === 'leader' && progress && progress.match > lastIndex) progress.forgetMatch(lastIndex)
    },
    reportSnapshot: (id, ok) => {
      if (state.role === 'leader') snapshotSent(state, id, ok)
    },
    hasReady: () => builder.hasNext,
    ready: () => builder.next(),
    advance: (ready) => builder.advance(ready),
    status: () => statusOf(state),
    check: () => checkRaft(state),
    inspect: () => state,
  }
}

function initialState(options: RaftOptions, storage: LogStorage, random: Random): RaftState {
  const config = raftConfig(options)
  const stored = storage.initialState()
  const log = new RaftLog(storage, config.committedBytesMax)
  const state: RaftState = {
    config,
    random,
    log,
    id: config.id,
    term: stored.hardState.term,
    vote: stored.hardState.vote,
    role: 'follower',
    leader: noNode,
    members: confState([]),
    membersBeforeSnapshot: undefined,
    progress: new Map(),
    votes: new Map(),
    reads: new ReadQueue(),
    readStates: [],
    messages: [],
    messagesAfterPersist: [],
    electionElapsed: 0,
    heartbeatElapsed: 0,
    electionTimeout: 0,
    transferee: noNode,
    pendingConfigIndex: 0,
    uncommittedBytes: 0,
  }
  log.commitTo(stored.hardState.commit)
  if (config.applied > 0) log.appliedTo(config.applied, [])
  setMembers(state, stored.members)
  becomeFollower(state, state.term, noNode)
  return state
}

/** Responses from senders outside the configuration must be dropped, or they would be counted. */
function isResponse(message: Message): boolean {
  return message.type.endsWith('Response')
}

function propose(state: RaftState, entry: Pick<Entry, 'type' | 'data'>): SubmitResult {
  if (state.role === 'leader') return proposeAtLeader(state, [entry]) ? 'ok' : 'dropped'
  if (state.role !== 'follower' || state.leader === noNode || state.config.disableProposalForwarding) return 'dropped'
  send(state, { type: 'propose', from: state.id, to: state.leader, term: 0, entries: [{ term: 0, index: 0, ...entry }] })
  return 'ok'
}

function statusOf(state: RaftState): RaftStatus {
  const { id, role, term, vote, leader, log, transferee, members } = state
  const progress = role === 'leader' ? [...state.progress] : []
  return {
    id,
    role,
    term,
    vote,
    leader,
    transferee,
    members,
    commit: log.committed,
    applied: log.applied,
    firstIndex: log.firstIndex,
    lastIndex: log.lastIndex,
    progress: new Map(
      progress.map(([member, { match, next, state: at, recentActive, learner }]) => [
        member,
        { match, next, state: at, recentActive, learner },
      ]),
    ),
  }
}
