/** Applies the mutations of webhooks and policies, and tracks which of them need reinvocation. */

import { cloneJson, putAll } from '../../../base/records.js'
import { decodeObject } from '../../api/codec/body.js'
import { toWire } from '../../api/codec/encode.js'
import { omitEmpty } from '../../api/codec/omit-empty.js'
import type { KubeObject } from '../../api/meta/object.js'
import { ApiError, internalError } from '../../api/meta/status.js'
import type { ObjectSchema } from '../../api/schema/types.js'
import { sameData } from '../resource/equal.js'
import type { Attributes } from './attributes.js'
import type { ExpressionPorts, View } from './expressions.js'
import type { Round } from './plugin.js'
import { bodyKind } from './webhook/subject.js'

/** A plugin's state across admission rounds: the hooks with reinvocationPolicy IfNeeded that saw the object before a later mutation. */
export class Reinvocation {
  readonly #round: Round
  readonly #due = new Set<string>()
  readonly #seen = new Set<string>()
  /** The object as the plugin left it. */
  #left: KubeObject | undefined

  private constructor(round: Round, before: Reinvocation | undefined, { object }: Attributes) {
    this.#round = round
    if (!before) return
    this.#due = before.#due
    this.#seen = before.#seen
    if (!sameData(before.#left, object)) this.#recall()
  }

  static of(plugin: string, round: Round, attributes: Attributes): Reinvocation {
    const known = round.memory.get(plugin) as Reinvocation | undefined
    const reinvocation = new Reinvocation(round, known, attributes)
    round.memory.set(plugin, reinvocation)
    return reinvocation
  }

  isDue(id: string): boolean {
    return this.#round.number === 0 || this.#due.has(id)
  }

  /** Records that a hook with reinvocationPolicy IfNeeded has seen the object. */
  saw(id: string): void {
    this.#seen.add(id)
  }

  changed(): void {
    this.#recall()
    this.#round.again()
  }

  leave({ object }: Attributes): void {
    this.#left = cloneJson(object)
  }

  #recall(): void {
    for (const id of this.#seen) this.#due.add(id)
    this.#seen.clear()
  }
}

/**
 * Applies `change` to the JSON of the object in the view's version, defaults the result and stores it in the attributes. Returns whether
 * the object changed. Throws ApiError, or whatever `change` throws.
 */
export async function changeObject(
  { attributes, kind, object }: View,
  change: (before: Readonly<Record<string, unknown>>, schema: ObjectSchema) => unknown,
  { registry, convert }: Pick<ExpressionPorts, 'registry' | 'convert'>,
): Promise<boolean> {
  if (!object || !attributes.object) return false
  const gvk = bodyKind(kind, attributes.subresource)
  const schema = registry.schemaOf(gvk)
  if (!schema) throw internalError(`no kind ${JSON.stringify(gvk.kind)} is registered`)
  let changed: KubeObject
  try {
    const before = { kind: object.kind, apiVersion: object.apiVersion, ...toWire(object, schema) }
    changed = decodeObject(change(before, schema), { gvk, schema }, registry, 'Ignore').object
  } catch (error) {
    throw error instanceof ApiError ? internalError(reasonIn(error)) : error
  }
  if (gvk.kind === kind.kind) kind.strategy.applyDefaults?.(changed)
  if (sameData(omitEmpty(object, schema), omitEmpty(changed, schema))) return false
  replace(attributes.object, kind === attributes.kind || gvk.kind !== kind.kind ? changed : await convert(changed, kind, attributes.kind))
  return true
}

/** Extracts why a patch failed or its result is malformed, without the prefix that errors in a request body have. */
function reasonIn({ message, cause }: ApiError): string {
  return cause instanceof Error ? cause.message : message.replace(/^.*? in version "[^"]*" cannot be handled as a \w+: /, '')
}

/** Replaces the contents in place, because callers hold references to the object. */
function replace(object: KubeObject, by: KubeObject): void {
  for (const name of Object.keys(object)) delete object[name]
  putAll(object, by)
}
