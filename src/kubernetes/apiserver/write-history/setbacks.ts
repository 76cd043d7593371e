/**
 * Records the setbacks of Troupe's components for `troupe why`: requests that were refused, or that an injected API fault has hit. Most of
 * them leave no trace in any object.
 */

import type { Clock } from '../../../base/clock.js'
import { keepRecent } from '../../../base/lists.js'
import { ApiError } from '../../api/meta/status.js'
import type { Registry } from '../../api/registry.js'
import type { Refusal } from '../../why/blockers/inquiry.js'
import type { ObjectName } from '../../why/explanation.js'
import { withinLimit } from '../../why/messages.js'
import { activatorName, anyKind, type Work } from '../../why/work.js'
import type { FaultRequest } from '../faults/selector.js'

type Request = Pick<FaultRequest, 'incoming' | 'info'>

interface Hit extends ObjectName {
  readonly actor: string
  readonly role: string
  readonly id: string
}

const entriesMax = 1000
/** The status codes that are recorded as refusals. Others, such as 404, 409 and 429, are part of a controller's normal work. */
const lastingCodes = [400, 403, 422, 500]

export class Setbacks {
  readonly #refusals = new Map<string, Refusal>()
  readonly #hits = new Map<string, Hit>()
  readonly #registry: Registry
  readonly #clock: Clock

  constructor(registry: Registry, clock: Clock) {
    this.#registry = registry
    this.#clock = clock
  }

  recordFailure({ incoming: { actor, method }, info }: Request, error: unknown): void {
    if (!actor || method === 'GET' || !(error instanceof ApiError) || !lastingCodes.includes(error.status.code ?? 0)) return
    const refusal = { message: withinLimit(error.message), timeMs: this.#clock.now() }
    keepRecent(this.#refusals, keyOf(actor.name, this.#objectOf(info)), refusal, entriesMax)
  }

  recordHit(id: string, { incoming: { actor }, info }: Request): void {
    if (!actor) return
    const object = this.#objectOf(info)
    keepRecent(this.#hits, `${id} ${keyOf(actor.name, object)}`, { ...object, actor: actor.name, role: actor.role, id }, entriesMax)
  }

  /** Call it on a reset. Otherwise old refusals and fault hits would be reported as causes for a new object with the same name. */
  clear(): void {
    this.#refusals.clear()
    this.#hits.clear()
  }

  refusalOf(actor: string, object: ObjectName): Refusal | undefined {
    return this.#refusals.get(keyOf(actor, object))
  }

  /**
   * Returns the fault hits on requests that `work` needs for `object`, including hits of faults that have been healed since. If the work's
   * component is a role such as `proxy`, the hits on all actors of that role are returned.
   */
  hitsOn({ component, kinds }: Work, object: ObjectName): NonNullable<Work['hits']> {
    const concerns = ({ kind, namespace, name }: Hit): boolean =>
      (!namespace || !object.namespace || namespace === object.namespace) &&
      (kind === object.kind ? !name || name === object.name : kinds.includes(kind) || kinds.includes(anyKind))
    const hits = [...this.#hits.values()].flatMap((hit) => {
      const { actor, id, name } = hit
      if (hit.role === 'elector') return { actor, id, lease: name }
      return (actor.startsWith(component) || actor === activatorName) && concerns(hit) ? { actor, id } : []
    })
    return [...new Map(hits.map((hit) => [JSON.stringify(hit), hit])).values()]
  }

  #objectOf(info: Request['info']): ObjectName {
    const kind = this.#registry.findResource(info)
    return { group: info.group, kind: kind?.kind ?? '', namespace: kind?.namespaced ? info.namespace : '', name: info.name }
  }
}

const keyOf = (actor: string, { group, kind, namespace, name }: ObjectName): string => `${actor} ${group}/${kind} ${namespace}/${name}`
