/** The order in which a node starts and stops. A node may not delete its Node, so every check comes before that is created. */
import { randomBytes } from 'node:crypto'
import { readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { CodedError, codeOf, messageOf } from '../../base/errors.js'
import type { LogRecord } from '../../base/log.js'
import type { Supervisor } from '../../kernel/supervision/supervisor.js'
import { ApiError } from '../../kubernetes/api/meta/status.js'
import type { Client } from '../../kubernetes/client/client.js'
import { canonicalCidr } from '../../kubernetes/node/network/ipam.js'
import { type DataDir, openDataDir } from '../threads/drivers/data-dir.js'
import { claimLoopback } from '../threads/drivers/loopback.js'
import { probePort } from '../threads/drivers/port.js'
import { Journal } from '../threads/handle/journal.js'
import { createNodeActors, type NodePlan } from './actors.js'
import { clientOf, poll } from './api.js'
import { bootstrap } from './bootstrap.js'
import { Credentials, kubeconfigIn, servingFileIn } from './credentials.js'
import { checkCriHost, configureHost, resetHost } from './host.js'
import { claimNode, lastHeartbeat, whyNotReady, withNodeLabels } from './registration.js'
import { readKubeletFlags, readKubeletFlagsOfAnyVersion, resolveSettings, type StoredNode } from './settings.js'
import type { JoinOptions } from './types.js'

const joinTimeoutMs = 120_000

export interface StartedNode {
  readonly plan: NodePlan
  readonly supervisor: Supervisor
  readonly credentials: Credentials
}

interface Prepared {
  readonly plan: Omit<NodePlan, 'podCidr'>
  readonly record: StoredNode
  readonly credentials: Credentials
}

export async function readStoredNode(dataDir: DataDir): Promise<StoredNode | undefined> {
  const { node, ...others } = await dataDir.readState()
  if (Object.keys(others).length > 0 || (await dataDir.hasStore()))
    throw new CodedError('DataDirUnusable', `the data directory ${dataDir.path} belongs to a control plane`)
  return node as StoredNode | undefined
}

/** Reads it without locking the directory. */
export const storedNodeName = (dataDir: string): Promise<string | undefined> =>
  readFile(join(dataDir, 'state.json'), 'utf8')
    .then((text) => (JSON.parse(text) as { node?: StoredNode }).node?.options.nodeName)
    .catch(() => undefined)

function isTransient(error: unknown): boolean {
  if (error instanceof ApiError) return (error.status.code ?? 0) >= 500 || error.status.code === 429
  return ['ServerUnreachable', 'ActorNotRunning', 'ActorDown', 'DeadlineExceeded'].includes(codeOf(error) ?? '')
}

/** The pod range of a node to which the cluster gives none. Simulated pods never use theirs. */
function ownPodRange({ plan, record: { loopback, id } }: Prepared): string | undefined {
  if (loopback) return `127.${loopback}.1.0/24`
  const [high = 0, low] = Buffer.from(id, 'hex')
  return plan.profile.allocatesPodRanges ? undefined : `100.${64 + (high % 64)}.${low}.0/24`
}

export class NodeLifecycle {
  readonly journal = new Journal()
  state: 'running' | 'stopping' | 'stopped' = 'running'
  /** Set once the Node exists. */
  registeredAs: string | undefined
  readonly #options: JoinOptions
  readonly #stopping = new AbortController()
  readonly #startEnded = new AbortController()
  readonly #signal = this.#startEnded.signal
  /** Run in reverse order by stop(). */
  readonly #cleanups: (() => unknown)[] = [() => this.journal.close()]
  readonly #log = { debug: this.#logger('debug'), info: this.#logger('info'), warn: this.#logger('warn') }
  #awaited = 'the container runtime'
  #starting: Promise<StartedNode> | undefined
  #stopped: Promise<void> | undefined

  constructor(options: JoinOptions) {
    this.#options = options
  }

  /** Aborted when the node begins to stop. */
  get stopping(): AbortSignal {
    return this.#stopping.signal
  }

  /** After a failure, the caller must call stop(). */
  start(): Promise<StartedNode> {
    this.#starting ??= this.#start().catch((error) => {
      throw this.#signal.reason ?? error
    })
    return this.#starting
  }

  stop(): Promise<void> {
    this.#stopped ??= this.#stop()
    return this.#stopped
  }

  async #start(): Promise<StartedNode> {
    const dataDir = await openDataDir(this.#options.dataDir)
    this.#cleanups.push(() => dataDir.release())
    const stored = await readStoredNode(dataDir)
    const { timeoutMs = stored ? 0 : joinTimeoutMs } = this.#options
    const expire = () =>
      this.#startEnded.abort(new CodedError('DeadlineExceeded', `timed out after ${timeoutMs / 1000} s waiting for ${this.#awaited}`))
    const timer = timeoutMs ? setTimeout(expire, timeoutMs) : undefined
    try {
      const prepared = await this.#prepare(dataDir, stored)
      const { record, credentials } = prepared
      const client = clientOf(credentials.transport, this.#signal)
      const plan = { ...prepared.plan, podCidr: await this.#register(client, dataDir, prepared, stored !== undefined) }
      const maintained = credentials.maintain(this.#log, this.#stopping.signal)
      this.#cleanups.push(() => maintained)
      if (dataDir.ephemeral) this.#cleanups.push(() => resetHost(record, dataDir.path))
      await configureHost(record, dataDir.path, plan.nodeIp, plan.podCidr)
      return { plan, credentials, supervisor: await this.#startActors(client, plan) }
    } finally {
      clearTimeout(timer)
    }
  }

  async #prepare({ path: dataDir }: DataDir, stored: StoredNode | undefined): Promise<Prepared> {
    const signal = this.#signal
    const settings = resolveSettings(this.#options, stored?.options)
    const { options, runtime } = settings
    const id = stored?.id ?? randomBytes(12).toString('hex')
    // A mistake is reported before the cluster is contacted. The feature gates are read again for the cluster's version.
    withNodeLabels(await readKubeletFlagsOfAnyVersion(options), settings, id)
    const socket = runtime === 'cri' ? await checkCriHost(settings, dataDir) : undefined

    const waitingFor = (what: string) => this.#waitingFor(what)
    const connect = () => bootstrap({ ...this.#options, settings, id, kubeconfig: stored && kubeconfigIn(dataDir), signal, waitingFor })
    waitingFor(settings.servers.join(', '))
    // A node may boot before its control plane does. On a first join, an unreachable server is more likely a mistake.
    const { connection, profile, kubernetesVersion, source } = await (stored ? this.#until(connect) : connect())
    const kubelet = withNodeLabels(await readKubeletFlags(options, kubernetesVersion, this.#log.warn), settings, id)

    const share = runtime === 'process' ? await claimLoopback(stored?.loopback) : undefined
    this.#cleanups.push(() => share?.release())
    const nodeIp = share ? `127.${share.number}.1.1` : (options.nodeIp ?? source)
    await probePort(nodeIp, settings.kubeletPort)
    const plan = {
      settings,
      profile,
      kubernetesVersion,
      kubelet,
      nodeIp,
      dataDir,
      ca: connection.ca,
      socket: share ? await this.#startProcessRuntime(dataDir) : socket,
    }
    const credentials = new Credentials(connection, plan)
    this.#cleanups.push(() => credentials.transport.close())
    waitingFor('the serving certificate (kubectl get csr)')
    await this.#until(() => credentials.complete(stored !== undefined, signal).then(() => true))
    const onHost = socket && { socket, podSubnet: profile.podSubnet, dnsIp: profile.nodeLocalDns?.ip }
    return { plan, credentials, record: { id, options, loopback: share?.number, ...onHost } }
  }

  /** Resolves with the node's pod range. */
  async #register(client: Client, dataDir: DataDir, prepared: Prepared, isRestart: boolean): Promise<string> {
    const { settings, kubelet } = prepared.plan
    await dataDir.writeState({ node: prepared.record })
    this.#waitingFor('a free pod range')
    try {
      return await this.#until(async () => {
        const node = await claimNode(client, settings.name, kubelet, ownPodRange(prepared))
        this.registeredAs = node?.metadata.name
        return node?.spec?.podCIDRs?.map(canonicalCidr).find(Boolean)
      })
    } catch (error) {
      // After an abort the Node may exist, and only the stored id can claim it.
      if (!isRestart && !this.registeredAs && !this.#signal.aborted)
        await Promise.all([dataDir.writeState({}), rm(kubeconfigIn(dataDir.path)), rm(servingFileIn(dataDir.path))])
      throw error
    }
  }

  async #startProcessRuntime(dataDir: string): Promise<string> {
    const { startRuntimeServer } = await import('../../kubernetes/node/runtime/drivers/process/launch.js')
    const { runtimeSocketOf } = await import('../threads/environment.js')
    const cluster = `troupe-node-${randomBytes(4).toString('hex')}`
    const socket = runtimeSocketOf(dataDir, cluster)
    const onCrash = this.journal.crashes.add.bind(this.journal.crashes)
    const server = await startRuntimeServer({ socket, cluster, directory: join(dataDir, 'runtime'), hidden: [dataDir], onCrash })
    this.#cleanups.push(() => server.stop())
    return socket
  }

  async #startActors(client: Client, plan: NodePlan): Promise<Supervisor> {
    const { name } = plan.settings
    const before = await this.#until(() => lastHeartbeat(client, name))
    const { supervisor, close } = createNodeActors(plan, this.journal, (record) => this.#record(record))
    this.#cleanups.push(close)
    let isRunning = false
    supervisor.start().then(
      () => (isRunning = true),
      (error) => this.#startEnded.abort(error),
    )
    await this.#until(async () => {
      const reason = isRunning ? await whyNotReady(client, name, before) : 'its actors are starting'
      if (reason) this.#waitingFor(`the node to be Ready: ${reason}`)
      return !reason
    })
    return supervisor
  }

  /** Polls, also while the control plane is unavailable. */
  #until<T>(read: () => Promise<T | undefined>): Promise<T> {
    return poll(this.#signal, () =>
      read().catch((error) => {
        if (this.#signal.aborted || !isTransient(error)) throw error
        this.#waitingFor(`the control plane: ${messageOf(error)}`)
        return undefined
      }),
    )
  }

  #waitingFor(what: string): void {
    if (what !== this.#awaited) this.#log.info(`Waiting for ${what}`)
    this.#awaited = what
  }

  #logger(level: LogRecord['level']): (message: string, fields?: LogRecord['fields']) => void {
    return (message, fields) => this.#record({ at: Date.now(), level, actor: 'node', message, ...(fields && { fields }) })
  }

  #record(record: LogRecord): void {
    this.journal.log(record)
    this.#options.onLog?.(record)
  }

  async #stop(): Promise<void> {
    this.state = 'stopping'
    this.#startEnded.abort(new CodedError('Aborted', 'aborted'))
    this.#stopping.abort()
    await this.#starting?.catch(() => {})
    // A failure ends this early on purpose: a temporary directory must not be removed while volumes are mounted in it.
    for (const cleanup of this.#cleanups.reverse()) await cleanup()
    this.state = 'stopped'
  }
}
