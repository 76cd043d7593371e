/** Keeps one cloud route for each Node's pod range, and reports it in the Node's NetworkUnavailable condition. */

import { messageOf } from '../../../base/errors.js'
import { conditionIs } from '../../api/meta/conditions.js'
import { formatTime } from '../../api/meta/time.js'
import type { Node } from '../../api/types/core-v1.js'
import { nodes } from '../../client/resources.js'
import type { Controller, ControllerKit } from '../../controllers/framework/controller.js'
import { enqueueKeys } from '../../controllers/framework/enqueue.js'
import type { CloudProvider } from './provider.js'
import { watchOtherManager } from './replacements.js'

const key = 'routes'
const retryMs = 10_000
const routed = { status: 'False', reason: 'RouteCreated', message: 'RouteController created a route' } as const
const unrouted = { status: 'True', reason: 'NoRouteCreated', message: 'RouteController failed to create a route' } as const

export const routeController = ({ instances, routes }: CloudProvider): Controller => ({
  name: 'node-route-controller',
  workers: 1,
  start(kit) {
    const informer = kit.watch(nodes)
    enqueueKeys(kit, informer, () => [key])
    kit.queue.add(key)
    const otherManager = watchOtherManager(kit, () => kit.queue.add(key))
    const cidrOf = (node: Node | undefined) => (instances.owns(node?.spec?.providerID) ? node?.spec?.podCIDR : undefined)
    async function create(node: Node, cidr: string): Promise<boolean> {
      const instance = node.metadata.name
      try {
        await routes.create({ instance, cidr })
        return true
      } catch (error) {
        kit.events.event(node, 'Warning', 'FailedToCreateRoute', `Could not create route ${cidr} for node ${instance}: ${messageOf(error)}`)
        return false
      }
    }
    return async (_key, kit) => {
      if (otherManager()) return undefined
      const existing = new Set<string>()
      for (const route of await routes.list())
        if (cidrOf(informer.cache.get(route.instance)) === route.cidr) existing.add(route.instance)
        else await routes.delete(route)
      let isComplete = true
      for (const node of informer.cache.list()) {
        const cidr = cidrOf(node)
        if (!cidr) continue
        const condition = existing.has(node.metadata.name) || (await create(node, cidr)) ? routed : unrouted
        isComplete &&= condition === routed
        if (!conditionIs(node.status?.conditions, 'NetworkUnavailable', condition.status))
          kit.writes.wrote(key, informer, await report(kit, node, condition))
      }
      return isComplete ? undefined : { requeueAfterMs: retryMs }
    }
  },
})

function report({ client, now }: ControllerKit, { metadata }: Node, condition: typeof routed | typeof unrouted): Promise<Node> {
  const time = formatTime(now())
  const conditions = [{ type: 'NetworkUnavailable', ...condition, lastHeartbeatTime: time, lastTransitionTime: time }]
  return client.patch(nodes, metadata.name, 'strategic', { status: { conditions } }, { subresource: 'status' })
}
