/** The parts of a cluster's address plan that depend on this machine and on the data directory. */
import { chmod, mkdir, rm } from 'node:fs/promises'
import { CodedError } from '../../../base/errors.js'
import { type ClusterSettings, withLoopbackShare } from '../../config/options.js'
import { type NameServer, nameServerOf } from '../topology/name-server.js'
import { dnsEndpointOf, podRangesOf, withPodNetwork } from '../topology/pod-network.js'
import type { DataDir } from './data-dir.js'
import { claimLoopback, type LoopbackShare } from './loopback.js'
import { probePort } from './port.js'

/** With port mapping the addresses are only names, so all clusters can use the same. */
const mappedShare = 223

/** Gives nodes, pods and Services their addresses. `onClaim` receives what must be released when the cluster stops. */
export async function planAddresses(
  settings: ClusterSettings,
  dataDir: DataDir,
  onClaim: (share: LoopbackShare) => void,
  warn: (message: string) => void,
): Promise<ClusterSettings> {
  const state = await dataDir.readState()
  checkPurpose(settings, dataDir, state)
  if (settings.advertiseAddress !== undefined) {
    const planned = await keepRanges((await import('../topology/multi-host.js')).withMultiHostNetwork(settings), dataDir)
    await dataDir.writeState({ ...(await dataDir.readState()), multiHost: true })
    return planned
  }
  if (settings.runtime === 'sim') return settings
  if (settings.runtime === 'oci') return keepRanges(withPodNetwork(settings), dataDir)
  const known = typeof state['loopback'] === 'number' ? state['loopback'] : undefined
  const restored = typeof state['restoredLoopback'] === 'number' ? state['restoredLoopback'] : undefined
  const hasLoopbackRange = await probePort('127.128.255.254', 0, { reserves: false }).catch(() => false)
  const share = hasLoopbackRange ? await claim(known, restored, warn) : undefined
  if (share) onClaim(share)
  const number = share?.number ?? known ?? restored ?? mappedShare
  await dataDir.writeState({ ...state, loopback: number })
  return { ...withLoopbackShare(settings, number), ...(share ? {} : { portMap: await createPortMap(dataDir) }) }
}

/** The Services and Nodes of a snapshot have addresses in the share of the cluster that it came from, which may still run. */
async function claim(known: number | undefined, restored: number | undefined, warn: (message: string) => void): Promise<LoopbackShare> {
  if (known !== undefined || restored === undefined) return claimLoopback(known)
  return claimLoopback(restored).catch(() => {
    warn('Another cluster uses the addresses of this snapshot, so its Services and DNS do not work. Stop that cluster and restore again.')
    return claimLoopback(undefined)
  })
}

/** A cluster cannot move between one host and several, because its Services have addresses from different ranges. */
function checkPurpose({ advertiseAddress }: ClusterSettings, { path }: DataDir, state: Record<string, unknown>): void {
  if (state['node']) throw new CodedError('DataDirUnusable', `The data directory ${path} belongs to a node. Start it with "troupe join".`)
  if (state['container'])
    throw new CodedError('DataDirUnusable', `The cluster in ${path} has its data in a container's volume. Start it with "troupe up".`)
  if (state['multiHost'] && !advertiseAddress)
    throw new CodedError('InvalidOption', `The cluster in ${path} spans hosts. Start it with --advertise-address.`)
  if (state['loopback'] !== undefined && advertiseAddress)
    throw new CodedError(
      'InvalidOption',
      `The cluster in ${path} was created without --advertise-address. Use another --name or --data-dir.`,
    )
}

/** Stored Nodes and Services have addresses from the ranges, so the ranges cannot change. */
async function keepRanges(settings: ClusterSettings, dataDir: DataDir): Promise<ClusterSettings> {
  const { clusterCidr, maskSize } = podRangesOf(settings)
  const ranges = `--cluster-cidr=${clusterCidr} --node-cidr-mask-size=${maskSize} --service-cluster-ip-range=${settings.serviceCidr}`
  const state = await dataDir.readState()
  if (state['ranges'] === undefined) await dataDir.writeState({ ...state, ranges })
  else if (state['ranges'] !== ranges)
    throw new CodedError('InvalidOption', `The address ranges of ${dataDir.path} cannot change. It was created with ${state['ranges']}`)
  return settings
}

/** Containers of any user write to it. Its parent keeps the machine's other users out. */
async function createPortMap({ path }: DataDir): Promise<string> {
  const directory = `${path}/network/ports`
  await rm(directory, { recursive: true, force: true })
  await mkdir(directory, { recursive: true, mode: 0o700 })
  await chmod(directory, 0o777)
  return directory
}

/** `reserved` are ports that other actors will listen on. They look free until then. */
export async function placeNameServer(settings: ClusterSettings, reserved: readonly number[]): Promise<NameServer | undefined> {
  const at = nameServerOf(settings)
  if (!at) return undefined
  const hasProxies = settings.components?.hasProxies !== false
  if (settings.runtime === 'process' && !settings.portMap)
    return { ...at, isServed: hasProxies && (await probePort(at.service, 53).catch(() => 0)) === 53 }
  let port: number
  do port = await probePort('127.0.0.1', 0)
  while (reserved.includes(port))
  const local = { service: at.service, ip: '127.0.0.1', port }
  return settings.portMap ? { ...local, isServed: false } : { ...local, endpoint: dnsEndpointOf(settings), isServed: hasProxies }
}
