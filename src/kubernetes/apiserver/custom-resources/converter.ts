/**
 * Converts custom resources between versions through a conversion webhook (apiextensions-apiserver's pkg/apiserver/conversion). present()
 * is synchronous, so callers must first call prepare() to fetch and cache the converted objects.
 */

import { messageOf } from '../../../base/errors.js'
import type { Ids } from '../../../base/ids.js'
import { cloneJson } from '../../../base/records.js'
import { fillDefaults } from '../../api/custom/defaults.js'
import { pruneNulls, pruneUnknown } from '../../api/custom/prune.js'
import type { CustomVersions } from '../../api/custom/versions.js'
import type { Kind } from '../../api/kind.js'
import { apiVersionOf, type KubeObject } from '../../api/meta/object.js'
import { ApiError } from '../../api/meta/status.js'
import type { CallWebhook, Review } from '../egress/webhook-client.js'
import { fromStorage, toStorage } from '../resource/conversion.js'
import { cacheLimits } from '../watch-cache/limits.js'
import type { StoredItem } from '../watch-cache/stored-item.js'

export interface Converter {
  /** Converts and caches the items in the kind's version. Returns undefined if there is nothing to do. Rejects with ApiError 500. */
  prepare(kind: Kind, items: readonly StoredItem[]): Promise<void> | undefined
  /** Converts to the storage version. The caller must not use `object` afterwards. Rejects with ApiError 500. */
  toStorage(kind: Kind, object: KubeObject): Promise<KubeObject> | KubeObject
  /** Converts through the kind's webhook. Rejects with ApiError 500. */
  into(object: KubeObject, apiVersion: string, versions: CustomVersions): Promise<KubeObject>
  /** Returns a copy in another version of the same resource. Rejects with ApiError 500. */
  readonly between: (object: KubeObject, from: Kind, to: Kind) => Promise<KubeObject>
}

/** A CRD has no timeout field, so this is the HTTP client's default. */
const timeoutMs = 30_000
/** The supported ConversionReview versions. */
const reviewVersions = ['v1', 'v1beta1']

interface ConverterPorts {
  readonly call: CallWebhook
  readonly ids: Ids
  readonly onFailure: (from: string, message: string) => void
}

export function createConverter({ call, ids, onFailure }: ConverterPorts): Converter {
  /** Converts the objects in one webhook call. None of them may already be in version `to`. */
  const convert = async (objects: readonly KubeObject[], to: string, versions: CustomVersions): Promise<KubeObject[]> => {
    const [first] = objects
    const from = `${first?.apiVersion}, Kind=${first?.kind}`
    const failed = (why: string): ApiError => {
      const message = `conversion webhook for ${from} ${why}`
      onFailure(from, message)
      return new ApiError(500, '', message)
    }
    const { clientConfig = {}, conversionReviewVersions = [] } = versions.webhook ?? {}
    const version = conversionReviewVersions.find((one) => reviewVersions.includes(one))
    if (version === undefined) throw new ApiError(500, '', 'no supported conversion review versions')
    const uid = ids.uid()
    const review = {
      kind: 'ConversionReview',
      apiVersion: `apiextensions.k8s.io/${version}`,
      request: { uid, desiredAPIVersion: to, objects },
    }
    let converted: readonly KubeObject[]
    try {
      const received = await call({ client: clientConfig, review, timeoutMs, sendsTimeout: true, userAgent: 'kube-apiserver-admission' })
      converted = convertedIn(received, version === 'v1' ? uid : undefined)
    } catch (error) {
      throw failed(`failed: ${messageOf(error)}`)
    }
    if (converted.length !== objects.length) throw failed(`returned ${converted.length} objects, expected ${objects.length}`)
    return converted.map((object, i) => {
      const original = objects[i] as KubeObject
      const wrong = validateConverted(object, original, to)
      if (wrong !== undefined) throw failed(`returned invalid object${wrong}`)
      return sanitize(object, original, versions)
    })
  }

  const prepare = (kind: Kind, items: readonly StoredItem[]): Promise<void> | undefined => {
    const { versions } = kind
    if (!versions?.webhook) return undefined
    const to = apiVersionOf(kind)
    const unconverted = items.filter((item) => !item.isIn(to))
    if (unconverted.length === 0) return undefined
    return (async () => {
      for (const batch of batchesOf(unconverted)) {
        const converted = await convert(
          batch.map(({ object }) => object),
          to,
          versions,
        )
        for (const [i, item] of batch.entries()) item.keepView(to, converted[i] as KubeObject, kind.schema)
      }
    })()
  }

  const into = async (object: KubeObject, to: string, versions: CustomVersions): Promise<KubeObject> => {
    if (object.apiVersion === to) return object
    const [converted] = await convert([object], to, versions)
    return converted as KubeObject
  }

  return {
    prepare,
    into,
    toStorage: (kind, object) => (kind.versions?.webhook ? into(object, kind.versions.stored, kind.versions) : toStorage(kind, object)),
    between: async (object, from, to) => {
      const copy = cloneJson(object)
      return to.versions?.webhook ? into(copy, apiVersionOf(to), to.versions) : fromStorage(to, toStorage(from, copy))
    },
  }
}

