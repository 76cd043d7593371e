/**
 * Ranges of Services' addresses (pkg/controller/servicecidrs): says that one is ready, and keeps it from going while it
 * alone has addresses that are taken.
 */
import { findCondition, setCondition } from '../../api/meta/conditions.js'
import type { IPAddress, ServiceCIDR } from '../../api/types/networking-v1.js'
import { type Cidr, cidrContains, parseCidr, parseIp } from '../../api/validation/ip.js'
import { ipAddresses, serviceCidrs } from '../../client/resources.js'
import { ignoreNotFound } from '../../client/status-error.js'
import { formatTime, parseTime } from '../../client/time.js'
import { type Controller, type ControllerKit, enqueueSelf, type Settled } from '../framework/controller.js'
import { addFinalizer, removeFinalizer } from '../framework/finalizers.js'

const finalizer = 'networking.k8s.io/service-cidr-finalizer'
/** Milliseconds in which everybody who gives addresses has heard that the range goes. */
const graceMs = 10_000

const ready = { type: 'Ready', status: 'True', reason: '', message: 'Kubernetes Service CIDR is ready' }
const terminating = {
  type: 'Ready',
  status: 'False',
  reason: 'Terminating',
  message: 'There are still IPAddresses referencing the ServiceCIDR, please remove them or create a new ServiceCIDR',
}

export const serviceCidrController: Controller = {
  name: 'service-cidr-controller',
  start(kit) {
    const ranges = kit.watch(serviceCidrs)
    const addresses = kit.watch(ipAddresses, { select: { labelSelector: 'ipaddress.kubernetes.io/managed-by=ipallocator.k8s.io' } })
    /** What changes one may decide over another that is on its way out. */
    const enqueueLeaving = () => {
      for (const { metadata } of ranges.cache.list()) if (metadata.deletionTimestamp) kit.queue.add(metadata.name)
    }
    ranges.addHandler(enqueueSelf(kit.queue))
    ranges.addHandler({ add: enqueueLeaving, delete: enqueueLeaving })
    addresses.addHandler({ add: enqueueLeaving, delete: enqueueLeaving })
    return async (key) => {
      const range = ranges.cache.get(key)
      if (!range) return undefined
      if (range.metadata.deletionTimestamp) return letGo(kit, range, ranges.cache.list(), addresses.cache.list())
      await addFinalizer(kit, serviceCidrs, range, finalizer)
      await say(kit, range, ready)
      return undefined
    }
  },
}

async function letGo(
  kit: ControllerKit,
  range: ServiceCIDR,
  ranges: readonly ServiceCIDR[],
  addresses: readonly IPAddress[],
): Promise<Settled | undefined> {
  if (!mayGo(range, ranges, addresses)) {
    await say(kit, range, terminating)
    return undefined
  }
  const left = (parseTime(range.metadata.deletionTimestamp) ?? 0) + graceMs - kit.now()
  if (left > 0) return { againAfterMs: left }
  await removeFinalizer(kit, serviceCidrs, range, finalizer)
  return undefined
}

/** Whether every address in it that is taken is in another range, too. */
export function mayGo(range: ServiceCIDR, ranges: readonly ServiceCIDR[], addresses: readonly IPAddress[]): boolean {
  const networks = (one: ServiceCIDR): Cidr[] => (one.spec?.cidrs ?? []).flatMap((text) => parseCidr(text) ?? [])
  const own = networks(range)
  const others = ranges.filter(({ metadata }) => metadata.name !== range.metadata.name).flatMap(networks)
  return addresses.every(({ metadata }) => {
    const address = parseIp(metadata.name)
    const isIn = (cidr: Cidr) => address !== undefined && cidrContains(cidr, address)
    return !own.some(isIn) || others.some(isIn)
  })
}

async function say({ client, now }: ControllerKit, range: ServiceCIDR, condition: typeof ready): Promise<void> {
  const old = findCondition(range.status?.conditions, 'Ready')
  // The range that the cluster began with says it in words of its own.
  if (old?.status === condition.status) return
  const conditions = [...setCondition(range.status?.conditions, condition, formatTime(now()))]
  await client
    .patch(serviceCidrs, range.metadata.name, 'merge', { status: { conditions } }, { subresource: 'status' })
    .catch(ignoreNotFound)
}
