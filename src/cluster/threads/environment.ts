/** Prepares what the actors need before any of them starts: certificates, ports, socket paths and the kubeconfig. */

import { CodedError } from '../../base/errors.js'
import { initialInheritance } from '../../base/machine/inherited-paths.js'
import { loopObstacle } from '../../base/machine/loop-support.js'
import { randomSeed } from '../../base/platform/random-seed.js'
import { parseIp } from '../../kubernetes/api/validation/ip.js'
import { servingPairIn } from '../config/drivers/argument-files.js'
import { holdsVolumes } from '../config/node-mounts.js'
import { namesToRecord } from '../config/node-names.js'
import type { ClusterOptions, ClusterSettings } from '../config/options.js'
import { type DataDir, writePrivateFile } from './drivers/data-dir.js'
import { placeNameServer } from './drivers/network.js'
import { probePort, probePorts } from './drivers/port.js'
import { recordLocation } from './drivers/relocation.js'
import { createKubeletPki } from './pki/drivers/kubelet-pki.js'
import { keptFrontProxy, keptPki } from './pki/drivers/pki-folders.js'
import { renderKubeconfig } from './pki/kubeconfig.js'
import type { ClusterPki, EtcdAccess, PkiRequest } from './pki/pki.js'
import { openEtcd } from './store/drivers/etcd.js'
import { openExternalEtcd } from './store/drivers/external-etcd.js'
import { storeOf } from './store/store-identity.js'
import { podNetworkNames } from './topology/pod-network.js'
import { type ClusterEnvironment, urlsOf } from './topology/topology.js'

export interface Prepared {
  readonly environment: ClusterEnvironment
  /** Unique to this run of this cluster. It marks the containers' processes. */
  readonly runId: string
  readonly server: string
  readonly servers: readonly string[]
  readonly kubeconfig: string
  readonly etcd: EtcdAccess | undefined
}

type Warn = (message: string) => void

export async function prepare(
  settings: ClusterSettings,
  options: ClusterOptions,
  dataDir: DataDir,
  warn: Warn,
  signal: AbortSignal,
): Promise<Prepared> {
  if (process.platform === 'win32' && hasContainers(settings))
    throw new CodedError(
      'RuntimeUnavailable',
      'Cannot run containers on Windows. Use the sim runtime, a cluster with 0 nodes, WSL 2, or "troupe up --in docker".',
    )
  // As an ordinary cluster, it would run the templates itself.
  if ((await dataDir.readState())['federation'] && !options.federation)
    throw new CodedError('DataDirUnusable', `Cannot use the data directory "${dataDir.path}": it holds a federation hub; add --federation`)
  const { name, host } = settings
  const nodeNames = namesToRecord(
    settings.nodes.map((node) => node.name),
    await dataDir.readState(),
  )
  // One after the other, so that nothing is still writing when a failed start cleans up.
  const port = await choosePort(settings, dataDir)
  const pki = await loadPki(settings, dataDir, warn)
  const morePorts = await probePorts(host, settings.port === 0 ? 0 : settings.port + 1, settings.apiServers - 1)
  const servers = urlsOf(host, [port, ...morePorts])
  const [server = ''] = servers
  const kubeconfig = renderKubeconfig({ name, server, pki }, options.contextName)
  await writePrivateFile(dataDir.kubeconfigPath, kubeconfig)

  const runId = `${name}-${randomSeed().slice(0, 8)}`
  const etcd = await openEtcd(dataDir, settings, pkiRequest(settings), warn)
  const frontProxy = await keptFrontProxy(dataDir, name, warn)
  const reserved = [...servers, ...(etcd?.access.endpoints ?? [])].map((url) => Number(url.split(':').at(-1)))
  const published = settings.publish
    ? await (await import('./drivers/probe-published.js')).probePublished(settings.publish, host, reserved)
    : []
  const nameServer = await placeNameServer(settings, [...reserved, ...published.map(({ hostPort }) => hostPort)])
  const externalEtcd = await openExternalEtcd(dataDir, settings, signal)
  const environment: ClusterEnvironment = {
    directory: dataDir.path,
    syncs: dataDir.syncs,
    prefills: true,
    followsHints: true,
    pki,
    frontProxy,
    kubeletPki: createKubeletPki(pki),
    port,
    morePorts,
    published,
    loopObstacle: settings.runtime === 'oci' ? loopObstacle() : undefined,
    runtimeSocket: hasContainers(settings) ? runtimeSocketOf(dataDir.path, runId) : '',
    hasEarlierData: externalEtcd !== undefined || (await dataDir.hasStore()),
    ...(nameServer ? { nameServer } : {}),
    ...(externalEtcd ? { externalEtcd } : { store: await storeOf(dataDir) }),
    ...(etcd ? { etcd: etcd.listening } : {}),
  }
  await recordLocation(dataDir, settings.nodeMounts?.find(holdsVolumes)?.hostPath)
  const state = await dataDir.readState()
  await dataDir.writeState({
    ...(settings.runtime === 'oci' ? initialInheritance(state, environment.hasEarlierData === true) : {}),
    ...state,
    runtime: settings.runtime,
    nodeNames,
    ...(options.federation ? { federation: true } : {}),
  })
  return { environment, runId, server, servers, kubeconfig, etcd: etcd?.access }
}

