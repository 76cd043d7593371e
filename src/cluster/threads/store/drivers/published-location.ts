/** Copies the data directory's location into the store, because a restore and a joined node cannot read the directory's location.json. */

import { readLocation } from '../../../../base/machine/data-location.js'
import type { Context } from '../../../../kernel/context.js'
import { type Client, createClient } from '../../../../kubernetes/client/client.js'
import { configMaps } from '../../../../kubernetes/client/resources.js'
import { isNotFound } from '../../../../kubernetes/client/status-error.js'
import type { Transport } from '../../../../kubernetes/client/transport.js'
import type { ClusterProfile } from '../../join-objects.js'
import { recordInStore } from '../own-keys.js'

/** The key's value is JSON, with the `directory` and `paths` of a DataLocation. */
export const locationKey = '/troupe/data-directory'

interface Publisher {
  readonly context: Context
  readonly transport: Transport
  readonly replicas: readonly string[]
}

export async function publishLocation(
  { context, transport, replicas }: Publisher,
  dataDirectory: string,
  isFounding: boolean,
): Promise<void> {
  const { directory, paths } = readLocation(dataDirectory) ?? {}
  await recordInStore(context, replicas, locationKey, JSON.stringify({ directory, paths }))
  if (!isFounding) await updateProfile(createClient({ transport, clock: context.clock, userAgent: 'troupe' }), dataDirectory)
}

/** Updates the data directory in kube-system/troupe-config, which joining nodes read. That ConfigMap appears with the first join token. */
async function updateProfile(client: Client, dataDirectory: string): Promise<void> {
  const found = await client.get(configMaps, 'troupe-config', { namespace: 'kube-system' }).catch((error: unknown) => {
    if (!isNotFound(error)) throw error
  })
  if (!found?.data?.['profile']) return
  const profile = JSON.parse(found.data['profile']) as ClusterProfile
  if (profile.dataDirectory === dataDirectory) return
  await client.update(configMaps, {
    ...found,
    data: { ...found.data, profile: `${JSON.stringify({ ...profile, dataDirectory }, null, 2)}\n` },
  })
}
