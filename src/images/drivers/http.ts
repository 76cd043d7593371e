/** HTTP requests to registries: proxies, redirects, timeouts and retries. */
import http, { type Agent, type IncomingMessage } from 'node:http'
import https from 'node:https'
import { BlockList, isIP } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { CodedError, messageOf } from '../../base/errors.js'
import { asArray, asObject, asString, parseJson } from '../json.js'
import { limits, tooLarge } from '../manifest.js'
import type { Environment } from '../types.js'
import { errnoOf } from './files.js'
import { isLoopback, listOf, type Settings } from './settings.js'
import type { Chunks } from './tar.js'

const [attemptsMax, firstBackoffMs, backoffMsMax, idleMsMax, redirectsMax] = [4, 250, 10_000, 30_000, 10]

export interface Request {
  readonly url: URL
  readonly method?: 'GET' | 'HEAD' | 'POST'
  readonly headers?: Readonly<Record<string, string>>
  /** Sent only to the origin of `url`, as is `form`. */
  readonly authorization?: string | undefined
  readonly form?: URLSearchParams
}

export interface Response {
  /** After redirects. */
  readonly url: URL
  readonly status: number
  readonly message: IncomingMessage
}

/** A failure that another attempt may not meet. */
class TransientError extends CodedError {
  retryAfterMs = 0
}

const unavailable = (message: string): CodedError => new CodedError('RegistryUnavailable', message)

export class HttpClient {
  readonly #settings: Settings
  readonly #signal: AbortSignal

  constructor(settings: Settings, signal: AbortSignal) {
    this.#settings = settings
    this.#signal = signal
  }

  /** Whether plain HTTP and unverified certificates are acceptable. Loopback counts, as it does for Docker. */
  isInsecure(url: URL): boolean {
    return isLoopback(url) || this.#settings.insecureRegistries.includes(url.host)
  }

  /** Refuses to follow a registry from HTTPS to plain HTTP. */
  nextUrl(from: URL, location: string): URL {
    const url = URL.canParse(location, from.href) ? new URL(location, from) : undefined
    if (url?.protocol === 'https:' || (url?.protocol === 'http:' && (from.protocol === 'http:' || this.isInsecure(from)))) return url
    throw unavailable(`${from.host} points to ${JSON.stringify(location.split('?')[0])}, which is not an HTTPS address`)
  }

  async retrying<T>(attempt: () => Promise<T>): Promise<T> {
    for (let attempts = 1; ; attempts++) {
      try {
        return await attempt()
      } catch (error) {
        if (!(error instanceof TransientError) || attempts === attemptsMax || error.retryAfterMs > backoffMsMax) throw error
        await sleep(Math.max(firstBackoffMs * 2 ** (attempts - 1), error.retryAfterMs), undefined, { signal: this.#signal })
      }
    }
  }

  async send(request: Request): Promise<Response> {
    const { authorization: _, form: __, ...anonymous } = request
    let { url } = request
    for (let redirects = 0; redirects <= redirectsMax; redirects++) {
      const message = await this.#sendOnce({ ...(url.origin === request.url.origin ? request : anonymous), url })
      const status = message.statusCode ?? 0
      if (![301, 302, 303, 307, 308].includes(status) || !message.headers.location) return { url, status, message }
      message.destroy()
      url = this.nextUrl(url, message.headers.location)
    }
    throw unavailable(`${request.url.host} redirected more than ${redirectsMax} times`)
  }

  async #sendOnce({ url, method, headers, authorization, form }: Request): Promise<IncomingMessage> {
    const proxy = proxyFor(url, this.#settings.env)
    const options: https.RequestOptions = {
      method,
      headers: {
        'user-agent': 'troupe',
        ...headers,
        ...(authorization && { authorization }),
        ...(form && { 'content-type': 'application/x-www-form-urlencoded' }),
      },
      agent: proxy && (await proxyAgent(url, proxy, this.#signal)),
      rejectUnauthorized: !this.isInsecure(url),
    }
    return exchange(url, options, form?.toString(), this.#signal).catch((cause: unknown) => {
      throw connectionError(`${url.host}${proxy ? ` through the proxy ${proxy.host}` : ''}`, cause)
    })
  }
}

/** Resolves when the response's headers arrive. The signal and the idle timeout also cover its body. */
function exchange(url: URL, options: https.RequestOptions, body: string | undefined, signal: AbortSignal): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted()
    const request = (url.protocol === 'https:' ? https : http).request(url, options)
    const fail = (reason: unknown) => {
      clearTimeout(timer)
      reject(reason)
      // Without an error: a socket on its way back to the pool has no listener for one.
      request.destroy()
    }
    const abort = () => fail(signal.reason)
    const silence = () => new Error(`no response for ${idleMsMax / 1000} s`)
    const timer = setTimeout(() => fail(silence()), idleMsMax)
    signal.addEventListener('abort', abort)
    request.on('error', fail).on('close', () => signal.removeEventListener('abort', abort))
    request.on('response', (message) => {
      clearTimeout(timer)
      request.setTimeout(idleMsMax, () => message.destroy(silence()))
      resolve(message)
    })
    request.end(body)
  })
}

