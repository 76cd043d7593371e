/** HTTP requests to a helper process's Unix socket. node:http is loaded on first use, because most threads never need it. */
import { once } from 'node:events'
import type { ClientRequest, RequestOptions } from 'node:http'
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
