/** Finds out whether this machine can apply a fault, without touching a pod. */
import { messageOf } from '../../../../base/errors.js'
import type { PodEffect } from '../../../../base/pod-effects.js'
import { runIn } from '../../network/drivers/commands.js'
import { resolvePeers } from './peers.js'
import { addClass, addRoot, tc } from './qdisc.js'
import { checkRelay } from './relayed-traffic.js'
import { isPlainLoss, qdiscArguments, type Traffic } from './traffic.js'

export interface Machine {
  readonly hasCgroups: boolean
  readonly hasDns: boolean
  /** Any network namespace of the cluster's. */
  readonly namespace: string
}

export const noCgroups = 'containers have no cgroups, because this user cannot create cgroups on this machine'
export const noDns = 'the cluster has no DNS server'

/** The trials run in an empty network namespace, which ends with the command. */
const inScratch = ['unshare', '--net']

const tryQdiscs = (namespace: string, ...qdiscs: readonly string[][]): Promise<void> =>
  tc(namespace, [addRoot('lo'), ...qdiscs.flatMap((qdisc, i) => addClass('lo', `1:${i + 1}`, qdisc))], inScratch)

/** Why netem cannot apply the effect, which then takes the packet relay. Bandwidth never does. */
export async function whyRelayed(effect: Traffic, namespace: string): Promise<string | undefined> {
  if (effect.bandwidth) return undefined
  const refusal = (...qdiscs: string[][]) => tryQdiscs(namespace, ...qdiscs).then(() => undefined, messageOf)
  const missing = await refusal(['netem'])
  if (missing || !effect.peers || !effect.duplicate?.duplicate) return missing
  // Faults with peers share the nodes' links, and some kernels refuse a duplicating netem beside any other. Alone, it still works there.
  const conflict = await refusal(['netem'], ['netem', 'duplicate', '1%'])
  return (
    conflict &&
    checkRelay().then(
      () => conflict,
      () => undefined,
    )
  )
}

/** For a failure of the relay, which netem would avoid. */
export const withoutNetem =
  (cause: string) =>
  (error: unknown): never => {
    throw new Error(`${cause}, and ${messageOf(error)}`)
  }

async function checkShaping(effect: Traffic, namespace: string): Promise<void> {
  const cause = await whyRelayed(effect, namespace)
  await (cause ? checkRelay().catch(withoutNetem(cause)) : tryQdiscs(namespace, qdiscArguments(effect)))
}

/** Rejects with the cause. */
export async function checkSupport(effect: PodEffect, { hasCgroups, hasDns, namespace }: Machine): Promise<void> {
  if (effect.type === 'stress' && !hasCgroups) throw new Error(noCgroups)
  if (effect.type === 'dns' && !hasDns) throw new Error(noDns)
  if (effect.type === 'partition' || effect.type === 'traffic') await resolvePeers(effect.peers)
  if (effect.type === 'traffic' && !isPlainLoss(effect)) await checkShaping(effect, namespace)
  if (effect.type !== 'dns' && effect.type !== 'http') return
  const redirect = 'add table t; add chain t c { type nat hook output priority 0; }; add rule t c tcp dport 1 redirect to :2'
  await runIn(namespace, [...inScratch, 'nft', redirect]).catch((error: unknown) => {
    throw new Error(`nftables cannot redirect connections (try "sudo modprobe nft_redir"): ${messageOf(error)}`)
  })
}
