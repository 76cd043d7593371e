/**
 * createStore(): runs only the store's replicas, behind the etcd API. It uses the same supervision tree and files as a cluster, so each can
 * open the other's data directory.
 */

import { onAbort } from '../../../base/abort.js'
import { sleep } from '../../../base/clock.js'
import { CodedError, messageOf } from '../../../base/errors.js'
import { limits } from '../../../base/limits.js'
import { withCheckedOptions } from '../../../base/platform/check-options.js'
import { requireThreads } from '../../../base/platform/environment.js'
import { randomSeed } from '../../../base/platform/random-seed.js'
import { createSystemClock } from '../../../base/platform/system-clock.js'
import { createRandom } from '../../../base/random.js'
import { createSupervisor, type SupervisionEvent, type Supervisor } from '../../../kernel/supervision/supervisor.js'
import { createThreadHost, type ThreadHost } from '../../../kernel/thread/host.js'
import { requireRealTimers } from '../../../kernel/thread/real-time.js'
import { checkOptions } from '../../config/drivers/check-options.js'
import { type ClusterOptions, resolveOptions } from '../../config/options.js'
import { type DataDir, openDataDir } from '../drivers/data-dir.js'
import { type ActorCrash, Crashes } from '../handle/crashes.js'
import type { EtcdAccess } from '../pki/pki.js'
import { entryOf } from '../topology/entries.js'
import { replicaNames, storeTree } from '../topology/topology.js'
import { openEtcd } from './drivers/etcd.js'
import { untilServing } from './drivers/external-etcd.js'
import { watchForLoss } from './lost-store.js'
import { markStoreStarted, storeOf } from './store-identity.js'

const optionNames = ['name', 'replicas', 'host', 'etcdPort', 'dataDir', 'raftProfile', 'hangMs', 'seed', 'signal', 'onLog'] as const

/**
 * The cluster options `name`, `replicas`, `host`, `etcdPort` (default 0), `dataDir`, `raftProfile`, `hangMs`, `seed`, `signal` and
 * `onLog`.
 */
export type StoreOptions = Pick<ClusterOptions, (typeof optionNames)[number]>

/** A running store. */
export interface Store extends AsyncDisposable {
  /** Endpoints and client certificate files for the etcd API. */
  readonly etcd: EtcdAccess
  /** Path of the data directory. */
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
  requireThreads()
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
    const defined = Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined))
    const settings = resolveOptions({ ...defined, etcdPort, nodes: 0, runtime: 'sim' })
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
      hasEarlierData: await dataDir.hasStore(),
      watchdog: { hangMs },
      heapMiBDefault: limits.heapMiBDefault,
      heapMiBMax: limits.heapMiBMax,
      ...(onLog ? { onLog } : {}),
    })
    this.#host = host
    const tree = storeTree(settings, { directory: dataDir.path, etcd: opening.listening, store: await storeOf(dataDir) })
    const clock = createSystemClock()
    let lastCrash = ''
    const crashes = new Crashes()
    const onEvent = (event: SupervisionEvent): void => {
      const { type, reason } = event
      crashes.observe(event)
      if (type === 'ended' && reason?.type === 'crashed') lastCrash = `; a replica has crashed: ${reason.message}`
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
    await untilServing(opening.access, (ms) => sleep(clock, ms, until)).catch((error) => {
      throw lost ?? new CodedError('StartFailed', `Cannot start the store: ${messageOf(error)}${lastCrash}`, { cause: error })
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
