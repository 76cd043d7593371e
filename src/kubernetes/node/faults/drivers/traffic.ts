/**
 * Packet faults. Rules at the pod match addresses as the pod sees them. Rules on every node match the packets whose real ends only
 * show after NAT, because any node can translate a NodePort.
 */
import type { PodEffect, TrafficEffects } from '../../../../base/pod-effects.js'
import type { NodeNetwork } from '../../network/drivers/node-network.js'
import type { PodNetwork } from '../../network/drivers/pod-network.js'
import type { NftChain } from '../../network/nftables.js'
import { podInterface } from '../../network/node-tables.js'
import type { SandboxConfig } from '../../runtime/runtime.js'
import { isPeer, matchesOf, type Peer, resolvePeers, translatedRules } from './peers.js'
import { addClass, addRoot, type NodeClasses, tc } from './qdisc.js'
import type { FaultScope } from './scope.js'

export type Traffic = Extract<PodEffect, { type: 'traffic' }>
type Partition = Extract<PodEffect, { type: 'partition' }>

/** These hooks come after destination NAT and before source NAT, so both addresses are the real ones. Input leads to hostNetwork pods. */
function afterNat(rules: readonly string[]): Record<'forwarded' | 'local', NftChain> {
  return { forwarded: { hook: 'filter hook forward priority -20', rules }, local: { hook: 'filter hook input priority -20', rules } }
}

export async function partition(scope: FaultScope, effect: Partition, network: PodNetwork): Promise<void> {
  const peers = await resolvePeers(effect.peers)
  const sent = effect.direction === 'from' ? [] : matchesOf(peers, 'd')
  const received = effect.direction === 'to' ? [] : matchesOf(peers, 's')
  await scope.addCountingTable({
    sent: { hook: 'filter hook output priority -300', rules: sent.map((match) => `oifname "eth0" ${match} counter drop`) },
    received: { hook: 'filter hook input priority 0', rules: received.map((match) => `iifname "eth0" ${match} counter drop`) },
  })
  if (!peers) return
  const { ip } = scope.pod.config
  const rules = [
    ...sent.map((match) => `ip saddr ${ip} ${match} counter drop`),
    ...received.map((match) => `ip daddr ${ip} ${match} counter drop`),
  ]
  await scope.onEveryNode(network, ({ namespace }) => scope.addCountingTable(afterNat(rules), namespace))
}

export function isPlainLoss({ loss, delay, duplicate, corrupt, rate }: TrafficEffects): boolean {
  return loss !== undefined && !loss.correlation && !(delay ?? duplicate ?? corrupt ?? rate)
}

/**
 * Drops a share of the pod's outgoing packets with nftables. The rule is on the node's end of the pod's link: inside the pod, a drop would
 * make the sender's system call fail, whereas real loss is silent.
 */
export async function dropRandomly(scope: FaultScope, effect: Traffic, network: PodNetwork): Promise<void> {
  const { uid, ip, node } = scope.pod.config
  const peers = await resolvePeers(effect.peers)
  const perMillion = Math.round((effect.loss?.loss ?? 0) * 10_000)
  const lossy = { rules: [perMillion < 1e6 ? `numgen random mod 1000000 < ${perMillion} counter drop` : 'counter drop'] }
  const rules = matchesOf(peers, 'd').map((match) => `iifname "${podInterface(uid)}" ${match} goto lossy`)
  await scope.addCountingTable({ lossy, sent: { hook: 'filter hook prerouting priority -300', rules } }, await network.nodeNamespace(node))
  if (!peers) return
  const translated = { lossy, ...afterNat(translatedRules(ip, peers, 'goto lossy')) }
  await scope.onEveryNode(network, ({ namespace }) => scope.addCountingTable(translated, namespace))
}

/** `accept` keeps a packet that matches two peers from being counted twice. */
const classify = (classId: string): string => `meta priority set ${classId} counter accept`

/** Chains that give the class to the packets that a pod addresses to a peer. */
export function classifyInPod(peers: readonly Peer[] | undefined, classId: string): Record<string, NftChain> {
  const rules = matchesOf(peers, 'd').map((match) => `oifname "eth0" ${match} ${classify(classId)}`)
  return { sent: { hook: 'filter hook postrouting priority 0', rules } }
}

