/** Packet faults. As in Chaos Mesh, they match addresses as the pod sees them, before a Service address is translated. */
import { lookup } from 'node:dns/promises'
import { messageOf } from '../../../base/errors.js'
import type { PodEffect, TrafficEffects } from '../../../base/pod-effects.js'
import { runIn } from '../../network/drivers/commands.js'
import { canonicalCidr, canonicalIPv4 } from '../../network/ipam.js'
import { podInterface } from '../../network/node-tables.js'
import type { FaultScope } from './scope.js'

type Traffic = Extract<PodEffect, { type: 'traffic' }>

/** One nftables match for each peer. Only parsed addresses and numbers get into it. */
async function matchesOf(peers: readonly string[] | undefined, end: 's' | 'd'): Promise<string[]> {
  if (!peers) return ['']
  const matches = [...new Set(peers)].map(async (peer) => {
    const [host = '', port] = peer.split(':')
    const literal = canonicalIPv4(host) ?? canonicalCidr(host)
    const addresses = literal ?? `{ ${(await lookup(host, { family: 4, all: true })).map(({ address }) => address).join(', ')} }`
    return `ip ${end}addr ${addresses}${port ? ` meta l4proto { 6, 17 } th ${end}port ${Number(port)}` : ''}`
  })
  return Promise.all(matches)
}

export async function partition(scope: FaultScope, { direction, peers }: Extract<PodEffect, { type: 'partition' }>): Promise<void> {
  const sent = direction === 'from' ? [] : await matchesOf(peers, 'd')
  const received = direction === 'to' ? [] : await matchesOf(peers, 's')
  await scope.addTable({
    sent: { hook: 'filter hook output priority -300', rules: sent.map((match) => `oifname "eth0" ${match} drop`) },
    received: { hook: 'filter hook input priority 0', rules: received.map((match) => `iifname "eth0" ${match} drop`) },
  })
}

export function isPlainLoss({ loss, delay, duplicate, corrupt, rate }: TrafficEffects): boolean {
  return loss !== undefined && !loss.correlation && !(delay ?? duplicate ?? corrupt ?? rate)
}

/** On the node's end of the link, because a drop inside the pod would be reported to the sender. */
export async function dropRandomly(scope: FaultScope, { loss, peers }: Traffic, nodeNamespace: string): Promise<void> {
  const perMillion = Math.round((loss?.loss ?? 0) * 10_000)
  const link = podInterface(scope.pod.config.uid)
  const rules = (await matchesOf(peers, 'd')).map((match) => `iifname "${link}" ${match} goto lossy`)
  const lossy = { rules: [perMillion < 1e6 ? `numgen random mod 1000000 < ${perMillion} drop` : 'drop'] }
  await scope.addTable({ lossy, sent: { hook: 'filter hook prerouting priority -300', rules } }, nodeNamespace)
}

/** nftables puts the affected packets into the one class of an HTB root, which passes all others straight through. */
export async function shape(scope: FaultScope, effect: Traffic): Promise<void> {
  const tc = (...words: string[]) => runIn(scope.pod.namespace, ['tc', ...words])
  const addQdisc = (place: string[], qdisc: string[]) =>
    tc('qdisc', 'add', 'dev', 'eth0', ...place, ...qdisc).catch((error) => {
      if (qdisc.includes('peakrate') && messageOf(error).includes('Invalid argument'))
        throw new Error(`the kernel refused "${qdisc.join(' ')}": peakrate is in bits per second, and must be above rate`)
      if (!/qdisc (kind is unknown|not found)/i.test(messageOf(error))) throw error
      throw new Error(
        `the kernel lacks sch_${qdisc[0]} (try "sudo modprobe sch_${qdisc[0]}"). Partition, and loss without correlation, work without it`,
      )
    })
  await addQdisc(['root', 'handle', '1:'], ['htb'])
  scope.deferInPod(() => tc('qdisc', 'del', 'dev', 'eth0', 'root'))
  await tc(...'class add dev eth0 parent 1: classid 1:1 htb rate 30gbit quantum 65536'.split(' '))
  await addQdisc(['parent', '1:1'], qdiscArguments(effect))
  const rules = (await matchesOf(effect.peers, 'd')).map((match) => `oifname "eth0" ${match} meta priority set 1:1`)
  await scope.addTable({ sent: { hook: 'filter hook postrouting priority 0', rules } })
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
