// A controller with a bug: it trusts a cache that may be stale. See docs/guides/simulate.md.
import { configMaps } from 'troupe/sim'

// Keeps one copy of each ConfigMap labelled app=shop.
async function reconcile(client, { namespace, name }, cache) {
  const shop = cache.get(configMaps, name, namespace)
  if (shop?.metadata.labels?.app !== 'shop') return
  const copies = cache.list(configMaps, { namespace, labels: { copyOf: name } })
  if (copies.length > 0) return
  await client.create(configMaps, {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { generateName: `${name}-`, namespace, labels: { copyOf: name } },
    data: shop.data,
  })
}

export const scenario = {
  name: 'copies',
  controllers: { copier: { watches: configMaps, reconcile } },
  // The workload. Any request can fail, and a request with no response may still have taken effect.
  async run({ client, until }) {
    const namespace = 'default'
    const shop = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'shop', namespace, labels: { app: 'shop' } },
      data: { sells: 'tea' },
    }
    await until('the shop exists', async () => {
      const found = await client.get(configMaps, 'shop', { namespace }).catch(() => undefined)
      return (found ?? (await client.create(configMaps, shop))) !== undefined
    })
    await until('the copy exists', async () => {
      const { items } = await client.list(configMaps, { namespace, labelSelector: 'copyOf=shop' })
      return items.length > 0
    })
  },
}
