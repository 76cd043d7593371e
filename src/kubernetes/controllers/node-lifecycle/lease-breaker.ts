/**
 * NodeControllerLeaseCircuitBreaker: a stalled watch of Leases makes every node look silent. So a silent node's Lease is read from the API
 * server, and if the cache is behind, the health checks of all nodes pause until it has caught up.
 */
import type { Lease } from '../../api/types/coordination-v1.js'
import type { Client } from '../../client/client.js'
import type { Informer, Progress } from '../../client/informer.js'
import { compareResourceVersions } from '../../client/resources.js'
import { ignoreNotFound } from '../../client/status-error.js'

export const leaseNamespace = 'kube-node-lease'

export class LeaseBreaker {
  readonly #leases: Informer<Lease>
  #awaited: Pick<Progress, 'resourceVersion' | 'listsAsked'> | undefined

  constructor(leases: Informer<Lease>) {
    this.#leases = leases
  }

  get isOpen(): boolean {
    if (!this.#awaited) return false
    const { resourceVersion, listSeen } = this.#leases.progress()
    // A later list also counts, because a store that was rolled back may not reach the revision again for long.
    return listSeen <= this.#awaited.listsAsked && compareResourceVersions(resourceVersion, this.#awaited.resourceVersion) < 0
  }

  /** Reports whether the cache lacks the latest version of the node's Lease, and opens the breaker if so. Throws if the read fails. */
  async trips(client: Client, node: string): Promise<boolean> {
    const cached = this.#leases.cache.get(`${leaseNamespace}/${node}`)
    const live = await client.get(this.#leases.resource, node, { namespace: leaseNamespace }).catch(ignoreNotFound)
    const resourceVersion = live?.metadata.resourceVersion
    if (!resourceVersion || resourceVersion === cached?.metadata.resourceVersion) return false
    this.#awaited = { resourceVersion, listsAsked: this.#leases.progress().listsAsked }
    return true
  }
}
