/** HTTP requests to a helper process's Unix socket. node:http is loaded on first use, because most threads never need it. */
import { once } from 'node:events'
import type { ClientRequest, IncomingMessage, RequestOptions } from 'node:http'
import type { Socket } from 'node:net'
import { text } from 'node:stream/consumers'

export async function sendRequest(socketPath: string, options: RequestOptions, body?: string): Promise<ClientRequest> {
  const { request } = await import('node:http')
  return request({ socketPath, agent: false, ...options })
    .on('error', () => {})
    .end(body)
}

/** POSTs JSON to /NAME and returns the parsed response. */
export async function postRequest<Result>(socketPath: string, name: string, params: unknown, signal?: AbortSignal): Promise<Result> {
  const [response] = await once(
    await sendRequest(socketPath, { method: 'POST', path: `/${name}`, signal }, JSON.stringify(params)),
    'response',
  )
  const body = await text(response)
  if (response.statusCode !== 200) throw new Error(body)
  return JSON.parse(body)
}

/** Has the helper connect to `target`. Its errors have the `code`, `address` and `port` of a failed net.connect(). */
export async function openTunnel(
  socketPath: string,
  target: { readonly host: string; readonly port: number },
  signal?: AbortSignal,
): Promise<Socket> {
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
