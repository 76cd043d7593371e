/** What a node needs from its host, and the changes that it makes there. */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { readdir, readFile, realpath, rm, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { CodedError, messageOf } from '../../base/errors.js'
import { findTool } from '../../base/machine/host-tools.js'
import { shellOf } from '../../base/shell.js'
import { hostNamespace, ip, nft, runIn } from '../../kubernetes/node/network/drivers/commands.js'
import { writeHostRoutes } from '../../kubernetes/node/network/drivers/host-routes.js'
import { hostTableNames } from '../../kubernetes/node/network/node-tables.js'
import { writePrivateFile } from '../threads/drivers/data-dir.js'
import { defaultCniConfDir, type NodeSettings, type StoredNode } from './settings.js'

const cniFile = '10-troupe.conflist'
/** Names the last node that started on this host. Like that node's rules and running pods, it does not survive a reboot. */
const ownerFile = '/run/troupe/node.json'
const ipamDirIn = (dataDir: string): string => join(dataDir, 'cni')

/** The address from which this host reaches a server. Connecting a UDP socket sends nothing. */
export async function routeTo(server: string): Promise<{ source: string; isLocal: boolean }> {
  const socket = createSocket('udp4')
  try {
    socket.connect(443, new URL(server).hostname)
    await once(socket, 'connect')
    const source = socket.address().address
    return { source, isLocal: source.startsWith('127.') || source === socket.remoteAddress().address }
  } catch (error) {
    throw new CodedError('ServerUnreachable', `no IPv4 route to ${server}: ${messageOf(error)}`, { cause: error })
  } finally {
    socket.close()
  }
}

/** Changes nothing. Resolves with the runtime's socket, or throws 'RuntimeUnavailable'. */
export async function checkCriHost({ options, hasProxy, cniConfDir }: NodeSettings, dataDir: string): Promise<string> {
  const unavailable = (message: string) => new CodedError('RuntimeUnavailable', message)
  const { probeCri } = await import('../../kubernetes/node/runtime/drivers/cri/probe.js')
  const { socket } = await probeCri(options.containerRuntimeEndpoint).catch((error) => {
    throw unavailable(messageOf(error))
  })
  const tools = { ip: 'iproute2', nsenter: 'util-linux', ...(hasProxy && { nft: 'nftables', conntrack: 'conntrack' }) }
  const missing = Object.entries(tools).flatMap(([tool, name]) => (findTool(tool) ? [] : [name]))
  if (missing.length > 0) throw unavailable(`this host lacks the packages ${missing.join(', ')}`)
  if (hasProxy)
    await runIn(hostNamespace, ['nft', 'list', 'tables']).catch((error) => {
      throw unavailable(`nftables does not work on this host: ${messageOf(error)}`)
    })
  const directory = cniConfDir ?? defaultCniConfDir
  // The runtime uses the first file by name.
  const [first] = (await readdir(directory).catch(() => [])).filter((name) => /\.(conf|conflist|json)$/.test(name)).sort()
  if (cniConfDir && first && first < cniFile)
    throw unavailable(`${join(directory, first)} configures another pod network. Remove it, or use --pod-network external.`)
  const owner = first === cniFile ? await cniOwner(directory) : undefined
  // Even if its directory is gone, that node's pods may still run.
  if (owner && (!existsSync(owner) || (await isOtherDirectory(owner, dataDir))))
    throw unavailable(
      `${join(directory, cniFile)} belongs to another node on this host. Run "troupe leave --data-dir ${shellOf(process).word(owner)}", or remove the file.`,
    )
  return socket
}

interface Owner {
  readonly nodeName: string
  readonly dataDir: string
}

/** Whether `recorded` is the data directory of another node. One that is gone may have been moved to `dataDir`. */
async function isOtherDirectory(recorded: string, dataDir: string): Promise<boolean> {
  const path = await realpath(recorded).catch(() => undefined)
  return path !== undefined && path !== (await realpath(dataDir))
}

/** The node that has taken this host over from the one in `dataDir`. */
async function successorOf(dataDir: string): Promise<Owner | undefined> {
  const owner: Owner | undefined = await readFile(ownerFile, 'utf8').then(JSON.parse, () => undefined)
  return owner && (await isOtherDirectory(owner.dataDir, dataDir)) ? owner : undefined
}

/** The data directory of the node that wrote Troupe's CNI file. */
async function cniOwner(cniConfDir: string): Promise<string | undefined> {
  const config = await readFile(join(cniConfDir, cniFile), 'utf8').catch(() => '')
  const quoted = /"dataDir":\s*("(?:[^"\\]|\\.)*")/.exec(config)?.[1]
  return quoted && dirname(JSON.parse(quoted))
}

