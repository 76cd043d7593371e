/** An actor's view of the cluster's resets. src/cluster/threads/README.md describes the phases. */

/**
 * - 'held': nobody writes, and the store is being restored.
 * - 'restored': the nodes bring their pods back.
 * - 'restarted': the controllers and the scheduler run again. Outside clients cannot write yet.
 * - 'running': there is no reset in progress. A reset that fails comes here from any phase.
 */
export type ResetPhase = 'held' | 'restored' | 'restarted' | 'running'

export interface ResetState {
  readonly phase: ResetPhase
  /** The number of resets that have begun. */
  readonly resets: number
  /** The number of checkpoints that have been taken. */
  readonly checkpoints: number
}

/** A reset writes this key of the store before it reads the others. apiserver/resource/reset-fence.ts says why. */
export const resetFenceKey = '/troupe/write-fence'

export const beforeAnyReset: ResetState = { phase: 'running', resets: 0, checkpoints: 0 }

export interface Resets {
  /** It is replaced on each change, so that a caller can keep it and compare it later. */
  readonly state: ResetState
  /** The latest wall time at which this incarnation was in a reset, or 0. */
  readonly lastAt: number
  /** Calls `listener` for each new phase, until the signal is aborted. An actor that starts during a reset misses the earlier phases. */
  onPhase(listener: (phase: ResetPhase) => void, until: AbortSignal): void
}

export class ResetTracker implements Resets {
  state = beforeAnyReset
  #changedAt = 0
  readonly #listeners = new Set<(phase: ResetPhase) => void>()
  readonly #now: () => number
  readonly #guard: (run: () => void) => void

  /** `guard` runs the actor's own code. */
  constructor(now: () => number, guard: (run: () => void) => void) {
    this.#now = now
    this.#guard = guard
  }

  get lastAt(): number {
    return this.state.phase === 'running' ? this.#changedAt : this.#now()
  }

  onPhase(listener: (phase: ResetPhase) => void, until: AbortSignal): void {
    if (until.aborted) return
    this.#listeners.add(listener)
    until.addEventListener('abort', () => this.#listeners.delete(listener), { once: true })
  }

  /** `isBehind` tells whether a cache lacks the restored objects. */
  enter(state: ResetState, isBehind: () => boolean = () => false): void {
    const { phase, resets, checkpoints } = this.state
    if (state.phase === phase && state.resets === resets && state.checkpoints === checkpoints) return
    if (phase === 'held' && (state.phase === 'restored' || state.phase === 'restarted') && isBehind()) return
    this.state = state
    if (state.phase === phase) return
    this.#changedAt = this.#now()
    this.#guard(() => {
      for (const listener of [...this.#listeners]) if (this.#listeners.has(listener)) listener(state.phase)
    })
  }
}

/** Returns a getter for a value that is created again after each checkpoint and reset, so that every test starts with the same one. */
export function forgetful<T>(resets: Resets, create: () => T): () => T {
  let state = resets.state
  let value = create()
  return () => {
    if (state !== resets.state) [state, value] = [resets.state, create()]
    return value
  }
}
