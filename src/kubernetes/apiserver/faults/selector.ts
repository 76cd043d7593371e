/** Decides whether a fault applies to a request: first its selector, and then its skip, times and probability. */

import { matchesGlob } from '../../../base/glob.js'
import type { Random } from '../../../base/random.js'
import type { FaultOf } from '../../../kernel/faults.js'
import type { Registry } from '../../api/registry.js'
import type { HttpRequest } from '../../http/listener.js'
import type { User } from '../pipeline/request.js'
import type { RequestInfo } from '../pipeline/router.js'
import type { ApiFault, RequestSelector } from './protocol.js'
import { namesResource } from './resource-names.js'

/** The parts of a request that selectors match. */
export interface FaultRequest {
  readonly incoming: HttpRequest
  readonly info: RequestInfo
  readonly user: User
}

/** An active fault with its ID. */
export type ApiSpec = { readonly id: string } & ApiFault

export function apiSpecs(specs: readonly FaultOf<'api'>[]): readonly ApiSpec[] {
  return specs as unknown as readonly ApiSpec[]
}

const reads: ReadonlySet<string> = new Set(['get', 'list', 'watch'])
const writes: ReadonlySet<string> = new Set(['create', 'update', 'patch', 'delete', 'deletecollection'])

export function selects(selector: RequestSelector, { incoming, info, user }: FaultRequest, registry: Registry): boolean {
  const any = (globs: readonly string[] | undefined, ...texts: readonly string[]): boolean =>
    globs === undefined || globs.some((glob) => texts.some((text) => matchesGlob(glob, text)))
  const { name = '', role = '' } = incoming.actor ?? {}
  if (selector.actor && !(incoming.actor && any(selector.actor, name, role))) return false
  // A non-resource request, such as health or discovery, matches only selectors that name nothing but the client.
  if (info.type === 'path' && (selector.resource ?? selector.verb ?? selector.namespace ?? selector.name ?? selector.subresource))
    return false
  return (
    any(selector.user, user.name) &&
    any(selector.userAgent, incoming.headers['user-agent'] ?? '') &&
    selectsVerb(selector.verb, info.verb) &&
    (selector.resource?.some((text) => namesResource(text, info, registry.findResource(info))) ?? true) &&
    any(selector.subresource, info.subresource) &&
    any(selector.namespace, info.namespace) &&
    any(selector.name, info.name)
  )
}

function selectsVerb(verbs: readonly string[] | undefined, verb: string): boolean {
  if (!verbs) return true
  return verbs.some((one) => one === '*' || one === verb || (one === 'read' && reads.has(verb)) || (one === 'write' && writes.has(verb)))
}

/** Counts matches and hits per fault, to enforce `skip`, `times` and `probability` across requests. */
export class HitCounter {
  readonly #met = new Map<string, { seen: number; hit: number }>()
  readonly #random: Random

  constructor(random: Random) {
    this.#random = random
  }

  /** Counts a match, and returns whether the fault hits it. */
  take({ id, skip = 0, times = Number.POSITIVE_INFINITY, probability = 1 }: ApiSpec): boolean {
    const met = this.#met.get(id) ?? { seen: 0, hit: 0 }
    this.#met.set(id, met)
    met.seen++
    if (met.seen <= skip || met.hit >= times || !this.#random.chance(probability)) return false
    met.hit++
    return true
  }

  /** Drops the counters of faults that have ended. */
  keep(specs: readonly ApiSpec[]): void {
    const active = new Set(specs.map(({ id }) => id))
    for (const id of [...this.#met.keys()]) if (!active.has(id)) this.#met.delete(id)
  }
}