/** Chains that give the class to the packets from `source` that a node translates towards a peer. Only forwarded ones pass a queue. */
export function classifyAfterNat(source: string, peers: readonly Peer[], classId: string): Record<string, NftChain> {
  return { forwarded: afterNat(translatedRules(source, peers, classify(classId))).forwarded }
}

/** netem does not count the packets that it duplicates or corrupts, so its hits are this expected share of the packets that it gets. */
export function affectedShare({ bandwidth, delay, rate, loss, duplicate, corrupt }: TrafficEffects): number {
  if (bandwidth || delay?.latency || delay?.jitter || Number.parseInt(rate?.rate ?? '0', 10) > 0) return 1
  return 1 - [loss?.loss, duplicate?.duplicate, corrupt?.corrupt].reduce((spared: number, percent = 0) => spared * (1 - percent / 100), 1)
}

/** A translated packet leaves its node towards another node, or towards one of these pods. */
export function peersOn(network: PodNetwork, node: NodeNetwork, peers: readonly Peer[]): SandboxConfig[] {
  return network.podsOn(node.addresses.name).filter(({ ip }) => isPeer(peers, ip))
}

export async function shape(scope: FaultScope, effect: Traffic, network: PodNetwork, classes: NodeClasses): Promise<void> {
  const { namespace, config } = scope.pod
  const peers = await resolvePeers(effect.peers)
  const qdisc = qdiscArguments(effect)
  await tc(namespace, [addRoot('eth0')])
  scope.deferInPod(() => tc(namespace, ['qdisc del dev eth0 root']))
  await tc(namespace, addClass('eth0', '1:1', qdisc))
  await scope.addCountingTable(classifyInPod(peers, '1:1'), namespace, affectedShare(effect))
  if (!peers) return
  // On the nodes' links, pods with the same effect share a traffic class, because some kernels allow only one duplicating netem on a link.
  // A rate limit needs a class for each pod, or the pods would share the bandwidth.
  const id = classes.idOf(qdisc, effect.bandwidth || effect.rate ? config.ip : undefined)
  await scope.onEveryNode(network, async (node) => {
    for (const link of ['eth0', ...peersOn(network, node, peers).map(({ uid }) => podInterface(uid))]) {
      const { added, release } = classes.use(node.namespace, link, id, qdisc)
      scope.defer(release)
      await added
    }
    await scope.addCountingTable(classifyAfterNat(config.ip, peers, id), node.namespace, affectedShare(effect))
  })
}

/** See tc-tbf(8) and tc-netem(8). */
export function qdiscArguments({ bandwidth, delay, loss, duplicate, corrupt, rate }: TrafficEffects): string[] {
  if (bandwidth) {
    const peak = bandwidth.peakrate ? ['peakrate', bandwidth.peakrate, 'mtu', bandwidth.minburst] : []
    return ['tbf', 'rate', bandwidth.rate, 'burst', bandwidth.buffer, 'limit', bandwidth.limit, ...peak].map(String)
  }
  const micros = (ms = 0) => `${Math.round(ms * 1000)}us`
  const chance = (name: string, percent = 0, correlation = 0) => (percent > 0 ? [name, `${percent}%`, `${correlation}%`] : [])
  return [
    'netem',
    ...(delay ? ['delay', micros(delay.latency), micros(delay.jitter), `${delay.correlation ?? 0}%`] : []),
    ...chance('reorder', delay?.reorder?.reorder, delay?.reorder?.correlation),
    ...(delay?.reorder?.reorder && delay.reorder.gap ? ['gap', String(delay.reorder.gap)] : []),
    // Even when it is zero: tc drops the correlation of duplicate unless delay or loss has one.
    'loss',
    `${loss?.loss ?? 0}%`,
    `${loss?.correlation ?? 0}%`,
    ...chance('duplicate', duplicate?.duplicate, duplicate?.correlation),
    ...chance('corrupt', corrupt?.corrupt, corrupt?.correlation),
    ...(rate ? ['rate', rate.rate] : []),
  ]
}
