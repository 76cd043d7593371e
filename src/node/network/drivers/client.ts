/** An actor's side of the pod network's socket (server.ts). node:http is loaded on first use, because other runtimes never need it. */
import { once } from 'node:events'
import type { ClientRequest, IncomingMessage, RequestOptions } from 'node:http'
import type { Socket } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import type { DialTarget, NetworkClient } from '../protocol.js'

const reconnectMs = 100

async function send(socketPath: string, options: RequestOptions, body?: string): Promise<ClientRequest> {
  const { request } = await import('node:http')
  return request({ socketPath, agent: false, ...options })
    .on('error', () => {})
    .end(body)
}

async function readBody(response: IncomingMessage): Promise<string> {
  return Buffer.concat(await response.toArray()).toString()
}

export function connectNetwork(socketPath: string): NetworkClient {
  return {
    async request(name, params) {
      const [response] = await once(await send(socketPath, { method: 'POST', path: `/${name}` }, JSON.stringify(params)), 'response')
      const body = await readBody(response)
      if (response.statusCode !== 200) throw new Error(body)
      return JSON.parse(body)
    },
    watch(listener) {
      const cancelled = new AbortController()
      const { signal } = cancelled
      async function follow(): Promise<void> {
        while (!signal.aborted)
          try {
            const [response] = await once(await send(socketPath, { signal }), 'response')
            listener()
            await readBody(response)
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
  const request = await send(socketPath, { method: 'CONNECT', path: 'cluster:1', headers, signal })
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
