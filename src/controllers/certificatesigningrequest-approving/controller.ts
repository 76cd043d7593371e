/** Approves kubelets' client certificates (pkg/controller/certificates/approver) and joined nodes' serving ones, if RBAC allows it. */

import { type CertificateRequest, certificateRequestOf } from '../../api/meta/certificate-request.js'
import { findCondition } from '../../api/meta/conditions.js'
import { kubeletServerName } from '../../api/meta/joined-nodes.js'
import type { CertificateSigningRequest } from '../../api/types/certificates-v1.js'
import { dnsAlternativeNames } from '../../base/x509.js'
import { certificateSigningRequests, subjectAccessReviews } from '../../client/resources.js'
import { type Controller, type ControllerKit, enqueueSelf } from '../framework/controller.js'
import { kubeletClientFault, kubeletServingFault } from '../framework/kubelet-certificates.js'

/** Milliseconds after which who might not is asked about again. */
const retryMs = 10_000

/** The subresources whose creation is the right to such a certificate. */
const clientRights = [
  {
    subresource: 'selfnodeclient',
    isMeant: ({ spec }: CertificateSigningRequest, { commonName }: CertificateRequest) => spec.username === commonName,
    message: 'Auto approving self kubelet client certificate after SubjectAccessReview.',
  },
  {
    subresource: 'nodeclient',
    isMeant: () => true,
    message: 'Auto approving kubelet client certificate after SubjectAccessReview.',
  },
] as const

const servingRights = [
  {
    subresource: 'selfnodeserver',
    isMeant: ({ spec }: CertificateSigningRequest, { commonName, alternativeNames }: CertificateRequest) =>
      spec.username === commonName &&
      alternativeNames?.join() === dnsAlternativeNames([kubeletServerName(commonName.slice('system:node:'.length))]).join(),
    message: 'Auto approving self kubelet serving certificate after SubjectAccessReview.',
  },
] as const

const signers = [
  { name: 'kubernetes.io/kube-apiserver-client-kubelet', faultOf: kubeletClientFault, rights: clientRights },
  { name: 'kubernetes.io/kubelet-serving', faultOf: kubeletServingFault, rights: servingRights },
]

export const certificateApprovingController: Controller = {
  name: 'certificatesigningrequest-approving-controller',
  start(kit) {
    const requests = kit.watch(certificateSigningRequests)
    requests.addHandler(enqueueSelf(kit.queue))
    return async (key) => {
      const found = requests.cache.get(key)
      const signer = signers.find(({ name }) => name === found?.spec.signerName)
      if (!found || !isOpen(found) || !signer) return undefined
      const request = certificateRequestOf(found.spec.request)
      const rights = signer.rights.filter(({ isMeant }) => isMeant(found, request))
      if (rights.length === 0 || signer.faultOf(request, found.spec.usages ?? [])) return undefined
      for (const { subresource, message } of rights) {
        if (!(await mayCreate(kit, found, subresource))) continue
        const condition = { type: 'Approved', status: 'True', reason: 'AutoApproved', message }
        const conditions = [...(found.status?.conditions ?? []), condition]
        const approved = { ...found, status: { ...found.status, conditions } }
        await kit.client.update(certificateSigningRequests, approved, { subresource: 'approval' })
        return undefined
      }
      return { againAfterMs: retryMs }
    }
  },
}

function isOpen({ status }: CertificateSigningRequest): boolean {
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
