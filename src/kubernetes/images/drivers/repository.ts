/** The pull side of the OCI distribution API, for one repository at one registry or mirror. */
import { writeFile } from 'node:fs/promises'
import { CodedError, codeOf, messageOf } from '../../../base/errors.js'
import { apiHostOf } from '../hosts.js'
import type { JsonObject } from '../json.js'
import { type Descriptor, invalidImage, manifestMediaTypes, parseDocument } from '../manifest.js'
import { canonicalRegistry, isDigest, type Reference } from '../reference.js'
import type { RegistryCredential } from '../types.js'
import { authorize } from './auth.js'
import { type SavedCredentials, savedCredentials } from './docker-config.js'
import type { Endpoint } from './endpoints.js'
import { checkDigest, Digester, errnoOf } from './files.js'
import { bodyOf, HttpClient, lacksTls, type Request, type Response, readBody, responseError, TransientError } from './http.js'
import type { Settings } from './settings.js'
import { observed } from './tar.js'

const accept = { accept: [...manifestMediaTypes, '*/*'].join(', ') }

/** A chain of redirects may lead through this many further registries that each want a token. */
const foreignLoginsMax = 3

/** The topmost manifest or index of an image. */
export interface Root {
  readonly digest: string
  readonly document: JsonObject
}

interface RepositoryOptions {
  /** For the registry that the reference names. */
  readonly credentials: readonly RegistryCredential[]
  readonly settings: Settings
  readonly signal: AbortSignal
  /** No other endpoint follows this one. */
  readonly isLast: boolean
}

export class Repository {
  readonly endpoint: Endpoint
  readonly #reference: Reference
  readonly #name: string
  readonly #query: string
  readonly #http: HttpClient
  readonly #loadCredentials: () => Promise<SavedCredentials>
  readonly #hasGivenCredentials: boolean
  readonly #withholdsCredentials: boolean
  #base: URL
  #credentials: Promise<SavedCredentials> | undefined
  #authorization: string | undefined

  constructor(endpoint: Endpoint, reference: Reference, { credentials: given, settings, signal, isLast }: RepositoryOptions) {
    const { url, host, isMirror, isRegistry, entry } = endpoint
    const root = url.pathname.replace(/\/?$/, '/')
    this.endpoint = endpoint
    this.#reference = reference
    // The server takes what follows /v2 for a part of the repository's name.
    this.#name = (/^\/v2\/(.*)/.exec(root)?.[1] ?? '') + reference.repository
    this.#base = new URL(`${root}${reference.repository}/`, url)
    // As containerd does, so that one mirror can serve several registries.
    this.#query = host === apiHostOf(reference.registry) ? '' : `?ns=${encodeURIComponent(reference.registry)}`
    this.#http = new HttpClient(settings, signal, { entry, failsFast: entry !== undefined && !isLast })
    this.#hasGivenCredentials = !isMirror && given.length > 0
    this.#withholdsCredentials = isMirror && given.length > 0
    this.#loadCredentials = async () => {
      const hosts = new Set([host, url.host, ...(isRegistry ? [reference.registry] : [])].map(canonicalRegistry))
      const saved = await Promise.all([...hosts].map((one) => savedCredentials(one, this.#name, settings.env, signal)))
      const problem = saved.find((one) => one.problem)?.problem
      return { credentials: [...(isMirror ? [] : given), ...saved.flatMap((one) => one.credentials)], ...(problem && { problem }) }
    }
  }

  /** The digest that the reference has now, if a HEAD request reveals it. Docker Hub does not count those as pulls. */
  async currentDigest(): Promise<string | undefined> {
    const { tag, digest } = this.#reference
    const response = await this.#request(`manifests/${digest ?? tag}`, { method: 'HEAD', headers: accept }).catch(() => undefined)
    if (response === undefined) return undefined
    const current = response.message.resume().headers['docker-content-digest']
    return digest ?? (isDigest(current) ? current : undefined)
  }

  async resolve(): Promise<Root> {
    const { tag, digest } = this.#reference
    const bytes = await this.document('manifests', digest ?? tag)
    return { digest: new Digester(digest).update(bytes).digest(), document: parseDocument(bytes, 'the manifest') }
  }

  /** Writes a verified layer to `path`. A broken download resumes where it stopped if the server supports ranges. */
  async download({ digest, size }: Descriptor, path: string, onBytes: (bytes: number) => void): Promise<void> {
    const what = `layer ${digest}`
    let received = new Digester(digest)
    const attempt = async (): Promise<void> => {
      const start = received.size < size ? received.size : 0
      const response = await this.#request(`blobs/${digest}`, { headers: start > 0 ? { range: `bytes=${start}-` } : {} })
      const { headers } = response.message
      const offset = response.status === 200 ? 0 : Number(/^bytes (\d+)-/.exec(headers['content-range'] ?? '')?.[1] ?? start)
      if (offset === 0 || offset !== start || response.status === 416) received = new Digester(digest)
      if (offset !== received.size || response.status === 416) {
        response.message.destroy()
        throw new TransientError('RegistryUnavailable', `${response.url.host} did not send the requested range of ${what}`)
      }
      const chunks = observed(bodyOf(response, what), (chunk) => {
        if (received.update(chunk).size > size) throw invalidImage(`${what} is larger than the ${size} bytes that its manifest declares`)
        onBytes(received.size)
      })
      await writeFile(path, chunks, { flag: offset > 0 ? 'a' : 'w' })
      if (received.size === size) return
      const problem = `${what} is truncated: got ${received.size} of ${size} bytes`
      // A server may send less than the range asked for, and a body without a length ends in the same way when it is cut.
      const isWhole = response.status === 200 && (headers['content-length'] ?? headers['transfer-encoding']) !== undefined
      throw isWhole ? invalidImage(problem) : new TransientError('RegistryUnavailable', problem)
    }
    await this.#http.retrying(attempt, () => received.size)
    checkDigest('a layer', digest, received.digest())
  }

  /** A manifest or an image's configuration, verified if it is named by its digest. */
  document(kind: 'manifests' | 'blobs', tagOrDigest: string): Promise<Buffer> {
    const what = kind === 'manifests' ? 'the manifest' : 'the image configuration'
    return this.#http.retrying(async () => {
      const bytes = await readBody(await this.#request(`${kind}/${tagOrDigest}`, { headers: accept }), what)
      if (isDigest(tagOrDigest)) checkDigest(what, tagOrDigest, new Digester(tagOrDigest).update(bytes).digest())
      return bytes
    })
  }

  /** A successful response. Logs in when challenged, which also replaces a token that expired during the pull. */
  async #request(path: string, request: Omit<Request, 'url'>): Promise<Response> {
    const send = (authorization: string | undefined) => this.#sendThrough(path, { ...request, authorization })
    const earlier = this.#authorization
    let response = await send(earlier)
    // Some registries reject an expired token with 403, which has no challenge.
    if (response.status === 403 && earlier !== undefined) {
      response.message.destroy()
      response = await send(undefined)
    }
    // download() recovers from a range that the server rejects.
    if (response.status === 416 && request.headers?.['range']) return response
    if (!this.#isOwnChallenge(response)) return successful(response)
    response.message.destroy()
    return this.#logIn(response, send)
  }

  #isOwnChallenge({ status, url }: Response): boolean {
    return status === 401 && url.origin === this.#base.origin
  }

