/** Keeps a fact about the cluster in the store, so that a snapshot carries it. */
import type { Context } from '../../../kernel/context.js'
import type { StoreProtocol } from '../../../store/protocol.js'

/** Sets a key to `text`, unless it has that value already. It tries the replicas in order, because one may be down. */
export async function recordInStore(context: Context, replicas: readonly string[], key: string, text: string): Promise<void> {
  const put = { type: 'put', key, value: new TextEncoder().encode(text) } as const
  for (const name of replicas)
    try {
      const replica = context.actor<StoreProtocol>(name)
      // Reads first, so that a store that is out of space still starts.
      const [item] = (await replica.call('range', { key })).items
      if (new TextDecoder().decode(item?.value) !== text) await replica.call('txn', { compare: [], success: [put], failure: [] })
      return
    } catch (error) {
      if (name === replicas.at(-1)) throw error
    }
}
