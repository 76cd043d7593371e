/** Whether the next processes of an operator's command get the machine's network, or each replica a loopback of its own. */
import { messageOf } from '../../base/errors.js'
import type { FailedConnections, Gateway, Loopback, SimulatedNetwork } from '../ports.js'

export class OperatorNetwork {
  readonly #gateways: readonly Gateway[]
  readonly #simulated: SimulatedNetwork | undefined
  #loopbacks: Loopback[] = []
  #ofClosed: FailedConnections = { refused: 0, unreachable: 0 }

  /** One gateway for each replica. */
  constructor(gateways: readonly Gateway[], simulated?: SimulatedNetwork) {
    this.#simulated = simulated
    this.#gateways = gateways
  }

  get isIsolated(): boolean {
    return this.#loopbacks.length > 0
  }

  /** Resolves with the cause if the machine does not allow it. */
  async isolate(): Promise<string | undefined> {
    try {
      for (const gateway of this.#gateways) this.#loopbacks.push(await gateway.openLoopback(this.#simulated))
      return undefined
    } catch (error) {
      this.share()
      return messageOf(error)
    }
  }

  share(): void {
    this.#ofClosed = this.failures()
    for (const loopback of this.#loopbacks.splice(0)) loopback.close()
  }

  /** The words to put before the replica's command. */
  prefix(replica: number): readonly string[] {
    return this.#loopbacks[replica]?.prefix ?? []
  }

  /** Running totals of all replicas, which share() does not clear. */
  failures(): FailedConnections {
    const all = [this.#ofClosed, ...this.#loopbacks.map((loopback) => loopback.failedConnections())]
    const total = (kind: keyof FailedConnections): number => all.reduce((sum, one) => sum + one[kind], 0)
    return { refused: total('refused'), unreachable: total('unreachable') }
  }

  /** Since isolate(). */
  hasFailed(kind: keyof FailedConnections): boolean {
    return this.#loopbacks.some((loopback) => loopback.failedConnections()[kind] > 0)
  }
}
