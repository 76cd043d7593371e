/** Runs the user's command as the supervised actor "operator": one process for each incarnation of the actor. */

import { type ApiFrame, type ApiRequest, userOfActor } from '../apiserver/protocol.js'
import type { Started } from '../cluster/lifecycle.js'
import type { Cluster } from '../cluster/types.js'
import type { SupervisorSpec } from '../kernel/supervision/child-spec.js'
import type { ExternalProtocol } from './external/protocol.js'
import { isLeaderLock } from './fields.js'
import type { Observer } from './observer.js'
import type { Settings } from './options.js'
import type { Gateway, Launcher, RunningProcess } from './ports.js'
import { type ClientRequest, classify } from './requests.js'

export const operatorName = 'operator'

export interface OperatorListener {
  /** Decides whether, when and in what form a request is sent. Throwing breaks the connection. */
  serve(request: ClientRequest, raw: ApiRequest, send: (raw: ApiRequest) => AsyncIterable<ApiFrame>): AsyncIterable<ApiFrame>
  onStart(): void
  /** The process ended by itself. */
  onExit(message: string): void
}

const outputLinesMax = 200
/** client-go waits up to 1.6 s before it lists again. */
const rewatchMsMin = 5_000

export class Operator {
  /** The last lines of this run. */
  output: string[] = []
  /** Whether the current process has sent a request. */
  isConnected = false
  /** By label, the reads that may return an old state. */
  readonly cachedReads = new Map<string, ClientRequest>()
  hasWatched = false
  /** Requests that RBAC refused. */
  readonly forbidden = new Set<string>()
  /** The watches that it opens when it starts, once they are known. */
  startupWatches: readonly string[] | undefined
  readonly #cluster: Cluster
  readonly #system: Started
  readonly #settings: Settings
  readonly #observer: Observer
  readonly #launcher: Launcher
  readonly #open = new Set<ClientRequest>()
  #awaited = new Set<string>()
  #awaitedSince = 0
  #headers: Record<string, string> = {}
  #gateway: Gateway | undefined
  #listener: OperatorListener | undefined
  #process: RunningProcess | undefined
  #lives: Promise<void> = Promise.resolve()

  constructor(cluster: Cluster, system: Started, settings: Settings, observer: Observer, launcher: Launcher) {
    this.#launcher = launcher
    this.#observer = observer
    this.#cluster = cluster
    this.#system = system
    this.#settings = settings
  }

