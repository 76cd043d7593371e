/** Writes objects as `kubectl apply` does on the client side, and as `kubectl replace` does. Argo CD runs kubectl's code. */
import { isRecord } from '../../../base/records.js'
import { isSame } from '../../../faults/verdicts/invariants/kubernetes/same.js'
import { exactJson } from '../../../kubernetes/api/codec/exact-json.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { builtinRegistry, type Registry } from '../../../kubernetes/api/registry.js'
import type { FieldSchema, ObjectSchema } from '../../../kubernetes/api/schema/types.js'
import type { Client } from '../../../kubernetes/client/client.js'
import type { ResourceType } from '../../../kubernetes/client/resources.js'
import { ignoreNotFound } from '../../../kubernetes/client/status-error.js'
import { identityOf, itemsOf, valueAt } from '../objects.js'

type Fields = Record<string, unknown>

/** An object's annotations may have 256 KiB. Well below that, the copy that kubectl keeps in one cannot matter. */
const smallObjectMax = 64 * 1024

let registry: Registry | undefined

export class KubectlWrites {
  readonly #client: Client
  readonly #lastApplied = new Map<string, KubeObject>()

  constructor(client: Client) {
    this.#client = client
  }

  async write(verb: 'client-apply' | 'replace', type: ResourceType, given: KubeObject, dryRun: boolean): Promise<void> {
    const { name, namespace = '' } = given.metadata
    const options = { namespace: String(namespace), dryRun }
    const object = verb === 'replace' ? given : withLastApplied(given)
    const live = await this.#client.get(type, name, options).catch(ignoreNotFound)
    if (!live) await this.#client.create(type, object, options)
    else if (verb === 'replace')
      await this.#client.update(
        type,
        { ...object, metadata: { ...object.metadata, resourceVersion: String(live.metadata.resourceVersion) } },
        options,
      )
    else {
      registry ??= builtinRegistry()
      const schema = registry.schemaOf(type)
      await this.#client.patch(
        type,
        name,
        schema ? 'strategic' : 'merge',
        patchOf(this.#lastApplied.get(identityOf(object)), object, schema),
        options,
      )
    }
    if (!dryRun) this.#lastApplied.set(identityOf(object), object)
  }
}

function withLastApplied(object: KubeObject): KubeObject {
  const text = exactJson(object)
  if (text.length < smallObjectMax) return object
  const annotations = { ...object.metadata.annotations, 'kubectl.kubernetes.io/last-applied-configuration': `${text}\n` }
  return { ...object, metadata: { ...object.metadata, annotations } }
}

/** Sets what `next` has, and deletes what only `previous` has. What the server or a controller has added stays. */
function patchOf(previous: unknown, next: Fields, schema: ObjectSchema | undefined): Fields {
  const deletions = Object.keys(isRecord(previous) ? previous : {}).flatMap((key) => (next[key] === undefined ? [[key, null]] : []))
  const changes = Object.entries(next).flatMap(([key, value]) => {
    const old = valueAt(previous, key)
    const field = schema?.fields.get(key)
    if (value === undefined || (Array.isArray(value) && isSame(value, old))) return []
    return [[key, Array.isArray(value) ? listPatchOf(old, value, field) : isRecord(value) ? fieldPatchOf(old, value, field) : value]]
  })
  return Object.fromEntries([...deletions, ...changes])
}

/** `next` is the field's value, or an item of it. With retainKeys, a change also clears the defaults of the other choices. */
function fieldPatchOf(previous: unknown, next: Fields, field: FieldSchema | undefined): Fields {
  const type = field?.type.type === 'list' ? field.type.items : field?.type
  const patch = patchOf(previous, next, type?.type === 'object' ? type.object : undefined)
  return field?.patchStrategy.includes('retainKeys') && !isSame(previous, next) ? { ...patch, $retainKeys: Object.keys(next) } : patch
}

function listPatchOf(previous: unknown, next: unknown[], field: FieldSchema | undefined): unknown[] {
  const key = field?.patchMergeKey
  if (key === undefined) return next
  const olds = itemsOf(previous as Fields[])
  const oldOf = (item: Fields): Fields | undefined => olds.find((old) => old[key] === item[key])
  const removed = olds.filter((old) => !next.some((item) => valueAt(item, key) === old[key]))
  return [
    ...next.map((item) => (isRecord(item) ? fieldPatchOf(oldOf(item), item, field) : item)),
    ...removed.map((old) => ({ [key]: old[key], $patch: 'delete' })),
  ]
}
