/**
 * The EndpointSlice controller (pkg/controller/endpointslice) maintains the slices of each Service that has a selector. reconcile.ts
 * computes the changes.
 */

import { messageOf } from '../../../base/errors.js'
import { isGateOn } from '../../api/gates/history.js'
import { semanticallyEqual } from '../../api/meta/equality.js'
import { formatTime } from '../../api/meta/time.js'
import type { Node, Service } from '../../api/types/core-v1.js'
import type { Endpoint, EndpointSlice } from '../../api/types/discovery-v1.js'
import { byNamespace } from '../../client/indexer.js'
import type { Informer } from '../../client/informer.js'
import { endpointSlices, keyOf, nodes as nodesResource, services as servicesResource } from '../../client/resources.js'
import { isNamespaceTerminating } from '../../client/status-error.js'
import { type Controller, type ControllerKit, enqueueSelf } from '../framework/controller.js'
import { createDependent, deleteDependent } from '../framework/dependents.js'
import { pace } from '../framework/pace.js'
import { assertListed, type SelectedPods, watchSelectedPods } from '../framework/selected-pods.js'
import { matcherOfPairs } from '../framework/selector.js'
import { lastTriggerTime, podsOfService, servicePodHandler, trimToEndpoint } from '../framework/service-endpoints.js'
import { endpointSliceDefinition } from './definition.js'
import { lacksNode, managedBy, managedByLabel, type ObservedService, planSlices, type SlicePlan, serviceNameLabel } from './reconcile.js'
import { assignTopologyHints, wantsTopologyHints } from './topology-hints.js'

const triggerTimeAnnotation = 'endpoints.kubernetes.io/last-change-trigger-time'
const hintsEnabled = 'Topology Aware Hints has been enabled'

interface State {
  readonly services: Informer<Service>
  readonly pods: SelectedPods<Service>
  readonly nodes: Informer<Node>
  readonly slices: Informer<EndpointSlice>
  /** The last event about topology hints, by Service key and address type. */
  readonly hintMessages: Map<string, Record<string, string>>
}

export const endpointSliceController: Controller = {
  name: endpointSliceDefinition.name,
  component: 'endpoint-slice-controller',
  start(kit) {
    const services = kit.watch(servicesResource, {
      indexes: { namespace: byNamespace, topology: (service) => (wantsTopologyHints(service) ? ['auto'] : []) },
    })
    const pods = watchSelectedPods(kit, services, podsOfService, {
      indexes: { namespace: byNamespace, node: ({ spec }) => (spec?.nodeName ? [spec.nodeName] : []) },
      trim: trimToEndpoint,
    })
    const nodes = kit.watch(nodesResource, {
      trim: (node) => {
        const { allocatable, conditions = [] } = node.status ?? {}
        node.status = {
          allocatable,
          conditions: conditions.filter(({ type }) => type === 'Ready').map(({ type, status }) => ({ type, status })),
        }
      },
    })
    const slices = kit.watch(endpointSlices, {
      isOutput: true,
      indexes: {
        service: ({ metadata }) =>
          metadata.labels?.[managedByLabel] === managedBy ? [`${metadata.namespace}/${metadata.labels[serviceNameLabel]}`] : [],
      },
    })
    const state: State = { services, pods, nodes, slices, hintMessages: new Map() }
    addHandlers(kit, state)
    return (key, kit) => reconcile(kit, state, key)
  },
}

function addHandlers({ queue }: ControllerKit, { services, pods, nodes, slices }: State): void {
  const podHandler = servicePodHandler(queue, services)
  services.addHandler(enqueueSelf(queue))
  pods.addHandler(podHandler)
  const sliceChanged = ({ metadata }: EndpointSlice) => {
    if (metadata.labels?.[managedByLabel] === managedBy) queue.add(`${metadata.namespace}/${metadata.labels[serviceNameLabel]}`)
  }
  slices.addHandler({
    add: sliceChanged,
    delete: sliceChanged,
    update(old, slice) {
      sliceChanged(old)
      sliceChanged(slice)
    },
  })
  const nodeChanged = ({ metadata }: Node) => {
    for (const pod of pods.cache.byIndex('node', metadata.name)) podHandler.add?.(pod)
    for (const service of services.cache.byIndex('topology', 'auto')) queue.add(keyOf(service))
  }
  nodes.addHandler({
    add: nodeChanged,
    delete: nodeChanged,
    update(old, node) {
      if (!semanticallyEqual([old.metadata.labels, old.status], [node.metadata.labels, node.status])) nodeChanged(node)
    },
  })
}

