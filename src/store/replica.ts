/**
 * One store replica. It connects the pure Raft node (raft/node.ts) to the disk, the peers and the state machine, and is the only place that
 * orders the effects in Raft's Ready:
 *
 * - Messages are sent immediately.
 * - Entries and hard state are written to the WAL. Responses that acknowledge them are sent only once they are durable.
 * - Committed entries, which are already durable locally, are applied in order, and their proposers get the results.
 * - Reads complete once their read index is applied.
 *
 * Every input (a message, tick, proposal or finished write) schedules a round, which then does all pending work. Rounds do not wait for the
 * disk, so several writes may be in flight, in order.
 *
 * Invariants: applied <= commit. The state is the result of applying the log up to `applied`.
 *
 * peer-inbox.ts handles messages, durable-log.ts stores entries and applier.ts applies them. proposals.ts and reads.ts track the writes and
 * reads in progress.
 */
import { CodedError } from '../base/errors.js'
import { integerId } from '../base/ids.js'
import type { Context } from '../kernel/context.js'
import { Applied } from './applied.js'
import { createApplier } from './applier.js'
import type { Outcome } from './apply.js'
import type { Command } from './command.js'
import type { ReplicaSettings } from './config.js'
import type { Disk } from './disk.js'
import { DurableLog } from './durable-log.js'
import { createForwarding, type Forwarding } from './forwarding.js'
import { createInstruments, type Instruments } from './instruments.js'
import { Leadership } from './leadership.js'
import { createLessor, type Lessor } from './lease/lessor.js'
import { createLogKeeper, type LogKeeper } from './log-keeper.js'
import type { Keyspace } from './mvcc/keyspace.js'
import { createWatchHub, type WatchHub } from './mvcc/watch-hub.js'
import { createPeerInbox, type PeerInbox } from './peer-inbox.js'
import type { PeerMessage } from './peer-message.js'
import { createPeers, type Peers } from './peers.js'
import { createProposals, type Proposals } from './proposals.js'
import type { RaftDetails, ReplicaStatus, Stamp } from './protocol.js'
import type { ConfigChange } from './raft/membership.js'
import { createRaftNode, type RaftNode, type RaftStatus } from './raft/node.js'
import type { Ready } from './raft/ready.js'
import {
  type ConfState,
  confState,
  type Entry,
  type InstallSnapshot,
  type Message,
  noNode,
  type Role,
  type StorageAppend,
} from './raft/types.js'
import { RaftHistory } from './raft-history.js'
import { createRaftReporter, type RaftProbe, type RaftReporter } from './raft-probe.js'
import { createReads, type Reads } from './reads.js'
import { type Admissions, createAdmissions } from './repair/admissions.js'
import { memberAt } from './repair/member-id.js'
import { retireMember } from './repair/restart.js'
import { replicaStatus } from './replica-status.js'
import { RestartGuard } from './restart-guard.js'
import { createSentSnapshots, type SentSnapshots } from './sent-snapshots.js'
import { Slabs } from './slabs.js'
import { type SnapshotRange, Snapshots } from './snapshots.js'
import { StallDetector } from './stall-detector.js'
import type { StoreState } from './state.js'
import { Ticker } from './ticker.js'
import type { SnapshotMarker, Wal, WalState } from './wal.js'

/** A replica's disk and the state recovered from it (open-replica.ts). */
export interface RecoveredReplica {
  readonly disk: Disk
  readonly wal: Wal
  readonly state: WalState
  readonly stored: StoreState
  readonly probe?: RaftProbe | undefined
}

