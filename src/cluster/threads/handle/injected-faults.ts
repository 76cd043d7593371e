/** Tracks the faults of chaos.inject(), so that a reset can heal those that a test has left in force. */
import { codeOf } from '../../../base/errors.js'
import { parseInjectedFault } from '../../../faults/plan/parse-fault.js'
import type { ClusterChaos } from './chaos.js'
import type { Connection } from './connection.js'
import { checkSelectedResources } from './drivers/selector-warning.js'

export class InjectedFaults {
  /** What the cluster's user gets. */
  readonly chaos: ClusterChaos
  readonly #ids = new Set<string>()

  constructor(chaos: ClusterChaos, connection: Connection) {
    const inject: ClusterChaos['inject'] = async (given) => {
      const active = chaos.active().faults.map(({ fault }) => fault)
      await checkSelectedResources(connection, parseInjectedFault(given), active)
      const injected = await chaos.inject(given)
      this.#ids.add(injected.id)
      return injected
    }
    this.chaos = { ...chaos, inject }
  }

  ids(): string[] {
    return [...this.#ids]
  }

  async healAllBut(kept: readonly string[]): Promise<void> {
    for (const id of this.ids()
      .filter((one) => !kept.includes(one))
      .reverse()) {
      await this.chaos.heal(id).catch((error: unknown) => {
        if (codeOf(error) !== 'NoSuchFault') throw error
      })
      this.#ids.delete(id)
    }
  }
}
