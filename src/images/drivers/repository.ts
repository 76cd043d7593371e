/** The pull side of the OCI distribution API, for one repository at one registry or mirror. */
import { writeFile } from 'node:fs/promises'
import { CodedError, codeOf, messageOf } from '../../base/errors.js'
import {
  type Descriptor,
  describeImage,
  type ImageContent,
  invalidImage,
  manifestMediaTypes,
  parseDocument,
  resolveManifest,
} from '../manifest.js'
import { canonicalRegistry, isDigest, type Reference } from '../reference.js'
import type { RegistryCredential } from '../types.js'
import { authorize } from './auth.js'
import { type SavedCredentials, savedCredentials } from './docker-config.js'
import { checkDigest, Digester, errnoOf } from './files.js'
import { bodyOf, HttpClient, lacksTls, type Request, type Response, readBody, responseError, TransientError } from './http.js'
import type { Endpoint, Settings } from './settings.js'
import { observed } from './tar.js'

const accept = { accept: [...manifestMediaTypes, '*/*'].join(', ') }

export class Repository {
  readonly #reference: Reference
  readonly #platform: string
  readonly #name: string
  readonly #base: URL
  readonly #query: string
  readonly #http: HttpClient
  readonly #loadCredentials: () => Promise<SavedCredentials>
  readonly #hasGivenCredentials: boolean
  #credentials: Promise<SavedCredentials> | undefined
  #authorization: string | undefined

  constructor(
    { url, isMirror }: Endpoint,
    reference: Reference,
    given: readonly RegistryCredential[],
    settings: Settings,
    signal: AbortSignal,
  ) {
    const prefix = url.pathname.replace(/^\/v2(?=\/|$)/, '').split('/')
    this.#reference = reference
    this.#platform = settings.platform
    this.#name = [...prefix.filter((part) => part !== ''), reference.repository].join('/')
    this.#base = new URL(`/v2/${this.#name}/`, url)
    // As containerd does, so that one mirror can serve several registries.
    this.#query = isMirror ? `?ns=${encodeURIComponent(reference.registry)}` : ''
    this.#http = new HttpClient(settings, signal)
    this.#hasGivenCredentials = !isMirror && given.length > 0
    this.#loadCredentials = async () => {
      const saved = await savedCredentials(canonicalRegistry(url.host), this.#name, settings.env, signal)
      // Credentials for a registry are not shown to its mirrors.
      return isMirror ? saved : { ...saved, credentials: [...given, ...saved.credentials] }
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

  /** Fetches the manifests and the configuration. `digest` is that of the topmost manifest or index. */
  async resolve(): Promise<{ digest: string; content: ImageContent }> {
    const root = await this.#document('manifests', this.#reference.digest ?? this.#reference.tag)
    const manifest = await resolveManifest(parseDocument(root, 'the manifest'), this.#platform, ({ digest }) =>
      this.#document('manifests', digest),
    )
    const content = describeImage(manifest, await this.#document('blobs', manifest.config.digest), this.#platform)
    return { digest: new Digester(this.#reference.digest).update(root).digest(), content }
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

  #document(kind: 'manifests' | 'blobs', tagOrDigest: string): Promise<Buffer> {
    const what = kind === 'manifests' ? 'the manifest' : 'the image configuration'
    return this.#http.retrying(async () => {
      const bytes = await readBody(await this.#request(`${kind}/${tagOrDigest}`, { headers: accept }), what)
      if (isDigest(tagOrDigest)) checkDigest(what, tagOrDigest, new Digester(tagOrDigest).update(bytes).digest())
      return bytes
    })
  }

  /** A successful response. Logs in when challenged, which also replaces a token that expired during the pull. */
  async #request(path: string, request: Omit<Request, 'url'>): Promise<Response> {
    const send = (authorization: string | undefined) => this.#send(path, { ...request, authorization })
    const earlier = this.#authorization
    let response = await send(earlier)
    // Some registries reject an expired token with 403, which has no challenge.
    if (response.status === 403 && earlier !== undefined) {
      response.message.destroy()
      response = await send(undefined)
    }
    // download() recovers from a range that the server rejects.
    if (response.status === 416 && request.headers?.['range']) return response
    if (response.status !== 401) return successful(response)
    response.message.destroy()
    // Some registries redirect to another registry. That one may hand out an anonymous token, but sees no credentials.
    if (response.url.origin !== this.#base.origin) {
      const authorization = await authorize(this.#http, response, this.#name, {})
      return successful(await this.#http.send({ ...request, url: response.url, authorization }))
    }
    return this.#logIn(response, send)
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
    const cause =
      credentials.length > 0
        ? 'the credentials were rejected'
        : `the repository does not exist or needs credentials (imagePullSecrets or "docker login ${canonicalRegistry(this.#base.host)}")`
    throw new CodedError('RegistryUnauthorized', `${cause}: ${messageOf(failures[0])}${problem ? `; ${problem}` : ''}`)
  }

  async #send(path: string, request: Omit<Request, 'url'>): Promise<Response> {
    const url = new URL(path + this.#query, this.#base)
    try {
      return await this.#http.send({ ...request, url })
    } catch (error) {
      const { cause } = error as Error
      const isPlain = lacksTls(cause) || (errnoOf(cause) === 'ECONNREFUSED' && url.port === '')
      if (!isPlain || url.protocol !== 'https:' || !this.#http.isInsecure(url)) throw error
      this.#base.protocol = 'http:'
      return this.#send(path, request)
    }
  }
}

async function successful(response: Response): Promise<Response> {
  if (response.status === 200 || response.status === 206) return response
  throw await responseError(response)
}
