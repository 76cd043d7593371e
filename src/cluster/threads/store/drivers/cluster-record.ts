/** The key /troupe/cluster of an external etcd, which records whose cluster the other keys are. */
import { sleep } from '../../../../base/clock.js'
import { CodedError, messageOf } from '../../../../base/errors.js'
import { createSystemClock } from '../../../../base/platform/system-clock.js'
import { openLink } from '../../../../store/etcd/drivers/client.js'
import type { ClusterEnvironment } from '../../topology/topology.js'

/** A control-plane host, identified by its data directory. */
export interface HostRecord {
  /** Stays the same when the directory is moved or copied. */
  readonly id: string
  readonly hostname: string
  readonly directory: string
  readonly ephemeral: boolean
  readonly runtime: string
}

export interface ClusterRecord {
  /** SHA-256 of the CA's public key. */
  readonly ca: string
  /** Set while the CA exists only in this host's temporary directory, and so ends with it. */
  readonly caHost?: HostRecord | undefined
  /** The host that runs the built-in nodes. */
  readonly nodeHost?: HostRecord | undefined
  /** The host that wrote this record. */
  readonly lastHost: HostRecord
  readonly serviceCidr: string
  /** Other values on which running hosts must agree, by description. */
  readonly shared: Readonly<Record<string, string>>
}

const recordKey = '/troupe/cluster'
const leasePrefix = '/registry/leases/kube-system/'
/** A running API server renews its Lease every 10 s. */
const silenceMs = 15_000
const pollMs = 250

export class ClusterRecordStore {
  /** For messages. */
  readonly location: string
  readonly #link: ReturnType<typeof openLink>
  readonly #prefix: string

  constructor(target: NonNullable<ClusterEnvironment['externalEtcd']>) {
    this.#link = openLink(target)
    this.#prefix = target.prefix
    this.location = `the etcd at ${target.endpoints.join(', ')}${target.prefix ? ` with the prefix "${target.prefix}"` : ''}`
  }

  async read(): Promise<{ readonly record: ClusterRecord | undefined; readonly revision: number }> {
    const [item] = await this.#range(recordKey)
    const record = parse<ClusterRecord>(item?.value)
    if (item && !(record?.ca && record.shared && record.serviceCidr && record.lastHost))
      throw new CodedError('ClusterMismatch', `Cannot use ${this.location}: the key ${recordKey} is damaged. Delete it with etcdctl.`)
    return { record, revision: item?.mod_revision ?? 0 }
  }

  /** False if the record has changed since `revision`. */
  async write(record: ClusterRecord, revision: number): Promise<boolean> {
    const key = Buffer.from(this.#prefix + recordKey)
    const modRevisionEquals = { key, target: 2, result: 0, mod_revision: revision }
    const put = { request_put: { key, value: Buffer.from(JSON.stringify(record)) } }
    return (await this.#link.call('etcdserverpb.KV/Txn', { compare: [modRevisionEquals], success: [put] }).catch(this.#fail)).succeeded
  }

  /** For data that was stored without a record: the client CAs (PEM) that its API server published, unless they are encrypted. */
  async publishedCa(): Promise<string | undefined> {
    const [item] = await this.#range('/registry/configmaps/kube-system/extension-apiserver-authentication')
    return parse<{ data?: Record<string, string> }>(item?.value)?.data?.['client-ca-file']
  }

  /**
   * Whether any host is running, found by waiting for a Lease to be renewed. A host that stops cleanly deletes its API servers'
   * Leases, so without those there is no wait, unless a host `mayBeStarting`.
   */
  async hasRunningHost(mayBeStarting: boolean, signal: AbortSignal): Promise<boolean> {
    const leases = () => this.#range(leasePrefix, `${leasePrefix.slice(0, -1)}0`)
    const before = await leases()
    if (!mayBeStarting && !before.some(({ key }) => Buffer.from(key).includes(`${leasePrefix}apiserver-`))) return false
    const newest = Math.max(0, ...before.map(({ mod_revision }) => mod_revision))
    for (let waitedMs = 0; waitedMs < silenceMs; waitedMs += pollMs) {
      await sleep(createSystemClock(), pollMs, signal)
      if ((await leases()).some(({ mod_revision }) => mod_revision > newest)) return true
    }
    return false
  }

  close(): void {
    this.#link.close()
  }

  async #range(from: string, to?: string): Promise<readonly { key: Uint8Array; value: Uint8Array; mod_revision: number }[]> {
    const range = { key: Buffer.from(this.#prefix + from), ...(to ? { range_end: Buffer.from(this.#prefix + to) } : {}) }
    return (await this.#link.call('etcdserverpb.KV/Range', range).catch(this.#fail)).kvs
  }

  readonly #fail = (error: unknown): never => {
    throw new CodedError('StoreUnreachable', `Cannot use ${this.location}: ${messageOf(error)}`, { cause: error })
  }
}

function parse<T>(value: Uint8Array | undefined): T | undefined {
  try {
    return JSON.parse(new TextDecoder().decode(value))
  } catch {
    return undefined
  }
}
