/** Deletes CertificateSigningRequests that are old or whose certificate has expired (pkg/controller/certificates/cleaner). */

import { derOfPem } from '../../../base/pki/der.js'
import { certificateOf } from '../../../base/pki/parse/certificate.js'
import { parseTime } from '../../api/meta/time.js'
import type { CertificateSigningRequest } from '../../api/types/certificates-v1.js'
import { certificateSigningRequests } from '../../client/resources.js'
import { isNotFound } from '../../client/status-error.js'
import { type Controller, enqueueSelf } from '../framework/controller.js'
import { certificateCleanerDefinition } from './definition.js'

const hourMs = 3_600_000
/** How long a CSR is kept after it is issued, denied or failed, and how long while it is pending or approved but not issued. */
const decidedTtlMs = hourMs
const pendingTtlMs = 24 * hourMs

export const certificateCleanerController: Controller = {
  name: certificateCleanerDefinition.name,
  workers: 1,
  start(kit) {
    const requests = kit.watch(certificateSigningRequests, {
      trim: ({ spec }) => {
        spec.request = ''
      },
    })
    requests.addHandler(enqueueSelf(kit.queue))
    return async (key, kit) => {
      const request = requests.cache.get(key)
      if (!request) return undefined
      const left = cleaningTime(request) - kit.now()
      if (left === Number.POSITIVE_INFINITY) return undefined
      if (left > 0) return { requeueAfterMs: left }
      const { name, uid } = request.metadata
      await kit.client.delete(certificateSigningRequests, name, { preconditions: uid ? { uid } : {} }).catch((error) => {
        if (!isNotFound(error)) throw error
      })
      return undefined
    }
  },
}

/** Returns the time at which to delete the CSR, in milliseconds since the epoch. */
function cleaningTime({ metadata, status }: CertificateSigningRequest): number {
  const { certificate, conditions = [] } = status ?? {}
  const created = parseTime(metadata.creationTimestamp) ?? Number.POSITIVE_INFINITY
  if (conditions.length === 0) return created + pendingTtlMs
  const decisions = conditions.filter(({ type }) => ['Approved', 'Denied', 'Failed'].includes(type))
  const times = decisions.map(({ type, lastUpdateTime }) => {
    const since = parseTime(lastUpdateTime) ?? Number.POSITIVE_INFINITY
    return since + (type === 'Approved' && !certificate ? pendingTtlMs : decidedTtlMs)
  })
  return Math.min(...times, certificate ? expiryOf(certificate) : Number.POSITIVE_INFINITY)
}

/** Returns the notAfter time of a base64-encoded PEM certificate, or Infinity if it cannot be parsed. */
function expiryOf(certificate: string): number {
  try {
    return certificateOf(derOfPem(atob(certificate), 'CERTIFICATE') ?? new Uint8Array()).notAfter
  } catch {
    return Number.POSITIVE_INFINITY
  }
}
