/** HTTP requests to registries: redirects, timeouts and retries. */

import { type IncomingMessage, STATUS_CODES } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { readAtMost } from '../../../base/bytes.js'
import { CodedError, messageOf } from '../../../base/errors.js'
import { type HttpRequest, sendRequest } from '../../../base/machine/http-request.js'
import { retryAfterMs } from '../../../base/retry-after.js'
import type { HostEntry } from '../hosts.js'
import { asArray, asObject, asString, parseJson } from '../json.js'
import { limits, tooLarge } from '../manifest.js'
import { type Connection, connectionTo, isListedInsecure } from './connections.js'
import { errnoOf } from './files.js'
import type { Settings } from './settings.js'
import type { Chunks } from './tar.js'

const attemptsMax = 4
const firstBackoffMs = 250
const backoffMsMax = 30_000
const idleMsMax = 30_000
const redirectsMax = 10
/** A download that has received data has more to lose, so it outlasts an outage of about 15 s. */
const resumeAttemptsMax = 7

export interface Request {
  readonly url: URL
  readonly method?: 'GET' | 'HEAD' | 'POST'
  readonly headers?: Readonly<Record<string, string>>
  /** Sent only to the origin of `url`, as is `form`. */
  readonly authorization?: string | undefined
  readonly form?: URLSearchParams
  /** A redirect has led to another origin, which gets no credentials from a host entry's headers. */
  readonly isRedirected?: boolean
}

interface ClientOptions {
  /** Its settings apply to all requests, including those to token servers and after redirects. */
  readonly entry?: HostEntry | undefined
  /** Do not retry while the server has never responded, because another one can take its place. */
  readonly failsFast?: boolean
}

export interface Response {
  /** After redirects. */
  readonly url: URL
  readonly status: number
  readonly message: IncomingMessage
}

/** A failure that another attempt may not meet. */
export class TransientError extends CodedError {
  retryAfterMs = 0
}

const unavailable = (message: string): CodedError => new CodedError('RegistryUnavailable', message)

export class HttpClient {
  readonly #settings: Settings
  readonly #signal: AbortSignal
  /** By origin. */
  readonly #connections = new Map<string, Promise<Connection>>()
  readonly #localHosts = new Set<string>()
  readonly #entry: HostEntry | undefined
  #failsFast: boolean
  /** The server of the first request. Any other is one that it has pointed to. */
  #registry: { readonly host: string; readonly connection: Promise<Connection> } | undefined

  constructor(settings: Settings, signal: AbortSignal, { entry, failsFast = false }: ClientOptions = {}) {
    this.#entry = entry
    this.#failsFast = failsFast
    this.#settings = settings
    this.#signal = signal
  }

  /** Whether plain HTTP and unverified certificates are allowed. `url` has been requested, and `at` is looked up in the insecure registries. */
  isInsecure(url: URL, at: URL = url): boolean {
    return this.#localHosts.has(url.host) || isListedInsecure(at, this.#settings)
  }

  /** Refuses to follow a registry from HTTPS to plain HTTP. */
  nextUrl(from: URL, location: string): URL {
    const url = URL.canParse(location, from.href) ? new URL(location, from) : undefined
    const isUnverified = from.protocol === 'http:' || this.#entry?.skipVerify || this.isInsecure(from)
    if (url?.protocol === 'https:' || (url?.protocol === 'http:' && isUnverified)) return url
    throw unavailable(`${from.host} points to ${JSON.stringify(location.split('?')[0])}, which is not an HTTPS address`)
  }

