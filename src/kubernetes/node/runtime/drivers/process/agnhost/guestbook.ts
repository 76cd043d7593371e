/**
 * `agnhost guestbook` is a replicated key-value store, and a frontend that sends writes to agnhost-primary and reads to agnhost-replica.
 */
import { lookup } from 'node:dns/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Flags } from './flags.js'
import { address, fail, fetchText, log, notFound, reply, serveHttp, urlOf } from './serve.js'

const registeringMsMax = 15_000

export function guestbook(flags: Flags): void {
  const backend = flags.text('backend-port', '6379')
  const replicas: string[] = []
  let store: Record<string, string> = {}

  const callBackend = async (host: string, request: string) => fetchText(`http://${(await lookup(host)).address}:${backend}/${request}`)
  const handlers: Readonly<Record<string, (query: URLSearchParams) => Promise<string> | string>> = {
    '/register': (query) => {
      replicas.push(query.get('host') ?? '')
      return JSON.stringify({ data: store })
    },
    '/get': (query) => JSON.stringify({ data: query.get('key') ? (store[query.get('key') ?? ''] ?? '') : store }),
    '/set': async (query) => {
      store[query.get('key') ?? ''] = query.get('value') ?? ''
      for (const replica of replicas) await callBackend(replica, `set?${query}`)
      return JSON.stringify({ message: 'Updated' })
    },
    '/guestbook': (query) =>
      query.get('cmd') === 'set' ? callBackend('agnhost-primary', `set?${query}`) : callBackend('agnhost-replica', `get?${query}`),
  }

  serveHttp(flags.number('http-port', 80), undefined, async (request, response) => {
    const { pathname, searchParams } = urlOf(request)
    log('GET %s', request.url)
    const handler = handlers[pathname]
    if (!handler) return notFound(response)
    const command = searchParams.get('cmd') ?? ''
    if (pathname === '/guestbook' && !['get', 'set'].includes(command)) return reply(response, 400, `unsupported cmd: '${command}'\n`)
    if (!searchParams.get('key') && (pathname === '/set' || command === 'set')) return reply(response, 400, 'cannot set with empty key.\n')
    try {
      reply(response, 200, await handler(searchParams))
    } catch (error) {
      reply(response, 417, `encountered error: ${(error as Error).message}\n`)
    }
  })

  const register = async (primary: string) => {
    for (const end = performance.now() + registeringMsMax; performance.now() < end; await sleep(1000)) {
      try {
        store = (JSON.parse(await callBackend(primary, `register?host=${address}`)) as { data: Record<string, string> }).data
        return log('Registered to node: %s', primary)
      } catch (error) {
        log('encountered error while registering to primary: %s. Retrying in 1s.', (error as Error).message)
      }
    }
    fail('Timed out while registering to primary.')
  }
  if (flags.text('replicaof')) void register(flags.text('replicaof'))
}
