/**
 * The main thread's side of the system add-on, which shows actors as pods. It reports the actors' state to the add-on, serves their logs,
 * and restarts an actor when an API server reports that its pod was deleted or replaced.
 */

import { sleep, type Timer } from '../../../base/clock.js'
import type { Context } from '../../../kernel/context.js'
import type { Stream } from '../../../kernel/stream.js'
import type { SupervisedWorker, SupervisionEvent, Supervisor } from '../../../kernel/supervision/supervisor.js'
import { type ActorReport, type EndedRun, type SystemProtocol, systemActorName } from '../../../kubernetes/addons/system/protocol.js'
import { allControllers, eachProxy } from '../../../kubernetes/api/pods/actor-pods.js'
import type { LogsParams } from '../../../kubernetes/kubelet-api/protocol.js'
import type { KubeletConfig } from '../../../kubernetes/node/kubelet/config.js'
import type { Journal } from '../handle/journal.js'
import { serveActorLog } from './actor-log.js'

interface Parts {
  readonly context: Context
  readonly supervisor: Supervisor
  readonly journal: Journal
  /** Aborted when the cluster begins to stop. */
  readonly signal: AbortSignal
  /** Marks a kill in the traces. */
  onKill(name: string, message: string): void
}

interface Run {
  readonly incarnation: number
  readonly startedAt: number
  readonly hasEnded?: boolean
  readonly last?: (EndedRun & { readonly incarnation: number }) | undefined
}

const rolesWithPods: readonly string[] = ['store-replica', 'apiserver', 'scheduler', 'controller', 'proxy', 'dns']
/**
 * The roles that serve API requests. Killing such an actor at once would fail the request that deleted its pod, and kubectl's next
 * requests. So it is killed only when no restart has been requested for `servingDelayMs`.
 */
const servingRoles: readonly string[] = ['store-replica', 'apiserver']
const servingDelayMs = 1_000
const probeMs = 5_000
const reportsPerPage = 200
const messageLengthMax = 1_024
const killMessage = 'killed because its pod was deleted or replaced'

const nameOf = ({ spec }: SupervisedWorker): string => spec.start.name

export class ActorPods {
  readonly #parts: Parts
  readonly #runs = new Map<string, Run>()
  readonly #problems = new Map<string, string>()
  /** The actors whose kill is delayed. */
  readonly #doomed = new Set<SupervisedWorker>()
  #delay: Timer | undefined
  #isNotifying = false

  constructor(parts: Parts) {
    this.#parts = parts
    parts.signal.addEventListener('abort', () => this.#delay?.cancel())
    void this.#probeRegularly()
  }

  observe({ type, name, incarnation, reason }: SupervisionEvent): void {
    if (type === 'activated' || type === 'dormant') return
    const now = this.#parts.context.clock.now()
    const run = this.#runs.get(name)
    if (incarnation && (type === 'starting' || type === 'running') && (incarnation !== run?.incarnation || run.hasEnded))
      this.#runs.set(name, { incarnation, startedAt: now, last: incarnation > 1 ? run?.last : undefined })
    if (type === 'ended' && run && reason) {
      const last = { type: reason.type, message: reason.message.slice(0, messageLengthMax), finishedAt: now }
      this.#runs.set(name, { ...run, hasEnded: true, last: { ...last, incarnation: run.incarnation, startedAt: run.startedAt } })
      this.#problems.delete(name)
    }
    this.#notify()
  }

  async report(stream: Stream<never, readonly ActorReport[]>): Promise<void> {
    // Actors with a problem are probed again first, so that a fault that has just been healed is not reported until the next regular probe.
    await this.#probe(this.#workers().filter((worker) => this.#problems.has(nameOf(worker))))
    const reports = this.#parts.supervisor.workers().flatMap((worker) => this.#reportOf(worker) ?? [])
    for (let at = 0; at < reports.length; at += reportsPerPage) await stream.send(reports.slice(at, at + reportsPerPage))
    stream.end()
  }

  async restart(subject: string): Promise<void> {
    const { context, signal } = this.#parts
    // The restart of a group, such as all controllers, skips its dormant members. A stopped actor, such as a stopped node's proxy, stays down.
    const workers = this.#workersOf(subject).filter(
      (worker) => worker.state !== 'stopped' && (nameOf(worker) === subject || worker.state !== 'running' || worker.incarnation),
    )
    const isServing = ({ spec }: SupervisedWorker): boolean => servingRoles.includes(spec.start.role)
    for (const worker of workers.filter(isServing)) this.#doomed.add(worker)
    this.#delay?.cancel()
    if (this.#doomed.size > 0 && !signal.aborted) {
      this.#delay = context.steadyClock.after(servingDelayMs, () => void this.#killDoomed())
      this.#notify()
    }
    await Promise.all(workers.filter((worker) => !isServing(worker)).map((worker) => this.#kill(worker)))
  }

  /** Drops the kills that are still delayed. */
  cancelRestarts(): void {
    if (this.#doomed.size === 0) return
    this.#delay?.cancel()
    this.#doomed.clear()
    this.#notify()
  }

  logs(params: LogsParams, stream: Stream<never, { readonly bytes: Uint8Array }>): Promise<void> {
    const { journal, context } = this.#parts
    const actors = this.#workersOf(params.container).map((worker) => {
      const { incarnation = 1, last } = this.#runs.get(nameOf(worker)) ?? {}
      return { name: nameOf(worker), incarnation, last }
    })
    return serveActorLog({ journal, actors, now: context.clock.now() }, params, stream)
  }

  #workers(): SupervisedWorker[] {
    return this.#parts.supervisor.workers().filter(({ spec }) => rolesWithPods.includes(spec.start.role))
  }

