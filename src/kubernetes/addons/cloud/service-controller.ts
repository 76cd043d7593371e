/** Gives Services of type LoadBalancer an address. */

import { messageOf } from '../../../base/errors.js'
import { hostPortsOf } from '../../api/meta/host-ports.js'
import type { Service } from '../../api/types/core-v1.js'
import { keyOf, services } from '../../client/resources.js'
import { type Controller, type ControllerKit, enqueueSelf } from '../../controllers/framework/controller.js'
import { setLoadBalancer } from './markers.js'
import type { LoadBalancer, LoadBalancers } from './provider.js'
import { watchMetalLb, watchOtherManager } from './replacements.js'

const retryMs = 30_000

export const serviceController = (balancers: LoadBalancers): Controller => ({
  name: 'service-lb-controller',
  component: 'service-controller',
  workers: 1,
  start(kit) {
    const informer = kit.watch(services)
    informer.addHandler(enqueueSelf(kit.queue))
    const enqueueAll = () => {
      for (const service of informer.cache.list()) kit.queue.add(keyOf(service))
    }
    const otherManager = watchOtherManager(kit, enqueueAll)
    const metalLb = watchMetalLb(kit, enqueueAll)
    async function publish(
      kit: ControllerKit,
      service: Service,
      balancer: LoadBalancer | undefined,
      reason: string,
      message: string,
    ): Promise<undefined> {
      const written = await setLoadBalancer(kit.client, service, balancer)
      if (!written) return
      kit.writes.wrote(keyOf(service), informer, written)
      kit.events.event(service, 'Normal', reason, message)
    }
    let hasAdopted = false
    return async (key, kit) => {
      if (!hasAdopted) for (const service of informer.cache.list()) balancers.adopt(service)
      hasAdopted = true
      const service = informer.cache.get(key)
      const replacement = otherManager() ?? metalLb()
      if (!service || service.spec?.loadBalancerClass || !balancers.owns(service)) {
        await balancers.delete(key)
        return undefined
      }
      if (service.spec?.type !== 'LoadBalancer' || replacement) {
        // An address is withdrawn only once, since the replacement may assign a loopback address too.
        if (balancers.has(key) || hostPortsOf(service).size > 0)
          await publish(
            kit,
            service,
            undefined,
            'DeletedLoadBalancer',
            `Deleted load balancer${replacement ? `: ${replacement} takes over` : ''}`,
          )
        await balancers.delete(key)
        return undefined
      }
      const balancer = await ensure(kit, balancers, service)
      if (!balancer) return { requeueAfterMs: retryMs }
      const addresses = new Set(service.spec.ports?.map(({ port }) => `${balancer.ip}:${balancer.hostPorts.get(port) ?? port}`))
      return publish(kit, service, balancer, 'EnsuredLoadBalancer', `Ensured load balancer at ${[...addresses].join(', ')}`)
    }
  },
})

async function ensure({ events }: ControllerKit, balancers: LoadBalancers, service: Service): Promise<LoadBalancer | undefined> {
  try {
    return await balancers.ensure(service, (...event) => events.event(service, ...event))
  } catch (error) {
    events.event(service, 'Warning', 'SyncLoadBalancerFailed', `Error syncing load balancer: ${messageOf(error)}`)
    return undefined
  }
}
