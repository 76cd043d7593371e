/**
 * A Transport to any Kubernetes API over HTTP(S), with a client certificate or a bearer token. Connections are reused.
 *
 * With several servers, a request goes to the next one if it was never sent, or if it is a read. A write that was sent is never
 * sent again: it rejects with 'ActorDown', an unknown outcome. A broken stream throws, and its reader opens a new one.
 */
import type { IncomingMessage } from 'node:http'
import { readAll } from '../../../base/bytes.js'
import { CodedError, codeOf } from '../../../base/errors.js'
import type { ApiRequest, Transport } from '../transport.js'
import { connectionError, type EndpointOptions, type HttpCredentials, type HttpEndpoint, isRead } from './http-endpoint.js'
import { Failover, type FailoverOptions } from './http-failover.js'

export interface HttpTransportOptions extends EndpointOptions, FailoverOptions {
  /** 'https://127.0.0.1:6443', optionally with a path prefix. A list names the API servers of one cluster, in the order to try. */
  readonly server: string | readonly string[]
  /** Milliseconds that request() waits for a whole response by default, over all servers. Default 32 s. */
  readonly timeoutMs?: number
}

export interface HttpTransport extends Transport {
  /** The server that receives new requests. */
  server(): string
  /** Replaces the list of servers. The current one stays in use if it is listed. */
  setServers(servers: readonly string[]): void
  /** Replaces the certificate, key and token together, and the CA if one is given. Requests in flight keep the old ones. */
  setCredentials(credentials: HttpCredentials): void
  /** Closes idle connections and breaks the others. */
  close(): void
}

const timeoutMsDefault = 32_000

export function createHttpTransport(options: HttpTransportOptions): HttpTransport {
  const failover = new Failover([options.server].flat(), options)
  let connection: EndpointOptions = options
  return {
    async request(request, { signal, timeoutMs = options.timeoutMs ?? timeoutMsDefault } = {}) {
      const timeout = new AbortController()
      const timer = setTimeout(() => timeout.abort(noResponse(failover, request, timeoutMs)), timeoutMs)
      const abort = () => timeout.abort(signal?.reason)
      if (signal?.aborted) abort()
      signal?.addEventListener('abort', abort, { once: true })
      try {
        return await withFailover(failover, request, timeout.signal, async (endpoint) => {
          const response = await endpoint.begin(request, timeout.signal)
          return { status: response.statusCode ?? 0, headers: headersOf(response), body: await collect(response) }
        })
      } finally {
        clearTimeout(timer)
        signal?.removeEventListener('abort', abort)
      }
    },
    async open(request, { signal, silenceMsMax } = {}) {
      const timeout = new AbortController()
      const headersMs = silenceMsMax && Math.min(silenceMsMax, timeoutMsDefault)
      const timer = headersMs && setTimeout(() => timeout.abort(noResponse(failover, request, headersMs)), headersMs)
      const ended = timer ? AbortSignal.any([timeout.signal, ...(signal ? [signal] : [])]) : signal
      const response = await withFailover(failover, request, ended, (endpoint) => endpoint.begin(request, ended)).finally(() =>
        clearTimeout(timer),
      )
      return { status: response.statusCode ?? 0, headers: headersOf(response), chunks: chunksOf(response, failover, silenceMsMax) }
    },
    server: () => failover.server,
    setServers: (servers) => failover.setServers(servers),
    setCredentials(credentials) {
      connection = { ...connection, cert: '', key: '', token: '', ...credentials }
      failover.setConnection(connection)
    },
    close: () => failover.close(),
  }
}

/**
 * Builds the timeout error and closes idle connections, which may be dead too and would each cost a timeout. So does upstream's kubelet.
 */
function noResponse(failover: Failover, { method, path }: ApiRequest, timeoutMs: number): CodedError {
  failover.closeIdle()
  return new CodedError('DeadlineExceeded', `Cannot ${method} ${path}: no response within ${Math.round(timeoutMs)} ms`)
}

async function withFailover<T>(
  failover: Failover,
  request: ApiRequest,
  signal: AbortSignal | undefined,
  send: (endpoint: HttpEndpoint) => Promise<T>,
): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    const endpoint = failover.use()
    try {
      return await send(endpoint)
    } catch (error) {
      const unsent = codeOf(error) === 'ActorNotRunning'
      if (signal?.aborted || (!unsent && codeOf(error) !== 'ActorDown')) throw error
      failover.failed(endpoint)
      if (attempt >= failover.attemptsMax || !(unsent || isRead(request))) throw error
    }
  }
}

/** Silence counts only while the reader waits for the next chunk. */
async function* chunksOf(response: IncomingMessage, failover: Failover, silenceMsMax: number | undefined): AsyncGenerator<Uint8Array> {
  let isSilent = false
  const giveUp = (): void => {
    isSilent = true
    failover.closeIdle()
    response.destroy()
  }
  let timer = silenceMsMax && setTimeout(giveUp, silenceMsMax)
  try {
    for await (const chunk of response) {
      clearTimeout(timer)
      yield chunk as Uint8Array
      timer = silenceMsMax && setTimeout(giveUp, silenceMsMax)
    }
  } catch (error) {
    if (!isSilent) throw connectionError(error, true)
  } finally {
    clearTimeout(timer)
    response.destroy()
  }
}

function collect(response: IncomingMessage): Promise<Uint8Array> {
  return readAll(response).catch((error: unknown) => Promise.reject(connectionError(error, true)))
}

function headersOf({ headers }: IncomingMessage): Record<string, string> {
  return Object.fromEntries(Object.entries(headers).map(([name, value]) => [name, Array.isArray(value) ? value.join(', ') : (value ?? '')]))
}
