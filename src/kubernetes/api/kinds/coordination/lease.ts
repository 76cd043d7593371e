/** Lease: pkg/registry/coordination/lease/strategy.go. Updating a Lease acquires it, so unconditional updates are not allowed. */
import type { Strategy } from '../../kind.js'
import { tablePrinter } from '../../printers/cells.js'
import { leaseRow } from '../../printers/cluster.js'
import type { Lease } from '../../types/coordination-v1.js'
import { validateLease } from '../../validation/coordination/lease.js'

export const leaseStrategy: Strategy<Lease> = {
  prepareForCreate: (object) => dropCoordination(object),
  prepareForUpdate: dropCoordination,
  validate: validateLease,
  allowCreateOnUpdate: true,
  allowUnconditionalUpdate: false,
  ...tablePrinter('Lease', leaseRow),
}

/** Drops the fields of the CoordinatedLeaderElection feature, which is off, unless the old object had them. */
function dropCoordination(object: Lease, old?: Lease): void {
  for (const name of ['strategy', 'preferredHolder'] as const) if (old?.spec?.[name] === undefined) delete object.spec?.[name]
}
