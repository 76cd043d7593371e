/** Whether the next processes of an operator's command get the machine's network, or each replica a loopback of its own. */

import { messageOf } from '../../../base/errors.js'
import type { RunningStandIns } from '../../../cluster/threads/stand-ins/types.js'
import type { Dated } from '../cut-off.js'
import { invalidOption } from '../options.js'
import type { FailedConnections, Gateway, Loopback, SimulatedNetwork } from '../ports.js'
import { standInRoutes } from './stand-in-routes.js'

/** Stand-ins for exec alone need no network. */
export const hasPorts = (standIns: RunningStandIns | undefined): standIns is RunningStandIns =>
  standIns?.config.list.some(({ ports }) => ports) === true

/** Stand-ins for ports exist only in a network of its own. Every job then keeps one, so no failed connection sets a job apart. */
export class OperatorNetwork {
  readonly #gateways: readonly Gateway[]
  readonly #simulated: SimulatedNetwork | undefined
  readonly #isPrivate: boolean
  #isIsolated = false
  #loopbacks: Loopback[] = []
  #ofClosed: FailedConnections = { refused: 0, unreachable: 0 }

  /** One gateway for each replica. */
  constructor(gateways: readonly Gateway[], simulated?: SimulatedNetwork) {
    this.#isPrivate = hasPorts(simulated?.standIns)
    this.#simulated = simulated
    this.#gateways = gateways
  }

  /** From isolate() to share(). */
  get isIsolated(): boolean {
    return this.#isIsolated
  }

  /** Call it when the gateways are open. */
  async open(): Promise<void> {
    const refusal = this.#isPrivate && (await this.#openLoopbacks())
    if (refusal) throw invalidOption(`stand-ins for ports need a private network, which failed: ${refusal}. Run "troupe doctor"`)
  }

  /** Resolves with the cause if the machine does not allow it. */
  async isolate(): Promise<string | undefined> {
    const refusal = await this.#openLoopbacks()
    this.#isIsolated = !refusal
    return refusal
  }

  async #openLoopbacks(): Promise<string | undefined> {
    try {
      for (const gateway of this.#gateways.slice(this.#loopbacks.length)) this.#loopbacks.push(await gateway.openLoopback(this.#simulated))
      return undefined
    } catch (error) {
      this.close()
      return messageOf(error)
    }
  }

  share(): void {
    this.#isIsolated = false
    if (!this.#isPrivate) this.close()
  }

  close(): void {
    this.#ofClosed = this.#totals()
    for (const loopback of this.#loopbacks.splice(0)) loopback.close()
  }

  standIns(replica: number): Loopback['standIns'] {
    return this.#loopbacks[replica]?.standIns
  }

  /** What a report says about the stand-ins of all jobs. Throws 'StandInFailed'. */
  describeStandIns(): string[] {
    const standIns = this.#simulated?.standIns
    if (!standIns) return []
    standIns.check()
    const unused = standIns.unused()
    const names = standIns.config.list.map(({ name }) => (unused.includes(name) ? `${name} (never used)` : name))
    const isCutOff = this.#isPrivate && Object.values(this.#totals()).some(Boolean)
    return [
      `Stand-ins: ${names.join(', ')}.`,
      ...(isCutOff
        ? ["The operator tried to reach a name or address outside the cluster. With stand-ins, no job has the machine's network."]
        : []),
    ]
  }

  /** On the machine's network, hunt does not see lookups. */
  unansweredNames(): Dated[] {
    return [...(this.#simulated?.view.unansweredNames.values() ?? [])]
  }

  /** Each IP:PORT at which a stand-in answers now. */
  answeredAddresses(): string[] {
    const { view, standIns } = this.#simulated ?? {}
    return view && hasPorts(standIns) ? [...standInRoutes(view, standIns.config.list).keys()] : []
  }

  /** The command of an exec in a simulated pod, unless the user has stand-ins for those. */
  unansweredExec(): string | undefined {
    if (!this.#simulated || this.#simulated.standIns?.config.list.some(({ exec }) => exec)) return undefined
    return this.#gateways.map((gateway) => gateway.lastExec()).find(Boolean)
  }

  /** The words to put before the replica's command. */
  prefix(replica: number): readonly string[] {
    return this.#loopbacks[replica]?.prefix ?? []
  }

  /** Running totals of all replicas, which share() does not clear. */
  failures(): FailedConnections {
    return this.#isPrivate ? { refused: 0, unreachable: 0 } : this.#totals()
  }

  #totals(): FailedConnections {
    const all = [this.#ofClosed, ...this.#loopbacks.map((loopback) => loopback.failedConnections())]
    const total = (kind: keyof FailedConnections): number => all.reduce((sum, one) => sum + one[kind], 0)
    return { refused: total('refused'), unreachable: total('unreachable') }
  }

  /** Since isolate(). */
  hasFailed(kind: keyof FailedConnections): boolean {
    return !this.#isPrivate && this.#loopbacks.some((loopback) => loopback.failedConnections()[kind] > 0)
  }
}