async function mtuOf(address: string): Promise<number> {
  const links: { mtu?: number }[] = JSON.parse(await runIn(hostNamespace, ['ip', '-json', 'address', 'show', 'to', address]))
  // Pods also reach networks that have no jumbo frames.
  return Math.min(1_500, ...links.flatMap(({ mtu }) => mtu ?? []))
}

/** After a reboot the kubelet may start pods before the proxy has read their policies. The proxy replaces this table. */
async function blockPodsUntilPolicies(podCidr: string): Promise<void> {
  const table = `ip ${hostTableNames.policies}`
  const chain = `type filter hook forward priority 0; ip saddr ${podCidr} drop; ip daddr ${podCidr} drop;`
  await nft(hostNamespace, [`create table ${table}`, `table ${table} { chain starting { ${chain} }; }`]).catch((error) => {
    if (!messageOf(error).includes('File exists')) throw error
  })
}

/** ptp instead of a bridge: all pod traffic is routed, so it passes nftables without the br_netfilter module. */
export async function configureHost(
  { options, socket, dnsIp }: StoredNode,
  dataDir: string,
  nodeIp: string,
  podCidr: string,
): Promise<void> {
  if (socket) await writePrivateFile(ownerFile, `${JSON.stringify({ nodeName: options.nodeName, dataDir })}\n`)
  if (dnsIp) await ip(hostNamespace, [`address replace ${dnsIp}/32 dev lo scope host`])
  if (!options.cniConfDir) return
  await blockPodsUntilPolicies(podCidr)
  const forwarding = '/proc/sys/net/ipv4/ip_forward'
  if ((await readFile(forwarding, 'utf8')).trim() !== '1') await writeFile(forwarding, '1')
  const ipam = { type: 'host-local', dataDir: ipamDirIn(dataDir), ranges: [[{ subnet: podCidr }]], routes: [{ dst: '0.0.0.0/0' }] }
  const plugins = [
    { type: 'ptp', mtu: await mtuOf(nodeIp), ipam },
    { type: 'portmap', capabilities: { portMappings: true } },
  ]
  await writePrivateFile(
    join(options.cniConfDir, cniFile),
    `${JSON.stringify({ cniVersion: '0.4.0', name: 'troupe', plugins }, null, 2)}\n`,
  )
}

/**
 * Removes a cri node's pods, and undoes what configureHost() and the proxy did, except for what a newer node has taken over.
 * Forwarding stays on, since others may need it.
 */
export async function resetHost({ options, socket, podSubnet, dnsIp }: StoredNode, dataDir: string): Promise<void> {
  if (!socket) return
  const { nodeName = '', cniConfDir } = options
  const successor = await successorOf(dataDir)
  const { resetCriNode } = await import('../../kubernetes/node/runtime/drivers/cri/reset.js')
  // The runtime knows a node's pods only by the node's name.
  await resetCriNode({ socket, node: nodeName, directory: join(dataDir, 'kubelet') }, { keepPods: successor?.nodeName === nodeName })
  if (cniConfDir && podSubnet && !(await isOtherDirectory((await cniOwner(cniConfDir)) ?? dataDir, dataDir))) {
    await writeHostRoutes(podSubnet, [])
    await rm(join(cniConfDir, cniFile), { force: true })
  }
  if (successor) return
  if (dnsIp) await ip(hostNamespace, [`address flush dev lo to ${dnsIp}/32`])
  if (findTool('nft'))
    await nft(
      hostNamespace,
      Object.values(hostTableNames).map((name) => `add table ip ${name}\ndelete table ip ${name}`),
    )
  await rm(ownerFile, { force: true })
}
