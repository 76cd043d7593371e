/** Passes the requests of one Helm command to the API server, and keeps its writes, waits and refusals. */

import type { Cluster } from '../../../../cluster/threads/types.js'
import { exactJson } from '../../../../kubernetes/api/codec/exact-json.js'
import { ordered, parseJson } from '../../../../kubernetes/api/codec/json-text.js'
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import type { Status } from '../../../../kubernetes/api/meta/status.js'
import type { ApiFrame, ApiRequest, ApiResponse } from '../../../../kubernetes/apiserver/protocol.js'
import type { Transport } from '../../../../kubernetes/client/transport.js'
import { annotationOf, isDefinition, isKind } from '../../objects.js'
import type { HelmRequest, HelmWrite } from '../../recording.js'
import { rangeOf, withoutIpv6 } from '../../service-ranges.js'
import { openApiResponse } from './open-api.js'
import { completeHook, ignoreRefusal, withoutCallbacks } from './server.js'

export interface RefusedRequest {
  /** The object that the request was for. Rely only on its kind and metadata, because the rest may be the stored version. */
  readonly object: KubeObject
  readonly exists: boolean
  readonly status: Status
}

const decode = <T = KubeObject>(body: Uint8Array | undefined): T => ordered(parseJson(new TextDecoder().decode(body)).value) as T
const isOk = ({ status }: ApiResponse): boolean => status < 300
const isHelmHook = (object: KubeObject): boolean => annotationOf(object, 'helm.sh/hook') !== ''
const pathOf = ({ path }: ApiRequest): string => path.split('?', 1)[0] ?? ''

export class Recorder {
  readonly refused: RefusedRequest[] = []
  /** Whether Helm has stored this revision of the release, which it does after it has rendered the chart. */
  hasRevision = false
  readonly #requests: HelmRequest[] = []
  readonly #cluster: Cluster
  readonly #transport: Transport
  #unfinishedHooks: KubeObject[] = []

  constructor(cluster: Cluster, transport: Transport) {
    this.#cluster = cluster
    this.#transport = transport
  }

  /** The recorded requests. Helm sends the objects of one kind concurrently, so each such batch is sorted to make runs reproducible. */
  requests(): HelmRequest[] {
    const batches: HelmRequest[][] = []
    for (const request of this.#requests) {
      const batch = batches.at(-1)
      const isConcurrent = ({ type, object }: HelmRequest): boolean =>
        type === request.type && object.kind === request.object.kind && !isHelmHook(object) && !isHelmHook(request.object)
      if (batch?.[0] && isConcurrent(batch[0])) batch.push(request)
      else batches.push([request])
    }
    const keyOf = ({ object: { metadata } }: HelmRequest): string => `${metadata.namespace}/${metadata.name}`
    return batches.flatMap((batch) => batch.sort((a, b) => Number(keyOf(a) > keyOf(b)) - Number(keyOf(a) < keyOf(b))))
  }

  async *serve(request: ApiRequest, signal: AbortSignal): AsyncGenerator<ApiFrame> {
    const response = await this.#intercept(request)
    if (response) {
      const { body: bytes, ...head } = response
      return yield* [{ head }, { bytes }]
    }
    const { chunks, ...head } = await this.#transport.open(request, { signal })
    yield { head }
    for await (const bytes of chunks) yield { bytes }
  }

