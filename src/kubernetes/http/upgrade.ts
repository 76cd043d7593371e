/** Helpers for upgraded connections: the SPDY/3.1 handshake, SPDY tunneled in a WebSocket, and proxying. */
import { ApiError, badRequest } from '../api/meta/status.js'
import type { ByteDuplex, HttpRequest, HttpResponse, MessageSocket } from './listener.js'
import { splitList } from './negotiate.js'

/** Whether the client requests a direct SPDY/3.1 upgrade. */
export function requestsSpdy({ upgrade, headers }: HttpRequest): boolean {
  return upgrade === 'other' && headers.upgrade?.toLowerCase() === 'spdy/3.1'
}

/** Responds with 101 and the client's first supported protocol, or with a 403 that lists the supported ones (httpstream.Handshake). */
export function acceptSpdy(
  incoming: HttpRequest,
  protocols: readonly string[],
  run: (duplex: ByteDuplex, protocol: string) => Promise<void>,
): HttpResponse {
  const offered = incoming.values('x-stream-protocol-version').flatMap(splitList)
  if (offered.length === 0) throw badRequest('unable to upgrade: X-Stream-Protocol-Version is required')
  const protocol = offered.find((one) => protocols.includes(one))
  if (protocol === undefined) {
    const { status } = new ApiError(
      403,
      'Forbidden',
      `unable to upgrade: unable to negotiate protocol: client supports [${offered.join(' ')}], server accepts [${protocols.join(' ')}]`,
    )
    return {
      type: 'whole',
      status: 403,
      headers: { 'content-type': 'application/json', 'x-accepted-stream-protocol-versions': [...protocols] },
      body: JSON.stringify(status),
    }
  }
  return {
    type: 'raw',
    headers: { connection: 'Upgrade', upgrade: 'SPDY/3.1', 'x-stream-protocol-version': protocol },
    run: (duplex) => run(duplex, protocol),
  }
}

/** Treats a WebSocket's binary messages as one byte stream, ignoring message boundaries (KEP-4006). */
export function tunnel(socket: MessageSocket): ByteDuplex {
  const close = (): void => socket.close()
  return { write: (bytes) => socket.send(bytes), received: socket.received, end: close, close, destroy: () => socket.close(1011) }
}

/** For a WebSocket that only sends: unread messages would pause it, and hide the client's close, which aborts the request. */
export function ignoreInput(socket: MessageSocket, incoming: HttpRequest): void {
  const read = async (): Promise<void> => {
    for await (const _message of socket.received);
  }
  const abort = (): void => incoming.abort()
  read().then(abort, abort)
}

/** Copies data in both directions until both have ended. Once the client has closed, the server's output is discarded. */
export async function splice(client: ByteDuplex, server: ByteDuplex): Promise<void> {
  const upload = (async () => {
    try {
      for await (const bytes of client.received) await server.write(bytes)
      server.close()
    } catch {
      server.destroy()
    }
  })()
  for await (const bytes of server.received) await client.write(bytes).catch(() => {})
  client.end()
  await upload
}
