/**
 * Runs the computations of a write on sample objects, so that a new server has built their schemas, and V8 has compiled their code, before
 * a client needs them. Nobody can observe it, because it is given only the registry: no store, cache, admission, metrics or randomness.
 */
import { changedFields } from '../../api/causes/changes.js'
import { decodeBody, decodeObject } from '../../api/codec/body.js'
import { decodeProtobuf, encodeMessage } from '../../api/codec/protobuf.js'
import type { Kind } from '../../api/kind.js'
import { type KubeObject, parseApiVersion } from '../../api/meta/object.js'
import { applyMergePatch } from '../../api/patch/merge-patch.js'
import type { Registry } from '../../api/registry.js'
import { createIds } from '../../base/ids.js'
import { createRandom } from '../../base/random.js'
import { StoredItem } from '../watch-cache/stored-item.js'
import { fillSystemFields, prepareForCreate, prepareForUpdate, type StrategyScope, updateRules } from './prepare.js'
import { applyWrite, trackWrite } from './tracking.js'
import { samples } from './warm-up-samples.js'
import { storedText } from './wire-form.js'

const labels = { changed: 'true' }

/** Each step is one write, and yields its result. Kinds that the registry does not serve are left out. */
export function* warmUp(registry: Registry): Generator<KubeObject> {
  const scope: StrategyScope = { registry, context: { clock: { now: () => 0 }, ids: createIds(createRandom('warm-up')) } }
  for (const sample of samples) {
    const kind = registry.findKind({ group: '', version: '', ...parseApiVersion(sample.apiVersion), kind: sample.kind })
    if (kind) yield* writesOf(scope, kind, sample)
  }
}

/** A create, an apply and a merge patch. */
function* writesOf(scope: StrategyScope, kind: Kind, sample: KubeObject): Generator<KubeObject> {
  const { registry } = scope
  const { schema, strategy } = kind
  const target = { gvk: kind, schema }
  const tracked = { registry, kind, subresource: '', manager: 'warm-up', now: 0 }
  const checks = { scope, warn: (): void => {}, denied: [] }
  const defaulted = ({ object }: { readonly object: KubeObject }): KubeObject => {
    strategy.applyDefaults?.(object)
    return object
  }
  const stored = (object: KubeObject): KubeObject =>
    new StoredItem({ key: '', namespace: '', name: '' }, 1, storedText(object, schema), { schema, freeze: false }).object

  const body = new TextEncoder().encode(JSON.stringify(sample))
  const created = trackWrite(tracked, defaulted(decodeBody(body, 'json', target, registry, 'Strict')), undefined)
  fillSystemFields(created, scope.context)
  prepareForCreate(kind, created, checks)
  const old = stored(created)
  decodeProtobuf.message(encodeMessage(old, schema), schema)
  yield old

  const decoded = (value: unknown): KubeObject => defaulted(decodeObject(value, target, registry, 'Strict'))
  const updated = (object: KubeObject): KubeObject => {
    prepareForUpdate(kind, updateRules(kind, ''), { object, old, ...checks })
    changedFields(old, object, true)
    return stored(object)
  }
  const configuration = { ...sample, metadata: { ...sample.metadata, labels } }
  yield updated(decoded(applyWrite(tracked, { configuration, old, force: true }).object))
  yield updated(trackWrite(tracked, decoded(applyMergePatch(old, { metadata: { labels } })), old))
}
