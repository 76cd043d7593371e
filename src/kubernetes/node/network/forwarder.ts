/** The Forwarder port, which applies a forwarding table to the machine. */
import type { Balancer } from './balancer.js'
import type { Forward } from './forward.js'
import type { NetworkClient } from './protocol.js'

/** An address that could not be served. */
export interface ForwardProblem {
  readonly forward: Forward
  /** The system's error code, such as 'EADDRINUSE', or 'EACCES' for a privileged port. */
  readonly code: string
  readonly message: string
}

export interface Forwarder {
  /** Set where pods have network namespaces. It maps hostPorts, and no table is applied. */
  readonly podNetwork?: NetworkClient
  /**
   * Replaces the table. Existing connections continue. Resolves when all listeners are open, and returns the forwards that could not be
   * opened. The next call tries those again.
   */
  apply(table: readonly Forward[], balancer: Balancer): Promise<readonly ForwardProblem[]>
  /** The numbers of listeners and open connections. */
  inspect(): { readonly listening: number; readonly connections: number }
  close(): Promise<void>
}

/** Creates a Forwarder that forwards nothing, for simulated nodes. */
export function createSimulatedForwarder(): Forwarder {
  let listening = 0
  return {
    async apply(table) {
      listening = table.length
      return []
    },
    inspect: () => ({ listening, connections: 0 }),
    close: async () => {},
  }
}
