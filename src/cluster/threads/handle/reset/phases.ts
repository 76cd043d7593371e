/**
 * Moves the actors through the phases of a reset: 'held' (nobody writes), 'restored' (the nodes bring their pods back), 'restarted' (the
 * controllers run again) and 'running'. See kernel/resets.ts. It uses control calls, which no injected fault can block.
 *
 * Here, a server is an API server, and a client is any other actor that takes part in the reset.
 */
import { type Clock, sleep } from '../../../../base/clock.js'
import { codeOf } from '../../../../base/errors.js'
import type { Incarnation } from '../../../../kernel/host.js'
import { beforeAnyReset, type ResetPhase, type ResetState, resetFenceKey } from '../../../../kernel/resets.js'
import type { Supervisor } from '../../../../kernel/supervision/supervisor.js'
import { participants } from '../../../../kubernetes/client/barrier.js'
import type { StoreWriter } from '../../store/store-writer.js'

export const isServer = (role: string): boolean => role === 'apiserver'
const isClient = (role: string): boolean => !isServer(role)

export class Phases {
  state: ResetState = beforeAnyReset
  readonly #supervisor: Supervisor
  readonly #clock: Clock
  readonly #write: StoreWriter
  /** The incarnations (runs of actors) that have been sent the state of the current reset. */
  #informed = new WeakSet<Incarnation>()

  constructor(supervisor: Supervisor, clock: Clock, write: StoreWriter) {
    this.#supervisor = supervisor
    this.#clock = clock
    this.#write = write
  }

  async announceCheckpoint(): Promise<void> {
    this.state = { ...this.state, checkpoints: this.state.checkpoints + 1 }
    await this.#announce(isClient)
  }

  /**
   * Rejects the writes in flight, but does not block new ones as hold() does. Returns the revision at which the fence key was written, or
   * undefined if a write in flight may still be applied.
   */
  async fence(signal: AbortSignal): Promise<number | undefined> {
    this.state = { ...this.state, resets: this.state.resets + 1 }
    return (await this.#announce(isServer)) ? this.#fenceStore(signal) : undefined
  }

  /** Enters the phase 'held'. Resolves when no write is on its way to the store, and no new write can start. */
  async hold(signal: AbortSignal): Promise<void> {
    this.state = { ...this.state, phase: 'held', resets: this.state.resets + 1 }
    this.#informed = new WeakSet()
    // The clients are held first, so that the API servers have to refuse few of their writes.
    await this.#announce(isClient)
    while (!(await this.#announce(isServer))) await sleep(this.#clock, 1, signal)
    await this.#fenceStore(signal)
  }

  /**
   * Writes the fence key, so that abandoned writes fail their comparison with it (apiserver/resource/reset-fence.ts). Returns undefined if
   * the store is out of space: the reset must still run, because it frees space.
   */
  async #fenceStore(signal: AbortSignal): Promise<number | undefined> {
    const put = { type: 'put', key: resetFenceKey, value: new Uint8Array() } as const
    try {
      return (await this.#write({ compare: [], success: [put], failure: [] }, signal)).revision
    } catch (error) {
      if (codeOf(error) !== 'NoSpace') throw error
      return undefined
    }
  }

  /**
   * Makes the API servers accept the writers that this phase allows. The other actors learn the phase from the caller's next barrier
   * (client/barrier.ts).
   */
  async open(phase: ResetPhase): Promise<void> {
    // A controller that was activated during the reset may have seen pods that were not Ready yet. It is sent the phase 'held' first, so
    // that it discards what it has learned.
    const newcomers = this.#ready((role) => isClient(role) && role !== 'kubelet').filter((one) => !this.#informed.has(one))
    await this.#send(newcomers, { ...this.state, phase: 'held' })
    this.state = { ...this.state, phase }
    await this.#announce(isServer)
  }

  /** Ends the reset. The API servers are released last, so that no outside client writes before all actors have resumed. */
  async release(): Promise<void> {
    this.state = { ...this.state, phase: 'running' }
    await this.#announce(isClient)
    await this.#announce(isServer)
  }

  #announce(includes: (role: string) => boolean): Promise<boolean> {
    return this.#send(this.#ready(includes), this.state)
  }

  #ready(includes: (role: string) => boolean): Incarnation[] {
    return participants(this.#supervisor, includes).flatMap(({ incarnation }) => (incarnation?.isReady ? incarnation : []))
  }

  /**
   * Sends the reset's state to these actors. Returns true if each of them responded, and is either paused or has no write in flight.
   *
   * An actor that responds too late still receives the states, in order. An actor that is not ready yet is not sent this state. It does not
   * need it, because it has learned nothing from before the reset that it would have to discard.
   */
  async #send(ready: readonly Incarnation[], reset: ResetState): Promise<boolean> {
    const query = { kinds: ['cache'], goals: {}, reset } as const
    for (const incarnation of ready) this.#informed.add(incarnation)
    const reports = await Promise.all(ready.map((incarnation) => incarnation.activity(query).catch(() => undefined)))
    return reports.every((report) => report?.isPaused || report?.tasks.length === 0)
  }
}