  /** Applies a CRD as Flux does before it runs Helm, and records that. Unless `replaces` is set, an existing CRD is left alone. */
  async applyDefinition(definition: KubeObject, replaces: boolean): Promise<void> {
    const name = encodeURIComponent(definition.metadata.name)
    const request: ApiRequest = {
      method: 'PATCH',
      path: `/apis/apiextensions.k8s.io/v1/customresourcedefinitions/${name}?fieldManager=helm&force=true`,
      headers: { 'content-type': 'application/apply-patch+yaml' },
      body: new TextEncoder().encode(exactJson(definition)),
    }
    if (replaces || !(await this.#read(request))) await this.#write(request)
  }

  /** Returns the response to a request that is handled here. Returns undefined if the request must go to the API server unchanged. */
  async #intercept(request: ApiRequest): Promise<ApiResponse | undefined> {
    if (request.method === 'GET') {
      await this.#beforeRead(request)
      return openApiResponse(this.#cluster, pathOf(request))
    }
    const query = new URLSearchParams(request.path.slice(pathOf(request).length))
    if (isReleaseRecord(request)) this.hasRevision = true
    else if (!query.has('dryRun')) return request.method === 'DELETE' ? this.#delete(request) : this.#write(request)
    return undefined
  }

  /**
   * Helm waits for a hook by listing and watching it. This records the wait and marks the hook as succeeded. The simulated runs later test
   * whether the hook can really succeed.
   */
  async #beforeRead(request: ApiRequest): Promise<void> {
    if (!/\/(jobs|pods)$/.test(pathOf(request))) return
    for (const object of this.#unfinishedHooks.splice(0)) {
      this.#requests.push({ type: 'wait', object })
      await completeHook(this.#cluster, object)
    }
  }

  async #read(request: ApiRequest): Promise<KubeObject | undefined> {
    const response = await this.#transport.request({ method: 'GET', path: pathOf(request) })
    return isOk(response) ? decode(response.body) : undefined
  }

  async #delete(request: ApiRequest): Promise<ApiResponse> {
    const object = await this.#read(request)
    // Remove the finalizers, because the controllers that would remove them do not run here.
    if (object?.metadata.finalizers) await this.#cluster.client.patch(object, { metadata: { finalizers: null } }).catch(ignoreRefusal)
    const response = await this.#transport.request(request)
    if (object && isOk(response)) this.#requests.push({ type: 'delete', object })
    return response
  }

  async #write(request: ApiRequest): Promise<ApiResponse> {
    const isApply = request.headers?.['content-type']?.startsWith('application/apply-patch')
    const type: HelmWrite['type'] = request.method === 'POST' ? 'create' : isApply ? 'apply' : 'patch'
    const sent = decode(request.body)
    const existing = type === 'create' ? undefined : await this.#read(request)
    const target = existing ?? sent
    const response = await this.#send(request, target, sent)
    if (!isOk(response)) {
      this.refused.push({ object: target, exists: existing !== undefined, status: decode<Status>(response.body) })
      return response
    }
    const stored = decode(response.body)
    // A CRD is recorded as Helm sent it, because the stored copy lacks its conversion webhook.
    this.#requests.push({ type, object: isApply || (type === 'create' && isDefinition(stored)) ? sent : stored })
    if (isHelmHook(stored) && isKind(stored, 'batch/Job', 'Pod')) this.#unfinishedHooks.push(stored)
    // Wait until the CRD has a status. Otherwise Helm's next request could arrive before the server serves the new kind.
    if (isDefinition(stored)) await this.#cluster.waitFor(stored, ({ status }) => status?.conditions?.length)
    return response
  }

  async #send(request: ApiRequest, target: KubeObject, sent: object): Promise<ApiResponse> {
    const { 'content-length': _, ...headers } = request.headers ?? {}
    const sendInstead = (body: object): Promise<ApiResponse> =>
      this.#transport.request({ ...request, headers, body: new TextEncoder().encode(exactJson(body)) })
    if (isKind(target, 'Service')) {
      await this.#cluster.apply(rangeOf(sent) ?? []).catch(ignoreRefusal)
      return sendInstead(withoutIpv6(sent))
    }
    const harmless = withoutCallbacks(target.kind, sent)
    if (!harmless) return this.#transport.request(request)
    const asWritten = await this.#transport.request({
      ...request,
      path: `${request.path}${request.path.includes('?') ? '&' : '?'}dryRun=All`,
    })
    return isOk(asWritten) ? sendInstead(harmless) : asWritten
  }
}

const recordPrefix = 'sh.helm.release.v1.'

/**
 * Whether a request writes or deletes Helm's record of a revision. The record is a Secret, or a ConfigMap if a wrapper script sets
 * HELM_DRIVER=configmap. Helm sends no other object as protobuf, so the content type identifies the record. Older Helm versions send it as
 * JSON, and then its name identifies it.
 */
const isReleaseRecord = ({ method, path, headers, body }: ApiRequest): boolean =>
  /^\/api\/v1\/namespaces\/[^/]+\/(secrets|configmaps)\b/.test(path) &&
  (method === 'DELETE'
    ? path.includes(`/${recordPrefix}`)
    : Boolean(headers?.['content-type']?.includes('protobuf')) || Boolean(decode(body).metadata?.name?.startsWith(recordPrefix)))
