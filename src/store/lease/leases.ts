/**
 * The set of leases, which is part of the replicated state. Modelled on etcd's server/lease. Expiry times are not replicated: the leader
 * tracks them (lessor.ts), and writes only expiries and periodic checkpoints to the log. The keyspace tracks which keys a lease has.
 */
import { CodedError } from '../../base/errors.js'

export interface Lease {
  /** 1 to 2^53 - 1. */
  readonly id: number
  /** The granted time to live, in seconds. */
  readonly ttl: number
  /** The seconds left at the last checkpoint, or 0 for the full ttl. */
  readonly remaining: number
}

/** Receives lease changes as they are applied. The lessor implements it. */
export interface LeaseObserver {
  granted(lease: Lease): void
  ended(id: number): void
  checkpointed(lease: Lease): void
}

export class Leases {
  readonly #leases: Map<number, Lease>
  observer: LeaseObserver | undefined

  constructor(leases: Iterable<Lease> = []) {
    this.#leases = new Map([...leases].map((lease) => [lease.id, lease]))
  }

  get size(): number {
    return this.#leases.size
  }

  has(id: number): boolean {
    return this.#leases.has(id)
  }

  get(id: number): Lease | undefined {
    return this.#leases.get(id)
  }

  /** Returns the leases in grant order. */
  all(): Lease[] {
    return [...this.#leases.values()]
  }

  /** Throws code 'LeaseExists'. */
  grant(id: number, ttl: number): Lease {
    if (this.#leases.has(id)) throw new CodedError('LeaseExists', 'etcdserver: lease already exists')
    const lease = { id, ttl, remaining: 0 }
    this.#leases.set(id, lease)
    this.observer?.granted(lease)
    return lease
  }

  /** Throws code 'LeaseNotFound'. */
  end(id: number): void {
    if (!this.#leases.delete(id)) throw leaseNotFound()
    this.observer?.ended(id)
  }

  /** Records a lease's remaining time. Ignores an unknown lease. */
  checkpoint(id: number, remaining: number): void {
    const lease = this.#leases.get(id)
    if (!lease || remaining > lease.ttl) return
    const noted = { ...lease, remaining }
    this.#leases.set(id, noted)
    this.observer?.checkpointed(noted)
  }
}

export function leaseNotFound(): CodedError {
  return new CodedError('LeaseNotFound', 'etcdserver: requested lease not found')
}
