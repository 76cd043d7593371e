/**
 * createStore(): the store's replicas without a cluster above them, asked by etcd's API. The tree, the threads and the files are a cluster's: a
 * data directory of either can be opened by the other.
 */

import { onAbort } from '../base/abort.js'
import { sleep } from '../base/clock.js'
import { CodedError, messageOf } from '../base/errors.js'
import { limits } from '../base/limits.js'
import { createRandom } from '../base/random.js'
import { createSupervisor, type SupervisionEvent, type Supervisor } from '../kernel/supervision/supervisor.js'
import { createThreadHost, type ThreadHost } from '../kernel/thread/host.js'
import { withCheckedOptions } from '../kernel/thread/option-types.js'
import { createSystemClock, randomSeed } from '../kernel/thread/platform.js'
import { requireRealTimers } from '../kernel/thread/real-time.js'
import { type ActorCrash, Crashes } from './crashes.js'
import { checkOptions } from './drivers/check-options.js'
import { type DataDir, openDataDir } from './drivers/data-dir.js'
import { openEtcd } from './drivers/etcd.js'
import { untilAnswers } from './drivers/external-etcd.js'
import { entryOf } from './entries.js'
import { watchForLoss } from './lost-store.js'
import { type ClusterOptions, resolveOptions } from './options.js'
import type { EtcdAccess } from './pki.js'
import { markStoreStarted, storeOf } from './store-identity.js'
import { replicaNames, storeTree } from './topology.js'

const optionNames = ['name', 'replicas', 'host', 'etcdPort', 'dataDir', 'raftProfile', 'hangMs', 'seed', 'signal', 'onLog'] as const

/** Each as in ClusterOptions; `etcdPort` is 0 by default. */
export type StoreOptions = Pick<ClusterOptions, (typeof optionNames)[number]>

/** A running store. */
export interface Store extends AsyncDisposable {
  /** Endpoints and client certificate files for the etcd API. */
  readonly etcd: EtcdAccess
  readonly dataDir: string
  /** Kills a replica, as a crash would; its supervisor starts it again. Throws 'NoSuchActor'. Resolves when it is dead. */
  kill(name: string): Promise<void>
  /** As Cluster.crashes(). */
  crashes(): ActorCrash[]
  /** Stops the store and removes its data directory if that is temporary. Idempotent. */
  stop(): Promise<void>
}

const startTimeoutMs = 60_000

/** Starts a store; resolves when every replica responds. Rejects with a CodedError (ClusterErrorCode), having cleaned up. */
export async function createStore(options: StoreOptions = {}): Promise<Store> {
  checkOptions(options, optionNames)
  requireRealTimers()
  const { signal } = options
  const run = new StoreRun()
  try {
    signal?.throwIfAborted()
    const store = await run.start(options)
    signal?.throwIfAborted()
    onAbort(signal, () => void run.stop(), run.stopping.signal)
    return withCheckedOptions('store', store, { kill: ['rejects', 'value'], crashes: ['throws'], stop: ['rejects'] })
  } catch (error) {
    await run.stop()
    if (signal?.aborted) throw new CodedError('Aborted', 'Cannot start the store: aborted', { cause: signal.reason })
    throw error instanceof CodedError
      ? error
      : new CodedError('StartFailed', `Cannot start the store: ${messageOf(error)}`, { cause: error })
  }
}

class StoreRun {
  readonly stopping = new AbortController()
  #dataDir: DataDir | undefined
  #host: ThreadHost | undefined
  #supervisor: Supervisor | undefined
  #stopped: Promise<void> | undefined

  async start(options: StoreOptions): Promise<Store> {
    const { hangMs, seed = randomSeed(), onLog, signal, etcdPort = 0, name, replicas, host: address, raftProfile } = options
    const given = { name, replicas, host: address, raftProfile }
    const said = Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined))
    const settings = resolveOptions({ ...said, etcdPort, nodes: 0, runtime: 'sim' })
    const dataDir = await openDataDir(options.dataDir)
    this.#dataDir = dataDir
    const own = /^[0-9.]+$|:/.test(settings.host) ? [settings.host] : []
    const request = { clusterName: settings.name, dnsNames: ['localhost'], ipAddresses: [...new Set(['127.0.0.1', '::1', ...own])] }
    const warn = (message: string) => onLog?.({ at: Date.now(), level: 'warn', actor: 'cluster', message })
    const opening = await openEtcd(dataDir, settings, request, warn)
    if (!opening) throw new CodedError('StartFailed', 'Cannot start the store: it has no port')
    const host = createThreadHost({
      entryOf,
      seed,
      watchdog: { hangMs },
      heapMiBDefault: limits.heapMiBDefault,
      heapMiBMax: limits.heapMiBMax,
      ...(onLog ? { onLog } : {}),
    })
    this.#host = host
    const tree = storeTree(settings, { directory: dataDir.path, etcd: opening.listening, store: await storeOf(dataDir) })
    const clock = createSystemClock()
    let lastWords = ''
    const crashes = new Crashes()
    const onEvent = (event: SupervisionEvent): void => {
      const { type, reason } = event
      crashes.observe(event)
      if (type === 'ended' && reason?.type === 'crashed') lastWords = `; a replica has crashed: ${reason.message}`
    }
    const supervisor = createSupervisor(tree, { host, clock, random: createRandom(`${seed}/supervisor`), onEvent })
    this.#supervisor = supervisor
    await supervisor.start()
    const over = new AbortController()
    const until = AbortSignal.any([over.signal, AbortSignal.timeout(startTimeoutMs), ...(signal ? [signal] : [])])
    let lost: CodedError | undefined
    const replicaSet = { supervisor, replicas: replicaNames(settings.replicas), directory: dataDir.path }
    void watchForLoss(replicaSet, clock, until, (error) => {
      lost = error
      over.abort(error)
    })
    await untilAnswers(opening.access, (ms) => sleep(clock, ms, until)).catch((error) => {
      throw lost ?? new CodedError('StartFailed', `Cannot start the store: ${messageOf(error)}${lastWords}`, { cause: error })
    })
    over.abort()
    await markStoreStarted(dataDir)
    return {
      etcd: opening.access,
      dataDir: dataDir.path,
      kill: (replica) => this.#kill(replica),
      crashes: () => crashes.list(),
      stop: () => this.stop(),
      [Symbol.asyncDispose]: () => this.stop(),
    }
  }

  async #kill(name: string): Promise<void> {
    const incarnation = this.#supervisor?.incarnation(name)
    if (!incarnation) throw new CodedError('NoSuchActor', `Cannot kill "${name}": no replica of this name`)
    incarnation.kill('killed', 'killed by request')
    await incarnation.exit
  }

  stop(): Promise<void> {
    this.#stopped ??= this.#stop()
    return this.#stopped
  }

  async #stop(): Promise<void> {
    this.stopping.abort()
    await this.#supervisor?.stop()
    await this.#host?.close()
    await this.#dataDir?.release()
  }
}
