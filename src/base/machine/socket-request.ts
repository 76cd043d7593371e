/** HTTP requests to a helper process's Unix socket. */
import type { Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { sendRequest, sendUpgrade } from './http-request.js'

/** POSTs JSON to /NAME and returns the parsed response. */
export async function postRequest<Result>(socketPath: string, name: string, params: unknown, signal?: AbortSignal): Promise<Result> {
  const response = await sendRequest({ socketPath, agent: false, method: 'POST', path: `/${name}`, body: JSON.stringify(params), signal })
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
  const { response, socket } = await sendUpgrade({ socketPath, agent: false, method: 'CONNECT', path: 'cluster:1', headers, signal })
  if (socket && response.statusCode === 200) return socket
  socket?.destroy()
  const { code, message } = JSON.parse(decodeURIComponent(String(response.headers['error'])))
  throw Object.assign(new Error(message), { code, address: target.host, port: target.port })
}
