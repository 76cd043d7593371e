/** Mirrors the user-managed Endpoints of Services without a selector into EndpointSlices. reconcile.ts computes the changes. */

import type { Endpoints } from '../../api/types/core-v1.js'
import type { EndpointSlice } from '../../api/types/discovery-v1.js'
import { endpointSlices, endpoints as endpointsResource, services as servicesResource } from '../../client/resources.js'
import { isNamespaceTerminating } from '../../client/status-error.js'
import { type Controller, type ControllerKit, enqueueSelf } from '../framework/controller.js'
import { createDependent, deleteDependent } from '../framework/dependents.js'
import { endpointSliceMirroringDefinition } from './definition.js'
import { addressesMax, type MirrorPlan, managedBy, managedByLabel, planMirror, serviceNameLabel, totalAddressesMax } from './reconcile.js'

const skipLabel = 'endpointslice.kubernetes.io/skip-mirror'
const leaderAnnotation = 'control-plane.alpha.kubernetes.io/leader'

export const endpointSliceMirroringController: Controller = {
  name: endpointSliceMirroringDefinition.name,
  component: 'endpoint-slice-mirroring-controller',
  start(kit) {
    const services = kit.watch(servicesResource, {
      trim(service) {
        const { selector } = service.spec ?? {}
        service.spec = selector ? { selector } : {}
        delete service.status
      },
    })
    const sources = kit.watch(endpointsResource)
    const slices = kit.watch(endpointSlices, {
      isOutput: true,
      select: { labelSelector: `${managedByLabel}=${managedBy}` },
      indexes: { service: (slice) => [serviceOf(slice)] },
    })
    services.addHandler(enqueueSelf(kit.queue))
    sources.addHandler(enqueueSelf(kit.queue))
    const enqueueService = (slice: EndpointSlice) => kit.queue.add(serviceOf(slice))
    slices.addHandler({ add: enqueueService, update: (_old, slice) => enqueueService(slice), delete: enqueueService })
    return async (key, kit) => {
      const source = sources.cache.get(key)
      const service = services.cache.get(key)
      const existing = slices.cache.byIndex('service', key)
      const mirrored = source && service && !service.spec?.selector && isMirrored(source)
      const plan: MirrorPlan = mirrored
        ? planMirror(source, existing)
        : { create: [], update: [], remove: existing, invalid: 0, skipped: 0 }
      if (source) warn(kit, source, plan)
      try {
        if (!source?.metadata.deletionTimestamp) for (const slice of plan.create) await createDependent(kit, key, slices, slice)
      } catch (error) {
        if (isNamespaceTerminating(error)) return undefined
        throw error
      }
      for (const slice of plan.update) kit.writes.wrote(key, slices, await kit.client.update(endpointSlices, slice))
      for (const slice of plan.remove) await deleteDependent(kit, key, slices, slice)
      if (!source && !service) kit.writes.forget(key)
      return undefined
    }
  },
}

const serviceOf = ({ metadata }: EndpointSlice): string => `${metadata.namespace}/${metadata.labels?.[serviceNameLabel]}`

function isMirrored({ metadata }: Endpoints): boolean {
  return metadata.labels?.[skipLabel] !== 'true' && metadata.annotations?.[leaderAnnotation] === undefined
}

function warn({ events }: ControllerKit, source: Endpoints, { invalid, skipped, isTooLarge }: MirrorPlan): void {
  if (isTooLarge) {
    const message = `Not mirrored: the EndpointSlices would have more than ${totalAddressesMax} addresses, because subsets share ports`
    events.event(source, 'Warning', 'TooManyAddressesToMirror', message)
  }
  if (invalid > 0)
    events.event(source, 'Warning', 'InvalidIPAddress', `Skipped ${invalid} invalid IP addresses when mirroring to EndpointSlices`)
  if (skipped > 0) {
    const message = `A max of ${addressesMax} addresses can be mirrored to EndpointSlices per Endpoints subset. ${skipped + invalid} addresses were skipped`
    events.event(source, 'Warning', 'TooManyAddressesToMirror', message)
  }
}