export class Replica {
  readonly #context: Context
  readonly #settings: ReplicaSettings
  readonly #disk: Disk
  readonly #wal: Wal
  readonly #log: DurableLog
  readonly #history = new RaftHistory()
  readonly #node: RaftNode
  readonly #instruments: Instruments
  readonly #peers: Peers
  readonly #proposals: Proposals
  readonly #forwarding: Forwarding
  readonly #reads: Reads
  readonly #snapshots: Snapshots
  readonly #admissions: Admissions
  /** This replica's Raft member id (repair/member-id.ts). */
  readonly member: number
  readonly watches: WatchHub
  readonly lessor: Lessor
  readonly #applied: Applied
  readonly #keeper: LogKeeper
  readonly #leadership: Leadership
  readonly #ticker: Ticker
  readonly #stall: StallDetector
  readonly #guard: RestartGuard
  #isTrimming = false
  #isRoundScheduled = false
  readonly #reporter: RaftReporter | undefined
  readonly #snapshotsSent: SentSnapshots
  readonly #inbox: PeerInbox
  readonly #apply: (entry: Entry) => void

  constructor(context: Context, settings: ReplicaSettings, { disk, wal, state, stored, probe }: RecoveredReplica) {
    const { id, electionTicks, tickMs, noLeaderMs, unknownMs } = settings
    const monotonic = (): number => context.clock.monotonic()
    const { member } = state.identity
    // Identifies this start in the ids of writes and reads. It is random, because a counter would repeat if the disk lost its last writes.
    const life = integerId(context.ids)
    const slabs = new Slabs()
    this.member = member
    const members = state.snapshot?.members ?? confState(settings.peers.map((peer) => peer.id).sort((a, b) => a - b))
    this.#context = context
    this.#settings = settings
    this.#disk = disk
    this.#wal = wal
    this.#applied = new Applied(stored, members, state.snapshot)
    this.#leadership = new Leadership(monotonic)
    this.#instruments = createInstruments(context.metrics)
    this.#log = new DurableLog(wal, state, members, {
      failed: (error) => context.crash(error),
      monotonic,
      now: () => context.clock.now(),
      synced: this.#instruments.synced,
    })
    const { storage, writer } = this.#log
    this.#node = createRaftNode(
      {
        id: member,
        electionTicks,
        electionSpreadTicks: settings.electionSpreadTicks,
        asyncStorageWrites: true,
        // A removed leader accepts no proposals, so it must step down.
        stepDownOnRemoval: true,
        applied: this.#applied.index,
        leaderLossHint: settings.leaderLossHint,
        ...settings.windows,
      },
      storage,
      context.random.fork('raft'),
    )
    this.#stall = new StallDetector(this.#node, settings)
    this.#reporter = probe && createRaftReporter(probe, this.#node, storage)
    this.#snapshotsSent = createSentSnapshots(monotonic, (to, ok) => this.#node.reportSnapshot(to, ok))
    this.#keeper = createLogKeeper({ settings, applied: this.#applied, storage, writer, wal })
    this.#peers = createPeers(context, settings, { started: () => this.#peerStarted(), ended: (peer) => this.#peerEnded(peer) })
    this.#proposals = createProposals({ replica: id, life, monotonic, noLeaderMs, lostMs: electionTicks * tickMs, unknownMs })
    this.#forwarding = createForwarding({ id: member, life, node: this.#node, peers: this.#peers, slabs })
    this.#reads = createReads({ prefix: `${id}.${life}.`, monotonic, lostMs: electionTicks * tickMs, noLeaderMs })
    this.#snapshots = new Snapshots(context, disk, this.#peers, {
      taken: (marker) => this.#keeper.taken(marker, this.#snapshots),
      fetched: (message) => this.#snapshotFetched(message),
    })
    const others = settings.peers.map((peer) => peer.id).filter((ordinal) => ordinal !== id)
    // At the first start of a log there is nothing that the disk could have lost.
    const asked = state.starts === 1 ? [] : others
    this.#guard = new RestartGuard({
      life,
      node: this.#node,
      peers: this.#peers,
      asked,
      electionTicks,
      tickMs: settings.tickMs,
      clock: context.clock,
      log: context.log,
    })
    this.#admissions = createAdmissions({
      node: this.#node,
      peers: this.#peers,
      others,
      ticks: electionTicks,
      replaced: () => retireMember(context, disk, member),
    })
    const isBusy = () => this.#proposals.pending > 0 || this.#reads.isPending || this.state.leases.size > 0 || this.#isTrimming
    this.#ticker = new Ticker({ clock: context.clock, settings, node: this.#node, peers: this.#peers, tick: () => this.#tick(), isBusy })
    this.watches = createWatchHub(() => this.keyspace)
    this.lessor = createLessor({
      monotonic,
      leases: () => this.state.leases,
      end: (lease) => this.#submitAsLeader({ type: 'leaseEnd', id: lease }),
      checkpoint: (remaining) => this.#submitAsLeader({ type: 'leaseCheckpoint', remaining }),
      extensionMs: electionTicks * tickMs,
      checkpointMs: settings.leaseCheckpointMs,
    })
    stored.leases.observer = this.lessor
    const shared = { node: this.#node, proposals: this.#proposals, admissions: this.#admissions }
    this.#apply = createApplier(this.#applied, { ...shared, log: this.#log, leadership: this.#leadership, instruments: this.#instruments })
    this.#inbox = createPeerInbox(
      { member, applied: this.#applied, peers: this.#peers, slabs, log: context.log },
      {
        ...shared,
        ticker: this.#ticker,
        guard: this.#guard,
        forwarding: this.#forwarding,
        snapshots: this.#snapshots,
        snapshotsSent: this.#snapshotsSent,
        takeSnapshot: () => this.takeSnapshot(),
      },
    )
  }

  get keyspace(): Keyspace {
    return this.#applied.state.keyspace
  }

  /** The applied state. */
  get state(): StoreState {
    return this.#applied.state
  }

  /** The current leader's member id, or noNode if unknown. */
  get leader(): number {
    return this.#leadership.leader
  }

  get isStalled(): boolean {
    return this.#stall.isStalled
  }

  get members(): ConfState {
    return this.#applied.members
  }

  /** Returns the log position of the applied state, for a snapshot of it. */
  marker(): SnapshotMarker {
    const { index, term, members } = this.#applied
    return { index, term, members }
  }

  /** Schedules a snapshot, and thereby a log truncation, even if none is due. */
  takeSnapshot(): void {
    this.#applied.bytesSinceSnapshot = Number.POSITIVE_INFINITY
    this.#scheduleRound()
  }

  get term(): number {
    return this.#node.inspect().term
  }

  raftStatus(): RaftStatus {
    return this.#node.status()
  }

  raftDetails(): RaftDetails {
    return this.#history.details(this.#node)
  }

  /** Returns a reference to the other replica that hosts this member. */
  peer(id: number): ReturnType<Peers['ref']> {
    return this.#peers.ref(id)
  }

  get walBytes(): number {
    return this.#wal.size
  }

  /** Starts the replica's timers and its first round. */
  start(): void {
    this.#ticker.start()
    this.#guard.ask()
    this.#context.clock.every(this.#settings.progressMs, () => this.watches.progress())
    this.#context.metrics.onCollect('replica', () => {
      this.#instruments.state(this.status(), {
        watchers: this.watches.watchers,
        walBytes: this.#wal.size,
        pending: this.#proposals.pending,
        quotaBytes: this.#settings.quotaBytes,
      })
    })
    this.#reporter?.opened(this.#settings.id, (change) => {
      this.#wake()
      return this.#node.status().role === 'leader' && this.#node.proposeConfigChange(change) === 'ok'
    })
    const { storage } = this.#log
    this.#reportToProbe(storage.entries(storage.firstIndex(), storage.lastIndex() + 1, Number.POSITIVE_INFINITY))
    this.#campaignFirst()
    this.#scheduleRound()
  }

  /** Resolves with the command's outcome once this replica has applied it. Rejects like Proposals.submit. */
  submit(command: Command): Promise<Outcome> {
    this.#wake()
    return this.#proposals.submit(command)
  }

  /** The next leader may renew a lease that this one has found expired, so it must never get this one's commands about leases. */
  #submitAsLeader(command: Command): Promise<Outcome> {
    const { term } = this.#node.status()
    this.#wake()
    return this.#proposals.submitAsLeader(command, () => {
      const now = this.#node.status()
      return now.role === 'leader' && now.term === term
    })
  }

  /** Resolves when a read of the keyspace would be linearizable. Rejects with code 'NoLeader'. */
  readBarrier(): Promise<void> {
    this.#wake()
    return this.#reads.wait()
  }

  /** Handles messages from the named actor. They are ignored unless it is a replica. */
  receive(from: string, messages: readonly PeerMessage[], stamp?: Stamp): void {
    const sender = this.#peers.idOf(from)
    if (sender === undefined) return
    if (stamp) this.#stall.receive(sender, stamp)
    for (const message of messages) this.#inbox(sender, message)
    this.#scheduleRound()
  }

  /** Streams a stored snapshot to the named replica. */
  serveSnapshot(wanted: SnapshotRange, stream: Parameters<Snapshots['serve']>[1], to: string): Promise<void> {
    return this.#snapshots.serve(wanted, stream, () => this.#snapshotsSent.active(this.#peers.idOf(to) ?? noNode))
  }

  /** Starts a leadership transfer to a voter. Use onChange() to learn the result. */
  transferLeadership(id: number): void {
    this.#node.transferLeadership(id)
    this.#wake()
  }

  /** Calls `listener` whenever a new leader is known or the membership changes. */
  onChange(listener: () => void): { cancel(): void } {
    return this.#leadership.onChange(listener)
  }

  proposeMembers(change: ConfigChange): void {
    this.#node.proposeConfigChange(change)
    this.#wake()
  }

  status(): ReplicaStatus {
    const status = replicaStatus(this.#node.status(), { state: this.state, applied: this.#applied.index, peers: this.#settings.peers })
    return this.isStalled ? { ...status, stalled: true } : status
  }

  /** Finishes pending writes and closes the disk. Messages and timers still arrive meanwhile. */
  async close(): Promise<void> {
    // Persist the commit index, in case it moved after the last write.
    this.#log.sync()
    await this.#log.writer.close()
    await this.#wal.close()
    await this.#disk.close()
  }

  #tick(): void {
    this.#node.tick()
    this.#stall.tick()
    this.#guard.tick()
    if (this.#stall.shouldStepDown) this.#stepDown()
    this.#forwarding.tick()
    this.#proposals.expire(this.#forwarding.repeat, this.isStalled)
    this.#reads.expire(this.isStalled)
    this.#snapshotsSent.expire(this.#settings.noLeaderMs)
    this.#admissions.tick(this.#leadership.leaderlessMs() >= this.#settings.noLeaderMs)
    this.#isTrimming = this.keyspace.trim()
    this.lessor.tick()
    if (this.#leadership.leaderlessMs() >= this.#settings.noLeaderMs)
      this.watches.closeAll(new CodedError('NoLeader', 'Cannot continue the watch: no leader is known'))
    else if (this.isStalled && this.watches.watchers > 0)
      this.watches.closeAll(new CodedError('NoLeader', 'Cannot continue the watch: this replica is not keeping up with the leader'))
    this.#scheduleRound()
  }

  #stepDown(): void {
    this.#context.log.warn('Stepping down as leader: this replica is not keeping up with the others')
    this.#node.stepDown()
  }

  /**
   * Skips the election timeout at startup: the voter with the lowest id campaigns as soon as a majority is running. If there is already a
   * leader, the others reject it like any other candidate.
   */
  #campaignFirst(): void {
    const { voters } = this.members
    if (this.leader !== noNode || this.member !== voters[0] || this.#peers?.running * 2 <= voters.length) return
    this.#node.campaign()
    this.#scheduleRound()
  }

  // Peers.

  #peerStarted(): void {
    this.#guard.ask()
    this.#campaignFirst()
    this.#wake()
  }

  #peerEnded(peer: number): void {
    const member = memberAt(this.members, peer) ?? peer
    this.#node.reportUnreachable(member)
    this.#node.leaderLost(member)
    this.#snapshotsSent.settle(peer, undefined, false)
    this.#wake()
  }

  #send(messages: readonly Message[]): void {
    for (const message of messages) {
      if (message.type === 'snapshot') this.#snapshotsSent.sent(message.to, message.snapshot.index)
      if (message.type === 'vote' || message.type === 'preVote') this.#guard.pass(message, () => this.#peers.send(message.to, message))
      else this.#peers.send(message.to, message)
    }
  }

  // Rounds.

  /** Schedules a round for an input that ends quiescence. */
  #wake(): void {
    this.#ticker.wake()
    this.#scheduleRound()
  }

  #scheduleRound(): void {
    if (this.#isRoundScheduled) return
    this.#isRoundScheduled = true
    // A promise, because queueMicrotask() is several times slower on Node.
    void Promise.resolve().then(() => {
      this.#isRoundScheduled = false
      if (this.#context.signal.aborted) return
      try {
        this.#round()
      } catch (error) {
        this.#context.crash(error)
      }
    })
  }

  #round(): void {
    // A stalled replica would not learn a write's outcome. One that it holds back fails with 'NoLeader', and can be retried elsewhere.
    this.#proposals.flush((batch) => (this.isStalled ? { type: 'notNow' } : this.#forwarding.offer(batch)))
    this.#reads.flush((context) => this.#node.readIndex(context) === 'ok')
    const before = this.keyspace.revision
    while (this.#node.hasReady()) this.#handleReady(this.#node.ready())
    this.#forwarding.flush()
    this.#ticker.flush()
    this.#peers.flush((peer) => this.#stall.stampFor(peer))
    if (this.keyspace.revision !== before) this.watches.changed()
    this.#reportToProbe([])
    this.#keeper.snapshotIfDue(this.#snapshots)
  }

  /** Reports the current state to the probe, if there is one. `entries` were just appended to the log. */
  #reportToProbe(entries: readonly Entry[]): void {
    this.#reporter?.report({ applied: this.#applied.index, entries, keyspace: this.keyspace })
  }

  #handleReady(ready: Ready): void {
    if (ready.softState) this.#onRoleChange(ready.softState)
    this.#send(ready.messages)
    for (const { context, index } of ready.readStates) this.#reads.confirmed(context, index)
    if (ready.snapshot) this.#install(ready.snapshot)
    if (ready.append) this.#persist(ready.append)
    if (ready.append) this.#reportToProbe(ready.append.entries)
    if (!ready.apply) return
    for (const entry of ready.apply.entries) this.#apply(entry)
    for (const response of ready.apply.responses) this.#node.step(response)
    this.#reads.applied(this.#applied.index)
  }

  #persist(append: StorageAppend): void {
    this.#log.append(append, () => {
      for (const response of append.responses)
        response.type === 'storageAppendResponse' || response.to === this.member ? this.#node.step(response) : this.#send([response])
      this.#scheduleRound()
    })
  }

  #onRoleChange({ leader, role }: { readonly leader: number; readonly role: Role }): void {
    this.#history.record(this.#context.clock.now(), this.#node)
    this.#stall.leaderChanged()
    const changed = this.#leadership.follow(leader)
    if (role !== 'leader') this.#snapshotsSent.clear()
    if ((role === 'leader') !== this.lessor.isPrimary) role === 'leader' ? this.lessor.promote() : this.lessor.demote()
    if (!changed) return
    this.#context.log.info(leader === noNode ? 'No leader' : 'Leader', { leader, term: this.#node.status().term })
    if (leader === noNode) return
    this.#instruments.leaderChanged()
    this.#leadership.announce()
  }

  // Snapshots.

  /** Passes a downloaded snapshot to Raft, which may have caught up without it. Returns whether the replica has reached its index. */
  #snapshotFetched(message: InstallSnapshot): boolean {
    this.#node.step(message)
    const before = this.#applied.index
    this.#round()
    return this.#applied.index !== before || this.#applied.index >= message.snapshot.index
  }

  #install(snapshot: InstallSnapshot['snapshot']): void {
    this.#applied.replace(this.#snapshots.install(snapshot), snapshot)
    this.state.leases.observer = this.lessor
    this.#proposals.snapshotInstalled()
    this.#reads.applied(snapshot.index)
    this.watches.changed()
    this.#context.log.info('Installed a snapshot', { index: snapshot.index })
  }
}
