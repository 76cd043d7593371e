// The fixed controller: the copy has a deterministic name, so it cannot be created twice. See docs/guides/simulate.md.
import { configMaps } from 'troupe/sim'
import { scenario as stale } from './stale.mjs'

export async function reconcile(client, { namespace, name }, cache) {
  const shop = cache.get(configMaps, name, namespace)
  if (shop?.metadata.labels?.app !== 'shop') return
  const metadata = { name: `${name}-copy`, namespace, labels: { copyOf: name } }
  await client.create(configMaps, { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: shop.data }).catch((error) => {
    // An earlier reconcile may have created the copy already.
    if (error.status?.reason !== 'AlreadyExists') throw error
  })
}

export const scenario = { ...stale, controllers: { copier: { watches: configMaps, reconcile } } }
