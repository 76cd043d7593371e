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
import { bodyOf, HttpClient, type Request, type Response, readBody, responseError } from './http.js'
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
    await this.#http.retrying(async () => {
      const resumes = received.size > 0 && received.size < size
      const response = await this.#request(`blobs/${digest}`, { headers: resumes ? { range: `bytes=${received.size}-` } : {} })
      if (response.status !== 206) received = new Digester(digest)
      const chunks = observed(bodyOf(response, what), (chunk) => {
        if (received.update(chunk).size > size) throw invalidImage(`${what} is larger than the ${size} bytes that its manifest declares`)
        onBytes(received.size)
      })
      await writeFile(path, chunks, { flag: response.status === 206 ? 'a' : 'w' })
      if (received.size < size) throw invalidImage(`${what} is truncated: got ${received.size} of ${size} bytes`)
    })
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
    const response = await send(this.#authorization)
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
    let refusal: unknown
    for (const credential of credentials.length > 0 ? credentials : [{}]) {
      try {
        const authorization = await authorize(this.#http, challenge, this.#name, credential)
        const response = await successful(await send(authorization))
        this.#authorization = authorization
        return response
      } catch (error) {
        if (codeOf(error) !== 'RegistryUnauthorized') throw error
        refusal = error
      }
    }
    const cause =
      credentials.length > 0
        ? 'the credentials were rejected'
        : 'the repository does not exist or needs credentials (imagePullSecrets or "docker login")'
    throw new CodedError('RegistryUnauthorized', `${cause}: ${messageOf(refusal)}${problem ? `; ${problem}` : ''}`)
  }

  async #send(path: string, request: Omit<Request, 'url'>): Promise<Response> {
    const url = new URL(path + this.#query, this.#base)
    try {
      return await this.#http.send({ ...request, url })
    } catch (error) {
      const errno = errnoOf((error as Error).cause)
      const lacksTls = errno === 'EPROTO' || (errno === 'ECONNREFUSED' && url.port === '')
      if (!lacksTls || url.protocol !== 'https:' || !this.#http.isInsecure(url)) throw error
      this.#base.protocol = 'http:'
      return this.#send(path, request)
    }
  }
}

async function successful(response: Response): Promise<Response> {
  if (response.status === 200 || response.status === 206) return response
  throw await responseError(response)
}
