/** Runs the operator's replicas as the supervised actor "operator". Each incarnation of the actor has new processes. */

import { sleep } from '../../base/clock.js'
import type { Started } from '../../cluster/threads/lifecycle.js'
import { controlPlaneThread } from '../../cluster/threads/topology/placement.js'
import type { Cluster } from '../../cluster/threads/types.js'
import type { SupervisorSpec } from '../../kernel/supervision/child-spec.js'
import { type ApiFrame, type ApiRequest, userOfActor } from '../../kubernetes/apiserver/protocol.js'
import type { Dated } from './cut-off.js'
import type { Observer } from './observer.js'
import type { OperatorHost } from './operator/host.js'
import { Locks } from './operator/locks.js'
import type { Settings } from './options.js'
import type { RunningProcess } from './ports.js'
import type { ExternalProtocol } from './relay/protocol.js'
import { type ClientRequest, classify } from './requests.js'
import type { OutsideService } from './service/http.js'
import { isWebhookDown } from './webhook-errors.js'

export const operatorName = 'operator'

export interface OperatorListener {
  /** Decides whether, when and in what form a request is sent. Throwing breaks the connection. */
  serve(request: ClientRequest, raw: ApiRequest, send: (raw: ApiRequest) => AsyncIterable<ApiFrame>): AsyncIterable<ApiFrame>
  /** Rises with each new kind of write to the outside service. */
  serviceWrites?(): number
  onStart(): void
  /** A process ended by itself. */
  onExit(message: string): void
}

export interface Replica {
  /** From 0. */
  readonly index: number
  process: RunningProcess | undefined
  /** Whether the current process has sent a request. */
  isConnected: boolean
  /** It is not restarted before this settles. */
  downUntil?: Promise<unknown>
  readonly open: Set<ClientRequest>
}

type Incarnation = NonNullable<ReturnType<Started['supervisor']['incarnation']>>

const outputLinesMax = 200
/** client-go waits up to 1.6 s before it lists again. */
const rewatchMsMin = 5_000
const pollMs = 5
const webhookAttemptsMax = 5

export class Operator {
  /** The last lines of this run. */
  lines: Dated[] = []
  hasWatched = false
  /** Requests that RBAC refused. */
  readonly forbidden = new Set<string>()
  /** The watches that it opens when it starts, once they are known. */
  startupWatches: readonly string[] | undefined
  /** What the report should say about how the operator was installed. */
  readonly notes: string[] = []
  readonly replicas: readonly Replica[]
  /** Follows the holders only if there are several replicas. */
  readonly locks: Locks
  /** By label, the writes that need no leadership: a process that had never held a lock made them. */
  readonly standbyWrites = new Set<string>()
  readonly #cluster: Cluster
  readonly #system: Started
  readonly #settings: Settings
  readonly #observer: Observer
  readonly #host: OperatorHost
  readonly #service: OutsideService | undefined
  readonly #senders = new WeakMap<ClientRequest, RunningProcess>()
  readonly #leaders = new WeakSet<RunningProcess>()
  /** The watches that have been opened since a process last started. */
  readonly #watched = new Set<string>()
  #awaited = new Set<string>()
  #awaitedSince = 0
  #listener: OperatorListener | undefined
  #lives: Promise<void> = Promise.resolve()
  #lastWriter: Replica | undefined
  #starts = 0

  constructor(cluster: Cluster, system: Started, settings: Settings, observer: Observer, host: OperatorHost, service?: OutsideService) {
    this.#service = service
    this.#host = host
    this.#observer = observer
    this.#cluster = cluster
    this.#system = system
    this.#settings = settings
    this.locks = new Locks(cluster, observer)
    this.replicas = Array.from({ length: host.replicas }, (_, index) => ({
      index,
      process: undefined,
      isConnected: false,
      open: new Set(),
    }))
  }

  /** Whether each replica's current process has sent a request. */
  get isConnected(): boolean {
    return this.replicas.every(({ isConnected }) => isConnected)
  }

  /** Takes over what the same operator has shown on another cluster. */
  learnFrom(other: Operator): void {
    this.startupWatches ??= other.startupWatches
    for (const label of other.standbyWrites) this.standbyWrites.add(label)
  }

