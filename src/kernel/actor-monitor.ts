/**
 * Detects poison messages and deadlocks across the actors of one host. The thread host and the simulator share this code. Each supplies the
 * clock and delivers the resulting commands to its actors.
 */
import type { Address } from './address.js'
import type { ExitReason } from './host.js'
import type { HostDiagnostics, HostEvent } from './host-diagnostics.js'
import { createPoisonRegistry, type PoisonOptions, type PoisonState, poisonDefaults } from './poison.js'
import { createWaitGraph, type ReportedWait, type Wait } from './wait-graph.js'

export interface ActorMonitorOptions {
  readonly poison?: Partial<PoisonOptions>
  /** Break a deadlock by failing the youngest call in the cycle. By default, deadlocks are only reported. */
  readonly breakDeadlocks?: boolean
  readonly onEvent?: (event: HostEvent) => void
}

export interface ActorMonitor extends HostDiagnostics {
  /** Returns the poison state that a new incarnation of this actor starts with. */
  poisonStateOf(name: string): PoisonState
  /** Records that an incarnation has exited. */
  ended(address: Address, reason: ExitReason): void
  /** Replaces the list of an actor's long-outstanding calls. */
  waiting(address: Address, waits: readonly ReportedWait[]): void
}

export function createActorMonitor(
  { poison, breakDeadlocks = false, onEvent = () => {} }: ActorMonitorOptions,
  host: {
    readonly clock: { now(): number; monotonic(): number }
    /** Sends the current list of parked messages to the running incarnation of `name`, if there is one. */
    park(name: string, parked: PoisonState['parked']): void
    /** Fails a call of the actor `name` with code 'Deadlock'. */
    failCall(name: string, wait: string, message: string): void
  },
): ActorMonitor {
  const registry = createPoisonRegistry({ ...poisonDefaults, ...poison }, host.clock)
  const graph = createWaitGraph(() => host.clock.monotonic(), {
    found(cycle) {
      const broken = breakDeadlocks ? youngest(cycle) : undefined
      onEvent({ at: host.clock.now(), type: 'deadlock', name: cycle[0]?.caller ?? '', cycle, ...(broken ? { broken } : {}) })
      if (broken) host.failCall(broken.caller, broken.id, formatCycle(cycle))
    },
    gone: (cycle) => onEvent({ at: host.clock.now(), type: 'deadlock-over', name: cycle[0]?.caller ?? '', cycle }),
  })
  return {
    poisonStateOf: (name) => registry.stateOf(name),
    ended(address, reason) {
      graph.forget(address)
      if (reason.type === 'shutdown' || reason.type === 'killed') return
      const parked = registry.crashed(address.name, reason.culprit)
      if (parked) onEvent({ at: host.clock.now(), type: 'poisoned', name: address.name, incarnation: address.incarnation, parked })
    },
    waiting: (address, waits) => graph.report(address, waits),
    waits: () => graph.waits(),
    deadlocks: () => graph.cycles(),
    parked: () => registry.parked(),
    release(name, digest) {
      const released = registry.release(name, digest)
      if (released > 0) host.park(name, registry.stateOf(name).parked)
      return released
    },
  }
}

function youngest(cycle: readonly Wait[]): Wait | undefined {
  return cycle.reduce<Wait | undefined>((least, wait) => (least && least.ageMs <= wait.ageMs ? least : wait), undefined)
}

/** Formats a cycle as `a waits for b (method, 1200 ms), b waits for a (...)`. */
function formatCycle(cycle: readonly Wait[]): string {
  return cycle.map(({ caller, callee, method, ageMs }) => `${caller} waits for ${callee} (${method}, ${Math.round(ageMs)} ms)`).join(', ')
}
