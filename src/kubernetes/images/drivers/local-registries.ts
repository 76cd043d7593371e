/** Finds registries that run on this machine: on its own addresses, in a Docker or Podman container, or in the cluster that pulls. */
import { execFile } from 'node:child_process'
import { lookup } from 'node:dns/promises'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { connect, isIP, type Socket } from 'node:net'
import { networkInterfaces } from 'node:os'
import { promisify } from 'node:util'
import { isHostAlias, isLoopback } from '../local-names.js'
import type { Environment } from '../types.js'
import type { ClusterNetwork, Settings } from './settings.js'

export type Connect = () => Promise<Socket>

const loopback = ['127.0.0.1', '::1']
const engineMsMax = 10_000

export const hostOf = (url: URL): string => url.hostname.replace(/^\[|\]$/g, '')
export const portOf = (url: URL): number => Number(url.port) || (url.protocol === 'https:' ? 443 : 80)

/** How to connect to `url` without leaving this machine, or undefined for a remote server. */
export async function localRoute(url: URL, { env, clusterNetwork }: Settings, signal: AbortSignal): Promise<Connect | undefined> {
  const host = hostOf(url)
  const port = portOf(url)
  if (clusterNetwork?.contains(host)) return () => clusterNetwork.connect({ host, port })
  if (isLoopback(url)) return () => connectToLoopback(host, port, clusterNetwork, signal)
  if (isHostAlias(url)) return async () => connectToAny(await hostAddresses(), port, signal)
  if (isIP(host)) return isOwnAddress(host) ? () => connectToAny([host], port, signal) : undefined
  // A container's name is a single label, and an image name needs a port to have such a registry.
  if (!/^[a-z0-9][\w-]*$/.test(host) || url.port === '' || (await addressOf(host))) return undefined
  const published = await publishedAddress(host, port, env, signal)
  return published && (() => connectToAny([published.host], published.port, signal))
}

/** A node's port that is published under another number leaves its own number free, and is used unless the machine serves that. */
async function connectToLoopback(host: string, port: number, network: ClusterNetwork | undefined, signal: AbortSignal): Promise<Socket> {
  try {
    return await connectToAny(isIP(host) && host !== '0.0.0.0' ? [host] : loopback, port, signal)
  } catch (error) {
    const published = network?.publishedPorts.find((one) => one.protocol === 'TCP' && one.port === port && !one.loadBalancer)
    if (!published) throw error
    return connectToAny([published.address], published.hostPort, signal)
  }
}

const addressOf = (name: string): Promise<string | undefined> =>
  lookup(name).then(
    ({ address }) => address,
    () => undefined,
  )

function isOwnAddress(host: string): boolean {
  try {
    return Object.values(networkInterfaces()).some((addresses) => addresses?.some(({ address }) => address === host))
  } catch {
    // Some sandboxes forbid listing the interfaces.
    return false
  }
}

/** The developer's machine. Inside a container, that is the engine's host. */
async function hostAddresses(): Promise<readonly string[]> {
  if (!['/.dockerenv', '/run/.containerenv'].some((marker) => existsSync(marker))) return loopback
  const address = (await addressOf('host.docker.internal')) ?? (await addressOf('host.containers.internal'))
  return address ? [address] : loopback
}

/** Where a container publishes `port`. kind's users name the container's own port, and k3d's also the published one. */
async function publishedAddress(
  container: string,
  port: number,
  env: Environment,
  signal: AbortSignal,
): Promise<{ host: string; port: number } | undefined> {
  for (const engine of ['docker', 'podman']) {
    const result = await promisify(execFile)(engine, ['port', container], { env, signal, timeout: engineMsMax }).catch(() => undefined)
    for (const [, inside, address = '', outside] of result?.stdout.matchAll(/^(\d+)\/tcp -> ([\d.]+):(\d+)\s*$/gm) ?? [])
      if ([inside, outside].includes(String(port))) return { host: address.replace(/^0[.]0[.]0[.]0$/, '127.0.0.1'), port: Number(outside) }
  }
  return undefined
}

/** Rejects with the first address's error, because a machine without IPv6 has a misleading one for the second. */
async function connectToAny(hosts: readonly string[], port: number, signal: AbortSignal): Promise<Socket> {
  let failure: unknown
  for (const host of hosts) {
    const socket = connect({ host, port })
    try {
      await once(socket, 'connect', { signal })
      return socket
    } catch (error) {
      socket.destroy()
      failure ??= error
    }
  }
  throw failure
}
