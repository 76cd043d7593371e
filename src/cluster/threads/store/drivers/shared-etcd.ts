/**
 * Admits this host to the cluster in an external etcd, before any actor starts. The decision is committed by one compare-and-swap of
 * the cluster record, so of two incompatible hosts that start together only one gets in. A refused host has written nothing.
 */

import { createHash, createPublicKey, type KeyObject, randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import { hostname } from 'node:os'
import { isDeepStrictEqual } from 'node:util'
import { CodedError } from '../../../../base/errors.js'
import { minorOf } from '../../../../base/kubernetes-version.js'
import { addonCatalog } from '../../../../kubernetes/addons/catalog.js'
import { selectAddons } from '../../../../kubernetes/addons/framework/selection.js'
import { requestedVersion } from '../../../config/kubernetes-version.js'
import type { ClusterOptions, ClusterSettings } from '../../../config/options.js'
import type { DataDir } from '../../drivers/data-dir.js'
import { isLocked } from '../../drivers/directory-lock.js'
import { loadPki } from '../../environment.js'
import { parseCertificates } from '../../pki/drivers/certificate-checks.js'
import type { Warn } from '../../pki/drivers/kept-certificates.js'
import { exportPki, importPki } from '../../pki/drivers/pki-bundle.js'
import { keptFrontProxy } from '../../pki/drivers/pki-folders.js'
import type { ClusterPki, FrontProxyPki } from '../../pki/pki.js'
import { podRangesOf } from '../../topology/pod-network.js'
import { unrecordedVersion } from '../stored-version.js'
import { type ClusterRecord, ClusterRecordStore, type HostRecord } from './cluster-record.js'
import { openExternalEtcd } from './external-etcd.js'

export interface Applicant {
  readonly settings: ClusterSettings
  readonly options: ClusterOptions
  readonly dataDir: DataDir
  readonly warn: Warn
  readonly signal: AbortSignal
}

/** Returns the settings with which this host runs. Throws 'ClusterMismatch', and as openExternalEtcd() does. */
export async function admitHost(applicant: Applicant): Promise<ClusterSettings> {
  const { dataDir, options } = applicant
  const target = await openExternalEtcd(dataDir, applicant.settings, applicant.signal)
  if (!target) return applicant.settings
  const self = await describeHost(applicant)
  const store = new ClusterRecordStore(target)
  try {
    for (;;) {
      const { record, revision } = await store.read()
      const { settings, next } = await new Admission(applicant, self, store, record).decide()
      // An unchanged record is not written, so that a host can restart on an etcd that is out of space.
      const isUnchanged = isDeepStrictEqual(JSON.parse(JSON.stringify({ ...next, lastHost: record?.lastHost })), record)
      if (!isUnchanged && !(await store.write(next, revision))) continue
      if (options.pki) await exportPki(dataDir, options.pki)
      if (next.nodeHost && settings.nodes.length < applicant.settings.nodes.length)
        applicant.warn(`This host runs no nodes, because ${nameOf(next.nodeHost)} runs the cluster's built-in nodes`)
      const identity = `${self.hostname}_${sha256(`${self.id} ${self.directory}`).slice(0, 16)}`
      return { ...settings, sharedHost: { identity, nodeDirectory: (next.nodeHost ?? self).directory } }
    }
  } finally {
    store.close()
  }
}

async function describeHost({ dataDir, settings }: Applicant): Promise<HostRecord> {
  const state = await dataDir.readState()
  const id = typeof state['host'] === 'string' ? state['host'] : randomUUID()
  await dataDir.writeState({ ...state, host: id })
  return { id, hostname: hostname(), directory: dataDir.path, ephemeral: dataDir.ephemeral, runtime: settings.runtime }
}

const versionName = 'Kubernetes version'
const nameOf = (host: HostRecord): string => `${host.hostname}:${host.directory}`
const sha256 = (data: string | Buffer): string => createHash('sha256').update(data).digest('hex')
const hashOf = (key: KeyObject): string => `sha256:${sha256(key.export({ type: 'spki', format: 'der' }))}`
const caHashes = (pem: string): string[] => parseCertificates(pem).map(({ publicKey }) => hashOf(publicKey))
const runsNodes = ({ nodes, components }: ClusterSettings): boolean => nodes.length > 0 && components?.hasKubelets !== false

function sharedValues({ settings, options }: Applicant, pki: ClusterPki, frontProxy: FrontProxyPki): ClusterRecord['shared'] {
  const { clusterCidr, maskSize } = podRangesOf(settings)
  const addons = selectAddons(addonCatalog, options).map(({ definition }) => definition.name)
  return {
    'service account key': hashOf(createPublicKey(pki.serviceAccountKey)),
    'front proxy CA': caHashes(frontProxy.caCertificate).join(),
    'network mode': settings.advertiseAddress ? 'multi-host (--advertise-address)' : 'single-host (no --advertise-address)',
    role: options.federation ? 'federation hub' : 'ordinary cluster',
    'pod range': `${clusterCidr} with a /${maskSize} per node`,
    [versionName]: settings.kubernetesVersion,
    'list of add-ons': addons.sort().join() || 'empty',
  }
}

/** Compares this host with one version of the record. */
class Admission {
  readonly #applicant: Applicant
  readonly #self: HostRecord
  readonly #store: ClusterRecordStore
  readonly #record: ClusterRecord | undefined
  #running: Promise<boolean> | undefined

  constructor(applicant: Applicant, self: HostRecord, store: ClusterRecordStore, record: ClusterRecord | undefined) {
    this.#applicant = applicant
    this.#self = self
    this.#store = store
    this.#record = record
  }

  async decide(): Promise<{ settings: ClusterSettings; next: ClusterRecord }> {
    const { settings: wanted, options, dataDir } = this.#applicant
    this.#checkVersion()
    const otherNodeHost = await this.#otherNodeHost()
    const settings = this.#withServiceRange(otherNodeHost ? { ...wanted, nodes: [] } : wanted)
    const published = this.#record ? undefined : await this.#store.publishedCa()
    const { pki, frontProxy } = await this.#loadKeys(settings, !this.#record && !published)
    const ca = hashOf(createPublicKey(pki.caKey))
    await this.#checkCa(ca, pki, published)
    if (otherNodeHost) this.#checkNodes(otherNodeHost)
    const next: ClusterRecord = {
      ca,
      caHost: dataDir.ephemeral && !options.pki ? this.#self : undefined,
      nodeHost: otherNodeHost ?? (runsNodes(settings) ? this.#self : undefined),
      lastHost: this.#self,
      serviceCidr: settings.serviceCidr,
      shared: sharedValues(this.#applicant, pki, frontProxy),
    }
    await this.#checkShared(next)
    return { settings, next }
  }

  /** The data moves up only on request, and never down. #checkShared() refuses a move while other hosts run. */
  #checkVersion(): void {
    if (!this.#record) return
    const { settings, options } = this.#applicant
    const stored = this.#record.shared[versionName] ?? unrecordedVersion
    const own = settings.kubernetesVersion
    if (minorOf(stored) > minorOf(own))
      this.#refuse(`it holds Kubernetes ${stored} and cannot move down to ${own}. Use --kubernetes-version ${stored}.`)
    if (stored !== own && !requestedVersion(options))
      this.#refuse(`it holds Kubernetes ${stored}. Use --kubernetes-version ${stored}, or name a newer version to move it up.`)
  }

  /** Every host would give its built-in nodes the same names and addresses, so they belong to one host. */
  async #otherNodeHost(): Promise<HostRecord | undefined> {
    const owner = this.#record?.nodeHost
    if (!owner) return undefined
    const hasSameId = owner.id === this.#self.id
    if (hasSameId && nameOf(owner) === nameOf(this.#self)) return undefined
    const mayInherit = hasSameId || owner.ephemeral || this.#applicant.options.takeOver
    return mayInherit && !(await this.#isRunning()) ? undefined : owner
  }

  /** Follows the cluster's Service range where this host has a choice. The process runtime picks a loopback range at random. */
  #withServiceRange(settings: ClusterSettings): ClusterSettings {
    const serviceCidr = this.#record?.serviceCidr
    if (!serviceCidr || settings.components?.serviceCidr || settings.advertiseAddress) return settings
    const canFollow = !runsNodes(settings) || (settings.runtime === 'process' && serviceCidr.startsWith('127.'))
    return canFollow ? { ...settings, serviceCidr } : settings
  }

  async #loadKeys(settings: ClusterSettings, isNewCluster: boolean): Promise<{ pki: ClusterPki; frontProxy: FrontProxyPki }> {
    const { options, dataDir, warn } = this.#applicant
    const load = async (report: Warn) => ({
      pki: await loadPki(settings, dataDir, report),
      frontProxy: await keptFrontProxy(dataDir, settings.name, report),
    })
    if (!options.pki) return load(warn)
    if (!existsSync(options.pki)) {
      const own = await load(warn)
      // The path may be a typing error, so keys that an existing cluster has not accepted are not exported.
      if (!isNewCluster) return own
      await exportPki(dataDir, options.pki)
    }
    return load((await importPki(dataDir, options.pki)) ? () => {} : warn)
  }

  async #checkCa(ca: string, pki: ClusterPki, published: string | undefined): Promise<void> {
    const { options, dataDir } = this.#applicant
    const record = this.#record
    const expected = record?.ca ?? caHashes(published ?? '')[0]
    if (record ? record.ca === ca : caHashes(published ?? '').includes(ca)) return
    const isRotation = caHashes(pki.caCertificate).includes(expected ?? '')
    // A temporary CA locks nobody out once its host has stopped.
    const mayReplace = options.takeOver || isRotation || (record ? record.caHost : dataDir.ephemeral || !expected)
    if (mayReplace && !(await this.#isRunning())) return
    if (!expected) return this.#checkUnrecorded()
    const share =
      options.pki && !existsSync(options.pki)
        ? `The PKI file "${options.pki}" does not exist; copy it from one of the cluster's hosts.`
        : 'To add a control-plane host, start the first one with --pki FILE and give this one a copy of that file.'
    this.#refuse(
      `it holds a cluster with a different CA (${expected}; this host has ${ca}). ${share} If the CA is lost, stop all hosts and use --take-over.`,
    )
  }

  /** A host is running, and its CA is unknown. If it has just written a record, the compare-and-swap starts the admission again. */
  async #checkUnrecorded(): Promise<void> {
    if (!(await this.#store.read()).record) this.#refuse('another API server is using these keys, and its CA cannot be read')
  }

  #checkNodes(owner: HostRecord): void {
    const { settings, options } = this.#applicant
    if (owner.runtime === 'oci' || (settings.runtime === 'oci' && runsNodes(settings)))
      this.#refuse(
        `${nameOf(owner)} runs the built-in nodes, and the oci runtime's network cannot span processes. Use --advertise-address and "troupe join", or give every host --runtime sim or --runtime process.`,
      )
    if (options.nodes !== undefined && runsNodes(settings))
      this.#refuse(
        `the node name node-1 is in use by ${nameOf(owner)}. Omit --nodes on this host, and add nodes with "troupe join". If that host is lost, stop all hosts and use --take-over.`,
      )
  }

  async #checkShared(next: ClusterRecord): Promise<void> {
    if (!this.#record) return
    const valuesOf = ({ shared, serviceCidr }: ClusterRecord): ClusterRecord['shared'] => ({ ...shared, 'Service range': serviceCidr })
    const theirs = valuesOf(this.#record)
    const ours = valuesOf(next)
    const name = Object.keys(ours).find((one) => one in theirs && ours[one] !== theirs[one])
    if (name && (await this.#isRunning()))
      this.#refuse(
        `this host's ${name} is ${ours[name]}, but that of the running hosts is ${theirs[name]}. To change it, stop all hosts first.`,
      )
  }

  /** Whether another host is running or starting. On this machine, the lock of its data directory shows that at once. */
  #isRunning(): Promise<boolean> {
    this.#running ??= (async () => {
      const self = this.#self
      const known = [this.#record?.lastHost, this.#record?.nodeHost].flatMap((host) => (host && nameOf(host) !== nameOf(self) ? host : []))
      for (const host of known) if (host.hostname === self.hostname && (await isLocked(host.directory))) return true
      const mayBeStarting = known.some((host) => host.hostname !== self.hostname)
      return this.#store.hasRunningHost(mayBeStarting, this.#applicant.signal)
    })()
    return this.#running
  }

  #refuse(reason: string): never {
    throw new CodedError('ClusterMismatch', `Cannot use ${this.#store.location}: ${reason}`)
  }
}
