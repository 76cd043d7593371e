/** Checks the invariants on every commit of a test's store. */
import { outOfScope, suspected } from '../../base/obligations.js'
import { type CountedInvariant, countEvaluations } from '../../cluster/sim/own-invariant.js'
import type { ScenarioContext } from '../../cluster/sim/scenario-context.js'
import { mustHold, type ScenarioReporter } from '../../cluster/sim/scenarios/scenario.js'
import type { ClusterParts } from '../../cluster/threads/handle/parts.js'
import { hasFaults } from '../../cluster/threads/handle/settle.js'
import type { Invariant } from '../../faults/verdicts/invariants/invariant.js'
import { kubernetesInvariants } from '../../faults/verdicts/invariants/kubernetes/catalog.js'
import { convergence } from '../../faults/verdicts/invariants/kubernetes/convergence.js'
import { hotLoop } from '../../faults/verdicts/invariants/kubernetes/hot-loop.js'
import { namespaceEnds } from '../../faults/verdicts/invariants/kubernetes/namespace-ends.js'
import { createMonitor, type Monitor } from '../../faults/verdicts/invariants/monitor.js'
import type { Observed } from '../../faults/verdicts/invariants/observed.js'
import { registryEvents, registryWatch } from '../../faults/verdicts/invariants/registry-events.js'
import type { Violation } from '../../faults/verdicts/invariants/violation.js'

type Commit = Parameters<typeof registryEvents>[0]

const tickMs = 1_000

/** A test may keep a rollout or a deletion from finishing on purpose. Its own waits say what has to finish. */
const withoutTimeLimit = (original: Invariant): Invariant => ({
  ...original,
  begin: (bounds) => original.begin({ ...bounds, convergenceMs: Number.POSITIVE_INFINITY }),
})

export class TestInvariants {
  readonly #sim: ScenarioContext
  readonly #parts: ClusterParts
  readonly #own: readonly CountedInvariant[]
  readonly #fail: (error: unknown) => void
  #monitor: Monitor
  #changes = 0
  #testWrites = 0
  #resets = 0
  #isFaulty = false
  #offsetMs = 0

  /** `fail` gets the first violation, and any error of a user's invariant. */
  constructor(sim: ScenarioContext, parts: ClusterParts, own: readonly Invariant[], fail: (error: unknown) => void) {
    this.#sim = sim
    this.#parts = parts
    this.#own = own.map(countEvaluations)
    this.#fail = fail
    this.#monitor = createMonitor({ invariants: this.#invariants() })
    sim.store.followCommits(1, (commit) => this.#observeCommit(commit))
    parts.clock.every(tickMs, () => this.#observe({ type: 'TIME', timeMs: this.#nowMs() }))
  }

  /** The writes that the test causes are no hot loop, so they are counted from its last one. */
  testWrote(): void {
    this.#testWrites++
  }

  /** A reset breaks the rules of an object's history, so the invariants begin again from its result. */
  async aroundReset(reset: () => Promise<void>): Promise<void> {
    if (this.#resets++ === 0) this.#restart([])
    try {
      await reset()
    } finally {
      if (--this.#resets === 0) this.#restart(this.#invariants())
    }
  }

  /** Throws 'Violated'. */
  finish({ measured }: ScenarioReporter): void {
    this.#mustHold(this.#monitor.finish())
    const met = `the Kubernetes invariants, on ${this.#changes} changes in the store`
    measured({ measured: this.#changes, met, unmet: 'The invariants saw no change in the store' })
    measured(outOfScope('that workloads converge and deletions finish, unless the test waits for it'))
    for (const obligation of this.#own.flatMap((one) => one.obligations())) measured(obligation)
    const own = this.#monitor.pending().filter(({ invariant }) => this.#own.some(({ name }) => name === invariant))
    for (const { invariant, message } of own) measured(suspected(`Invariant "${invariant}" was still pending at the end: ${message}`))
  }

  #invariants(): Invariant[] {
    const builtIn = kubernetesInvariants.map((one) => {
      if (one === hotLoop) return this.#hotLoopSinceTestWrote()
      return one === convergence || one === namespaceEnds ? withoutTimeLimit(one) : one
    })
    return [...builtIn, ...this.#own]
  }

  #hotLoopSinceTestWrote(): Invariant {
    return {
      ...hotLoop,
      begin: (bounds) => {
        let checker = hotLoop.begin(bounds)
        let since = this.#testWrites
        return {
          observe: (change, cluster) => {
            if (since !== this.#testWrites) checker = hotLoop.begin(bounds)
            since = this.#testWrites
            return checker.observe?.(change, cluster)
          },
        }
      },
    }
  }

  /** What the invariants make of the order of existing objects means nothing. */
  #restart(invariants: readonly Invariant[]): void {
    const existing = this.#monitor.cluster.everything()
    const timeMs = this.#nowMs()
    this.#monitor = createMonitor({ invariants })
    this.#isFaulty = false
    for (const object of existing) this.#monitor.observe({ type: 'ADDED', object, timeMs, isInitial: true })
  }

  #nowMs(): number {
    return this.#parts.clock.monotonic() + this.#parts.time.offsetMs
  }

  #observeCommit({ revision, events }: Commit): void {
    const ofRegistry = events.filter(({ item }) => item.key.startsWith(registryWatch.key))
    for (const event of registryEvents({ revision, events: ofRegistry }, this.#nowMs())) {
      this.#changes++
      this.#observe(event)
    }
  }

  /** It runs inside a replica's event, which must not get the error. */
  #observe(event: Observed): void {
    try {
      this.#mustHold([...this.#faultEdges(), event].flatMap((one) => this.#monitor.observe(one)))
    } catch (error) {
      this.#fail(error)
    }
  }

  /** Time limits do not run while there is a fault, or an actor is down or disabled. They begin again after the clock has been advanced. */
  #faultEdges(): Observed[] {
    const { supervisor, settings, time } = this.#parts
    const isDisabled = Boolean(settings.components?.controllersOff.length)
    const isFaulty = isDisabled || hasFaults(this.#parts) || supervisor.workers().some(({ state }) => state !== 'running')
    if (isFaulty === this.#isFaulty && time.offsetMs === this.#offsetMs) return []
    this.#isFaulty = isFaulty
    this.#offsetMs = time.offsetMs
    return [{ type: 'FAULT', id: 'test', phase: isFaulty ? 'begin' : 'end', timeMs: this.#nowMs() }]
  }

  #mustHold(violations: readonly Violation[]): void {
    for (const { timeMs: _, ...violation } of violations) this.#sim.violated(violation)
    mustHold(violations)
  }
}