  /** Some registries redirect to another registry. That one may hand out an anonymous token, but sees no credentials. */
  async #sendThrough(path: string, request: Omit<Request, 'url'>): Promise<Response> {
    let response = await this.#send(path, request)
    const challengers = new Set<string>()
    while (response.status === 401 && !this.#isOwnChallenge(response)) {
      const { url, message } = response
      if (challengers.has(url.origin) || challengers.size === foreignLoginsMax) break
      challengers.add(url.origin)
      message.destroy()
      const authorization = await authorize(this.#http, response, this.#name, {}, { isRedirected: true })
      response = await this.#http.send({ ...request, url, authorization, isRedirected: true })
    }
    return response
  }

  async #logIn(challenge: Response, send: (authorization: string | undefined) => Promise<Response>): Promise<Response> {
    this.#credentials ??= this.#loadCredentials()
    const { credentials, problem } = await this.#credentials
    const failures: unknown[] = []
    // An expired login on the host must not block public images. A pod with wrong imagePullSecrets fails, as it does upstream.
    for (const credential of this.#hasGivenCredentials ? credentials : [...credentials, {}]) {
      try {
        const authorization = await authorize(this.#http, challenge, this.#name, credential)
        const response = await successful(await send(authorization))
        this.#authorization = authorization
        return response
      } catch (error) {
        if (!(error instanceof CodedError)) throw error
        failures.push(error)
      }
    }
    for (const failure of failures) if (codeOf(failure) !== 'RegistryUnauthorized') throw failure
    const login = `"docker login ${canonicalRegistry(this.endpoint.host)}"`
    const ways = this.#withholdsCredentials ? `${login}; a mirror does not get imagePullSecrets` : `imagePullSecrets or ${login}`
    const cause = credentials.length > 0 ? 'the credentials were rejected' : `the repository does not exist or needs credentials (${ways})`
    throw new CodedError('RegistryUnauthorized', `${cause}: ${messageOf(failures[0])}${problem ? `; ${problem}` : ''}`)
  }

  async #send(path: string, request: Omit<Request, 'url'>): Promise<Response> {
    const url = new URL(path + this.#query, this.#base)
    try {
      return await this.#http.send({ ...request, url })
    } catch (error) {
      const { cause } = error as Error
      const { host, entry } = this.endpoint
      const plain = new URL(`http://${host}${this.#base.pathname}`)
      const isPlain = lacksTls(cause) || (errnoOf(cause) === 'ECONNREFUSED' && !/:\d+$/.test(host))
      if (!isPlain || url.protocol !== 'https:' || !(entry?.triesTlsFirst || this.#http.isInsecure(url, plain))) throw error
      this.#base = plain
      return this.#send(path, request)
    }
  }
}

async function successful(response: Response): Promise<Response> {
  if (response.status === 200 || response.status === 206) return response
  throw await responseError(response)
}
