/**
 * Approves CSRs for kubelet client certificates (pkg/controller/certificates/approver) and for the serving certificates of joined nodes, if
 * RBAC allows the requester.
 */

import { type CertificateRequest, certificateRequestOf } from '../../../base/pki/parse/certificate-request.js'
import { countNames } from '../../../base/pki/parse/general-names.js'
import { findCondition } from '../../api/meta/conditions.js'
import { kubeletServerName } from '../../api/meta/joined-nodes.js'
import type { CertificateSigningRequest } from '../../api/types/certificates-v1.js'
import { certificateSigningRequests, subjectAccessReviews } from '../../client/resources.js'
import { type Controller, type ControllerKit, enqueueSelf } from '../framework/controller.js'
import { validateKubeletClientCsr, validateKubeletServingCsr } from '../framework/kubelet-certificates.js'
import { certificateApprovingDefinition } from './definition.js'

/** Delay before a request that RBAC did not allow is checked again. */
const retryMs = 10_000

/** Each entry recognizes one kind of CSR. The requester needs the `create` verb on the entry's subresource. */
const clientRecognizers = [
  {
    subresource: 'selfnodeclient',
    recognizes: ({ spec }: CertificateSigningRequest, { commonName }: CertificateRequest) => spec.username === commonName,
    message: 'Auto approving self kubelet client certificate after SubjectAccessReview.',
  },
  {
    subresource: 'nodeclient',
    recognizes: () => true,
    message: 'Auto approving kubelet client certificate after SubjectAccessReview.',
  },
] as const

const servingRecognizers = [
  {
    subresource: 'selfnodeserver',
    recognizes: ({ spec }: CertificateSigningRequest, request: CertificateRequest) =>
      spec.username === request.commonName &&
      countNames(request) === 1 &&
      request.dnsNames[0] === kubeletServerName(request.commonName.slice('system:node:'.length)),
    message: 'Auto approving self kubelet serving certificate after SubjectAccessReview.',
  },
] as const

const signers = [
  { name: 'kubernetes.io/kube-apiserver-client-kubelet', validate: validateKubeletClientCsr, recognizers: clientRecognizers },
  { name: 'kubernetes.io/kubelet-serving', validate: validateKubeletServingCsr, recognizers: servingRecognizers },
]

export const certificateApprovingController: Controller = {
  name: certificateApprovingDefinition.name,
  start(kit) {
    const requests = kit.watch(certificateSigningRequests)
    requests.addHandler(enqueueSelf(kit.queue))
    return async (key, kit) => {
      const found = requests.cache.get(key)
      const signer = signers.find(({ name }) => name === found?.spec.signerName)
      if (!found || !isPending(found) || !signer) return undefined
      const request = certificateRequestOf(found.spec.request)
      const recognizers = signer.recognizers.filter(({ recognizes }) => recognizes(found, request))
      if (recognizers.length === 0 || signer.validate(request, found.spec.usages ?? [])) return undefined
      for (const { subresource, message } of recognizers) {
        if (!(await mayCreate(kit, found, subresource))) continue
        const condition = { type: 'Approved', status: 'True', reason: 'AutoApproved', message }
        const conditions = [...(found.status?.conditions ?? []), condition]
        const approved = { ...found, status: { ...found.status, conditions } }
        await kit.client.update(certificateSigningRequests, approved, { subresource: 'approval' })
        return undefined
      }
      return { requeueAfterMs: retryMs }
    }
  },
}

function isPending({ status }: CertificateSigningRequest): boolean {
  return !status?.certificate && !findCondition(status?.conditions, 'Approved') && !findCondition(status?.conditions, 'Denied')
}

async function mayCreate({ client }: ControllerKit, { spec }: CertificateSigningRequest, subresource: string): Promise<boolean> {
  const { username: user, uid, groups, extra } = spec
  const review = await client.create(subjectAccessReviews, {
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SubjectAccessReview',
    metadata: {},
    spec: {
      user,
      uid,
      groups,
      extra,
      resourceAttributes: {
        group: 'certificates.k8s.io',
        resource: 'certificatesigningrequests',
        verb: 'create',
        subresource,
        version: '*',
      },
    },
  })
  return review.status?.allowed ?? false
}
