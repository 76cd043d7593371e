/**
 * Client sessions, which give a write an identity (Ongaro's dissertation, section 6.3). They are part of the replicated state, so they
 * survive a change of leader and a restart.
 *
 * A client that gets no response resolves its write through the log. If the write has been applied, the client learns its revision.
 * Otherwise the write is cancelled, so that a copy that is still in a mailbox or a log can never be applied.
 */
import { CodedError } from '../base/errors.js'
import { bounds } from './bounds.js'
import type { AppliedWrite, WriteId } from './protocol.js'

type WriteOutcome = AppliedWrite | 'cancelled'

interface Session {
  /** Writes with a lower sequence number are forgotten, and can no longer be applied. */
  oldest: number
  readonly outcomes: Map<number, WriteOutcome>
}

/** All sessions as plain data, for snapshots. */
export interface SessionsData {
  readonly lastId: number
  readonly open: readonly { readonly id: number; readonly oldest: number; readonly outcomes: readonly [number, WriteOutcome][] }[]
}

export class Sessions {
  #lastId: number
  /** The least recently used session comes first. */
  readonly #open: Map<number, Session>

  constructor({ lastId, open }: SessionsData = { lastId: 0, open: [] }) {
    this.#lastId = lastId
    this.#open = new Map(open.map(({ id, oldest, outcomes }) => [id, { oldest, outcomes: new Map(outcomes) }]))
  }

  /**
   * Opens a session and returns its id. The store chooses the id, because a client with a fixed seed would repeat its ids after a restart.
   */
  open(): number {
    this.#open.set(++this.#lastId, { oldest: 0, outcomes: new Map() })
    const [leastRecent = 0] = this.#open.keys()
    if (this.#open.size > bounds.sessionsMax) this.#open.delete(leastRecent)
    return this.#lastId
  }

  /**
   * Call it before applying a write. Returns the earlier outcome if the write is a duplicate, and otherwise undefined. Throws code
   * 'NotApplied' if the write was cancelled, and 'SessionExpired' if its session or its sequence number has been forgotten.
   */
  admit(id: WriteId): AppliedWrite | undefined {
    const outcome = this.#use(id).outcomes.get(id.sequence)
    if (outcome === 'cancelled') throw notApplied()
    return outcome
  }

  /** Records an admitted write that changed the keyspace. */
  record({ session, sequence }: WriteId, { succeeded, revision }: AppliedWrite): void {
    this.#open.get(session)?.outcomes.set(sequence, { succeeded, revision })
  }

  /**
   * Returns the outcome of a write that was applied. Any other write is cancelled, and this throws code 'NotApplied'. It throws
   * 'SessionExpired' if the store no longer remembers the write.
   */
  resolve(id: WriteId): AppliedWrite {
    const applied = this.admit(id)
    if (applied) return applied
    this.#open.get(id.session)?.outcomes.set(id.sequence, 'cancelled')
    throw notApplied()
  }

  /** Returns undefined if no session has ever been opened. */
  data(): SessionsData | undefined {
    if (this.#lastId === 0) return undefined
    return { lastId: this.#lastId, open: [...this.#open].map(([id, { oldest, outcomes }]) => ({ id, oldest, outcomes: [...outcomes] })) }
  }

  /** Marks the write's session as the most recently used, and drops the outcomes that its client no longer needs. */
  #use({ session: id, sequence, oldestPending }: WriteId): Session {
    const session = this.#open.get(id)
    if (!session || sequence < session.oldest)
      throw new CodedError('SessionExpired', `The store no longer remembers write ${sequence} of session ${id}`)
    this.#open.delete(id)
    this.#open.set(id, session)
    const oldest = Math.max(session.oldest, oldestPending, sequence - bounds.sessionWritesMax + 1)
    if (oldest - session.oldest >= bounds.sessionWritesMax) session.outcomes.clear()
    else for (let forgotten = session.oldest; forgotten < oldest; forgotten++) session.outcomes.delete(forgotten)
    session.oldest = oldest
    return session
  }
}

const notApplied = (): CodedError => new CodedError('NotApplied', 'The write was not applied, and has been cancelled')
