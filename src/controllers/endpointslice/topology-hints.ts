/** Topology Aware Routing (`service.kubernetes.io/topology-mode: Auto`): each zone gets endpoints in proportion to its CPU. */
import { Quantity } from '../../api/meta/quantity.js'
import type { Node, Service } from '../../api/types/core-v1.js'
import type { Endpoint } from '../../api/types/discovery-v1.js'
import { zoneLabel } from './reconcile.js'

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
  // Every endpoint starts in its own zone. Those beyond a zone's minimum can then serve a zone that is short.
  const spare: Endpoint[] = []
  for (const endpoint of ready) {
    const name = endpoint.zone ?? ''
    const missing = needed.get(name) ?? 0
    endpoint.hints = { forZones: [{ name }] }
    if (missing > 0) needed.set(name, missing - 1)
    else spare.push(endpoint)
  }
  for (const [name, missing] of needed) for (const endpoint of spare.splice(0, missing)) endpoint.hints = { forZones: [{ name }] }
  return undefined
}