  /** Creates its identity and its endpoint. */
  async install(): Promise<void> {
    let user = userOfActor('external', operatorName)
    await this.#cluster.apply(adminBinding(user.name))
    const [account, namespace = 'default'] = this.#settings.serviceAccount?.split('/').reverse() ?? []
    if (account) {
      await this.#cluster.client.get(`serviceaccount/${account}`, { namespace })
      user = {
        name: `system:serviceaccount:${namespace}:${account}`,
        groups: ['system:serviceaccounts', `system:serviceaccounts:${namespace}`],
      }
      this.#headers = { 'impersonate-user': user.name }
    }
    this.#gateway = await this.#launcher.openGateway(this.#system, { name: operatorName, namespace, user, serve: this.#serve.bind(this) })
    this.#system.context.monitor(operatorName, ({ type }) => {
      if (type === 'up')
        this.#lives = this.#lives.then(() => this.#live()).catch((error) => this.#listener?.onExit(`could not be run (${error})`))
    })
  }

  async start(listener: OperatorListener): Promise<void> {
    const { supervisor } = this.#system
    this.#listener = listener
    this.output = []
    if (supervisor.names().includes(operatorName)) await supervisor.restart('external')
    else await supervisor.startChild('troupe', supervisorSpec(this.#settings.command))
  }

  async stop(): Promise<void> {
    const { supervisor, signal } = this.#system
    this.#listener = undefined
    this.#killProcess()
    if (!signal.aborted && supervisor.names().includes(operatorName)) await supervisor.stopChild('external')
    await this.#lives
  }

  close(): void {
    this.#gateway?.close()
  }

  /** The process gets SIGKILL before this returns. The supervisor restarts it. */
  async crash(reason: string): Promise<void> {
    this.#killProcess()
    await this.#system.supervisor.kill(operatorName, reason)
  }

  watches(): string[] {
    return [...this.#open].filter(({ verb }) => verb === 'watch').map(({ label }) => label)
  }

  /** It counts as starting until it has opened these watches, or has opened none of them for a long time. */
  awaitWatches(labels: readonly string[]): void {
    this.#awaited = new Set(labels)
    this.#awaitedSince = this.#system.context.clock.monotonic()
  }

  isStarting(): boolean {
    const silentMs = this.#system.context.clock.monotonic() - this.#awaitedSince
    return !this.isConnected || (this.#awaited.size > 0 && silentMs < Math.max(rewatchMsMin, this.#settings.recoveryMs))
  }

  isBusy(): boolean {
    return [...this.#open].some(({ isStream }) => !isStream) || this.#process?.isRunnable() === true
  }

  isStarved(): boolean {
    return this.#process?.isStarved() === true
  }

  #killProcess(): void {
    this.#process?.kill()
    this.#process = undefined
    this.isConnected = false
    this.#gateway?.disconnect()
    this.#open.clear()
  }

  /** Whichever ends first, the actor or the process, takes the other with it. */
  async #live(): Promise<void> {
    await this.#releaseLeases()
    const incarnation = this.#system.supervisor.incarnation(operatorName)
    if (!incarnation?.isReady || !this.#listener) return
    const actor = this.#system.context.actor<ExternalProtocol>(operatorName)
    const path = this.#gateway?.kubeconfigPath ?? ''
    const child = this.#launcher.startProcess(
      this.#settings.command.map((word) => word.replaceAll('{kubeconfig}', () => path)),
      {
        env: { ...this.#settings.env, KUBECONFIG: path },
        onOutput: (lines) => {
          this.output = [...this.output, ...lines].slice(-outputLinesMax)
          if (incarnation.isReady) actor.cast('output', { lines })
        },
      },
    )
    this.#process = child
    if (child.pid !== undefined) actor.cast('started', { pid: child.pid })
    this.#listener.onStart()
    const exit = await Promise.race([child.exit, incarnation.exit.then(() => undefined)])
    if (exit && this.#process === child) {
      this.#listener?.onExit(exit.message)
      incarnation.kill('killed', `the process ${exit.message}`)
    }
    this.#killProcess()
    await Promise.all([child.exit, incarnation.exit])
  }

  /** Saves a restarted operator the wait for its predecessor's leader lease to expire. */
  async #releaseLeases(): Promise<void> {
    const locks = this.#observer.events.filter(({ type, object }) => type === 'ADDED' && isLeaderLock(object))
    await this.#cluster.delete(
      locks.map(({ object }) => object),
      { wait: false },
    )
  }

  async *#serve(raw: ApiRequest, signal: AbortSignal): AsyncGenerator<ApiFrame> {
    if (!this.#process || !this.#listener) return
    const request = classify(raw)
    if (!this.isConnected) this.awaitWatches(this.startupWatches ?? [])
    this.isConnected = true
    if (request.allowsStale) this.cachedReads.set(request.label, request)
    this.hasWatched ||= request.verb === 'watch'
    this.#open.add(request)
    try {
      yield* this.#listener.serve(request, raw, (sent) => this.#relay(sent, request, signal))
    } finally {
      this.#open.delete(request)
    }
  }

  async *#relay(raw: ApiRequest, { label }: ClientRequest, signal: AbortSignal): AsyncGenerator<ApiFrame> {
    signal.throwIfAborted()
    const request = { ...raw, headers: { ...raw.headers, ...this.#headers } }
    const stream = this.#system.context.actor<ExternalProtocol>(operatorName).stream('open', request, { signal })
    stream.end()
    for await (const frame of stream) {
      if ('head' in frame && frame.head.status === 403) this.forbidden.add(label)
      if ('head' in frame && this.#awaited.delete(label)) this.awaitWatches([...this.#awaited])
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

function supervisorSpec(command: readonly string[]): SupervisorSpec {
  const start = { role: 'external', name: operatorName, entry: 'external', config: { command } }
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
