/**
 * The context types that `troupe/sim` exports. A user's test may build a context by hand to call a scenario's `run`, so the members that
 * only Troupe's components need are optional here. Troupe's own code always gets a complete context.
 */

import type { Metrics as ActorMetrics } from '../../base/metrics.js'
import type { Instance } from '../../kernel/behaviour.js'
import type { Context as KernelContext } from '../../kernel/context.js'
import type { Faults as KernelFaults } from '../../kernel/faults.js'
import type { Protocol } from '../../kernel/protocol.js'
import type { ScenarioContext as FullScenarioContext } from './scenario-context.js'

type WithOptional<T, K extends keyof T> = Omit<T, K> & Partial<Pick<T, K>>
type HostMember = 'steadyClock' | 'finish' | 'supervise' | 'problem' | 'outside' | 'activity' | 'resets' | 'manyListeners'

/** A component's view of the active faults. */
interface Faults extends WithOptional<KernelFaults, 'any'> {}

/** An actor's counters, gauges and histograms. */
interface Metrics extends Pick<ActorMetrics, 'counter' | 'gauge' | 'histogram' | 'text'> {}

/** An actor's access to time, randomness and other actors. The simulator supplies every member, and a test double may omit the optional ones. */
interface Context extends WithOptional<Omit<KernelContext, 'faults' | 'metrics' | 'traffic'>, HostMember> {
  /** The actor's Prometheus metrics. */
  readonly metrics: Metrics
  /** The injected faults, for components that implement a fault layer themselves. */
  readonly faults?: Faults
}

/** An actor's code. */
interface Behaviour<P extends Protocol> {
  /** The `role` of the actor's address. */
  readonly role: string
  /** Sets up the actor's state, and returns its message handlers. */
  init(context: Context, config: undefined, ports: undefined): Promise<Instance<P>> | Instance<P>
}

/** The handle through which a scenario controls the simulated cluster. */
export interface ScenarioContext extends Omit<FullScenarioContext, 'context' | 'join' | 'store'> {
  /** The scenario's own actor context, with the virtual clock and seeded random numbers. */
  readonly context: Context
  /** Starts an extra actor that runs until the simulation ends. */
  join<P extends Protocol>(name: string, behaviour: Behaviour<P>): Promise<void>
}
