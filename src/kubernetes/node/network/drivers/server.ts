/**
 * The pod network's unix socket. It speaks HTTP: POST /NAME for the requests in protocol.ts, CONNECT for a tunnel to an
 * address in the cluster, and GET for a response that lasts as long as this server. The other end is client.ts.
 */
import { once } from 'node:events'
import { chmodSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import type { Socket } from 'node:net'
import { json } from 'node:stream/consumers'
import { messageOf } from '../../../../base/errors.js'
import type { BindFailure, DialTarget, NetworkQueries, NetworkRequests } from '../protocol.js'
import { afterEnd, splice } from './relay.js'

export type NetworkHandlers = { readonly [Name in keyof NetworkRequests]: (params: NetworkRequests[Name]) => Promise<BindFailure[]> } & {
  readonly [Name in keyof NetworkQueries]: (params: NetworkQueries[Name]) => Promise<string>
}

export async function serveNetwork(
  path: string,
  handlers: NetworkHandlers,
  dial: (target: DialTarget) => Promise<Socket>,
): Promise<{ close(): void }> {
  const server = createServer(async (request, response) => {
    if (request.method === 'GET') return response.flushHeaders()
    try {
      const handler = handlers[request.url?.slice(1) as keyof NetworkHandlers]
      response.end(JSON.stringify(await handler((await json(request)) as never)))
    } catch (error) {
      response.writeHead(500).end(messageOf(error))
    }
  })
  server.on('connect', async ({ headers }, client: Socket) => {
    client.on('error', () => {})
    try {
      const socket = await dial(JSON.parse(decodeURIComponent(String(headers['target']))))
      client.write('HTTP/1.1 200 OK\r\n\r\n')
      splice(client, socket)
      afterEnd(client, () => closeWithPeer(client))
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException
      client.resume().end(`HTTP/1.1 502 Bad Gateway\r\nerror: ${encodeURIComponent(JSON.stringify({ code, message }))}\r\n\r\n`)
    }
  })
  rmSync(path, { force: true })
  await once(server.listen(path), 'listening')
  chmodSync(path, 0o600)
  return { close: () => server.close().closeAllConnections() }
}

const peerCheckMs = 1_000

/** A half-close and a close look the same to a reader, and a pod may ignore both. An empty write fails only after a close. */
function closeWithPeer(unixSocket: Socket): void {
  if (unixSocket.destroyed) return
  const check = (): void => void (unixSocket.writable && unixSocket.write(''))
  const timer = setInterval(check, peerCheckMs).unref()
  unixSocket.once('close', () => clearInterval(timer))
  check()
}