function connectionError(target: string, cause: unknown): CodedError {
  const errno = errnoOf(cause)
  const permanent = (reason: string) => new CodedError('RegistryUnavailable', `${target} ${reason}`, { cause })
  if (errno === 'EPROTO') return permanent('does not speak TLS; list it in TROUPE_INSECURE_REGISTRIES to allow plain HTTP')
  if (/CERT|SIGNATURE/.test(errno))
    return permanent(`has an untrusted certificate (${messageOf(cause)}); add its CA to NODE_EXTRA_CA_CERTS`)
  return new TransientError('RegistryUnavailable', `no connection to ${target}: ${messageOf(cause) || errno}`, { cause })
}

async function proxyAgent(url: URL, proxy: URL, signal: AbortSignal): Promise<Agent> {
  if (url.protocol === 'https:') return new (await import('https-proxy-agent')).HttpsProxyAgent(proxy, { signal })
  return new (await import('http-proxy-agent')).HttpProxyAgent(proxy, { signal })
}

/** The proxy for a URL by HTTPS_PROXY, HTTP_PROXY and NO_PROXY. Loopback is never proxied. */
export function proxyFor(url: URL, env: Environment): URL | undefined {
  const variable = (name: string) => env[name] || env[name.toLowerCase()]
  const name = url.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY'
  const value = variable(name)
  if (!value || isLoopback(url) || listOf(variable('NO_PROXY')).some((rule) => bypasses(rule.toLowerCase(), url))) return undefined
  const proxy = value.includes('://') ? value : `http://${value}`
  if (!/^https?:/.test(proxy) || !URL.canParse(proxy)) throw new CodedError('InvalidOption', `${name} must be an http:// or https:// URL`)
  return new URL(proxy)
}

function bypasses(rule: string, url: URL): boolean {
  const host = url.hostname.replace(/^\[|\]$/g, '')
  const [, network = '', bits] = /^(.+)\/(\d+)$/.exec(rule) ?? []
  if (isIP(network) !== 0) {
    const [family, bitsMax] = isIP(network) === 4 ? (['ipv4', 32] as const) : (['ipv6', 128] as const)
    const subnet = new BlockList()
    subnet.addSubnet(network, Math.min(Number(bits), bitsMax), family)
    return subnet.check(host, family)
  }
  const suffix = `.${rule.replace(/^\*?[.]/, '')}`
  const port = url.port || (url.protocol === 'https:' ? 443 : 80)
  return rule === '*' || `.${host}`.endsWith(suffix) || `.${url.hostname}:${port}`.endsWith(suffix)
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
  const chunks: Uint8Array[] = []
  let size = 0
  for await (const chunk of bodyOf(response, what)) {
    size += chunk.length
    if (size > limits.documentBytes) throw tooLarge(what, limits.documentBytes)
    chunks.push(chunk)
  }
  return Buffer.concat(chunks)
}

/** The error for a failed response, with the registry's own explanation. */
export async function responseError(response: Response): Promise<CodedError> {
  const { url, status, message } = response
  const body = asObject(parseJson(await readBody(response, 'the error').catch(() => '')))
  const detail = asString(asObject(asArray(body['errors'])[0])['message'] ?? body['details']).slice(0, 300)
  const text = `${url.host} responded ${status} ${http.STATUS_CODES[status] ?? ''}${detail && `: ${detail.replace(/\p{Cc}/gu, ' ')}`}`
  if (status === 401 || status === 403) return new CodedError('RegistryUnauthorized', text)
  if (status === 404) return new CodedError('ImageNotFound', text)
  if (status < 500 && status !== 408 && status !== 429) return unavailable(text)
  const error = new TransientError('RegistryUnavailable', text)
  error.retryAfterMs = Number(message.headers['retry-after']) * 1000 || 0
  return error
}
