/** Repeats the data directory's location in the store, for those who cannot read the directory's own record: a restore, and joined nodes. */
import type { Client } from '../../../client/client.js'
import { configMaps } from '../../../client/resources.js'
import { isNotFound } from '../../../client/status-error.js'
import type { Context } from '../../../kernel/context.js'
import { readLocation } from '../../../machine/data-location.js'
import type { StoreProtocol } from '../../../store/protocol.js'
import type { ClusterProfile } from '../../join-objects.js'

/** Its value is JSON, with the `directory` and `paths` of a DataLocation. */
export const locationKey = '/troupe/data-directory'

interface Publisher {
  readonly context: Context
  readonly client: Client
  readonly replicas: readonly string[]
}

export async function publishLocation(publisher: Publisher, dataDirectory: string): Promise<void> {
  const { directory, paths } = readLocation(dataDirectory) ?? {}
  const text = JSON.stringify({ directory, paths })
  await updateProfile(publisher.client, dataDirectory)
  // One of the replicas may be down.
  for (const name of publisher.replicas)
    try {
      const replica = publisher.context.actor<StoreProtocol>(name)
      const [item] = (await replica.call('range', { key: locationKey })).items
      const put = { type: 'put', key: locationKey, value: new TextEncoder().encode(text) } as const
      if (new TextDecoder().decode(item?.value) !== text) await replica.call('txn', { compare: [], success: [put], failure: [] })
      return
    } catch (error) {
      if (name === publisher.replicas.at(-1)) throw error
    }
}

/** The profile exists once a join token has been created. */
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
