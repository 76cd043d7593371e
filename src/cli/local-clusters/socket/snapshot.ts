/** Streams a snapshot of the running cluster's store. */
import type { ServerResponse } from 'node:http'
import { pipeline } from 'node:stream/promises'
import type { ClusterStore } from '../../../cluster/threads/handle/store.js'

export async function streamSnapshot(store: ClusterStore, response: ServerResponse): Promise<void> {
  const chunks = store.snapshot()[Symbol.asyncIterator]()
  try {
    // A failure before the first chunk can still be reported with its cause.
    const first = await chunks.next()
    response.writeHead(200, { 'content-type': 'application/octet-stream' })
    if (!first.done) response.write(first.value)
    await pipeline({ [Symbol.asyncIterator]: () => chunks }, response)
  } finally {
    await chunks.return?.()
  }
}
