/** The endpoints of one pull. One of them resolves the image's name, and any may then serve content, which its digest verifies. */
import { CodedError } from '../../../base/errors.js'
import type { Reference } from '../reference.js'
import type { RegistryCredential } from '../types.js'
import { endpointsFor } from './endpoints.js'
import { Repository } from './repository.js'
import type { Settings } from './settings.js'

export class Sources {
  /** The repositories that may resolve the reference, in the order in which to try them. */
  readonly resolvers: readonly Repository[]
  readonly #all: readonly Repository[]
  readonly #signal: AbortSignal
  /** The errors so far, in order, each with the repository that caused it. */
  readonly #failures = new Map<CodedError, Repository>()
  /** The error message to use if no endpoint could be tried at all. */
  readonly #withoutResolver: string

  constructor(reference: Reference, credentials: readonly RegistryCredential[], settings: Settings, signal: AbortSignal) {
    const endpoints = endpointsFor(reference.registry, settings)
    const usable = endpoints.filter(({ entry }) => entry?.canPull !== false)
    this.#signal = signal
    this.#all = usable.map(
      (endpoint, i) => new Repository(endpoint, reference, { credentials, settings, signal, isLast: i === usable.length - 1 }),
    )
    this.resolvers = this.#all.filter(({ endpoint }) => reference.digest !== undefined || endpoint.entry?.canResolve !== false)
    this.#withoutResolver =
      endpoints.length === 0
        ? `TROUPE_REGISTRY_MIRRORS turns off pulls from ${reference.registry}`
        : `no host of ${reference.registry} has the ${reference.digest ? 'capability pull' : 'capabilities pull and resolve'}`
  }

  /** Runs `work` on each endpoint until it succeeds. Those that failed earlier with an error other than 'not found' are tried last. */
  async first<T>(work: (repository: Repository) => Promise<T>): Promise<T> {
    const broken = new Set([...this.#failures].flatMap(([{ code }, repository]) => (code === 'ImageNotFound' ? [] : [repository])))
    let failure: unknown
    for (const repository of this.#all.toSorted((a, b) => Number(broken.has(a)) - Number(broken.has(b)))) {
      try {
        return await work(repository)
      } catch (error) {
        this.record(error, repository)
        failure = error
      }
    }
    throw failure
  }

  /**
   * Records an endpoint's failure. It rethrows the error if the pull was aborted or the error is unexpected, because no other endpoint can
   * help then.
   */
  record(error: unknown, repository: Repository): void {
    if (!(error instanceof CodedError) || this.#signal.aborted) throw error
    if (!this.#failures.has(error)) this.#failures.set(error, repository)
  }

  /** Returns one error whose message lists every failure, and whose code is that of the last failure. */
  toError(): CodedError {
    const failures = [...this.#failures]
    const messages = new Set(failures.map(([{ message }, { endpoint }]) => (endpoint.isMirror ? `mirror: ${message}` : message)))
    return new CodedError(failures.at(-1)?.[0].code ?? 'RegistryUnavailable', [...messages].join('; ') || this.#withoutResolver)
  }
}