function pkiRequest(
  { name, host, serviceCidr, advertiseAddress = host, tlsSans = [] }: ClusterSettings,
  more: readonly string[] = [],
): PkiRequest {
  const isAddress = (text: string): boolean => /^[0-9.]+$|:/.test(text)
  const invalid = tlsSans.find((one) => !(isAddress(one) ? parseIp(one) : /^(\*\.)?[a-z0-9-]{1,63}(\.[a-z0-9-]{1,63})*$/i.test(one)))
  if (invalid !== undefined)
    throw new CodedError('InvalidOption', `Cannot start a cluster: the TLS SAN "${invalid}" is neither a DNS name nor an IP address`, {
      details: { option: 'tlsSans' },
    })
  const inCluster = ['kubernetes', 'kubernetes.default', 'kubernetes.default.svc', 'kubernetes.default.svc.cluster.local']
  const serviceIp = serviceCidr.replace(/\.0\/.*/, '.1')
  const given = [host, advertiseAddress, ...tlsSans, ...more]
  return {
    clusterName: name,
    dnsNames: [...new Set(['localhost', ...inCluster, ...given.filter((one) => !isAddress(one))])],
    ipAddresses: [...new Set(['127.0.0.1', '::1', serviceIp, ...given.filter(isAddress)])],
  }
}

const domainNames = ({ components }: ClusterSettings): string[] =>
  components?.kubelet.clusterDomain ? [`kubernetes.default.svc.${components.kubelet.clusterDomain.replace(/\.$/, '')}`] : []

export async function loadPki(settings: ClusterSettings, dataDir: DataDir, warn: Warn): Promise<ClusterPki> {
  const { components } = settings
  const pki = await keptPki(dataDir, pkiRequest(settings, [...domainNames(settings), ...podNetworkNames(settings)]), warn)
  if (!components) return pki
  const { withCertificates } = await import('./pki/certificates.js')
  const { certDir, serving } = components
  const own = { certificate: pki.serverCertificate, key: pki.serverKey }
  return withCertificates(pki, components, serving ?? (certDir === undefined ? undefined : await servingPairIn(certDir, own)))
}

/** The configured port, else the one that this data directory used last, else any free one. */
async function choosePort({ host, port }: ClusterSettings, dataDir: DataDir): Promise<number> {
  if (port !== 0) return probePort(host, port)
  const last = (await dataDir.readState())['port']
  const chosen = typeof last === 'number' ? await probePort(host, last).catch(() => probePort(host, 0)) : await probePort(host, 0)
  await dataDir.writeState({ ...(await dataDir.readState()), port: chosen })
  return chosen
}

function hasContainers({ runtime, nodes, components }: ClusterSettings): boolean {
  return runtime !== 'sim' && nodes.length > 0 && components?.hasKubelets !== false
}

/** A Unix socket's path is limited to 107 bytes, which a data directory's path may exceed. */
export function runtimeSocketOf(dataDir: string, runId: string): string {
  const inside = `${dataDir}/runtime.sock`
  return Buffer.byteLength(inside) <= 100 ? inside : `/tmp/${runId}.sock`
}