async function reconcile(kit: ControllerKit, state: State, key: string): Promise<undefined> {
  const service = state.services.cache.get(key)
  if (!service || !wantsTopologyHints(service)) forgetHints(kit, state, key, service)
  // The garbage collector deletes the slices of a deleted Service.
  if (!service) {
    kit.writes.forget(key)
    return undefined
  }
  const selector = podsOfService(service)?.labels
  // As upstream, a Service keeps the slices that it had before it lost its selector or became an ExternalName.
  if (!selector) return undefined
  await state.pods.listedFor(service)
  assertListed(state.pods, service)
  const matches = matcherOfPairs(selector)
  const pods = state.pods.cache.byIndex('namespace', service.metadata.namespace ?? '').filter(({ metadata }) => matches(metadata.labels))
  const isKnown = !service.spec?.trafficDistribution?.startsWith('PreferSame') || isGateOn('PreferSameTrafficDistribution', kit.settings)
  const observed: ObservedService = {
    service: isKnown ? service : { ...service, spec: { ...service.spec, trafficDistribution: undefined } },
    pods,
    nodeOf: (name) => state.nodes.cache.get(name),
    slices: state.slices.cache.byIndex('service', key),
    endpointsMax: kit.settings.endpointsPerSliceMax,
    assignHints: wantsTopologyHints(service) ? (endpoints, type) => assignHints(kit, state, service, endpoints, type) : undefined,
  }
  const plan = planSlices(observed)
  try {
    await writeSlices(kit, state, key, plan, lastTriggerTime(service, pods))
  } catch (error) {
    if (isNamespaceTerminating(error)) return undefined
    warn(kit, service, [messageOf(error)])
    throw error
  }
  const skipped = pods.filter((pod) => lacksNode(observed, pod))
  const reasons = skipped.map(
    ({ metadata, spec }) => `skipping Pod ${metadata.name} for Service ${key}: Node ${spec?.nodeName ?? ''} Not Found`,
  )
  if (reasons.length > 0) warn(kit, service, reasons)
  // The reconcile read each pod and its endpoint.
  await pace(kit, 2 * pods.length)
  return undefined
}

function warn({ events }: ControllerKit, service: Service, errors: readonly string[]): void {
  const text = errors.length === 1 ? errors[0] : `[${errors.join(', ')}]`
  events.event(service, 'Warning', 'FailedToUpdateEndpointSlices', `Error updating Endpoint Slices for Service ${keyOf(service)}: ${text}`)
}

/** Records an event if the Service had topology hints and no longer asks for them. */
function forgetHints({ events }: ControllerKit, { hintMessages }: State, key: string, service: Service | undefined): void {
  for (const [type, message] of Object.entries(hintMessages.get(key) ?? {}))
    if (service && message.startsWith(hintsEnabled))
      events.event(service, 'Warning', 'TopologyAwareHintsDisabled', `Topology Aware Hints has been disabled, addressType: ${type}`)
  hintMessages.delete(key)
}

/** Assigns topology hints, and records an event when the outcome changes. */
function assignHints(
  { events }: ControllerKit,
  { nodes, hintMessages }: State,
  service: Service,
  endpoints: Endpoint[],
  type: string,
): void {
  const problem = assignTopologyHints(endpoints, nodes.cache.list())
  const message = `${problem ?? hintsEnabled}, addressType: ${type}`
  const recorded = hintMessages.get(keyOf(service))
  if (recorded?.[type] === message) return
  hintMessages.set(keyOf(service), { ...recorded, [type]: message })
  events.event(service, problem ? 'Warning' : 'Normal', problem ? 'TopologyAwareHintsDisabled' : 'TopologyAwareHintsEnabled', message)
}

async function writeSlices(
  kit: ControllerKit,
  { slices }: State,
  key: string,
  plan: SlicePlan,
  trigger: number | undefined,
): Promise<void> {
  const added = trigger === undefined ? {} : { [triggerTimeAnnotation]: formatTime(trigger) }
  function annotated({ endpoints, ports, ...slice }: EndpointSlice): EndpointSlice {
    const old = slices.cache.get(keyOf(slice))
    return {
      ...slice,
      // A list that stays empty must not become a managed field. Upstream's controllers send protobuf, which has no empty lists.
      ...((endpoints?.length || old?.endpoints?.length) && { endpoints }),
      ...((ports?.length || old?.ports?.length) && { ports }),
      metadata: { ...slice.metadata, annotations: { ...slice.metadata.annotations, ...added } },
    }
  }
  for (const slice of plan.create) await createDependent(kit, key, slices, annotated(slice))
  for (const slice of plan.update) kit.writes.wrote(key, slices, await kit.client.update(endpointSlices, annotated(slice)))
  for (const slice of plan.remove) await deleteDependent(kit, key, slices, slice)
}
