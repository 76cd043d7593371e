/**
 * Moves the actors' clocks ahead of the machine's, and keeps the offset across restarts. The offset is recorded twice: in the data
 * directory and in the store (store/clock-record.ts).
 */
import { sleep } from '../../base/clock.js'
import { messageOf } from '../../base/errors.js'
import type { AdvancePolicy, ClockHost } from '../../kernel/clock-advance.js'
import type { Context } from '../../kernel/context.js'
import { controllerCatalog } from '../../kubernetes/controllers/catalog.js'
import type { StateDirectory } from './drivers/data-dir.js'
import { createStoreReader } from './handle/store-reader.js'
import { clockKey, offsetInState, offsetInStore, raiseOffset } from './store/clock-record.js'
import { createStoreWriter, type StoreWriter } from './store/store-writer.js'

/** How an advance affects an actor: with 'timers' its due timers fire, with 'wall' only now() moves, and with 'none' nothing changes. */
const policy: AdvancePolicy = ({ name, role }) => {
  // The store's clock is left alone, so that Raft keeps its leader.
  if (role.startsWith('store-') || name === 'activator') return 'none'
  const own = controllerCatalog.find((one) => one.name === name)?.clockAdvance
  if (own) return own
  const isUsersController = role === 'cluster' && name !== 'cluster'
  return isUsersController || ['controller', 'scheduler', 'kubelet'].includes(role) ? 'timers' : 'wall'
}

/** How long an advance waits to record its offset in the store, which a fault may block. The write then continues in the background. */
const storePatienceMs = 1_000
const refusedRetryMs = 5_000

export interface AdvancedTimeParts {
  readonly host: ClockHost
  readonly context: Context
  readonly dataDir: StateDirectory
  readonly replicas: readonly string[]
  /** Aborted when the cluster begins to stop. */
  readonly signal: AbortSignal
}

export class AdvancedTime {
  readonly #parts: AdvancedTimeParts
  readonly #write: StoreWriter
  #offsetMs = 0

  constructor(parts: AdvancedTimeParts) {
    this.#parts = parts
    this.#write = createStoreWriter(parts.context, parts.replicas)
  }

  /** The sum of all advances, including those of earlier runs. */
  get offsetMs(): number {
    return this.#offsetMs
  }

  /** Restores the offset that the data directory has recorded. Call it before the actors start. */
  async resumeFromDirectory(): Promise<void> {
    const recordedMs = offsetInState(await this.#parts.dataDir.readState())
    if (recordedMs > 0) await this.#move(recordedMs)
  }

  /** Call it once the store is serving. If the store and the data directory have different offsets, both get the larger one. */
  async resumeFromStore(): Promise<void> {
    const { context, replicas } = this.#parts
    const { items } = await createStoreReader(context, replicas).range({ key: clockKey })
    const storedMs = offsetInStore(items[0]?.value)
    if (storedMs !== this.#offsetMs) await this.advance(Math.max(0, storedMs - this.#offsetMs))
  }

  /**
   * Records the new offset before any actor sees it, so that a crash cannot leave stored timestamps that are ahead of the recorded offset.
   */
  async advance(ms: number): Promise<void> {
    const { dataDir, context } = this.#parts
    const clockOffsetMs = this.#offsetMs + ms
    if (!dataDir.ephemeral) await dataDir.writeState({ ...(await dataDir.readState()), clockOffsetMs })
    await new Promise<void>((resolve) => {
      const timer = context.clock.after(storePatienceMs, resolve)
      void this.#store(clockOffsetMs).then(() => resolve(timer.cancel()))
    })
    await this.#move(ms)
  }

  #move(ms: number): Promise<void> {
    this.#offsetMs += ms
    return this.#parts.host.advanceClock(ms, policy)
  }

  /** Retries until the store has the offset, a later advance takes over, or the cluster stops. */
  async #store(offsetMs: number): Promise<void> {
    const { context, signal } = this.#parts
    for (let attempt = 1; !signal.aborted && offsetMs >= this.#offsetMs; attempt++)
      try {
        await this.#write(raiseOffset(offsetMs), signal)
        return
      } catch (error) {
        if (attempt === 1 && !signal.aborted)
          context.log.warn('Cannot record the advance of the clock in the store, so snapshots lack it; retrying', {
            error: messageOf(error),
          })
        await sleep(context.clock, refusedRetryMs, signal).catch(() => {})
      }
  }
}
