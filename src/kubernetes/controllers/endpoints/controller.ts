/** The Endpoints controller (pkg/controller/endpoint) maintains the Endpoints object of each Service that has a selector. */

import { messageOf } from '../../../base/errors.js'
import { semanticallyEqual } from '../../api/meta/equality.js'
import { formatTime } from '../../api/meta/time.js'
import type { Endpoints } from '../../api/types/core-v1.js'
import { byNamespace } from '../../client/indexer.js'
import { endpoints as endpointsResource, keyOf, services as servicesResource } from '../../client/resources.js'
import { isAlreadyExists, isConflict, isNamespaceTerminating, mayHaveApplied } from '../../client/status-error.js'
import { type Controller, type ControllerKit, enqueueSelf } from '../framework/controller.js'
import { deleteDependent, tryAgain } from '../framework/dependents.js'
import { pace } from '../framework/pace.js'
import { assertListed, watchSelectedPods } from '../framework/selected-pods.js'
import { matcherOfPairs } from '../framework/selector.js'
import { isHeadless, lastTriggerTime, podsOfService, servicePodHandler, trimToEndpoint } from '../framework/service-endpoints.js'
import { endpointsDefinition } from './definition.js'
import { planEndpoints } from './reconcile.js'

const headlessLabel = 'service.kubernetes.io/headless'
const managedByLabel = 'endpoints.kubernetes.io/managed-by'
const triggerTimeAnnotation = 'endpoints.kubernetes.io/last-change-trigger-time'
const overCapacityAnnotation = 'endpoints.kubernetes.io/over-capacity'
/** Marks an Endpoints object as a leader election lock, which belongs to no Service. */
const leaderAnnotation = 'control-plane.alpha.kubernetes.io/leader'

export const endpointsController: Controller = {
  name: endpointsDefinition.name,
  component: 'endpoint-controller',
  start(kit) {
    const services = kit.watch(servicesResource, { indexes: { namespace: byNamespace } })
    const pods = watchSelectedPods(kit, services, podsOfService, { indexes: { namespace: byNamespace }, trim: trimToEndpoint })
    const endpoints = kit.watch(endpointsResource, { isOutput: true })
    services.addHandler(enqueueSelf(kit.queue))
    pods.addHandler(servicePodHandler(kit.queue, services))
    // Clean up Endpoints whose Service was deleted while the controller was down, and recreate Endpoints that a user deleted.
    endpoints.addHandler({ add: (one) => kit.queue.add(keyOf(one)), delete: (one) => kit.queue.add(keyOf(one)) })

    return async (key, kit) => {
      const service = services.cache.get(key)
      const current = endpoints.cache.get(key)
      if (!service) {
        const ours =
          current &&
          (current.metadata.labels?.[managedByLabel] !== undefined || current.metadata.annotations?.[triggerTimeAnnotation] !== undefined)
        if (ours && current.metadata.annotations?.[leaderAnnotation] === undefined) await deleteDependent(kit, key, endpoints, current)
        if (!current) kit.writes.forget(key)
        return undefined
      }
      const selector = podsOfService(service)?.labels
      if (!selector) return undefined
      await pods.listedFor(service)
      assertListed(pods, service)
      const matches = matcherOfPairs(selector)
      const selected = pods.cache.byIndex('namespace', service.metadata.namespace ?? '').filter(({ metadata }) => matches(metadata.labels))
      const { subsets, truncated } = planEndpoints(service, selected)
      const labels = {
        ...withoutLabel(service.metadata.labels),
        ...(isHeadless(service) ? { [headlessLabel]: '' } : {}),
        [managedByLabel]: 'endpoint-controller',
      }
      const same = current && semanticallyEqual(current.subsets, subsets) && semanticallyEqual(current.metadata.labels, labels)
      if (same && (current.metadata.annotations?.[overCapacityAnnotation] !== undefined) === truncated) {
        await pace(kit, selected.length)
        return undefined
      }
      const trigger = lastTriggerTime(service, selected)
      const annotations: Record<string, string> = {
        ...current?.metadata.annotations,
        ...(trigger === undefined ? {} : { [triggerTimeAnnotation]: formatTime(trigger) }),
      }
      delete annotations[overCapacityAnnotation]
      if (truncated) annotations[overCapacityAnnotation] = 'truncated'
      const { name, namespace } = service.metadata
      const next: Endpoints = {
        apiVersion: 'v1',
        kind: 'Endpoints',
        metadata: { ...current?.metadata, name, namespace, labels, annotations },
        subsets,
      }
      try {
        kit.writes.wrote(key, endpoints, await write(kit, next, current !== undefined))
      } catch (error) {
        // No update of the Endpoints queues their key, so the retry must see whether this one was stored.
        if (mayHaveApplied(error)) kit.writes.unknown(key, endpoints)
        throw error
      }
      await pace(kit, selected.length)
      return undefined
    }
  },
}

async function write({ client, events }: ControllerKit, next: Endpoints, exists: boolean): Promise<Partial<Endpoints>> {
  try {
    return await (exists ? client.update(endpointsResource, next) : client.create(endpointsResource, next))
  } catch (error) {
    if (isNamespaceTerminating(error)) return {}
    if (isAlreadyExists(error)) throw tryAgain(`endpoints "${keyOf(next)}" already exist`)
    if (!exists)
      events.event(next, 'Warning', 'FailedToCreateEndpoint', `Failed to create endpoint for service ${keyOf(next)}: ${messageOf(error)}`)
    else if (!isConflict(error))
      events.event(next, 'Warning', 'FailedToUpdateEndpoint', `Failed to update endpoint ${keyOf(next)}: ${messageOf(error)}`)
    throw error
  }
}

function withoutLabel(labels: Record<string, string> | undefined): Record<string, string> {
  return Object.fromEntries(Object.entries(labels ?? {}).filter(([key]) => key !== headlessLabel))
}
