/** The requests that the warm-up sends to the scratch server for one sample object. */

import { Feed } from '../../../base/feed.js'
import { encodeProtobuf } from '../../api/codec/protobuf.js'
import type { Kind } from '../../api/kind.js'
import { type KubeObject, parseApiVersion } from '../../api/meta/object.js'
import type { HttpResponse } from '../../http/listener.js'
import type { ScratchServer } from './scratch-server.js'

export const json = 'application/json'
export const protobuf = 'application/vnd.kubernetes.protobuf'
const encoder = new TextEncoder()
const decoder = new TextDecoder()

/** Sends the requests for one sample. Except for tryCreate(), its methods reject if the response is an error. */
export class SampleClient {
  readonly #server: ScratchServer
  readonly #kind: Kind
  readonly #sample: KubeObject
  readonly #mediaType: string
  readonly #collection: string

  /** Returns undefined if the sample's kind is not served. */
  static of(server: ScratchServer, sample: KubeObject, mediaType: string): SampleClient | undefined {
    const kind = server.registry.findKind({ group: '', version: '', ...parseApiVersion(sample.apiVersion), kind: sample.kind })
    // Custom resources have no protobuf encoding.
    return kind && new SampleClient(server, kind, sample, kind.versions ? json : mediaType)
  }

  constructor(server: ScratchServer, kind: Kind, sample: KubeObject, mediaType: string) {
    this.#server = server
    this.#kind = kind
    this.#sample = sample
    this.#mediaType = mediaType
    const scope = kind.namespaced ? `/namespaces/${sample.metadata.namespace}` : ''
    this.#collection = `/${kind.group ? 'apis' : 'api'}/${sample.apiVersion}${scope}/${kind.plural}`
  }

  create(): Promise<HttpResponse> {
    return this.#write('POST', this.#collection, this.#sample)
  }

  /** Sends a create as a dry run. The server may refuse the sample. */
  tryCreate(): Promise<HttpResponse> {
    const body = encoder.encode(JSON.stringify(this.#sample))
    return this.#server.send('POST', `${this.#collection}?dryRun=All`, { 'content-type': json }, body)
  }

  /** Creates, reads, changes and deletes the object while a watch is open. Each step is at most one request. */
  async *lifeCycle(): AsyncGenerator<unknown> {
    const sample = this.#sample
    const path = `${this.#collection}/${sample.metadata.name}`
    const labelled = (object: KubeObject, step: string): KubeObject => ({
      ...object,
      metadata: { ...object.metadata, labels: { ...object.metadata.labels, step } },
    })
    const watch = await this.#send('GET', `${this.#collection}?watch=true`)
    yield
    yield await this.create()
    yield await this.#patch(`${path}?fieldManager=warm-up&force=true`, 'apply-patch+yaml', labelled(sample, 'applied'))
    yield await this.#send('GET', path)
    const patched = await this.#patch(path, 'merge-patch+json', { metadata: { annotations: { step: 'patched' } } })
    yield
    yield await this.#write('PUT', path, labelled(JSON.parse(textOf(patched)), 'updated'))
    if (sample.status) yield await this.#patch(`${path}/status`, 'merge-patch+json', { status: sample.status })
    yield await this.#send('GET', this.#collection)
    yield await this.#send('DELETE', path)
    if (watch.type !== 'stream' || !(watch.chunks instanceof Feed)) return
    while (typeof watch.chunks.take(() => {}) !== 'symbol');
    watch.chunks.close()
  }

  #write(method: string, path: string, object: KubeObject): Promise<HttpResponse> {
    const body = this.#mediaType === json ? encoder.encode(JSON.stringify(object)) : encodeProtobuf(object, this.#kind.schema, object)
    return this.#send(method, path, { 'content-type': this.#mediaType }, body)
  }

  #patch(path: string, type: string, patch: object): Promise<HttpResponse> {
    return this.#send('PATCH', path, { accept: json, 'content-type': `application/${type}` }, encoder.encode(JSON.stringify(patch)))
  }

  async #send(method: string, path: string, headers: Readonly<Record<string, string>> = {}, body?: Uint8Array): Promise<HttpResponse> {
    const response = await this.#server.send(method, path, { 'user-agent': 'warm-up', accept: this.#mediaType, ...headers }, body)
    if ('status' in response && response.status < 300) return response
    throw new Error(`${method} ${path} failed: ${textOf(response)}`)
  }
}

function textOf(response: HttpResponse): string {
  if (response.type !== 'whole') return ''
  return typeof response.body === 'string' ? response.body : decoder.decode(response.body)
}
