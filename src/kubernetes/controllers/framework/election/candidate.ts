/**
 * One host's part in the election for one Lease, compatible with client-go's tools/leaderelection.
 *
 * A Lease has expired when this host has seen it unchanged for its duration. Its timestamps are never compared with a clock.
 * A term is identified by the holder and the acquireTime, so a restarted host can take its own Lease back at once.
 */

import { asHeartbeat, type Clock, type Timer } from '../../../../base/clock.js'
import type { LeaseTerm } from '../../../api/meta/lease-term.js'
import { formatMicroTime } from '../../../api/meta/time.js'
import type { Lease, LeaseSpec } from '../../../api/types/coordination-v1.js'
import type { CallOptions, Client } from '../../../client/client.js'
import type { Election } from '../../../client/leadership.js'
import { leases } from '../../../client/resources.js'
import { isAlreadyExists, isConflict, isNotFound } from '../../../client/status-error.js'

export interface CandidateOptions {
  readonly client: Client
  readonly clock: Clock
  readonly election: Election
  readonly identity: string
  /** Called when a term begins, and with undefined when it ends. */
  readonly onChange: (term: LeaseTerm | undefined) => void
}

export class Candidate {
  /** Present while this host leads. */
  term: LeaseTerm | undefined
  readonly #options: CandidateOptions
  #observed: { readonly spec: string; readonly at: number } | undefined
  /** Terms that this host may replace without waiting: its predecessor's, and those of its own attempts since it last succeeded. */
  readonly #ownTerms = new Set<string | undefined>()
  #deadline: Timer | undefined

  constructor(options: CandidateOptions) {
    this.#options = options
  }

  /** One attempt to acquire or renew the Lease. Rejects if the API fails. */
  async attempt(signal: AbortSignal): Promise<void> {
    const { clock, election, identity: holderIdentity } = this.#options
    const { namespace, name, leaseDurationMs, renewDeadlineMs } = election
    const call = { signal, timeoutMs: Math.max(1000, renewDeadlineMs / 2) }
    const lease = await this.#read(call)
    const spec = lease?.spec ?? {}
    const isFree = this.#observe(spec)
    if (spec.holderIdentity !== holderIdentity || spec.acquireTime !== this.term?.acquireTime) this.#end()
    if (!isFree && !this.#isOwn(spec)) return

    const renewed = this.term
    const sentAt = clock.monotonic()
    const renewTime = formatMicroTime(clock.now())
    const acquireTime = renewed?.acquireTime ?? renewTime
    const leaseTransitions = (spec.leaseTransitions ?? 0) + (lease && spec.holderIdentity !== holderIdentity ? 1 : 0)
    const next = { holderIdentity, acquireTime, renewTime, leaseTransitions, leaseDurationSeconds: Math.ceil(leaseDurationMs / 1000) }
    this.#ownTerms.add(acquireTime)
    if (!(await this.#write(lease, next, call))) return
    this.#ownTerms.clear()
    this.#ownTerms.add(acquireTime)
    // A late response neither revives a term nor extends it from the time of its arrival.
    const leftMs = sentAt + renewDeadlineMs - clock.monotonic()
    if (leftMs <= 0 || renewed !== this.term) return
    this.#deadline?.cancel()
    this.#deadline = clock.after(leftMs, () => this.#end(), asHeartbeat)
    if (renewed) return
    this.term = { namespace, name, holderIdentity, acquireTime }
    this.#options.onChange(this.term)
  }

  /** Ends the term and frees the Lease, so that the next leader need not wait for it to expire. */
  async resign(call: CallOptions): Promise<void> {
    this.#end()
    if (this.#ownTerms.size === 0) return
    const lease = await this.#read(call)
    if (lease?.spec && this.#isOwn(lease.spec)) await this.#write(lease, { holderIdentity: '', leaseDurationSeconds: 1 }, call)
    this.#ownTerms.clear()
  }

  #isOwn({ holderIdentity, acquireTime }: LeaseSpec): boolean {
    return holderIdentity === this.#options.identity && this.#ownTerms.has(acquireTime)
  }

  /** Returns whether the Lease is released or expired. */
  #observe(spec: LeaseSpec): boolean {
    const { clock, identity } = this.#options
    const text = JSON.stringify(spec)
    if (!this.#observed && spec.holderIdentity === identity) this.#ownTerms.add(spec.acquireTime)
    if (this.#observed?.spec !== text) this.#observed = { spec: text, at: clock.monotonic() }
    return !spec.holderIdentity || clock.monotonic() - this.#observed.at >= (spec.leaseDurationSeconds ?? 0) * 1000
  }

  #end(): void {
    if (!this.term) return
    this.#deadline?.cancel()
    this.term = undefined
    this.#options.onChange(undefined)
  }

  #read(call: CallOptions): Promise<Lease | undefined> {
    const { namespace, name } = this.#options.election
    return this.#options.client
      .get(leases, name, { namespace, ...call })
      .catch((error: unknown) => (isNotFound(error) ? undefined : Promise.reject(error)))
  }

  /** False if another candidate wrote first. */
  async #write(lease: Lease | undefined, spec: LeaseSpec, call: CallOptions): Promise<boolean> {
    const { client, election } = this.#options
    const metadata = { namespace: election.namespace, name: election.name }
    try {
      if (lease) await client.update(leases, { ...lease, spec: { ...lease.spec, ...spec } }, call)
      else await client.create(leases, { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata, spec }, call)
      return true
    } catch (error) {
      if (isConflict(error) || isAlreadyExists(error)) return false
      throw error
    }
  }
}
