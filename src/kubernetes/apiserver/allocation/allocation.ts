/**
 * The interface for allocating cluster IPs and node ports, implemented in service-allocation.ts. Each allocation is a store key written in
 * the Service's own transaction, so two Services never share one and a crash leaks none.
 */
import type { Kind } from '../../api/kind.js'
import type { KubeObject } from '../../api/meta/object.js'
import type { Companions } from '../resource/commit.js'

/** The compares and operations that allocate and free resources for one write. */
export interface Claim extends Companions {
  /** Drops this attempt's in-memory reservations. Call it when the attempt ends, whether or not it succeeded. */
  readonly release: () => void
}

export interface Allocation {
  /**
   * Fills in the object's allocated fields and returns the additions to its transaction, or undefined if the kind needs none. `old` is
   * undefined for a create, and `object` for a delete. A dry run reserves nothing. Throws ApiError 422, or 500 if a range is full.
   */
  claim(kind: Kind, object: KubeObject | undefined, old: KubeObject | undefined, dryRun?: boolean): Claim | undefined
  /** Frees what is allocated to an object that cannot be read. Each allocation names its holder. */
  releaseByName(kind: Kind, namespace: string, name: string): Companions | undefined
}
