/**
 * The ServiceCIDR controller (pkg/controller/servicecidrs) marks each ServiceCIDR as ready, and blocks its deletion while it has allocated
 * IPs that no other ServiceCIDR covers.
 */

import { findCondition } from '../../api/meta/conditions.js'
import { serviceCidrFinalizer } from '../../api/meta/controller-defaults.js'
import { formatTime, parseTime } from '../../api/meta/time.js'
import type { IPAddress, ServiceCIDR } from '../../api/types/networking-v1.js'
import { type Cidr, cidrContainsHost, parseCidr, parseIp } from '../../api/validation/ip.js'
import { ipAddresses, serviceCidrs } from '../../client/resources.js'
import { ignoreNotFound } from '../../client/status-error.js'
import { type Controller, type ControllerKit, enqueueSelf, type ReconcileResult } from '../framework/controller.js'
import { addFinalizer, removeFinalizer } from '../framework/finalizers.js'
import { serviceCidrDefinition } from './definition.js'

/** The time for every IP allocator to observe that a ServiceCIDR is terminating. */
const graceMs = 10_000

const ready = { type: 'Ready', status: 'True', reason: '', message: 'Kubernetes Service CIDR is ready' }
const terminating = {
  type: 'Ready',
  status: 'False',
  reason: 'Terminating',
  message: 'There are still IPAddresses referencing the ServiceCIDR, please remove them or create a new ServiceCIDR',
}

export const serviceCidrController: Controller = {
  name: serviceCidrDefinition.name,
  start(kit) {
    const ranges = kit.watch(serviceCidrs)
    const addresses = kit.watch(ipAddresses, { select: { labelSelector: 'ipaddress.kubernetes.io/managed-by=ipallocator.k8s.io' } })
    /** Adding or deleting a ServiceCIDR or IPAddress can change whether a terminating ServiceCIDR can be deleted. */
    const enqueueTerminating = () => {
      for (const { metadata } of ranges.cache.list()) if (metadata.deletionTimestamp) kit.queue.add(metadata.name)
    }
    ranges.addHandler(enqueueSelf(kit.queue))
    ranges.addHandler({ add: enqueueTerminating, delete: enqueueTerminating })
    addresses.addHandler({ add: enqueueTerminating, delete: enqueueTerminating })
    return async (key, kit) => {
      const range = ranges.cache.get(key)
      if (!range) return undefined
      if (range.metadata.deletionTimestamp) return finalize(kit, range, ranges.cache.list(), addresses.cache.list())
      await addFinalizer(kit, serviceCidrs, range, serviceCidrFinalizer)
      await setReadyCondition(kit, range, ready)
      return undefined
    }
  },
}

async function finalize(
  kit: ControllerKit,
  range: ServiceCIDR,
  ranges: readonly ServiceCIDR[],
  addresses: readonly IPAddress[],
): Promise<ReconcileResult | undefined> {
  if (!canDelete(range, ranges, addresses)) {
    await setReadyCondition(kit, range, terminating)
    return undefined
  }
  const left = (parseTime(range.metadata.deletionTimestamp) ?? 0) + graceMs - kit.now()
  if (left > 0) return { requeueAfterMs: left }
  await removeFinalizer(kit, serviceCidrs, range, serviceCidrFinalizer)
  return undefined
}

/** Reports whether every allocated IP in the range is also in another range. */
function canDelete(range: ServiceCIDR, ranges: readonly ServiceCIDR[], addresses: readonly IPAddress[]): boolean {
  const networks = (one: ServiceCIDR): Cidr[] => (one.spec?.cidrs ?? []).flatMap((text) => parseCidr(text) ?? [])
  const own = networks(range)
  const others = ranges.filter(({ metadata }) => metadata.name !== range.metadata.name).flatMap(networks)
  return addresses.every(({ metadata }) => {
    const address = parseIp(metadata.name)
    const isIn = (cidr: Cidr) => address !== undefined && cidrContainsHost(cidr, address)
    return !own.some(isIn) || others.some(isIn)
  })
}

async function setReadyCondition({ client, now }: ControllerKit, range: ServiceCIDR, condition: typeof ready): Promise<void> {
  const old = findCondition(range.status?.conditions, 'Ready')
  // Compare only the status, because the default ServiceCIDR has its own message.
  if (old?.status === condition.status) return
  const applied: ServiceCIDR = {
    apiVersion: range.apiVersion,
    kind: range.kind,
    metadata: { name: range.metadata.name },
    status: { conditions: [{ ...condition, lastTransitionTime: formatTime(now()) }] },
  }
  await client
    .apply(serviceCidrs, applied, { subresource: 'status', fieldManager: serviceCidrDefinition.name, force: true })
    .catch(ignoreNotFound)
}
