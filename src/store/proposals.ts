/**
 * Tracks writes from submission until they are applied. Commands submitted in the same round share a batch, which becomes one log entry.
 * The replica that received them keeps the batch, and responds once it has applied it.
 *
 * A batch is offered to the leader of exactly one term, and that leader accepts each batch number once. Suppose that an entry of a later
 * term is applied before the batch. The later leader had every entry that could still commit, and put its own after them, so the batch can
 * never commit. It is then offered again under a new number, transparently to the client.
 *
 * The outcome is unknown ('LeaderChanged') only if a snapshot skipped entries, or if nothing is heard for too long. Before that, the batch
 * is resent under the same number in case it or its rejection was lost. The leader ignores duplicates.
 *
 * States: open (accepting commands) -> waiting (for a leader) -> offered (in a term) -> settled, or back to waiting.
 */
import { defined } from '../base/assert.js'
import { CodedError } from '../base/errors.js'
import type { AppliedBatch, Outcome } from './apply.js'
import { bounds } from './bounds.js'
import { ByteWriter } from './bytes.js'
import { type Command, encodeBatchId, encodeCommand } from './command.js'

/** An encoded batch. */
export interface OfferedBatch {
  readonly number: number
  readonly data: Uint8Array
}

/** Hands a batch to the leader. Returns the leader's term, or 'notNow' if no leader can take it. */
export type Offer = (batch: OfferedBatch) => { readonly type: 'offered'; readonly term: number } | { readonly type: 'notNow' }

export interface Proposals {
  /** Resolves when this replica has applied the command. Rejects with code 'NoLeader' (not written) or 'LeaderChanged' (unknown). */
  submit(command: Command): Promise<Outcome>
  /**
   * For a decision of this replica as the leader, which a later leader must not carry out. The command is offered at most once, and only
   * while `isStillLeader` returns true. Otherwise it rejects with code 'NotLeader' (not written).
   */
  submitAsLeader(command: Command, isStillLeader: () => boolean): Promise<Outcome>
  /** Closes the open batch and offers the waiting batches, in order. */
  flush(offer: Offer): void
  /** Resolves the commands of an applied batch, if this replica proposed it. */
  applied(batch: AppliedBatch): void
  /** Requeues the batches offered in earlier terms. Call it before applying the first entry of `term`. */
  termReached(term: number): void
  /** Requeues batches that the leader rejected. */
  refused(life: number, numbers: readonly number[]): void
  /** Fails all offered batches as unknown, because an installed snapshot may or may not contain them. */
  snapshotInstalled(): void
  /** Resends batches that may have been lost, and fails those that have waited too long. Call it periodically. */
  expire(repeat: (batch: OfferedBatch, term: number) => void, isStalled: boolean): void
  /** The number of commands awaiting their outcome. */
  readonly pending: number
}

interface Waiter {
  readonly resolve: (outcome: Outcome) => void
  readonly reject: (error: CodedError) => void
}

interface Batch {
  number: number
  /** The encoded commands, without the batch header. */
  readonly commands: Uint8Array
  readonly waiters: readonly Waiter[]
  readonly since: number
  /** The term in which it was offered, or undefined while it is waiting. */
  term: number | undefined
  /** When it was last sent. */
  sentAt: number
  /** Set for the batch of submitAsLeader(). */
  readonly isStillLeader?: (() => boolean) | undefined
}

export interface ProposalOptions {
  readonly replica: number
  /** Differs in every start of this replica, which makes batch ids unique across restarts. */
  readonly life: number
  readonly monotonic: () => number
  /** How long a batch may wait for a leader. */
  readonly noLeaderMs: number
  /** How long an offered batch may go without a result before it is resent. */
  readonly lostMs: number
  /** How long after submission an offered batch fails with an unknown outcome. A stalled replica waits only twice `noLeaderMs`. */
  readonly unknownMs: number
}

