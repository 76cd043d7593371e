/** Holds the actors' storage in a simulation, records their states in its trace, and checks the invariants over them. */
import { messageOf } from '../../base/errors.js'
import type { MonitoredRun } from '../../cluster/sim/simulation.js'
import { encodeValue, stateCharsMax } from '../../kernel/trace/value.js'
import type { WorkerPorts } from './behaviour.js'
import type { Unmet } from './convergence.js'
import { scenarioName, workersOf } from './definition.js'
import { PropertyWatch, type Snapshot, snapshotOf } from './properties.js'
import type { States, SystemDefinition } from './types.js'

interface Watched {
  stored?: string
  /** The argument of expose(), and the signal of the incarnation that called it. */
  exposed?: { readonly read: () => object; readonly signal: AbortSignal }
  snapshot: Snapshot
}

export class StateWatch {
  readonly properties: PropertyWatch
  /** How often an actor's state has changed. */
  changes = 0
  readonly #actors: ReadonlyMap<string, Watched>
  #run: MonitoredRun | undefined
  #hasBegun = false

  constructor(definition: SystemDefinition) {
    this.properties = new PropertyWatch(definition)
    this.#actors = new Map([...workersOf(definition).keys()].map((name) => [name, { snapshot: snapshotOf(undefined) }]))
  }

  portsOf(name: string, signal: AbortSignal): WorkerPorts {
    const actor = this.#actors.get(name) as Watched
    return {
      file: { read: () => actor.stored, write: (json) => void (actor.stored = json) },
      onExpose: (read) => void (actor.exposed = { read, signal }),
    }
  }

  /** Returns the function to call after every event. */
  attach(run: MonitoredRun): () => void {
    this.#run = run
    return () => this.check()
  }

  /** Invariants hold from the moment when every actor has started. */
  begin(): void {
    this.#hasBegun = true
    this.#checkInvariants(this.#refresh() ?? scenarioName)
  }

  check(): void {
    if (!this.#hasBegun || (this.properties.isEmpty && !this.#run?.recordState)) return
    const changed = this.#refresh()
    if (changed !== undefined) this.#checkInvariants(changed)
  }

  liftTimeLimit(): void {
    this.#run?.liftTimeLimit()
  }

  unmet(): Unmet | undefined {
    this.check()
    return this.properties.unmetEventually(this.#states())
  }

  #checkInvariants(actor: string): void {
    const broken = this.properties.broken(this.#states())
    if (broken) this.#run?.fail(broken.message, actor, broken.property)
  }

  #states(): States {
    return Object.fromEntries([...this.#actors].map(([name, { snapshot }]) => [name, snapshot.values]))
  }

  /** Returns the name of an actor whose state has changed. */
  #refresh(): string | undefined {
    let changed: string | undefined
    for (const [name, actor] of this.#actors) {
      const { stored, exposed, snapshot } = actor
      try {
        actor.snapshot = snapshotOf(stored, exposed?.signal.aborted ? undefined : exposed?.read, snapshot)
      } catch (error) {
        this.#run?.fail(`${name}: expose(): ${messageOf(error)}`, name)
      }
      if (actor.snapshot === snapshot) continue
      changed = name
      this.changes++
      this.#run?.recordState?.(name, encodeValue(actor.snapshot.values, stateCharsMax))
    }
    return changed
  }
}
