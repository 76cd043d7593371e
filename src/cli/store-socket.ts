/**
 * The store's part of a cluster's command socket:
 *
 *   GET  /store/status                      StoreStatus
 *   GET  /store/members                     MemberStatus[]
 *   POST /store/members/NAME/ACTION         204 when the member was added, removed or promoted
 *   POST /store/leader?to=NAME              {leader}
 *   POST /store/defragment                  204
 *   GET  /store/snapshot                    the bytes of a snapshot
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { pipeline } from 'node:stream/promises'
import { CodedError } from '../base/errors.js'
import type { ClusterStore } from '../cluster/store.js'
import { receive } from './socket-client.js'

export async function serveStore(store: ClusterStore, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const { pathname, searchParams } = new URL(request.url ?? '', 'http://troupe')
  const route = `${request.method} ${pathname}`
  const send = (body?: unknown): void =>
    void response.writeHead(body === undefined ? 204 : 200, { 'content-type': 'application/json' }).end(body && JSON.stringify(body))
  if (route === 'GET /store/status') return send(await store.status())
  if (route === 'GET /store/members') return send(await store.members())
  const change = /^POST \/store\/members\/([^/]+)\/(add|remove|promote)$/.exec(route)
  if (change) {
    await store.changeMember(change[2] as 'add' | 'remove' | 'promote', decodeURIComponent(change[1] ?? ''))
    return send()
  }
  if (route === 'POST /store/leader') return send({ leader: await store.moveLeader(searchParams.get('to') ?? undefined) })
  if (route === 'POST /store/defragment') {
    await store.defragment()
    return send()
  }
  if (route === 'GET /store/snapshot') return sendSnapshot(store, response)
  throw new CodedError('NotFound', `Cannot ${route}: no such command`)
}

async function sendSnapshot(store: ClusterStore, response: ServerResponse): Promise<void> {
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

/** The bytes of a running cluster's snapshot. Throws its error, or 'NotRunning' when it is cut off. */
export const receiveSnapshot = (socketPath: string): AsyncIterable<Uint8Array> =>
  receive(socketPath, { method: 'GET', path: '/store/snapshot' })