export function createProposals({ replica, life, monotonic, noLeaderMs, lostMs, unknownMs }: ProposalOptions): Proposals {
  let lastNumber = 0
  let openWaiters: Waiter[] = []
  let openSince = 0
  const writer = new ByteWriter(4096)
  const headerWriter = new ByteWriter(32)
  /** Keyed by batch number, in the order in which they will be offered. */
  const waiting = new Map<number, Batch>()
  const offered = new Map<number, Batch>()

  function close(isStillLeader?: () => boolean): void {
    if (openWaiters.length === 0) return
    const commands = writer.finish()
    const batch: Batch = {
      number: ++lastNumber,
      commands,
      waiters: openWaiters,
      since: openSince,
      term: undefined,
      sentAt: 0,
      isStillLeader,
    }
    waiting.set(batch.number, batch)
    openWaiters = []
  }

  function submit(command: Command, isStillLeader?: () => boolean): Promise<Outcome> {
    return new Promise((resolve, reject) => {
      if (openWaiters.length === 0) openSince = monotonic()
      encodeCommand(writer, command)
      openWaiters.push({ resolve, reject })
      if (isStillLeader || writer.size >= bounds.batchBytesMax || openWaiters.length >= bounds.batchCommandsMax) close(isStillLeader)
    })
  }

  function encode({ number, commands }: Batch): Uint8Array {
    encodeBatchId(headerWriter, { replica, life, number })
    const header = headerWriter.finish()
    const data = new Uint8Array(header.length + commands.length)
    data.set(header)
    data.set(commands, header.length)
    return data
  }

  /** Requeues a batch that is certain not to commit. It gets a new number, so that late messages about the old one are ignored. */
  function requeue(batch: Batch): void {
    if (batch.isStillLeader) return fail(batch, notLeader())
    offered.delete(batch.number)
    batch.number = ++lastNumber
    batch.term = undefined
    waiting.set(batch.number, batch)
  }

  function fail(batch: Batch, error: CodedError): void {
    waiting.delete(batch.number)
    offered.delete(batch.number)
    for (const waiter of batch.waiters) waiter.reject(error)
  }

  return {
    get pending() {
      return [...waiting.values(), ...offered.values()].reduce((sum, { waiters }) => sum + waiters.length, openWaiters.length)
    },
    submit: (command) => submit(command),
    submitAsLeader(command, isStillLeader) {
      close()
      return submit(command, isStillLeader)
    },
    flush(offer) {
      close()
      for (const batch of [...waiting.values()]) {
        if (batch.isStillLeader?.() === false) {
          fail(batch, notLeader())
          continue
        }
        const result = offer({ number: batch.number, data: encode(batch) })
        if (result.type === 'notNow') return
        batch.term = result.term
        batch.sentAt = monotonic()
        waiting.delete(batch.number)
        offered.set(batch.number, batch)
      }
    },
    applied({ id, outcomes }) {
      if (id.replica !== replica || id.life !== life) return
      const batch = offered.get(id.number)
      if (!batch) return
      offered.delete(id.number)
      for (const [i, waiter] of batch.waiters.entries()) waiter.resolve(defined(outcomes[i], 'a batch has an outcome for each command'))
    },
    termReached(term) {
      for (const batch of [...offered.values()]) if ((batch.term ?? term) < term) requeue(batch)
    },
    refused(ofLife, numbers) {
      if (ofLife !== life) return
      for (const number of numbers) {
        const batch = offered.get(number)
        if (batch) requeue(batch)
      }
    },
    snapshotInstalled() {
      for (const batch of [...offered.values()]) fail(batch, unknownOutcome('a snapshot replaced the log'))
    },
    expire(repeat, isStalled) {
      const limitMs = isStalled ? Math.min(2 * noLeaderMs, unknownMs) : unknownMs
      const now = monotonic()
      for (const batch of [...waiting.values()])
        if (now - batch.since >= noLeaderMs) fail(batch, new CodedError('NoLeader', 'Cannot write: no leader is known'))
      for (const batch of [...offered.values()])
        if (now - batch.since >= limitMs) fail(batch, unknownOutcome(`no result within ${limitMs} ms`))
        else if (batch.term !== undefined && now - batch.sentAt >= lostMs) {
          batch.sentAt = now
          repeat({ number: batch.number, data: encode(batch) }, batch.term)
        }
    },
  }
}

const notLeader = (): CodedError => new CodedError('NotLeader', 'Cannot write: this replica is no longer the leader that decided it')

function unknownOutcome(why: string): CodedError {
  return new CodedError('LeaderChanged', `The write's outcome is unknown: ${why}`)
}
