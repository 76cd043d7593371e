/** Implements part of the store client's interface over gRPC, so that the usual checkers can validate the recorded history. */
import type { CodedError } from '../../src/base/errors.js'
import type { Random } from '../../src/base/random.js'
import type { StoreClient } from '../../src/store/client.js'
import type { Event } from '../../src/store/etcd/generated/messages.js'
import { storeError } from '../../src/store/etcd/proxy/outcome.js'
import { createRequests, createResponses } from '../../src/store/etcd/proxy/requests.js'
import type { StoreEvent, WatchItem } from '../../src/store/protocol.js'
import { type EtcdClient, grpcClient, type Refusal } from './etcd-api.js'

export type GrpcStore = Pick<StoreClient, 'range' | 'txn' | 'watch'> & { close(): void }

const requests = createRequests('')
const answers = createResponses('')

/** Sends each request to an endpoint chosen by `random`. A broken watch resumes on a newly chosen endpoint. */
export function grpcStore(endpoints: readonly string[], random: Random): GrpcStore {
  const clients = endpoints.map((endpoint) => grpcClient(endpoint))
  const anyone = (): EtcdClient => random.pick(clients)
  const failed = (doing: 'read' | 'write') => (error: unknown) => {
    const { code, details } = error as Refusal
    throw storeError({ status: code, sent: true, message: details }, doing)
  }
  return {
    range: (params) => anyone().call('etcdserverpb.KV/Range', requests.range(params)).then(answers.range, failed('read')),
    txn: (params) => anyone().call('etcdserverpb.KV/Txn', requests.txn(params)).then(answers.txn, failed('write')),
    async *watch(params, { signal } = {}) {
      let next = params.startRevision ?? 0
      while (!signal?.aborted)
        try {
          for await (const item of follow(anyone(), { ...params, startRevision: next }, signal)) {
            next = item.revision + 1
            yield item
          }
        } catch (error) {
          if ((error as CodedError).code === 'Compacted') throw error
          await new Promise((resolve) => setTimeout(resolve, 50))
        }
    },
    close: () => {
      for (const client of clients) client.close()
    },
  }
}

/** Runs one watch on its own stream, until the stream breaks or `signal` aborts. */
async function* follow(
  client: EtcdClient,
  params: Parameters<GrpcStore['watch']>[0],
  signal: AbortSignal | undefined,
): AsyncGenerator<WatchItem> {
  const { key, range_end } = requests.range(params)
  const wanted = { key, range_end, start_revision: params.startRevision, prev_kv: params.previous, progress_notify: true }
  const stream = client.stream('etcdserverpb.Watch/Watch', { create_request: wanted })
  const close = (): void => stream.close()
  signal?.addEventListener('abort', close, { once: true })
  try {
    for (;;) {
      const { created, canceled, compact_revision, events, header } = await stream.next()
      if (canceled)
        throw storeError({ status: 11, sent: true, message: compact_revision ? 'required revision has been compacted' : '' }, 'read')
      const revision = header?.revision ?? 0
      // Prefer the request's start revision, because a lagging replica reports an older one.
      if (created) yield { revision: (params.startRevision || revision + 1) - 1, events: [] }
      else yield { revision, events: events.flatMap(eventOf) }
    }
  } finally {
    signal?.removeEventListener('abort', close)
    stream.close()
  }
}

function eventOf({ type, kv, prev_kv }: Event): StoreEvent[] {
  const item = kv && answers.item(kv)
  const previous = prev_kv && answers.item(prev_kv)
  return item ? [{ type: type === 0 ? 'put' : 'delete', item, ...(previous ? { previous } : {}) }] : []
}
