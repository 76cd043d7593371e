/** Decides whether a cluster has recovered from a plan, and keeps apart what was broken before the plan. */
import { messageOf } from '../base/errors.js'
import { describeViolation } from './invariants/violation.js'
import type { ClusterMonitor } from './live-checks.js'
import type { ChaosEvent } from './result.js'
import type { Stage } from './stage.js'

export class RecoveryCheck {
  readonly preexisting: string[] = []
  readonly #stage: Stage
  readonly #downBefore = new Set<string>()
  readonly #faulted = new Set<string>()
  #monitor: ClusterMonitor | undefined

  constructor(stage: Stage) {
    this.#stage = stage
  }

  /** Records the state before the plan. Without this call, only the actors are checked. */
  async start(): Promise<void> {
    this.#monitor = await this.#stage.monitor?.()
    for (const { name, running } of this.#stage.actors()) if (!running) this.#downBefore.add(name)
    for (const name of this.#downBefore) this.preexisting.push(`actor "${name}" was not running`)
    for (const problem of this.#monitor?.preexisting ?? []) this.preexisting.push(describeViolation(problem))
  }

  observe(event: ChaosEvent): void {
    if (event.type === 'injected') {
      for (const actor of event.actors) this.#faulted.add(actor)
      this.#monitor?.fault(event.id, 'begin')
      // A forced deletion gives up the at-most-one guarantee by definition.
      if (event.fault.type === 'pod-kill' && event.fault.gracePeriod === 0)
        for (const pod of event.actors) this.#monitor?.expect('StatefulSetAtMostOne', `Pod ${pod}`)
    }
    if (event.type === 'healed') this.#monitor?.fault(event.id, 'end')
    if (event.type !== 'actor') return
    if (event.event === 'running') this.#downBefore.delete(event.actor)
    this.#monitor?.fault(`down/${event.actor}`, event.event === 'running' ? 'end' : 'begin')
  }

  wasDown(actor: string): boolean {
    return this.#downBefore.has(actor)
  }

  /** The actors that are not running, or that had a fault and do not respond. */
  async missingActors(): Promise<string[]> {
    const actors = this.#stage.actors().filter(({ name }) => !this.wasDown(name))
    const responses = await Promise.all(
      actors.map(({ name, running }) => running && (!this.#faulted.has(name) || this.#stage.responds?.(name))),
    )
    return actors.filter((_, i) => responses[i] === false).map(({ name }) => name)
  }

  async unconverged(): Promise<string[]> {
    try {
      return ((await this.#monitor?.unconverged()) ?? []).map((problem) => `not converged: ${describeViolation(problem)}`)
    } catch (error) {
      return [`cannot check convergence: ${messageOf(error)}`]
    }
  }

  violations(): string[] {
    return (this.#monitor?.violations() ?? []).map((violation) => `invariant violated: ${describeViolation(violation)}`)
  }

  warnings(): string[] {
    return [...(this.#monitor?.unchecked ?? [])].map((resource) => `${resource} are encrypted at rest and were not checked`)
  }

  stop(): void {
    this.#monitor?.stop()
  }
}
