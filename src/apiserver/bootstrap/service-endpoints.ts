/**
 * Keeps the Service default/kubernetes pointing to the API servers that live (pkg/controlplane/reconcilers/lease.go). Each
 * renews a Lease in kube-system that says where it is reached; one that is renewed no longer is deleted by whoever sees it.
 * What the endpoints say follows from the Leases alone, so that all servers write the same.
 */

import { formatMicroTime, parseTime } from '../../api/meta/time.js'
import type { Lease } from '../../api/types/coordination-v1.js'
import type { EndpointSlice } from '../../api/types/discovery-v1.js'
import { ignoreNoSpace } from '../resource/no-space.js'
import { changeObject, removeObject } from '../resource/own-writes.js'
import type { World } from '../resource/world.js'
import { bringUpToDate, createAbsent, planned } from './bootstrap.js'
import { identityLabel, type ServerAddress, serverLease, serviceEndpoints, serviceNameLabel } from './objects.js'
import { attend } from './reconcile-queue.js'

const leases = { group: 'coordination.k8s.io', resource: 'leases' }
const slices = { group: 'discovery.k8s.io', resource: 'endpointslices' }
const renewMs = 10_000
/** Longer than this no server is silent (DefaultEndpointReconcilerTTL). */
const silentMsMax = 15_000

/** Sees to it once, and from then on by Context.spawn. Called when the watch cache is filled and the first objects are made. */
export async function attendServiceEndpoints(world: World, own: ServerAddress): Promise<void> {
  const { context, lookup } = world
  const { clock } = context
  const ownName = serverLease(own, '').metadata.name
  /** What was last seen of the others, and when by our own clock: theirs may be wrong. */
  const seen = new Map<string, { readonly version: string | undefined; readonly at: number }>()
  const all = (): Lease[] =>
    (lookup.list(leases, 'kube-system') as unknown as Lease[]).filter(({ metadata }) => metadata.labels?.[identityLabel] !== undefined)

  async function renew(): Promise<number> {
    const lease = all().find(({ metadata }) => metadata.name === ownName)
    const left = (parseTime(lease?.spec?.renewTime ?? '') ?? 0) + renewMs - clock.now()
    if (lease && left > 0 && left <= renewMs) return left
    const renewTime = formatMicroTime(clock.now())
    if (lease)
      await changeObject(world, { ...leases, namespace: 'kube-system', name: ownName }, (object) => {
        object.spec = { ...(object as Lease).spec, renewTime }
      })
    else await createAbsent(world, planned(world, serverLease(own, renewTime)))
    return renewMs
  }
  function isSilent({ metadata, spec }: Lease): boolean {
    const { name, resourceVersion: version } = metadata
    const before = seen.get(name)
    if (before?.version === version && before) return clock.monotonic() - before.at > silentMsMax
    seen.set(name, { version, at: clock.monotonic() })
    // Of one that was silent before we came only its own clock tells.
    return before === undefined && clock.now() - (parseTime(spec?.renewTime ?? '') ?? 0) > silentMsMax
  }
  async function reconcile(): Promise<number> {
    const left = await renew()
    const others = all().filter(({ metadata }) => metadata.name !== ownName)
    const silent = others.filter(isSilent)
    for (const { metadata } of silent) {
      seen.delete(metadata.name)
      await removeObject(world, { ...leases, namespace: 'kube-system', name: metadata.name })
    }
    const live = others.filter((lease) => !silent.includes(lease)).flatMap(addressOf)
    const wanted = serviceEndpoints([own, ...live]).flatMap((object) => planned(world, object))
    const absent = await createAbsent(world, wanted)
    for (const one of wanted) if (!absent.includes(one)) await bringUpToDate(world, one)
    for (const { metadata } of lookup.list(slices, 'default') as unknown as EndpointSlice[])
      if (metadata.labels?.[serviceNameLabel] === 'kubernetes' && !wanted.some(({ key }) => key.endsWith(`/default/${metadata.name}`)))
        await removeObject(world, { ...slices, namespace: 'default', name: metadata.name })
    return left
  }

  const next = (await reconcile().catch(ignoreNoSpace)) ?? renewMs
  const due = attend(context, 'service-endpoints', reconcile)
  clock.after(next, () => due.add('kubernetes'))
  // Who comes or goes is told of at once.
  lookup.subscribe(leases, ({ type, object }) => {
    if (type !== 'MODIFIED' && object.metadata.labels?.[identityLabel] !== undefined) due.add('kubernetes')
  })
}

function addressOf({ spec }: Lease): ServerAddress[] {
  const at = spec?.holderIdentity ?? ''
  const port = Number(at.slice(at.lastIndexOf(':') + 1))
  return Number.isInteger(port) && port > 0 ? [{ ip: at.slice(0, at.lastIndexOf(':')), port }] : []
}
