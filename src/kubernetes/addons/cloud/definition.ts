import { cloudDiskDriver } from '../../api/volumes/attachment.js'
import type { Client } from '../../client/client.js'
import * as api from '../../client/resources.js'
import type { AddonDefinition } from '../framework/definition.js'
import type { CloudConfig } from './config.js'
import { diskFinalizer, hasLocalAddress, setLoadBalancer, setShutdownTaint } from './markers.js'
import { localProviderPrefix } from './protocol.js'

const apiVersion = 'storage.k8s.io/v1'

export const cloudAddon: AddonDefinition = {
  name: 'cloud',
  triggers: [
    { resource: api.nodes, onChange: 'spec' },
    { resource: api.nodes, onChange: 'status.conditions.status' },
    { resource: api.services, has: 'spec.type', equals: 'LoadBalancer' },
    { resource: api.persistentVolumeClaims, has: 'status.phase', equals: 'Pending', onChange: 'metadata.annotations' },
    { resource: api.persistentVolumes, has: 'spec.csi.driver', equals: cloudDiskDriver },
    { resource: api.volumeAttachments, has: 'spec.attacher', equals: cloudDiskDriver },
  ],
  rules: [
    { apiGroups: [''], resources: ['nodes'], verbs: ['patch', 'delete'] },
    { apiGroups: [''], resources: ['nodes/status', 'services/status'], verbs: ['patch'] },
    { apiGroups: [''], resources: ['persistentvolumes'], verbs: ['create', 'update', 'delete'] },
    { apiGroups: [''], resources: ['events'], verbs: ['create', 'patch'] },
    { apiGroups: ['storage.k8s.io'], resources: ['volumeattachments', 'volumeattachments/status'], verbs: ['update'] },
  ],
  objects: [
    {
      resource: api.csiDrivers,
      object: { apiVersion, kind: 'CSIDriver', metadata: { name: cloudDiskDriver }, spec: { attachRequired: true, fsGroupPolicy: 'File' } },
    },
    {
      resource: api.storageClasses,
      object: {
        apiVersion,
        kind: 'StorageClass',
        metadata: { name: 'troupe-disk' },
        provisioner: cloudDiskDriver,
        volumeBindingMode: 'WaitForFirstConsumer',
      },
    },
  ],
  config: ({ directory, hasTraffic, spansHosts, electionOf }): CloudConfig => ({
    directory,
    hasTraffic,
    spansHosts,
    ...electionOf('troupe-cloud'),
  }),
  uninstall,
}

/** Disks keep their data, and Nodes their zones. */
async function uninstall(client: Client): Promise<void> {
  for (const service of (await client.list(api.services)).items)
    if (hasLocalAddress(service)) await setLoadBalancer(client, service, undefined)
  for (const node of (await client.list(api.nodes)).items)
    if (node.spec?.providerID?.startsWith(localProviderPrefix)) await setShutdownTaint(client, node, false)
  for (const resource of [api.persistentVolumes, api.volumeAttachments] as api.ResourceType[])
    for (const { metadata } of (await client.list(resource)).items)
      if (metadata.finalizers?.includes(diskFinalizer))
        await client.patch(resource, metadata.name, 'strategic', { metadata: { '$deleteFromPrimitiveList/finalizers': [diskFinalizer] } })
}
