/**
 * One replica: the Raft core with a disk, peers and a key space around it. This is the one place that owns the order of
 * what Raft asks for (raft/node.ts):
 *
 *   messages            are sent at once
 *   entries, hard state go to the log; only when they are durable, the messages that promise them are sent
 *   committed entries   are durable here when they are handed out; they are applied in order, and answered
 *   read states         are answered once their index is applied
 *
 * Everything that happens (a message, a tick, a proposal, a finished write) marks the replica dirty; one round per turn
 * then does all there is to do. Rounds do not wait for the disk: several writes may be under way, in order.
 *
 * Invariants: applied <= commit; the key space is the fold of the log up to applied; the log image (storage) is what
 * the WAL would be replayed to. Next: proposals.ts and reads.ts for the two ways of asking.
 */
import { CodedError } from '../base/errors.js'
import type { Context } from '../kernel/context.js'
import { type ConfigChange, decodeConfigChange } from '../raft/membership.js'
import { createMemoryStorage, type MemoryStorage } from '../raft/memory-storage.js'
import { createRaftNode, type RaftNode, type RaftStatus } from '../raft/node.js'
import type { Ready } from '../raft/ready.js'
import {
  type ConfState,
  confState,
  type Entry,
  emptyHardState,
  type InstallSnapshot,
  type Message,
  noNode,
  type Role,
  type StorageAppend,
} from '../raft/types.js'
import { Applied } from './applied.js'
import { applyEntry, type Outcome } from './apply.js'
import type { Command } from './command.js'
import type { ReplicaSettings } from './config.js'
import type { Disk } from './disk.js'
import { createForwarding, type Forwarding } from './forwarding.js'
import { createInstruments, type Instruments } from './instruments.js'
import { Leadership } from './leadership.js'
import { createLessor, type Lessor } from './lease/lessor.js'
import { createLogKeeper, type LogKeeper, noData } from './log-keeper.js'
import { createLogWriter, type LogWriter } from './log-writer.js'
import { mutated, raftMutantsOf } from './mutants.js'
import type { Keyspace } from './mvcc/keyspace.js'
import { createWatchHub, type WatchHub } from './mvcc/watch-hub.js'
import { keepEntries, type PeerMessage } from './peer-message.js'
import { createPeers, type Peers } from './peers.js'
import { createProposals, type Proposals } from './proposals.js'
import type { RaftDetails, ReplicaStatus } from './protocol.js'
import { RaftHistory } from './raft-history.js'
import { createRaftLens, type RaftLens, type RaftProbe } from './raft-probe.js'
import { createReads, type Reads } from './reads.js'
import { type Admissions, createAdmissions } from './repair/admissions.js'
import { lifeOf, memberAt, placeOf } from './repair/member-id.js'
import { giveUpPlace } from './repair/start-anew.js'
import { replicaStatus } from './replica-status.js'
import { createSentSnapshots, type SentSnapshots } from './sent-snapshots.js'
import { Slabs } from './slabs.js'
import { createSnapshots, type SnapshotRange, type Snapshots } from './snapshots.js'
import type { StoreState } from './state.js'
import type { SnapshotMarker, Wal, WalState } from './wal.js'
import type { WalRecord } from './wal-record.js'

/** What a replica is made of: its disk, and what was found on it (open-replica.ts). */
export interface Opened {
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
  readonly #storage: MemoryStorage
  readonly #history = new RaftHistory()
  readonly #node: RaftNode
  readonly #instruments: Instruments
  readonly #writer: LogWriter
  readonly #peers: Peers
  readonly #proposals: Proposals
  readonly #forwarding: Forwarding
  readonly #reads: Reads
  readonly #snapshots: Snapshots
  readonly #admissions: Admissions
  /** This replica among Raft's members (repair/member-id.ts). */
  readonly #member: number
  readonly watches: WatchHub
  readonly lessor: Lessor
  readonly #applied: Applied
  readonly #keeper: LogKeeper
  readonly #leadership: Leadership
  #dirty = false
  readonly #lens: RaftLens | undefined
  readonly #snapshotsSent: SentSnapshots
  /** Where the log's entries lie. */
  readonly #slabs = new Slabs()

