/**
 * ClusterTrustBundleAttest: writing a signer's bundle requires the verb `attest` on that signer
 * (plugin/pkg/admission/certificates/ctbattest).
 */

import type { KubeObject } from '../../api/meta/object.js'
import type { ClusterTrustBundle } from '../../api/types/certificates-v1beta1.js'
import { same } from '../../api/validation/checks.js'
import { maySign } from './certificates.js'
import { forbiddenBy, isAbout } from './forbidden-by.js'
import type { AdmissionPlugin } from './plugin.js'

export const clusterTrustBundleAttest: AdmissionPlugin = {
  name: 'ClusterTrustBundleAttest',
  resources: ['clustertrustbundles'],
  validate(attributes, context) {
    const { operation, object, old } = attributes
    if (operation !== 'CREATE' && operation !== 'UPDATE') return
    if (!isAbout(attributes, 'certificates.k8s.io', 'clustertrustbundles') || !object) return
    const signer = (object as ClusterTrustBundle & KubeObject).spec.signerName
    if (!signer || (old && same(withoutOwners(object), withoutOwners(old)))) return
    if (!maySign(attributes, context, 'attest', signer))
      throw forbiddenBy(attributes, `user not permitted to attest for signerName ${JSON.stringify(signer)}`)
  },
}

/** Strips the fields that the garbage collector updates. */
function withoutOwners({ metadata, ...rest }: KubeObject): unknown {
  const { ownerReferences: _owners, finalizers: _finalizers, managedFields: _managers, ...kept } = metadata
  return { ...rest, metadata: kept }
}
