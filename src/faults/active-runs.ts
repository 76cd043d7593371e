/** The plans that are running, so that they can all be ended at once. */

import type { FaultTarget } from './fault-target.js'
import type { OwnRunOptions } from './nemesis.js'
import type { Plan } from './plan/plan.js'
import type { RecoveryContext } from './recovery.js'
import { type ChaosEvent, type ChaosResult, resetReason } from './result.js'

interface ActiveRunOptions extends OwnRunOptions {
  /** For a run that checks nothing, and ends with the API object that started it. */
  readonly outlastsReset?: boolean
}

/** Runs work that waits for the machine, such as reading a file or loading a module. In the simulator, no time passes meanwhile. */
export type Outside = <T>(work: () => Promise<T>) => Promise<T>

export const atOnce: Outside = (work) => work()

export class ActiveRuns {
  readonly #outside: Outside
  /** The runs that have faults active or still to come. */
  readonly #runs = new Map<AbortController, { readonly name: string; readonly healed: Promise<void> }>()
  /** The runs that a reset ends, until they have their verdict. */
  readonly #undecided = new Map<AbortController, Promise<unknown>>()
  #reset: Promise<unknown> | undefined
  /** As in OwnRunOptions, for every run. It may reset the cluster. */
  lastChecks: ((plan: Plan, context: RecoveryContext) => Promise<void>) | undefined

  constructor(outside = atOnce) {
    this.#outside = outside
  }

  run(cluster: FaultTarget, plan: Plan, { outlastsReset, ...options }: ActiveRunOptions): Promise<ChaosResult> {
    const cancel = new AbortController()
    let resolve = (): void => {}
    this.#runs.set(cancel, { name: plan.name, healed: new Promise((done) => (resolve = done)) })
    const onHealed = (): void => {
      this.#runs.delete(cancel)
      resolve()
    }
    const onEvent = (event: ChaosEvent): void => {
      if (event.type === 'phase' && event.phase === 'healed') onHealed()
      options.onEvent?.(event)
    }
    const signal = options.signal ? AbortSignal.any([options.signal, cancel.signal]) : cancel.signal
    const lastChecks = async (context: RecoveryContext): Promise<void> => {
      if (!this.lastChecks) return
      this.#undecided.delete(cancel)
      await this.lastChecks(plan, context)
    }
    const start = async (): Promise<ChaosResult> =>
      (await this.#outside(() => import('./nemesis.js'))).runPlan(cluster, plan, { ...options, signal, onEvent, lastChecks })
    const result = (this.#reset ? this.#reset.then(start, start) : start()).finally(() => {
      onHealed()
      this.#undecided.delete(cancel)
    })
    if (!outlastsReset) this.#undecided.set(cancel, result)
    return result
  }

  names(): string[] {
    return [...this.#runs.values()].map(({ name }) => name)
  }

  /** Resolves with the plans' names when their faults are healed. */
  cancelAll(): Promise<string[]> {
    return Promise.all(
      [...this.#runs].map(async ([cancel, { name, healed }]) => {
        cancel.abort()
        await healed
        return name
      }),
    )
  }

  /** A reset would look like lost writes and broken invariants, so runs end before it, and new ones start after it. */
  async aroundReset(reset: () => Promise<void>): Promise<void> {
    for (const cancel of this.#undecided.keys()) cancel.abort(resetReason)
    const own = Promise.allSettled(this.#undecided.values()).then(reset)
    this.#reset = own
    await own.finally(() => {
      if (this.#reset === own) this.#reset = undefined
    })
  }
}