  /** The count of attempts starts again whenever `progress` reaches a new maximum. */
  async retrying<T>(attempt: () => Promise<T>, progress: () => number = () => 0): Promise<T> {
    for (let attempts = 1, furthest = 0; ; attempts++) {
      try {
        return await attempt()
      } catch (error) {
        if (progress() > furthest) [attempts, furthest] = [1, progress()]
        const isLast = this.#failsFast || attempts === (furthest > 0 ? resumeAttemptsMax : attemptsMax)
        if (!(error instanceof TransientError) || isLast || error.retryAfterMs > backoffMsMax) throw error
        await sleep(Math.max(firstBackoffMs * 2 ** (attempts - 1), error.retryAfterMs), undefined, { signal: this.#signal })
      }
    }
  }

  async send(request: Request): Promise<Response> {
    const { authorization: _, form: __, ...anonymous } = request
    let { url } = request
    for (let redirects = 0; redirects <= redirectsMax; redirects++) {
      const message = await this.#sendOnce({ ...(url.origin === request.url.origin ? request : { ...anonymous, isRedirected: true }), url })
      this.#failsFast = false
      const status = message.statusCode ?? 0
      if (![301, 302, 303, 307, 308].includes(status) || !message.headers.location) return { url, status, message }
      message.destroy()
      url = this.nextUrl(url, message.headers.location)
    }
    throw unavailable(`${request.url.host} redirected more than ${redirectsMax} times`)
  }

  async #connect(url: URL): Promise<Connection> {
    const registry = this.#registry
    const isUntrusted = registry !== undefined && registry.host !== url.host && !(await registry.connection).isUsersOwn
    return connectionTo(url, this.#settings, { entry: this.#entry, isUntrusted, signal: this.#signal })
  }

  async #sendOnce({ url, method, headers, authorization, form, isRedirected }: Request): Promise<IncomingMessage> {
    const connection = this.#connections.get(url.origin) ?? this.#connect(url)
    this.#registry ??= { host: url.host, connection }
    this.#connections.set(url.origin, connection)
    const { options: transport, isLocal, proxy } = await connection
    if (isLocal) this.#localHosts.add(url.host)
    const dialMs = this.#entry?.dialTimeoutMs
    const options: HttpRequest = {
      ...transport,
      url,
      method,
      headers: {
        'user-agent': 'troupe',
        ...withEntryHeaders(headers, this.#entry, isRedirected),
        ...(authorization && { authorization }),
        ...(form && { 'content-type': 'application/x-www-form-urlencoded' }),
      },
      body: form?.toString(),
      signal: this.#signal,
      idleMs: idleMsMax,
      connectLimit: dialMs ? { ms: dialMs, message: `its dial_timeout of ${dialMs} ms has passed` } : undefined,
    }
    return sendRequest(options).catch((error: unknown) => {
      const cause = this.#signal.aborted ? this.#signal.reason : error
      throw connectionError(`${url.host}${proxy ? ` through the proxy ${proxy.host}` : ''}`, cause, this.#entry?.address !== undefined)
    })
  }
}

/** Adds the host entry's headers. As in Go's HTTP client, Authorization and Cookie are not sent after a redirect to another origin. */
function withEntryHeaders(own: Request['headers'], entry: HostEntry | undefined, isRedirected = false): Record<string, string | string[]> {
  const headers: Record<string, string | string[]> = { ...own }
  for (const [name, values] of Object.entries(entry?.headers ?? {}))
    if (!(isRedirected && ['authorization', 'cookie'].includes(name))) headers[name] = [...values, ...(own?.[name] ? [own[name]] : [])]
  return headers
}

/** The error of a TLS client whose server replied in plain text. Its code depends on whether a write was pending. */
export const lacksTls = (error: unknown): boolean =>
  ['EPROTO', 'ERR_SSL_WRONG_VERSION_NUMBER', 'ERR_SSL_PACKET_LENGTH_TOO_LONG'].includes(errnoOf(error)) && !/alert/.test(messageOf(error))

/** The error of a TLS client whose server sent an alert about the client's certificate. */
export const needsClientCertificate = (error: unknown): boolean =>
  /alert (?:certificate required|bad certificate|unknown ca)/.test(messageOf(error))

/** The error of a TLS client that could not verify its server. Check needsClientCertificate() first. */
export const isUntrusted = (error: unknown): boolean => /CERT|SIGNATURE/.test(errnoOf(error))

function connectionError(target: string, cause: unknown, hasEntry: boolean): CodedError {
  const errno = errnoOf(cause)
  const permanent = (reason: string) => new CodedError('RegistryUnavailable', `${target} ${reason}`, { cause })
  const allowPlain = hasEntry ? 'write http:// in its host entry' : 'list it in TROUPE_INSECURE_REGISTRIES'
  if (lacksTls(cause)) return permanent(`does not speak TLS; ${allowPlain} to allow plain HTTP`)
  if (needsClientCertificate(cause))
    return permanent('needs a client certificate; put client.cert and client.key in ~/.docker/certs.d/HOST/')
  if (isUntrusted(cause))
    return permanent(
      `has an untrusted certificate (${messageOf(cause)}); add its CA to ${hasEntry ? 'its host entry, to ' : ''}the system's store or to NODE_EXTRA_CA_CERTS`,
    )
  return new TransientError('RegistryUnavailable', `no connection to ${target}: ${messageOf(cause) || errno}`, { cause })
}

export async function* bodyOf({ url, message }: Response, what: string): Chunks {
  try {
    yield* message
  } catch (cause) {
    throw new TransientError('RegistryUnavailable', `${what} from ${url.host} is truncated: ${messageOf(cause)}`, { cause })
  }
}

/** Reads a small body whole. */
export async function readBody(response: Response, what: string): Promise<Buffer> {
  const body = await readAtMost(bodyOf(response, what), limits.documentBytes)
  if (!body) throw tooLarge(what, limits.documentBytes)
  return Buffer.from(body.buffer)
}

/** The error for a failed response, with the registry's own explanation. */
export async function responseError(response: Response): Promise<CodedError> {
  const { url, status, message } = response
  const body = asObject(parseJson(await readBody(response, 'the error').catch(() => '')))
  const detail = asString(asObject(asArray(body['errors'])[0])['message'] ?? body['details']).slice(0, 300)
  const text = `${url.host} responded ${status} ${STATUS_CODES[status] ?? ''}${detail && `: ${detail.replace(/\p{Cc}/gu, ' ')}`}`
  if (status === 401 || status === 403) return new CodedError('RegistryUnauthorized', text)
  if (status === 404) return new CodedError('ImageNotFound', text)
  if (status < 500 && status !== 408 && status !== 429) return unavailable(text)
  const waitMs = retryAfterMs(message.headers, Date.now()) ?? 0
  const error = new TransientError('RegistryUnavailable', waitMs > 0 ? `${text} (retry after ${Math.ceil(waitMs / 1000)} s)` : text)
  error.retryAfterMs = waitMs
  return error
}
