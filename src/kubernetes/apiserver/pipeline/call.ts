/** The ApiCall that handlers receive. It is a class so that rarely used fields can be lazy getters. */

import type { Timer } from '../../../base/clock.js'
import type { ResetState } from '../../../kernel/resets.js'
import { type LeaseTerm, leaseTermHeader, parseLeaseTerm } from '../../api/meta/lease-term.js'
import type { HttpRequest } from '../../http/listener.js'
import { cacheLimits } from '../watch-cache/limits.js'
import type { Annotate, ApiCall, Attempt, PathTarget, ResourceTarget, Sender, User, Waits } from './request.js'

export class Call implements ApiCall {
  readonly target: ResourceTarget | PathTarget
  readonly path: string
  readonly query: URLSearchParams
  readonly body: Uint8Array
  readonly user: User
  readonly warnings = new Set<string>()
  readonly annotate: Annotate | undefined
  readonly waits: Waits | undefined
  readonly resetState: ResetState | undefined
  readonly attempt: Attempt | undefined
  readonly #incoming: HttpRequest

  constructor(
    incoming: HttpRequest,
    parts: Pick<ApiCall, 'target' | 'path' | 'query' | 'body' | 'user' | 'annotate' | 'waits' | 'resetState' | 'attempt'>,
  ) {
    this.#incoming = incoming
    this.target = parts.target
    this.path = parts.path
    this.query = parts.query
    this.body = parts.body
    this.user = parts.user
    this.annotate = parts.annotate
    this.waits = parts.waits
    this.resetState = parts.resetState
    this.attempt = parts.attempt
  }

  get method(): string {
    return this.#incoming.method
  }

  get headers(): Readonly<Record<string, string>> {
    return this.#incoming.headers
  }

  get pageBytesMax(): number | undefined {
    return this.#incoming.actor && cacheLimits.actorPageBytesMax
  }

  get fence(): LeaseTerm | undefined {
    const token = this.#incoming.actor && this.headers[leaseTermHeader]
    return token ? parseLeaseTerm(token) : undefined
  }

  get sender(): Sender | undefined {
    return this.#incoming.actor as Sender | undefined
  }

  get signal(): AbortSignal {
    return this.#incoming.signal
  }
}

/** Rejects with `late()` if `work` has not settled within `ms`. */
export function within<T>(after: (ms: number, run: () => void) => Timer, ms: number, work: Promise<T>, late: () => Error): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = after(ms, () => reject(late()))
    work.then(
      (value) => {
        timer.cancel()
        resolve(value)
      },
      (error) => {
        timer.cancel()
        reject(error)
      },
    )
  })
}
