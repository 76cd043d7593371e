/** Grows a mounted volume once the external resizer has left the rest of a resize to the node. */
import type { Client } from '../../../client/client.js'
import { persistentVolumeClaims, persistentVolumes } from '../../../client/resources.js'
import { bytesOf } from '../pod-resources.js'
import type { Plugin } from './plugins.js'
import { commonFields, type Publication, type RequestParts } from './requests.js'

const pending = 'FileSystemResizePending'

export async function expandIfPending(
  parts: RequestParts & { readonly client: Client },
  volume: Publication,
  plugin: Plugin,
): Promise<void> {
  const { client } = parts
  if (!volume.persistent || volume.readOnly || !plugin.supports('expand')) return
  const { name = '', namespace = '' } = volume.persistent.spec?.claimRef ?? {}
  const { metadata, status } = await client.get(persistentVolumeClaims, name, { namespace })
  if (!status?.conditions?.some(({ type }) => type === pending)) return
  const storage = (await client.get(persistentVolumes, volume.persistent.metadata.name)).spec?.capacity?.['storage']
  const common = await commonFields(parts, volume, plugin, volume.source.nodeExpandSecretRef)
  await plugin.call('NodeExpandVolume', { ...common, capacity: { requiredBytes: bytesOf(storage) } })
  const conditions = status.conditions.filter(({ type }) => type !== pending && type !== 'Resizing')
  const patch = {
    metadata: { resourceVersion: metadata.resourceVersion },
    status: { capacity: { storage }, conditions, allocatedResourceStatuses: { storage: null } },
  }
  await client.patch(persistentVolumeClaims, name, 'merge', patch, { namespace, subresource: 'status' })
}
