/** Deletes CertificateSigningRequests that nobody needs any more (pkg/controller/certificates/cleaner). */

import type { CertificateSigningRequest } from '../../api/types/certificates-v1.js'
import { derChildren, derElement, derOfPem, derTags, readTime } from '../../base/der.js'
import { certificateSigningRequests } from '../../client/resources.js'
import { isNotFound } from '../../client/status-error.js'
import { parseTime } from '../../client/time.js'
import { type Controller, enqueueSelf } from '../framework/controller.js'

const hourMs = 3_600_000
/** Milliseconds that requests may stay: with a verdict, and without. */
const decidedMs = hourMs
const waitingMs = 24 * hourMs

export const certificateCleanerController: Controller = {
  name: 'certificatesigningrequest-cleaner-controller',
  workers: 1,
  start(kit) {
    const requests = kit.watch(certificateSigningRequests, {
      trim: ({ spec }) => {
        spec.request = ''
      },
    })
    requests.addHandler(enqueueSelf(kit.queue))
    return async (key) => {
      const request = requests.cache.get(key)
      if (!request) return undefined
      const left = cleaningTime(request) - kit.now()
      if (left === Number.POSITIVE_INFINITY) return undefined
      if (left > 0) return { againAfterMs: left }
      const { name, uid } = request.metadata
      await kit.client.delete(certificateSigningRequests, name, { preconditions: uid ? { uid } : {} }).catch((error) => {
        if (!isNotFound(error)) throw error
      })
      return undefined
    }
  },
}

/** When the request is to go, in milliseconds since the epoch. */
export function cleaningTime({ metadata, status }: CertificateSigningRequest): number {
  const { certificate, conditions = [] } = status ?? {}
  const created = parseTime(metadata.creationTimestamp) ?? Number.POSITIVE_INFINITY
  if (conditions.length === 0) return created + waitingMs
  const verdicts = conditions.filter(({ type }) => ['Approved', 'Denied', 'Failed'].includes(type))
  const times = verdicts.map(({ type, lastUpdateTime }) => {
    const since = parseTime(lastUpdateTime) ?? Number.POSITIVE_INFINITY
    return since + (type === 'Approved' && !certificate ? waitingMs : decidedMs)
  })
  return Math.min(...times, certificate ? expiryOf(certificate) : Number.POSITIVE_INFINITY)
}

/** The end of a certificate in base64 of PEM; never, when it cannot be read. */
function expiryOf(certificate: string): number {
  try {
    const der = derOfPem(atob(certificate), 'CERTIFICATE') ?? new Uint8Array()
    const [tbs] = derChildren(der, derElement(der), derTags.sequence)
    const [, , , validity] = derChildren(der, tbs).filter(({ tag }) => tag !== 0xa0)
    return readTime(der, derChildren(der, validity)[1])
  } catch {
    return Number.POSITIVE_INFINITY
  }
}
