/** An actor's side of the pod network's socket (server.ts). */

import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'
import { postRequest, sendRequest } from '../../../kernel/drivers/socket-request.js'
import type { DialTarget, NetworkClient } from '../protocol.js'

const reconnectMs = 100

export function connectNetwork(socketPath: string): NetworkClient {
  return {
    request: (name, params) => postRequest(socketPath, name, params),
    query: (name, params) => postRequest(socketPath, name, params),
    watch(listener) {
      const cancelled = new AbortController()
      const { signal } = cancelled
      async function follow(): Promise<void> {
        while (!signal.aborted)
          try {
            const [response] = await once(await sendRequest(socketPath, { signal }), 'response')
            listener()
            await text(response)
          } catch {
            await delay(reconnectMs)
          }
      }
      void follow()
      return { cancel: () => cancelled.abort() }
    },
  }
}

/** Connects to an address in the pod network. Errors have the `code`, `address` and `port` of a failed net.connect(). */
export async function dialPodNetwork(socketPath: string, target: DialTarget, signal?: AbortSignal): Promise<Socket> {
  const headers = { target: encodeURIComponent(JSON.stringify(target)) }
  const request = await sendRequest(socketPath, { method: 'CONNECT', path: 'cluster:1', headers, signal })
  const [response, socket, head] = (await once(request, 'connect')) as [IncomingMessage, Socket, Buffer]
  socket.on('error', () => {})
  if (response.statusCode !== 200) {
    socket.destroy()
    const { code, message } = JSON.parse(decodeURIComponent(String(response.headers['error'])))
    throw Object.assign(new Error(message), { code, address: target.host, port: target.port })
  }
  if (head.length > 0) socket.unshift(head)
  return socket
}