  /** Creates its identity and its endpoint. */
  async install(): Promise<void> {
    await this.#cluster.apply(adminBinding(userOfActor('external', operatorName).name))
    try {
      await this.#host.open(this.#serve.bind(this))
    } finally {
      if (this.#system.signal.aborted) this.#host.close()
      else this.#system.signal.addEventListener('abort', () => this.#host.close(), { once: true })
    }
    this.#system.context.monitor(operatorName, ({ type }) => {
      if (type === 'up')
        this.#lives = this.#lives.then(() => this.#live()).catch((error) => this.#listener?.onExit(`could not be run (${error})`))
    })
  }

  get output(): string[] {
    return this.lines.map(({ text }) => text)
  }

  async start(listener: OperatorListener): Promise<void> {
    const { supervisor } = this.#system
    this.#listener = listener
    this.lines = []
    if (supervisor.names().includes(operatorName)) await supervisor.restart('external')
    else await supervisor.startChild('troupe', supervisorSpec(this.#settings))
  }

  async stop(): Promise<void> {
    const { supervisor, signal } = this.#system
    this.#listener = undefined
    for (const replica of this.replicas) this.kill(replica)
    if (!signal.aborted && supervisor.names().includes(operatorName)) await supervisor.stopChild('external')
    await this.#lives
    await this.#host.untilStopped?.()
  }

  /**
   * Sends SIGKILL to the replica that sent `request`, or else to the leader, before it returns. It is restarted. Returns the processes
   * killed.
   */
  async crash(reason: string, request?: ClientRequest): Promise<number> {
    const sender = request && this.replicas.find(({ process }) => process && process === this.senderOf(request))
    const replica = sender ?? this.leader() ?? this.#lastWriter ?? this.replicas[0]
    const killed = replica?.process ? 1 : 0
    if (replica) this.kill(replica)
    if (this.replicas.length === 1) await this.#system.supervisor.kill(operatorName, reason)
    return killed
  }

  kill(replica: Replica): void {
    if (!replica.process) return
    replica.process.kill()
    replica.process = undefined
    replica.isConnected = false
    replica.open.clear()
    this.#host.disconnect(replica.index)
  }

  leader(): Replica | undefined {
    return this.replicas[this.locks.leader() ?? -1]
  }

  senderOf(request: ClientRequest): RunningProcess | undefined {
    return this.#senders.get(request)
  }

  /** The open watches of one replica, or of all. */
  watches(replica?: Replica): string[] {
    return (replica ? [replica] : this.replicas).flatMap(({ open }) =>
      [...open].filter(({ verb }) => verb === 'watch').map(({ label }) => label),
    )
  }

  /** It counts as starting until it has opened these watches, or has opened none of them for a long time. */
  awaitWatches(labels: readonly string[]): void {
    this.#awaited = new Set(labels)
    this.#awaitedSince = this.#system.context.clock.monotonic()
  }

  isStarting(): boolean {
    if (!this.isConnected || !this.#isServing()) return true
    const silentMs = this.#system.context.clock.monotonic() - this.#awaitedSince
    const isElecting = this.locks.hasHadLeader && this.replicas.every(({ index }) => this.locks.heldBy(index).length === 0)
    return (this.#awaited.size > 0 || isElecting) && silentMs < Math.max(rewatchMsMin, this.#settings.recoveryMs)
  }

  /**
   * Changes with each sign of work that the cluster's objects do not show. One is a new write to the outside service. Another is a new
   * cache, because a client may start one only at its first read, and sleep until it is filled.
   */
  get progress(): number {
    return this.#watched.size + (this.#listener?.serviceWrites?.() ?? 0)
  }

  isBusy(): boolean {
    if (this.#service?.isAwaited()) return true
    return this.replicas.some(({ open, process }) => [...open].some(({ isStream }) => !isStream) || process?.isRunnable() === true)
  }

  isStarved(): boolean {
    return this.replicas.some(({ process }) => process?.isStarved() === true)
  }

  /** Runs a write of the workload once the operator's webhooks are up, and repeats it if it failed because a replica went down. */
  async withWebhooks<T>(write: () => Promise<T>, signal: AbortSignal): Promise<T> {
    for (let attempt = 1; ; attempt++) {
      while (!this.#isServing()) await sleep(this.#system.context.clock, pollMs, signal)
      const starts = this.#starts
      try {
        return await write()
      } catch (error) {
        const wasDown = starts !== this.#starts || !this.#isServing()
        if (!wasDown || attempt === webhookAttemptsMax || !isWebhookDown(error)) throw error
      }
    }
  }

  #isServing(): boolean {
    return this.replicas.every(({ index }) => this.#host.isServing(index))
  }

  /** The end of the actor ends all processes. */
  async #live(): Promise<void> {
    await this.locks.releaseAll()
    const incarnation = this.#system.supervisor.incarnation(operatorName)
    if (!incarnation?.isReady || !this.#listener) return
    const ended = new AbortController()
    void incarnation.exit.then(() => ended.abort())
    const signal = AbortSignal.any([ended.signal, this.#system.signal])
    const keep = (replica: Replica): Promise<void> =>
      this.#keep(replica, incarnation, signal).catch((error) => {
        if (signal.aborted) return
        this.#listener?.onExit(`could not be run (${error})`)
        incarnation.kill('killed', 'a process could not be run')
      })
    await Promise.all([...this.replicas.map(keep), incarnation.exit])
  }

  /** One of several replicas is restarted here. A single one takes the actor with it, and the supervisor restarts both. */
  async #keep(replica: Replica, incarnation: Incarnation, signal: AbortSignal): Promise<void> {
    while (this.#listener && !signal.aborted) {
      const child = await this.#startProcess(replica, incarnation, signal)
      const exit = this.#listener && (await Promise.race([child.exit, incarnation.exit.then(() => undefined)]))
      const isOwnExit = exit && replica.process === child
      this.kill(replica)
      if (isOwnExit) this.#listener?.onExit(exit.message)
      if (isOwnExit && this.replicas.length === 1) incarnation.kill('killed', `the process ${exit.message}`)
      await child.exit
      if (this.replicas.length === 1 || !this.#listener || signal.aborted) return
      await this.locks.release(replica.index)
      await Promise.race([replica.downUntil, incarnation.exit])
    }
  }

  async #startProcess(replica: Replica, incarnation: Incarnation, signal: AbortSignal): Promise<RunningProcess> {
    const actor = this.#system.context.actor<ExternalProtocol>(operatorName)
    const prefix = this.replicas.length > 1 ? `[${replica.index + 1}] ` : ''
    const onOutput = (own: readonly string[]): void => {
      const lines = own.map((line) => prefix + line)
      this.lines = [...this.lines, ...lines.map((text) => ({ text, revision: this.#observer.revision }))].slice(-outputLinesMax)
      if (incarnation.isReady) actor.cast('output', { lines })
    }
    const child = await this.#host.start(replica.index, onOutput, signal)
    replica.process = child
    this.#starts++
    this.#watched.clear()
    if (child.pid !== undefined && incarnation.isReady) actor.cast('started', { pid: child.pid, replica: replica.index })
    this.#listener?.onStart()
    return child
  }

  async *#serve(index: number, user: string | undefined, raw: ApiRequest, signal: AbortSignal): AsyncGenerator<ApiFrame> {
    const replica = this.replicas[index]
    const process = replica?.process
    if (!process || !this.#listener) return
    const request = classify(raw)
    this.#senders.set(request, process)
    // A replica that joins as a standby need not open any watch.
    if (!replica.isConnected && !this.leader()) this.awaitWatches(this.startupWatches ?? [])
    replica.isConnected = true
    this.hasWatched ||= request.verb === 'watch'
    if (request.verb === 'watch') this.#watched.add(request.label)
    if (request.isWrite) this.#lastWriter = replica
    if (request.isWrite && !this.#leaders.has(process)) this.standbyWrites.add(request.label)
    replica.open.add(request)
    const headers = user ? { 'impersonate-user': user } : {}
    try {
      yield* this.#listener.serve(request, raw, (sent) =>
        this.#relay(replica, { ...sent, headers: { ...sent.headers, ...headers } }, request, signal),
      )
    } finally {
      replica.open.delete(request)
    }
  }

  async *#relay(replica: Replica, raw: ApiRequest, request: ClientRequest, signal: AbortSignal): AsyncGenerator<ApiFrame> {
    signal.throwIfAborted()
    const { process, index } = replica
    const offset = this.#observer.events.length
    const stream = this.#system.context.actor<ExternalProtocol>(operatorName).stream('open', raw, { signal })
    stream.end()
    for await (const frame of stream) {
      if ('head' in frame) {
        if (frame.head.status === 403) this.forbidden.add(request.label)
        if (this.#awaited.delete(request.label)) this.awaitWatches([...this.#awaited])
        if (frame.head.status < 300 && this.replicas.length > 1) await this.locks.observe(index, request, offset)
        if (process && this.locks.heldBy(index).length > 0) this.#leaders.add(process)
      }
      yield frame
    }
  }
}

function adminBinding(user: string): object {
  const apiGroup = 'rbac.authorization.k8s.io'
  return {
    apiVersion: `${apiGroup}/v1`,
    kind: 'ClusterRoleBinding',
    metadata: { name: 'troupe:hunt:operator' },
    roleRef: { apiGroup, kind: 'ClusterRole', name: 'cluster-admin' },
    subjects: [{ apiGroup, kind: 'User', name: user }],
  }
}

/** The actor restarts in every run and crash. On the scheduler's thread, that needs neither a new thread nor a new compilation. */
function supervisorSpec({ command, cluster }: Settings): SupervisorSpec {
  const shared = cluster?.sharedThreads === undefined && { placement: { type: 'shared', thread: controlPlaneThread } as const }
  const start = { role: 'external', name: operatorName, entry: 'external', config: { command }, ...shared }
  return {
    type: 'supervisor',
    name: 'external',
    strategy: 'one-for-one',
    intensity: 100,
    periodMs: 1_000,
    backoff: { minMs: 0, maxMs: 0, jitter: 0, resetAfterMs: 1_000 },
    order: 'parallel',
    onGiveUp: 'degrade',
    children: [{ type: 'worker', start, restart: 'permanent', shutdownMs: 5_000, startMs: 30_000 }],
  }
}
