/**
 * Keeps the endpoints of default/kubernetes pointing at the live API servers (pkg/controlplane/reconcilers/lease.go). Each server renews a
 * Lease in kube-system that holds its address, and any server deletes an expired one. The endpoints are derived from the Leases alone, so
 * all servers write the same result.
 */

import { isGateOn } from '../../api/gates/history.js'
import { formatMicroTime, parseTime } from '../../api/meta/time.js'
import type { Lease } from '../../api/types/coordination-v1.js'
import type { EndpointSlice } from '../../api/types/discovery-v1.js'
import { changeObject, type ObjectRef, removeObject } from '../resource/internal-writes.js'
import { ignoreNoSpace } from '../resource/no-space.js'
import type { RequestScope } from '../resource/request-scope.js'
import { createAbsent, needsRepair, type Planned, planned, reconcileExisting } from './bootstrap.js'
import { type ServerAddress, serverLabel, serverLease, serviceEndpoints, serviceNameLabel } from './objects.js'
import { startReconciler } from './reconcile-queue.js'

const leases = { group: 'coordination.k8s.io', resource: 'leases' }
const slices = { group: 'discovery.k8s.io', resource: 'endpointslices' }
const renewMs = 10_000
/** A Lease expires after this long without a renewal (DefaultEndpointReconcilerTTL). */
const leaseTtlMs = 15_000

export class ServiceEndpoints {
  readonly #scope: RequestScope
  readonly #own: ServerAddress
  readonly #ownName: string
  readonly #label: string
  /** When each Lease last changed, by this server's clock, because the other servers' clocks may be skewed. */
  readonly #changedAt = new Map<string, number>()
  #isWithdrawn = false
  #reconciling: Promise<unknown> = Promise.resolve()

  constructor(scope: RequestScope, own: ServerAddress) {
    this.#scope = scope
    this.#own = own
    this.#label = serverLabel(isGateOn('APIServerIdentity', scope.registry.gates))
    this.#ownName = serverLease(own, '').metadata.name
  }

