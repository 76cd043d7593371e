/**
 * Runs in a cluster without the cloud add-on. If a LoadBalancer Service gets no address, it records an Event that suggests that add-on.
 * Upstream's controller of this name does nothing without a cloud provider.
 */

import { forgetful } from '../../../kernel/resets.js'
import type { Service } from '../../api/types/core-v1.js'
import { services } from '../../client/resources.js'
import { type Controller, enqueueSelf } from '../framework/controller.js'
import { serviceLbDefinition } from './definition.js'

/** The user's own implementation, such as MetalLB, gets this long to assign an address. */
const graceMs = 3_000
const message =
  'Nothing has assigned an address to this load balancer. Start the cluster with the add-on "cloud", or install an implementation such as MetalLB'

const isUnserved = ({ metadata, spec, status }: Service): boolean =>
  spec?.type === 'LoadBalancer' && !spec.loadBalancerClass && !status?.loadBalancer?.ingress?.length && !metadata.deletionTimestamp

interface Wait {
  readonly uid: string | undefined
  readonly endsAt: number
  isReported: boolean
}

export const serviceLbController: Controller = {
  name: serviceLbDefinition.name,
  start(kit) {
    const informer = kit.watch(services)
    informer.addHandler(enqueueSelf<Service>(kit.queue))
    const waits = forgetful(kit.context.resets, () => new Map<string, Wait>())
    return async (key, kit) => {
      const service = informer.cache.get(key)
      if (!service || !isUnserved(service)) {
        waits().delete(key)
        return undefined
      }
      const { uid } = service.metadata
      const known = waits().get(key)
      const now = kit.context.clock.monotonic()
      const wait = known && known.uid === uid ? known : { uid, endsAt: now + graceMs, isReported: false }
      waits().set(key, wait)
      if (now < wait.endsAt) return { requeueAfterMs: wait.endsAt - now }
      if (!wait.isReported) kit.events.event(service, 'Warning', 'NoLoadBalancerProvider', message)
      wait.isReported = true
      return undefined
    }
  },
}