/** Bounds the size of one ConversionReview. */
function* batchesOf(items: readonly StoredItem[]): Generator<StoredItem[]> {
  const batch: StoredItem[] = []
  let bytes = 0
  for (const item of items) {
    batch.push(item)
    bytes += item.size
    if (bytes < cacheLimits.chunkBytes) continue
    yield batch.splice(0)
    bytes = 0
  }
  if (batch.length > 0) yield batch
}

interface Response {
  readonly uid?: string
  readonly result?: { readonly status?: string; readonly message?: string }
  readonly convertedObjects?: readonly KubeObject[] | null
}

/** Extracts the converted objects, or throws if the response is invalid. `uid` is the request's, and is checked only for v1. */
function convertedIn(received: Review, uid: string | undefined): readonly KubeObject[] {
  const response = received['response'] as Response | undefined
  if (!response) throw new Error('no response provided')
  if (uid !== undefined && response.uid !== uid)
    throw new Error(`expected response.uid=${JSON.stringify(uid)}, got ${JSON.stringify(response.uid ?? '')}`)
  const { status = '', message } = response.result ?? {}
  if (status !== 'Success') throw new Error(message || `response.result.status was '${status}', not 'Success'`)
  return response.convertedObjects ?? []
}

/** Checks a converted object's version, kind and identity. Returns upstream's error text. */
function validateConverted(
  { apiVersion, kind, metadata = {} as KubeObject['metadata'] }: KubeObject,
  original: KubeObject,
  to: string,
): string | undefined {
  if (apiVersion !== to) return ` at index 0: invalid groupVersion (expected ${to}, received ${apiVersion})`
  if (kind !== original.kind) return ` at index 0: invalid kind (expected ${original.kind}, received ${kind})`
  for (const [name, label] of [
    ['name', 'name'],
    ['namespace', 'namespace'],
    ['uid', 'UID'],
  ] as const)
    if ((original.metadata[name] ?? '') !== (metadata[name] ?? ''))
      return `: must have the same ${label}: ${original.metadata[name] ?? ''} != ${metadata[name] ?? ''}`
  return undefined
}

/** The webhook may change only labels and annotations in the metadata. The result is pruned and defaulted by its version's schema. */
function sanitize(object: KubeObject, original: KubeObject, { schemas }: CustomVersions): KubeObject {
  const { labels: _labels, annotations: _annotations, ...kept } = original.metadata
  const { labels, annotations } = object.metadata
  const next = { ...object, metadata: { ...cloneJson(kept), ...(labels ? { labels } : {}), ...(annotations ? { annotations } : {}) } }
  const custom = schemas.get(next.apiVersion)?.custom
  if (custom) {
    pruneUnknown(next, custom.structural)
    pruneNulls(next, custom.structural)
    fillDefaults(next, custom.structural)
  }
  return next as KubeObject
}
