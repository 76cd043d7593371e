/**
 * Keeps the Service default/kubernetes pointing to the API servers that live (pkg/controlplane/reconcilers/lease.go). Each
 * renews a Lease in kube-system that says where it is reached; one that is renewed no longer is deleted by whoever sees it.
 * What the endpoints say follows from the Leases alone, so that all servers write the same.
 */

import { formatMicroTime, parseTime } from '../../api/meta/time.js'
import type { Lease } from '../../api/types/coordination-v1.js'
import type { EndpointSlice } from '../../api/types/discovery-v1.js'
import { ignoreNoSpace } from '../resource/no-space.js'
import { changeObject, type Place, removeObject } from '../resource/own-writes.js'
import type { World } from '../resource/world.js'
import { bringUpToDate, createAbsent, planned } from './bootstrap.js'
import { identityLabel, type ServerAddress, serverLease, serviceEndpoints, serviceNameLabel } from './objects.js'
import { attend } from './reconcile-queue.js'

const leases = { group: 'coordination.k8s.io', resource: 'leases' }
const slices = { group: 'discovery.k8s.io', resource: 'endpointslices' }
const renewMs = 10_000
/** Longer than this no server is silent (DefaultEndpointReconcilerTTL). */
const silentMsMax = 15_000

export class ServiceEndpoints {
  readonly #world: World
  readonly #own: ServerAddress
  readonly #ownName: string
  /** When each Lease last changed, by this server's clock: the others' clocks may be wrong. */
  readonly #changedAt = new Map<string, number>()
  #isWithdrawn = false
  #reconciling: Promise<unknown> = Promise.resolve()

  constructor(world: World, own: ServerAddress) {
    this.#world = world
    this.#own = own
    this.#ownName = serverLease(own, '').metadata.name
  }

  /** Reconciles once, and from then on in the background. Call it when the watch cache is filled and the system objects exist. */
  async start(): Promise<void> {
    const { context, lookup } = this.#world
    const { clock } = context
    // Only its timestamp shows that a server fell silent before this one started. A live one creates its Lease again at once.
    for (const { metadata, spec } of this.#leases())
      if (clock.now() - (parseTime(spec?.renewTime ?? '') ?? 0) > silentMsMax) this.#changedAt.set(metadata.name, Number.NEGATIVE_INFINITY)
    const next = (await this.#reconcile().catch(ignoreNoSpace)) ?? renewMs
    const due = attend(context, 'service-endpoints', async () => {
      if (this.#isWithdrawn) return undefined
      const round = this.#reconcile()
      this.#reconciling = round.catch(() => {})
      return round
    })
    clock.after(next, () => due.add('kubernetes'))
    lookup.subscribe(leases, ({ type, object: { metadata } }) => {
      if (metadata.labels?.[identityLabel] === undefined) return
      if (type === 'DELETED') this.#changedAt.delete(metadata.name)
      else this.#changedAt.set(metadata.name, clock.monotonic())
      if (type !== 'MODIFIED') due.add('kubernetes')
    })
  }

  /** Deletes this server's Lease for good. The other servers then update the endpoints. */
  async withdraw(): Promise<void> {
    this.#isWithdrawn = true
    await this.#reconciling
    await removeObject(this.#world, leaseNamed(this.#ownName))
  }

  #leases(): Lease[] {
    const all = this.#world.lookup.list(leases, 'kube-system') as unknown as Lease[]
    return all.filter(({ metadata }) => metadata.labels?.[identityLabel] !== undefined)
  }

  /** Returns the milliseconds until the next renewal or expiry. */
  async #reconcile(): Promise<number> {
    const world = this.#world
    let nextMs = await this.#renew()
    // After a partition, the cache may not yet show the others' renewals.
    if (this.#leases().length > 1) await world.reader.fresh('')
    const live = [this.#own]
    for (const lease of this.#leases()) {
      const { name } = lease.metadata
      if (name === this.#ownName) continue
      const now = world.context.clock.monotonic()
      const changedAt = this.#changedAt.get(name) ?? now
      const leftMs = changedAt + silentMsMax - now
      if (leftMs > 0) {
        this.#changedAt.set(name, changedAt)
        live.push(...addressOf(lease))
        nextMs = Math.min(nextMs, Math.ceil(leftMs))
      } else {
        this.#changedAt.delete(name)
        await removeObject(world, leaseNamed(name))
      }
    }
    await publish(world, live)
    return nextMs
  }

  async #renew(): Promise<number> {
    const world = this.#world
    const now = world.context.clock.now()
    const lease = this.#leases().find(({ metadata }) => metadata.name === this.#ownName)
    const left = (parseTime(lease?.spec?.renewTime ?? '') ?? 0) + renewMs - now
    if (lease && left > 0 && left <= renewMs) return left
    const renewTime = formatMicroTime(now)
    if (lease)
      await changeObject(world, leaseNamed(this.#ownName), (object) => {
        object.spec = { ...(object as Lease).spec, renewTime }
      })
    else await createAbsent(world, planned(world, serverLease(this.#own, renewTime)))
    return renewMs
  }
}

const leaseNamed = (name: string): Place => ({ ...leases, namespace: 'kube-system', name })

async function publish(world: World, servers: readonly ServerAddress[]): Promise<void> {
  const wanted = serviceEndpoints(servers).flatMap((object) => planned(world, object))
  const absent = await createAbsent(world, wanted)
  for (const one of wanted) if (!absent.includes(one)) await bringUpToDate(world, one)
  for (const { metadata } of world.lookup.list(slices, 'default') as unknown as EndpointSlice[])
    if (metadata.labels?.[serviceNameLabel] === 'kubernetes' && !wanted.some(({ key }) => key.endsWith(`/default/${metadata.name}`)))
      await removeObject(world, { ...slices, namespace: 'default', name: metadata.name })
}

function addressOf({ spec }: Lease): ServerAddress[] {
  const at = spec?.holderIdentity ?? ''
  const port = Number(at.slice(at.lastIndexOf(':') + 1))
  return Number.isInteger(port) && port > 0 ? [{ ip: at.slice(0, at.lastIndexOf(':')), port }] : []
}
