/** The health of each zone, which sets the rate at which pods are evicted from its unready nodes. */
import type { Node } from '../../api/types/core-v1.js'
import type { EvictionSettings } from '../framework/settings.js'
import { nodeCondition } from './reconcile.js'

const exclusionLabel = 'node.kubernetes.io/exclude-disruption'

export function zoneOf({ metadata: { labels = {} } }: Node): string {
  const label = (name: string) => labels[`failure-domain.beta.kubernetes.io/${name}`] ?? labels[`topology.kubernetes.io/${name}`] ?? ''
  return `${label('region')}/${label('zone')}`
}

/** Counts ready and unready nodes per zone. Each node event costs constant time. */
export class Zones {
  readonly #zones = new Map<string, { ready: number; unready: number }>()
  #ready = 0

  /** Adds a node to the counts, or removes it. */
  count(node: Node, change: 1 | -1): void {
    if (node.metadata.labels?.[exclusionLabel] !== undefined) return
    const name = zoneOf(node)
    const zone = this.#zones.get(name) ?? { ready: 0, unready: 0 }
    if (nodeCondition(node, 'Ready')?.status === 'True') {
      zone.ready += change
      this.#ready += change
    } else zone.unready += change
    if (zone.ready + zone.unready === 0) this.#zones.delete(name)
    else this.#zones.set(name, zone)
  }

  /** No zone has a ready node. The likely cause is that the control plane is cut off, so no pod should be evicted. */
  get allDisrupted(): boolean {
    return this.#ready === 0
  }

  /** Nodes per second that may get a NoExecute taint. Partial disruption lowers the rate; the loss of one whole zone does not. */
  evictionRate(zone: string, settings: EvictionSettings = {}): number {
    const { rate = 0.1, secondaryRate = 0.01, smallZoneNodes = 50, unhealthyPart = 0.55 } = settings
    if (this.allDisrupted) return 0
    const { ready = 0, unready = 0 } = this.#zones.get(zone) ?? {}
    const isPartlyDisrupted = ready > 0 && unready > 2 && unready / (ready + unready) >= unhealthyPart
    if (!isPartlyDisrupted) return rate
    return ready + unready > smallZoneNodes ? secondaryRate : 0
  }
}
