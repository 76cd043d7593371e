/**
 * A shortcut for simulations. It stores the statuses that kubelets and workload controllers write without admission, validation or
 * managedFields, and does not decode or encode the rest of their objects.
 */

import { decodeValue } from '../../api/codec/decode.js'
import { toWire } from '../../api/codec/encode.js'
import { exactJson, parseExact } from '../../api/codec/exact-json.js'
import { omitEmpty } from '../../api/codec/omit-empty.js'
import type { KubeObject } from '../../api/meta/object.js'
import { equalJson } from '../../api/patch/json-patch.js'
import { applyStrategicMerge } from '../../api/patch/strategic-merge.js'
import type { ApiCall, HandlerResult, ResourceTarget } from '../pipeline/request.js'
import { StoredItem } from '../watch-cache/stored-item.js'
import { noCompanions } from './commit.js'
import { keyOf } from './keys.js'
import { patchTypeOf } from './patch.js'
import { resourceOf } from './read.js'
import type { RequestScope } from './request-scope.js'

const plurals: readonly string[] = ['pods', 'replicasets', 'deployments', 'statefulsets', 'poddisruptionbudgets']
const statusOpening = ',"status":'
const decoder = new TextDecoder()
const encoder = new TextEncoder()

/**
 * Stores a status write by the shortcut. Resolves with undefined in any unusual case, such as a conflict, and the caller then uses the
 * normal write path.
 */
export async function writeOwnStatus(scope: RequestScope, call: ApiCall, target: ResourceTarget): Promise<HandlerResult | undefined> {
  const { kind, namespace, name } = target
  if (kind.versions || !plurals.includes(kind.plural)) return undefined
  const resourceCache = scope.watchCache.resource(kind)
  const item = resourceCache.get(keyOf(kind, namespace, name))
  const status = item?.object.status && requestedStatus(call, target, item.object)
  if (!item || !status) return undefined
  const old = item.object
  const object = { ...old, status: omitEmpty(decodeValue({ status }, kind.schema).object as KubeObject, kind.schema).status }
  const oldText = item.text
  const text = withStatus(oldText, toWire({ status: object.status }, kind.schema).status)
  if (text === oldText) return undefined
  const write = { resource: resourceOf(kind), action: 'update', resourceCache, key: item.key, expected: item.revision, ...noCompanions }
  const committed = await scope.committer.commit({ ...write, value: encoder.encode(text), change: { call, kind, old, object } }, call)
  if (committed.type !== 'done') return undefined
  return { type: 'object', code: 200, kind, served: new StoredItem(item, committed.revision, text, resourceCache.form) }
}

function requestedStatus(call: ApiCall, { kind, verb }: ResourceTarget, old: KubeObject): unknown {
  const isKubeletPatch = verb === 'patch' && call.sender?.role === 'kubelet' && patchTypeOf(call, false) === 'strategic'
  if (kind.plural === 'pods' ? !isKubeletPatch : verb !== 'update') return undefined
  const { metadata, status } = parseExact(decoder.decode(call.body)) as Partial<KubeObject>
  if (!metadata || metadata.uid !== old.metadata.uid) return undefined
  if (isKubeletPatch) return (applyStrategicMerge({ status: old.status }, { status }, kind.schema) as KubeObject).status
  // An update that changes annotations is left to the normal path. A Deployment's status update can set its revision annotation.
  const isCurrent = metadata.resourceVersion === old.metadata.resourceVersion
  return isCurrent && equalJson(metadata.annotations, old.metadata.annotations) ? status : undefined
}

/** Replaces the status in an object's JSON text. This relies on `status` being the last field, with no nested object named `status`. */
const withStatus = (text: string, status: unknown): string =>
  `${text.slice(0, text.lastIndexOf(`${statusOpening}{`))}${statusOpening}${exactJson(status)}}`
