/** The plans that have faults active or still to come, so that they can all be ended at once. */

import type { FaultTarget } from './fault-target.js'
import { type RunOptions, runPlan } from './nemesis.js'
import type { Plan } from './plan/plan.js'
import type { ChaosEvent, ChaosResult } from './result.js'

export class ActiveRuns {
  readonly #runs = new Map<AbortController, { readonly name: string; readonly healed: Promise<void> }>()

  run(cluster: FaultTarget, plan: Plan, options: RunOptions): Promise<ChaosResult> {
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
    return runPlan(cluster, plan, { ...options, signal, onEvent }).finally(onHealed)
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
}