  constructor(context: Context, settings: ReplicaSettings, { disk, wal, state, stored, probe }: Opened) {
    const { id, electionTicks, tickMs, noLeaderMs, unknownMs } = settings
    const monotonic = (): number => context.clock.monotonic()
    const { member } = state.identity
    const life = lifeOf(member, state.starts)
    this.#member = member
    const members = state.snapshot?.members ?? confState(settings.peers.map((peer) => peer.id).sort((a, b) => a - b))
    const base = state.snapshot ? { snapshot: { ...state.snapshot, data: noData } } : { members }
    this.#context = context
    this.#settings = settings
    this.#disk = disk
    this.#wal = wal
    this.#applied = new Applied(stored, members, state.snapshot)
    this.#leadership = new Leadership(monotonic)
    this.#storage = createMemoryStorage({
      ...base,
      hardState: mutated(settings.mutants, 'hard-state-forgotten') ? emptyHardState : state.hardState,
      entries: state.entries,
    })
    this.#node = createRaftNode(
      {
        id: member,
        electionTicks,
        electionSpreadTicks: settings.electionSpreadTicks,
        asyncStorageWrites: true,
        // A leader that is no member any more takes no proposals: somebody else has to lead.
        stepDownOnRemoval: true,
        applied: this.#applied.index,
        leaderLossHint: settings.leaderLossHint,
        mutants: raftMutantsOf(settings.mutants),
      },
      this.#storage,
      context.random.fork('raft'),
    )
    this.#lens = probe && createRaftLens(probe, this.#node, this.#storage)
    this.#snapshotsSent = createSentSnapshots(monotonic, (to, ok) => this.#node.reportSnapshot(to, ok))
    this.#instruments = createInstruments(context.metrics)
    this.#writer = createLogWriter(wal, {
      failed: (error) => context.crash(error),
      monotonic,
      now: () => context.clock.now(),
      synced: this.#instruments.synced,
    })
    this.#keeper = createLogKeeper({ settings, applied: this.#applied, storage: this.#storage, writer: this.#writer, wal })
    this.#peers = createPeers(context, settings, { started: () => this.#campaignFirst(), ended: (peer) => this.#peerEnded(peer) })
    this.#proposals = createProposals({ replica: id, life, monotonic, noLeaderMs, lostMs: electionTicks * tickMs, unknownMs })
    this.#forwarding = createForwarding({ id: member, life, node: this.#node, peers: this.#peers, slabs: this.#slabs })
    this.#reads = createReads({ prefix: `${id}.${life}.`, monotonic, lostMs: electionTicks * tickMs, noLeaderMs })
    this.#snapshots = createSnapshots(context, disk, this.#peers, {
      taken: (marker) => this.#keeper.taken(marker, this.#snapshots),
      fetched: (message) => this.#snapshotFetched(message),
    })
    this.#admissions = createAdmissions({
      node: this.#node,
      peers: this.#peers,
      others: settings.peers.map((peer) => peer.id).filter((place) => place !== id),
      ticks: electionTicks,
      replaced: () => giveUpPlace(context, disk, member),
    })
    this.watches = createWatchHub(() => this.keyspace, settings.mutants)
    this.lessor = createLessor({
      monotonic,
      leases: () => this.state.leases,
      end: (lease) => this.submit({ type: 'leaseEnd', id: lease }),
      checkpoint: (remaining) => this.submit({ type: 'leaseCheckpoint', remaining }),
      extensionMs: electionTicks * tickMs,
      checkpointMs: settings.leaseCheckpointMs,
    })
    stored.leases.observer = this.lessor
  }

  get keyspace(): Keyspace {
    return this.#applied.state.keyspace
  }

  /** All that the log has made so far. */
  get state(): StoreState {
    return this.#applied.state
  }

  /** The leader that this replica follows, or is; noNode when none is known. */
  get leader(): number {
    return this.#leadership.leader
  }

  get members(): ConfState {
    return this.#applied.members
  }

  /** Where a snapshot of the state as it is now stands in the log. */
  marker(): SnapshotMarker {
    const { index, term, members } = this.#applied
    return { index, term, members }
  }

  /** Takes a snapshot soon, whether one is due or not: the log before it is given up. */
  takeSnapshot(): void {
    this.#applied.bytesSinceSnapshot = Number.POSITIVE_INFINITY
    this.#touch()
  }

  /** Its id among Raft's members. */
  get member(): number {
    return this.#member
  }

  /** Raft's term. */
  get term(): number {
    return this.#node.inspect().term
  }

  /** Raft's own view. */
  raftStatus(): RaftStatus {
    return this.#node.status()
  }

  raftDetails(): RaftDetails {
    return this.#history.details(this.#node)
  }

  /** The other replica of this id. */
  peer(id: number): ReturnType<Peers['ref']> {
    return this.#peers.ref(id)
  }

  /** Bytes on disk. */
  get walBytes(): number {
    return this.#wal.size
  }

  /** Begins to tick. */
  start(): void {
    this.#context.clock.every(this.#settings.tickMs, () => this.#tick())
    this.#context.clock.every(this.#settings.progressMs, () => {
      this.watches.progress()
      this.#instruments.state(this.status(), {
        watchers: this.watches.watchers,
        walBytes: this.#wal.size,
        pending: this.#proposals.pending,
        quotaBytes: this.#settings.quotaBytes,
      })
    })
    this.#lens?.opened(this.#settings.id, (change) => {
      this.#touch()
      return this.#node.status().role === 'leader' && this.#node.proposeConfigChange(change) === 'ok'
    })
    this.#show(this.#storage.entries(this.#storage.firstIndex(), this.#storage.lastIndex() + 1, Number.POSITIVE_INFINITY))
    this.#campaignFirst()
    this.#touch()
  }

  /** Resolves with what became of the command once it is applied here; rejects as Proposals.submit does. */
  submit(command: Command): Promise<Outcome> {
    this.#touch()
    return this.#proposals.submit(command)
  }

  /** Resolves when reading the key space is linearizable; rejects with code 'NoLeader'. */
  readBarrier(): Promise<void> {
    this.#touch()
    return this.#reads.wait()
  }

  /** Messages from the replica of this name; others' are passed over. */
  receive(from: string, messages: readonly PeerMessage[]): void {
    const sender = this.#peers.idOf(from)
    if (sender === undefined) return
    for (const message of messages) this.#receiveOne(sender, message)
    this.#touch()
  }

  /** Sends the bytes of a snapshot to the replica of this name. */
  serveSnapshot(wanted: SnapshotRange, stream: Parameters<Snapshots['serve']>[1], to: string): Promise<void> {
    return this.#snapshots.serve(wanted, stream, () => this.#snapshotsSent.active(this.#peers.idOf(to) ?? noNode))
  }

  /** Asks Raft to give the lead to a voter; listen with onLeaderChange for what comes of it. */
  giveLeadTo(id: number): void {
    this.#node.transferLeadership(id)
    this.#touch()
  }

  /** Calls `listener` whenever another leader is known, or the configuration of the members has changed. */
  onChange(listener: () => void): { cancel(): void } {
    return this.#leadership.onChange(listener)
  }

  /** Asks for a change of the members. */
  proposeMembers(change: ConfigChange): void {
    this.#node.proposeConfigChange(change)
    this.#touch()
  }

  status(): ReplicaStatus {
    return replicaStatus(this.#node.status(), { state: this.state, applied: this.#applied.index, peers: this.#settings.peers })
  }

  /** Lets go of the disk, once what is being written is written. */
  async close(): Promise<void> {
    // The commit index, if nothing was written since it moved.
    this.#writer.push({ records: [], mustSync: true, done: () => {} })
    await this.#writer.idle()
    await this.#wal.close()
    await this.#disk.close()
  }

  #tick(): void {
    this.#node.tick()
    this.#forwarding.tick()
    this.#proposals.expire(this.#forwarding.repeat)
    this.#reads.expire()
    this.#snapshotsSent.giveUp(this.#settings.noLeaderMs)
    this.#admissions.tick(this.#leadership.leaderlessMs() >= this.#settings.noLeaderMs)
    this.keyspace.trim()
    this.lessor.tick()
    if (this.#leadership.leaderlessMs() >= this.#settings.noLeaderMs)
      this.watches.closeAll(new CodedError('NoLeader', 'Cannot continue the watch: no leader is known'))
    this.#touch()
  }

  /**
   * At the start there is nobody whose silence could be waited for: the voter with the lowest id asks for votes as soon as
   * a majority runs. Where somebody leads already the others refuse, as they do to any candidate.
   */
  #campaignFirst(): void {
    const { voters } = this.members
    if (this.leader !== noNode || this.#member !== voters[0] || this.#peers?.running * 2 <= voters.length) return
    this.#node.campaign()
    this.#touch()
  }

  // Messages.

  #receiveOne(sender: number, message: PeerMessage): void {
    switch (message.type) {
      case 'forward':
        return this.#forwarding.receive(sender, message)
      case 'refused':
        this.#forwarding.refused(sender)
        return this.#proposals.refused(message.life, message.numbers)
      case 'snapshotResult':
        // What this replica's disk has of it is damaged, or what it sent: another one helps in either case.
        if (message.damaged) this.takeSnapshot()
        return this.#snapshotsSent.settle(sender, message.index, message.ok)
      case 'logLost':
        return this.#node.reportLogLost(message.member, message.lastIndex)
      case 'join':
      case 'census':
      case 'admitted':
      case 'stillMember':
      case 'replaced':
        return this.#admissions.receive(sender, message)
      default:
        if (message.to !== this.#member || placeOf(message.from) !== sender) return
        if (message.type === 'heartbeat' && this.#reportLostEntries(sender, message.commit)) return
        return message.type === 'snapshot'
          ? this.#snapshots.fetch(message)
          : this.#node.step(keepEntries(message, this.#slabs, this.#settings.mutants))
    }
  }

  /**
   * A heartbeat commits only entries that this replica has acknowledged. If they are missing, the disk has lost synced writes. Raft
   * assumes that it cannot, and would fail an assertion at every heartbeat of this leader.
   */
  #reportLostEntries(leader: number, commit: number): boolean {
    if (commit <= this.#applied.index) return false
    const { lastIndex } = this.#node.status()
    if (commit <= lastIndex) return false
    this.#context.log.warn('The disk has lost acknowledged log entries; the leader will send them again', { lastIndex, commit })
    this.#peers.send(leader, { type: 'logLost', member: this.#member, lastIndex })
    return true
  }

  #peerEnded(peer: number): void {
    const member = memberAt(this.members, peer) ?? peer
    this.#node.reportUnreachable(member)
    this.#node.leaderLost(member)
    this.#snapshotsSent.settle(peer, undefined, false)
    this.#touch()
  }

  #send(messages: readonly Message[]): void {
    for (const message of messages) {
      if (message.type === 'snapshot') this.#snapshotsSent.sent(message.to, message.snapshot.index)
      this.#peers.send(message.to, message)
    }
  }

  // Rounds.

  #touch(): void {
    if (this.#dirty) return
    this.#dirty = true
    // Not queueMicrotask(): on Node that costs several times as much.
    void Promise.resolve().then(() => {
      this.#dirty = false
      if (this.#context.signal.aborted) return
      try {
        this.#round()
      } catch (error) {
        this.#context.crash(error)
      }
    })
  }

  #round(): void {
    this.#proposals.flush((batch) => this.#forwarding.offer(batch))
    this.#reads.flush((context) => this.#node.readIndex(context) === 'ok')
    const before = this.keyspace.revision
    while (this.#node.hasReady()) this.#handle(this.#node.ready())
    this.#forwarding.flush()
    this.#peers.flush()
    if (this.keyspace.revision !== before) this.watches.changed()
    this.#show([])
    this.#keeper.keep(this.#snapshots)
  }

  /** Shows the probe where things stand; `entries` have just come into the log. */
  #show(entries: readonly Entry[]): void {
    this.#lens?.show({ applied: this.#applied.index, entries, keyspace: this.keyspace })
  }

  #handle(ready: Ready): void {
    if (ready.softState) this.#follow(ready.softState)
    this.#send(ready.messages)
    for (const { context, index } of ready.readStates) this.#reads.confirmed(context, index)
    if (ready.snapshot) this.#install(ready.snapshot)
    if (ready.append) this.#persist(ready.append)
    if (ready.append) this.#show(ready.append.entries)
    if (ready.append && mutated(this.#settings.mutants, 'applies-before-commit'))
      for (const entry of ready.append.entries) if (entry.index === this.#applied.index + 1) this.#apply(entry)
    if (!ready.apply) return
    for (const entry of ready.apply.entries)
      if (!mutated(this.#settings.mutants, 'applies-before-commit') || entry.index > this.#applied.index) this.#apply(entry)
    for (const response of ready.apply.responses) this.#node.step(response)
    this.#reads.applied(this.#applied.index)
  }

  #persist({ snapshot, entries, hardState, mustSync, responses }: StorageAppend): void {
    const records: WalRecord[] = snapshot
      ? [{ type: 'snapshotInstalled', index: snapshot.index, term: snapshot.term, members: snapshot.members }]
      : []
    for (const entry of entries) records.push({ type: 'entry', entry })
    this.#writer.push({
      records,
      hardState,
      mustSync,
      done: () => {
        if (snapshot) this.#storage.applySnapshot(snapshot)
        this.#storage.append(entries)
        if (hardState) this.#storage.setHardState(hardState)
        for (const response of responses)
          response.type === 'storageAppendResponse' || response.to === this.#member ? this.#node.step(response) : this.#send([response])
        this.#touch()
      },
    })
  }

  #follow({ leader, role }: { readonly leader: number; readonly role: Role }): void {
    this.#history.record(this.#context.clock.now(), this.#node)
    const changed = this.#leadership.follow(leader)
    if (role !== 'leader') this.#snapshotsSent.clear()
    if ((role === 'leader') !== this.lessor.isPrimary) role === 'leader' ? this.lessor.promote() : this.lessor.demote()
    if (!changed) return
    this.#context.log.info(leader === noNode ? 'No leader' : 'Leader', { leader, term: this.#node.status().term })
    if (leader === noNode) return
    this.#instruments.leaderChanged()
    this.#leadership.announce()
  }

  #apply(entry: Entry): void {
    if (this.#applied.begins(entry)) this.#proposals.termReached(entry.term)
    if (entry.type === 'config') {
      this.#configure(entry)
      this.#leadership.announce()
    } else if (!(mutated(this.#settings.mutants, 'old-terms-passed-over') && entry.term < this.#node.status().term)) {
      const batch = applyEntry(this.state, entry)
      if (batch) {
        this.#instruments.applied(batch.outcomes.length)
        this.#proposals.applied(batch)
      }
    }
    this.#applied.passed(entry)
  }

  #configure(entry: Entry): void {
    this.#applied.members = this.#node.applyConfigChange(decodeConfigChange(entry.data))
    this.#admissions.applied(this.members)
    // Who counts must be known at the next start: the commit index alone would be written with the next entry only, and before that a replica that
    // is gone for ever could be asked for its vote again. What is applied is durable here.
    const { term, vote } = this.#node.status()
    this.#writer.push({ records: [], hardState: { term, vote, commit: entry.index }, mustSync: true, done: () => {} })
  }

  // Snapshots.

  /** Hands Raft a snapshot that is stored here; it may turn out not to be needed any more. */
  #snapshotFetched(message: InstallSnapshot): boolean {
    this.#node.step(message)
    const before = this.#applied.index
    this.#round()
    return this.#applied.index !== before || this.#applied.index >= message.snapshot.index
  }

  #install(snapshot: InstallSnapshot['snapshot']): void {
    this.#applied.replace(this.#snapshots.install(snapshot), snapshot)
    this.state.leases.observer = this.lessor
    this.#proposals.passedOver()
    this.#reads.applied(snapshot.index)
    this.watches.changed()
    this.#context.log.info('Installed a snapshot', { index: snapshot.index })
  }
}
