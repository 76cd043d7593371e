/**
 * LeaseCandidate: pkg/registry/coordination/leasecandidate/strategy.go. As with a Lease, a PUT can create it and an update needs a
 * resourceVersion.
 */
import type { Strategy } from '../../kind.js'
import { tablePrinter } from '../../printers/cells.js'
import { leaseCandidateRow } from '../../printers/cluster.js'
import type { LeaseCandidate } from '../../types/coordination-v1beta1.js'
import { validateLeaseCandidate, validateLeaseCandidateUpdate } from '../../validation/coordination/lease-candidate.js'
import { isConfigMapKey } from '../../validation/names.js'

export const leaseCandidateStrategy: Strategy<LeaseCandidate> = {
  nameRule: isConfigMapKey,
  validate: validateLeaseCandidate,
  validateUpdate: validateLeaseCandidateUpdate,
  allowCreateOnUpdate: true,
  allowUnconditionalUpdate: false,
  ...tablePrinter('LeaseCandidate', leaseCandidateRow),
}
