/**
 * Admission for CertificateSigningRequests. The server fills in the requester, and approving or signing requires permission for the signer
 * (plugin/pkg/admission/certificates; registry/certificates strategy PrepareForCreate).
 */

import { DerError } from '../../../base/pki/der.js'
import { type CertificateRequest, certificateRequestOf } from '../../../base/pki/parse/certificate-request.js'
import { cloneJson } from '../../../base/records.js'
import type { KubeObject } from '../../api/meta/object.js'
import { sameData } from '../resource/equal.js'
import type { Attributes } from './attributes.js'
import { forbiddenBy } from './forbidden-by.js'
import type { AdmissionContext, AdmissionPlugin } from './plugin.js'

interface SigningRequest extends KubeObject {
  spec?: { signerName?: string; request?: string; username?: string; uid?: string; groups?: string[]; extra?: Record<string, string[]> }
  status?: { certificate?: string; conditions?: { type: string }[] }
}

const isCsr = ({ kind }: Attributes): boolean => kind.group === 'certificates.k8s.io' && kind.plural === 'certificatesigningrequests'

/** Upstream does this in the strategy. Troupe's strategies do not see the user. */
export const certificateRequester: AdmissionPlugin = {
  name: 'CertificateRequester',
  resources: ['certificatesigningrequests'],
  admit(attributes) {
    const { operation, subresource, object, user } = attributes
    if (operation !== 'CREATE' || subresource !== '' || !isCsr(attributes) || !object) return
    const { username: _u, uid: _i, groups: _g, extra: _e, ...spec } = (object as SigningRequest).spec ?? {}
    object.spec = {
      ...spec,
      username: user.name,
      ...(user.uid ? { uid: user.uid } : {}),
      groups: [...user.groups],
      ...(user.extra && Object.keys(user.extra).length > 0 ? { extra: cloneJson(user.extra) } : {}),
    }
  },
}

export const certificateApproval: AdmissionPlugin = {
  name: 'CertificateApproval',
  resources: ['certificatesigningrequests'],
  validate(attributes, context) {
    if (attributes.operation !== 'UPDATE' || attributes.subresource !== 'approval' || !isCsr(attributes)) return
    const signer = (attributes.old as SigningRequest | undefined)?.spec?.signerName ?? ''
    if (!maySign(attributes, context, 'approve', signer))
      throw forbiddenBy(attributes, `user not permitted to approve requests with signerName ${JSON.stringify(signer)}`)
  },
}

export const certificateSigning: AdmissionPlugin = {
  name: 'CertificateSigning',
  resources: ['certificatesigningrequests'],
  validate(attributes, context) {
    if (attributes.operation !== 'UPDATE' || attributes.subresource !== 'status' || !isCsr(attributes)) return
    const [now, old] = [attributes.object, attributes.old].map((request) => (request as SigningRequest | undefined)?.status)
    if (sameData(now?.certificate, old?.certificate) && sameData(now?.conditions ?? [], old?.conditions ?? [])) return
    const signer = (attributes.old as SigningRequest | undefined)?.spec?.signerName ?? ''
    if (!maySign(attributes, context, 'sign', signer))
      throw forbiddenBy(attributes, `user not permitted to sign requests with signerName ${JSON.stringify(signer)}`)
  },
}

/** Rejects requests for a client certificate in system:masters (plugin/pkg/admission/certificates/subjectrestriction). */
export const certificateSubjectRestriction: AdmissionPlugin = {
  name: 'CertificateSubjectRestriction',
  resources: ['certificatesigningrequests'],
  validate(attributes) {
    const { operation, subresource, object } = attributes
    if (operation !== 'CREATE' || subresource !== '' || !isCsr(attributes)) return
    const { signerName, request = '' } = (object as SigningRequest).spec ?? {}
    if (signerName !== clientSigner) return
    if (subjectOf(attributes, request, 'failed to parse CSR').organizations.includes('system:masters'))
      throw forbiddenBy(attributes, `use of ${clientSigner} signer with system:masters group is not allowed`)
  },
}

const clientSigner = 'kubernetes.io/kube-apiserver-client'

/** Parses the subject of a certificate request. Throws 403 if it is malformed. */
export function subjectOf(attributes: Attributes, request: string, failure: string): CertificateRequest {
  try {
    return certificateRequestOf(request)
  } catch (error) {
    if (error instanceof DerError) throw forbiddenBy(attributes, `${failure}: ${error.message}`)
    throw error
  }
}

/** Whether the user has `verb` on the signer, by its name or by `<domain>/*` (pkg/certauthorization). */
export function maySign({ user }: Attributes, { authorize }: AdmissionContext, verb: string, signer: string): boolean {
  const may = (name: string): boolean => authorize({ user, verb, group: 'certificates.k8s.io', resource: 'signers', name })
  return may(signer) || may(`${signer.split('/')[0]}/*`)
}