  /** Reconciles once, then continues in the background. Call it after the watch cache has synced and the system objects exist. */
  async start(): Promise<void> {
    const { context, lookup } = this.#scope
    const { clock } = context
    // Only renewTime can show that a Lease expired before this server started. If its holder is alive, it recreates the Lease at once.
    for (const { metadata, spec } of this.#leases())
      if (clock.now() - (parseTime(spec?.renewTime ?? '') ?? 0) > leaseTtlMs) this.#changedAt.set(metadata.name, Number.NEGATIVE_INFINITY)
    const next = (await this.#reconcile().catch(ignoreNoSpace)) ?? renewMs
    const reconcile = async (): Promise<number | undefined> => {
      if (this.#isWithdrawn) return undefined
      const round = this.#reconcile()
      this.#reconciling = round.catch(() => {})
      return round
    }
    const queue = startReconciler(context, 'service-endpoints', reconcile, () => this.#mayWrite())
    queue.addAfter('kubernetes', next)
    lookup.subscribe(leases, ({ type, object: { metadata } }) => {
      if (!isServerLease({ metadata })) return
      if (type === 'DELETED') this.#changedAt.delete(metadata.name)
      else this.#changedAt.set(metadata.name, clock.monotonic())
      if (type !== 'MODIFIED') queue.add('kubernetes')
    })
  }

  /** Deletes this server's Lease for good. The other servers then update the endpoints. */
  async withdraw(): Promise<void> {
    this.#isWithdrawn = true
    await this.#reconciling
    await removeObject(this.#scope, leaseNamed(this.#ownName))
  }

  #leases(): Lease[] {
    const all = this.#scope.lookup.list<Lease>(leases, 'kube-system')
    return all.filter(isServerLease)
  }

  /** Whether the endpoints were changed, or a Lease may expire because no running actor renews it. */
  #mayWrite(): boolean {
    const scope = this.#scope
    const { context } = scope
    const others = this.#leases().filter(({ metadata }) => metadata.name !== this.#ownName)
    if (others.length > context.running().filter(({ role, name }) => role === 'apiserver' && name !== context.self.name).length) return true
    const wanted = endpointsOf(scope, [this.#own, ...others.flatMap(addressOf)])
    return wanted.some((one) => needsRepair(scope, one)) || straySlices(scope, wanted).length > 0
  }

  /** Returns the milliseconds until the next renewal or expiry. */
  async #reconcile(): Promise<number> {
    const scope = this.#scope
    let nextMs = await this.#renew()
    // After a partition, the cache may not yet show the others' renewals.
    if (this.#leases().length > 1) await scope.reader.fresh('')
    const live = [this.#own]
    for (const lease of this.#leases()) {
      const { name } = lease.metadata
      if (name === this.#ownName) continue
      const now = scope.context.clock.monotonic()
      const changedAt = this.#changedAt.get(name) ?? now
      const leftMs = changedAt + leaseTtlMs - now
      if (leftMs > 0) {
        this.#changedAt.set(name, changedAt)
        live.push(...addressOf(lease))
        nextMs = Math.min(nextMs, Math.ceil(leftMs))
      } else {
        this.#changedAt.delete(name)
        await removeObject(scope, leaseNamed(name))
      }
    }
    await publish(scope, live)
    return nextMs
  }

  async #renew(): Promise<number> {
    const scope = this.#scope
    const now = scope.context.clock.now()
    const lease = this.#leases().find(({ metadata }) => metadata.name === this.#ownName)
    const left = (parseTime(lease?.spec?.renewTime ?? '') ?? 0) + renewMs - now
    if (lease && left > 0 && left <= renewMs) return left
    const renewTime = formatMicroTime(now)
    if (lease)
      await changeObject(scope, leaseNamed(this.#ownName), (object) => {
        object.spec = { ...(object as Lease).spec, renewTime }
        object.metadata.labels = { [this.#label]: 'kube-apiserver' }
      })
    else await createAbsent(scope, planned(scope, serverLease(this.#own, renewTime, this.#label)))
    return renewMs
  }
}

/** It may have been written before the gate was changed. */
const isServerLease = ({ metadata }: Pick<Lease, 'metadata'>): boolean =>
  [true, false].some((hasIdentity) => metadata.labels?.[serverLabel(hasIdentity)] !== undefined)

const leaseNamed = (name: string): ObjectRef => ({ ...leases, namespace: 'kube-system', name })

const endpointsOf = (scope: RequestScope, servers: readonly ServerAddress[]): Planned[] =>
  serviceEndpoints(servers).flatMap((object) => planned(scope, object))

function straySlices({ lookup }: RequestScope, wanted: readonly Planned[]): EndpointSlice[] {
  const own = lookup.list<EndpointSlice>(slices, 'default').filter(({ metadata }) => metadata.labels?.[serviceNameLabel] === 'kubernetes')
  return own.filter(({ metadata }) => !wanted.some(({ key }) => key.endsWith(`/default/${metadata.name}`)))
}

async function publish(scope: RequestScope, servers: readonly ServerAddress[]): Promise<void> {
  const wanted = endpointsOf(scope, servers)
  const absent = await createAbsent(scope, wanted)
  for (const one of wanted) if (!absent.includes(one)) await reconcileExisting(scope, one)
  for (const { metadata } of straySlices(scope, wanted)) await removeObject(scope, { ...slices, namespace: 'default', name: metadata.name })
}

function addressOf({ spec }: Lease): ServerAddress[] {
  const at = spec?.holderIdentity ?? ''
  const port = Number(at.slice(at.lastIndexOf(':') + 1))
  return Number.isInteger(port) && port > 0 ? [{ ip: at.slice(0, at.lastIndexOf(':')), port }] : []
}
