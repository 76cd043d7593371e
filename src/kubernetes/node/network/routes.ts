/** Routes each node's pod range to that node's address. Workers and control-plane hosts both do this. */

import { sleep } from '../../../base/clock.js'
import { messageOf } from '../../../base/errors.js'
import type { Context } from '../../../kernel/context.js'
import { podNetworkLabel } from '../../api/meta/joined-nodes.js'
import type { Node } from '../../api/types/core-v1.js'
import type { Client } from '../../client/client.js'
import { createInformer } from '../../client/informer.js'
import { nodes } from '../../client/resources.js'
import { canonicalCidr, canonicalIPv4, isSubnetOf } from './ipam.js'
import type { NodeAddresses } from './protocol.js'

/** Makes these the only routes that Troupe has within `podSubnet`. Resolves with a message for each route that failed. */
export type WriteRoutes = (podSubnet: string, routes: readonly NodeAddresses[]) => Promise<readonly string[]>

/** The kernel drops an interface's routes when it goes down. */
const resyncMs = 10_000

/** A node can register with any range, so it must lie in the cluster's, and of two overlapping ranges the older node's wins. */
export function routesOf(podSubnet: string, all: readonly Node[]): NodeAddresses[] {
  const age = ({ metadata }: Node) => `${metadata.creationTimestamp} ${metadata.name}`
  const routes: NodeAddresses[] = []
  const taken = new Set<string | undefined>()
  const partlyTaken = new Set<string | undefined>()
  for (const { metadata, spec, status } of all.toSorted((a, b) => (age(a) < age(b) ? -1 : 1))) {
    const podCidr = canonicalCidr(spec?.podCIDR ?? '')
    const [ip] = (status?.addresses ?? []).flatMap(({ type, address }) => (type === 'InternalIP' && canonicalIPv4(address)) || [])
    if (!podCidr || !ip || !isSubnetOf(podCidr, podSubnet)) continue
    const [base, bits] = podCidr.split('/')
    const enclosing = Array.from({ length: Number(bits) + 1 }, (_, length) => canonicalCidr(`${base}/${length}`))
    if (partlyTaken.has(podCidr) || enclosing.some((range) => taken.has(range))) continue
    taken.add(podCidr)
    for (const range of enclosing) partlyTaken.add(range)
    routes.push({ name: metadata.name, ip, podCidr })
  }
  return routes
}

/** Runs until the actor ends. The routing table is not touched before the cluster has a routed node. */
export function keepRoutes(context: Context, client: Client, podSubnet: string, write: WriteRoutes): void {
  const informer = createInformer<Node>(context, client, nodes, {
    select: { labelSelector: `${podNetworkLabel}=routes` },
    trim(node) {
      node.status = { addresses: node.status?.addresses ?? [] }
    },
  })
  let wake = new AbortController()
  const changed = () => wake.abort()
  const addresses = ({ spec, status }: Node) => JSON.stringify([spec?.podCIDR, status?.addresses])
  informer.addHandler({ add: changed, delete: changed, update: (old, node) => addresses(old) !== addresses(node) && changed() })
  void informer.synced().then(changed)
  context.signal.addEventListener('abort', changed)
  context.spawn('routed nodes', () => informer.run())
  context.spawn('routes', async () => {
    let isActive = false
    while (!context.signal.aborted) {
      wake = new AbortController()
      const routes = routesOf(podSubnet, informer.cache.list())
      isActive ||= informer.hasSynced() && routes.length > 0
      const failures = isActive ? await write(podSubnet, routes).catch((error) => [`Cannot update routes: ${messageOf(error)}`]) : []
      context.problem('routes', failures.length > 1 ? `${failures[0]} (and ${failures.length - 1} more)` : failures[0])
      await sleep(context.clock, resyncMs, wake.signal).catch(() => {})
    }
  })
}