  #workersOf(subject: string): SupervisedWorker[] {
    const role = subject === allControllers ? 'controller' : subject === eachProxy ? 'proxy' : undefined
    return this.#workers().filter(({ spec: { start } }) => (role ? start.role === role : start.name === subject))
  }

  #reportOf(worker: SupervisedWorker): ActorReport | undefined {
    const { name, role, config } = worker.spec.start
    const kubelet = role === 'kubelet' ? (config as KubeletConfig) : undefined
    if (!kubelet && !rolesWithPods.includes(role)) return undefined
    const { incarnation = 1, startedAt = 0, last } = this.#runs.get(name) ?? {}
    const problem = this.#doomed.has(worker) ? 'It is about to be restarted' : this.#problems.get(name)
    const node = kubelet && { name: kubelet.node, ip: kubelet.nodeIp, isKwok: kubelet.kwokUid !== undefined }
    return { name, role, state: worker.state, restarts: incarnation - 1, startedAt, last, problem, node }
  }

  async #killDoomed(): Promise<void> {
    const doomed = [...this.#doomed]
    await Promise.all(doomed.map((worker) => this.#kill(worker)))
    for (const worker of doomed) this.#doomed.delete(worker)
    this.#notify()
  }

  /**
   * Kills a running actor, which its supervisor then restarts. An actor that has crashed is restarted at once, and a failure of that
   * restart shows in its pod's status.
   */
  async #kill(worker: SupervisedWorker): Promise<void> {
    const { supervisor, signal, onKill } = this.#parts
    const name = nameOf(worker)
    if (signal.aborted || worker.state === 'stopping' || worker.state === 'stopped') return
    if (worker.state !== 'running' && worker.state !== 'starting') {
      void supervisor.restart(name).catch(() => {})
      return
    }
    onKill(name, killMessage)
    await supervisor.kill(name, killMessage)
  }

  async #probeRegularly(): Promise<void> {
    const { context, signal } = this.#parts
    while (!signal.aborted) {
      await sleep(context.steadyClock, probeMs, signal).catch(() => {})
      if (!signal.aborted) await this.#probe(this.#workers())
    }
  }

  /** The readiness probe. It does not wake a dormant actor. */
  async #probe(workers: readonly SupervisedWorker[]): Promise<void> {
    const probeOne = async ({ spec: { start }, incarnation }: SupervisedWorker): Promise<void> => {
      const health = incarnation?.isReady ? await incarnation.health().catch(() => undefined) : undefined
      // A controller is unready only if it is paused. Its other problems concern single resources, such as an extension API that is down.
      const counts = health?.paused || start.role !== 'controller'
      const problem = counts ? health?.problems?.[0]?.slice(0, messageLengthMax) : undefined
      if (problem === this.#problems.get(start.name)) return
      if (problem) this.#problems.set(start.name, problem)
      else this.#problems.delete(start.name)
      this.#notify()
    }
    await Promise.all(workers.map(probeOne))
  }

  /**
   * Notifies the add-on of changes, once per microtask. If the add-on is down it misses nothing, because it reads the reports at its start.
   */
  #notify(): void {
    if (this.#isNotifying) return
    this.#isNotifying = true
    queueMicrotask(() => {
      const { context, supervisor, signal } = this.#parts
      this.#isNotifying = false
      if (!signal.aborted && supervisor.incarnation(systemActorName)?.isReady)
        context.actor<SystemProtocol>(systemActorName).cast('changed', {})
    })
  }
}
