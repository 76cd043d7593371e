/** CertificateSigningRequest: pkg/registry/certificates/certificates/strategy.go. Admission fills in the requester's identity. */

import { grouped } from '../../../../base/lists.js'
import { cloneJson } from '../../../../base/records.js'
import type { Strategy, StrategyContext } from '../../kind.js'
import { formatTime } from '../../meta/time.js'
import { certificateSigningRequestRow } from '../../printers/access.js'
import { tablePrinter } from '../../printers/cells.js'
import type { CertificateSigningRequest, CertificateSigningRequestCondition } from '../../types/certificates-v1.js'
import {
  validateCertificateSigningRequest,
  validateCertificateSigningRequestStatusUpdate,
  validateCertificateSigningRequestUpdate,
} from '../../validation/certificates/certificate-signing-request.js'
import { keepStatus } from '../carry-over.js'

export const certificateSigningRequestStrategy: Strategy<CertificateSigningRequest> = {
  nameRule: 'path-segment',
  prepareForUpdate: (object, old) => {
    object.spec = cloneJson(old.spec)
    keepStatus(object, old)
  },
  prepareForStatusUpdate,
  validate: validateCertificateSigningRequest,
  validateUpdate: validateCertificateSigningRequestUpdate,
  validateStatusUpdate: validateCertificateSigningRequestStatusUpdate,
  selectableFields: { 'spec.signerName': (object) => object.spec.signerName },
  resetFields: { main: ['spec', 'status'], status: ['spec', 'status.conditions'], approval: ['spec', 'status.certificate'] },
  ...tablePrinter('CertificateSigningRequest', certificateSigningRequestRow),
}

/** Keeps the Approved and Denied conditions, which only the approval subresource may change. The signer writes the rest of the status. */
function prepareForStatusUpdate(object: CertificateSigningRequest, old: CertificateSigningRequest, { now }: StrategyContext): void {
  object.spec = cloneJson(old.spec)
  const status = (object.status ??= {})
  const before = old.status?.conditions ?? []
  let conditions = status.conditions ?? []
  for (const decision of ['Approved', 'Denied']) {
    const kept = before.filter(({ type }) => type === decision)
    // Validation rejects an added or removed condition.
    if (kept.length !== conditions.filter(({ type }) => type === decision).length) continue
    const remaining = kept.values()
    conditions = conditions.map((item) => (item.type === decision ? cloneJson(remaining.next().value ?? item) : item))
  }
  if (conditions.length > 0) status.conditions = withTimestamps(conditions, before, formatTime(now))
  else delete status.conditions
}

/** Fills in each condition's lastUpdateTime and lastTransitionTime (populateConditionTimestamps). */
export function withTimestamps(
  conditions: readonly CertificateSigningRequestCondition[],
  before: readonly CertificateSigningRequestCondition[],
  now: string,
): CertificateSigningRequestCondition[] {
  const oldByType = grouped(before, ({ type }) => type)
  return conditions.map((condition) => {
    const old = oldByType.get(condition.type)?.[0]
    const lastTransitionTime = condition.lastTransitionTime ?? (old?.status === condition.status ? (old.lastTransitionTime ?? now) : now)
    return { ...condition, lastUpdateTime: condition.lastUpdateTime ?? now, lastTransitionTime }
  })
}
