/** Initializes Nodes from their instances, taints those that are shut down, and deletes those whose instance is gone. */

import { zoneLabel } from '../../../base/cluster-names.js'
import { conditionIs } from '../../api/meta/conditions.js'
import type { Node } from '../../api/types/core-v1.js'
import { nodes } from '../../client/resources.js'
import { isNotFound } from '../../client/status-error.js'
import { type Controller, type ControllerKit, enqueueSelf } from '../../controllers/framework/controller.js'
import { setShutdownTaint } from './markers.js'
import type { CloudInstance } from './protocol.js'
import type { Instances } from './provider.js'
import { watchOtherManager } from './replacements.js'

const uninitializedTaint = 'node.cloudprovider.kubernetes.io/uninitialized'
const monitorPeriodMs = 5_000

/** `onInstancesChanged` registers a listener that saves waiting for the next poll. */
export const nodeController = (instances: Instances, onInstancesChanged: (listener: () => void) => void): Controller => ({
  name: 'cloud-node-controller',
  start(kit) {
    const informer = kit.watch(nodes)
    const enqueueAll = () => {
      for (const { metadata } of informer.cache.list()) kit.queue.add(metadata.name)
    }
    informer.addHandler(enqueueSelf(kit.queue))
    onInstancesChanged(enqueueAll)
    const otherManager = watchOtherManager(kit, enqueueAll)
    return async (name, kit) => {
      const instance = await instances.get(name)
      const node = informer.cache.get(name)
      if (!node || otherManager()) return undefined
      if (instance && !node.spec?.providerID) kit.writes.wrote(name, informer, await initialize(kit, node, instance))
      if (!instances.owns(node.spec?.providerID)) return undefined
      const isReady = conditionIs(node.status?.conditions, 'Ready', 'True')
      if (instance || isReady) await setShutdownTaint(kit.client, node, !isReady && instance?.state === 'stopped')
      else if (!node.metadata.deletionTimestamp) {
        await deleteNode(kit, node)
        kit.writes.deleted(name, informer, node)
      }
      return isReady ? undefined : { requeueAfterMs: monitorPeriodMs }
    }
  },
})

/** Labels that the Node already has are kept. */
function initialize({ client }: ControllerKit, { metadata, spec }: Node, { providerID, type, region, zone }: CloudInstance): Promise<Node> {
  const labels = {
    'node.kubernetes.io/instance-type': type,
    'topology.kubernetes.io/region': region,
    [zoneLabel]: zone,
    ...metadata.labels,
  }
  return client.patch(nodes, metadata.name, 'merge', {
    metadata: { resourceVersion: metadata.resourceVersion, labels },
    spec: { providerID, taints: spec?.taints?.filter(({ key }) => key !== uninitializedTaint) ?? null },
  })
}

async function deleteNode({ client, events }: ControllerKit, node: Node): Promise<void> {
  const { name, resourceVersion = '' } = node.metadata
  try {
    await client.delete(nodes, name, { preconditions: { resourceVersion } })
    events.event(node, 'Normal', 'DeletingNode', `Deleting node ${name} because it does not exist in the cloud provider`)
  } catch (error) {
    if (!isNotFound(error)) throw error
  }
}
