/** Runs the operator as a command on this machine. Each replica has its own gateway. */

import type { Clock } from '../../../base/clock.js'
import type { Started } from '../../../cluster/threads/lifecycle.js'
import { type ApiFrame, userOfActor } from '../../../kubernetes/apiserver/protocol.js'
import { operatorName } from '../operator.js'
import type { Settings } from '../options.js'
import type { Gateway, Launcher, ProcessOptions, RunningProcess, SimulatedNetwork } from '../ports.js'
import type { OperatorHost, ServeReplica } from './host.js'
import { OperatorNetwork } from './network.js'
import { accountOf } from './options.js'

/** What a command needs to see a pod's environment: words to put before it, and variables. */
export interface Wrapper {
  readonly prefix: readonly string[]
  readonly env: Readonly<Record<string, string>>
}

export interface CommandParts {
  readonly system: Started
  readonly settings: Settings
  readonly clock: Clock
  readonly launcher: Launcher
  readonly simulated: SimulatedNetwork | undefined
  inCluster(gateway: Gateway, replica: number): Promise<Wrapper>
}

const standInPollMs = 200

export class CommandHost implements OperatorHost {
  readonly replicas: number
  readonly #parts: CommandParts
  readonly #gateways: Gateway[] = []
  readonly #wrappers: Wrapper[] = []
  readonly network: OperatorNetwork

  constructor(parts: CommandParts) {
    this.#parts = parts
    this.network = new OperatorNetwork(this.#gateways, parts.simulated)
    this.replicas = parts.settings.replicas ?? 1
  }

  async open(serve: ServeReplica): Promise<void> {
    const { system, settings, launcher, inCluster } = this.#parts
    const { account, home, namespace } = accountOf(settings)
    const user = account
      ? { name: `system:serviceaccount:${home}:${account}`, groups: ['system:serviceaccounts', `system:serviceaccounts:${home}`] }
      : userOfActor('external', operatorName)
    for (let replica = 0; replica < this.replicas; replica++) {
      const gateway = await launcher.openGateway(system, {
        name: replica === 0 ? operatorName : `${operatorName}-${replica + 1}`,
        namespace,
        user,
        serve: (raw, signal) => this.#afterStandIns(replica, serve(replica, account && user.name, raw, signal)),
      })
      this.#gateways.push(gateway)
      if (settings.inCluster) this.#wrappers.push(await inCluster(gateway, replica))
    }
    await this.network.open()
  }

  /** A pod must answer as soon as the operator can know that it runs. */
  async *#afterStandIns(replica: number, frames: AsyncIterable<ApiFrame>): AsyncGenerator<ApiFrame> {
    for await (const frame of frames) {
      await this.network.standIns(replica)?.sync()
      yield frame
    }
  }

  async start(replica: number, onOutput: ProcessOptions['onOutput']): Promise<RunningProcess> {
    const { settings, launcher, system } = this.#parts
    system.standIns?.check()
    await this.network.standIns(replica)?.sync()
    const path = this.#gateways[replica]?.kubeconfigPath ?? ''
    const { prefix = [], env = {} } = this.#wrappers[replica] ?? {}
    const number = String(replica + 1)
    const words = settings.command.map((word) => word.replaceAll('{replica}', number).replaceAll('{kubeconfig}', () => path))
    const { argv, variables } = await launcher.guard(words, path, settings.env?.['PATH'])
    const child = launcher.startProcess([...this.network.prefix(replica), ...prefix, ...argv], {
      env: { ...settings.env, ...env, ...variables },
      onOutput,
    })
    if (!system.standIns) return child
    this.#endWithStandIns(child)
    return { ...child, isRunnable: () => this.network.standIns(replica)?.isAwaited() || child.isRunnable() }
  }

  /** Otherwise the run would go on until its timeout. */
  #endWithStandIns(child: RunningProcess): void {
    const { clock, system } = this.#parts
    const poll = (): void => {
      if (system.standIns?.failure()) child.kill()
      else timer = clock.after(standInPollMs, poll)
    }
    let timer = clock.after(standInPollMs, poll)
    void child.exit.then(() => timer.cancel())
  }

  /** Every run ends here, so none has a result after a stand-in has failed. */
  async untilStopped(): Promise<void> {
    const { signal, standIns } = this.#parts.system
    if (!signal.aborted) standIns?.check()
  }

  disconnect(replica: number): void {
    this.#gateways[replica]?.disconnect()
  }

  isServing(): boolean {
    return true
  }

  close(): void {
    this.network.close()
    for (const gateway of this.#gateways) gateway.close()
  }
}
