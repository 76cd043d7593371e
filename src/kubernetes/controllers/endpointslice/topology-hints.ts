/** Topology Aware Routing (`service.kubernetes.io/topology-mode: Auto`): each zone gets endpoints in proportion to its CPU. */

import { zoneLabel } from '../../../base/cluster-names.js'
import { Quantity } from '../../api/meta/quantity.js'
import type { Node, Service } from '../../api/types/core-v1.js'
import type { Endpoint } from '../../api/types/discovery-v1.js'

/** An endpoint may get this multiple of an even share of the traffic. */
const overloadMax = 1.2
const controlPlaneLabels = ['node-role.kubernetes.io/control-plane', 'node-role.kubernetes.io/master']

export function wantsTopologyHints({ metadata: { annotations = {} } }: Service): boolean {
  const mode = annotations['service.kubernetes.io/topology-aware-hints'] ?? annotations['service.kubernetes.io/topology-mode']
  return mode === 'Auto' || mode === 'auto'
}

/** Each zone's fraction of the ready workers' CPU. Empty if a worker has no zone or no CPU. */
function zoneShares(nodes: readonly Node[]): Map<string, number> {
  const cpuByZone = new Map<string, number>()
  let total = 0
  for (const {
    metadata: { labels = {} },
    status,
  } of nodes) {
    const isReady = status?.conditions?.some((one) => one.type === 'Ready' && one.status === 'True')
    if (!isReady || controlPlaneLabels.some((key) => key in labels)) continue
    const zone = labels[zoneLabel]
    const cpu = Quantity.parse(status?.allocatable?.['cpu'] ?? '0').toNumber()
    if (!zone || cpu === 0) return new Map()
    cpuByZone.set(zone, (cpuByZone.get(zone) ?? 0) + cpu)
    total += cpu
  }
  return new Map([...cpuByZone].map(([zone, cpu]) => [zone, cpu / total]))
}

/** Sets the hints of `endpoints`. If no safe allocation exists, removes all hints and returns the reason. */
export function assignTopologyHints(endpoints: readonly Endpoint[], nodes: readonly Node[]): string | undefined {
  for (const endpoint of endpoints) delete endpoint.hints
  const ready = endpoints.filter(({ conditions }) => conditions?.ready).sort((a, b) => (a.addresses.join() < b.addresses.join() ? -1 : 1))
  const shares = zoneShares(nodes)
  const sizes = `(${ready.length} endpoints, ${shares.size} zones)`
  if (shares.size < 2) return 'Insufficient Node information: allocatable CPU or zone not specified on one or more nodes'
  if (shares.size > ready.length) return `Insufficient number of endpoints ${sizes}`
  const needed = new Map([...shares].map(([zone, share]) => [zone, Math.ceil((share * ready.length) / overloadMax)]))
  if ([...needed.values()].reduce((sum, count) => sum + count) > ready.length)
    return `Unable to allocate minimum required endpoints to each zone without exceeding overload threshold ${sizes}`
  if (ready.some(({ zone }) => !zone)) return 'One or more endpoints do not have a zone specified'
  for (const endpoint of ready) endpoint.hints = { forZones: [{ name: endpoint.zone ?? '' }] }
  const zones = [...shares].map(([name, share]): Zone => {
    const own = ready.filter(({ zone }) => zone === name)
    return { name, own, surplus: own.length - Math.max(share * ready.length, needed.get(name) ?? 0) }
  })
  lendEndpoints(zones)
  return undefined
}

interface Zone {
  readonly name: string
  /** Its endpoints that serve it. */
  readonly own: Endpoint[]
  /** How many more endpoints serve it than it should have. */
  surplus: number
}

/** Moves hints from the zone with the greatest surplus to the one with the greatest lack, while that brings both closer to their share. */
function lendEndpoints(zones: Zone[]): void {
  for (;;) {
    zones.sort((a, b) => b.surplus - a.surplus || (a.name < b.name ? -1 : 1))
    const giver = zones[0]
    const taker = zones.at(-1)
    if (!giver || !taker || Math.min(giver.surplus, -taker.surplus) < 0.5 || Math.max(giver.surplus, -taker.surplus) < 1) return
    const lent = giver.own.pop()
    if (lent) lent.hints = { forZones: [{ name: taker.name }] }
    giver.surplus--
    taker.surplus++
  }
}
