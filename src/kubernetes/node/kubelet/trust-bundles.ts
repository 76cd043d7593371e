/**
 * The clusterTrustBundle volume projection, which selects one bundle by name or a signer's bundles by label
 * (pkg/kubelet/clustertrustbundle).
 */

import { pemOfDer } from '../../../base/pki/der.js'
import { pemBlocks } from '../../../base/pki/pem.js'
import { labelSelectorQuery, matchesLabels } from '../../api/meta/labels.js'
import { ConfigError } from '../../api/pods/config-error.js'
import type { ClusterTrustBundle } from '../../api/types/certificates-v1beta1.js'
import type { ClusterTrustBundleProjection } from '../../api/types/core-v1.js'

/**
 * Returns the selected certificates as sorted, deduplicated PEM. `bundles` is undefined if the API is not served. Throws ConfigError if
 * nothing matches, unless the projection is optional.
 */
export function trustAnchors(
  { name, signerName, labelSelector, optional = false }: ClusterTrustBundleProjection,
  bundles: readonly ClusterTrustBundle[] | undefined,
): string {
  if (!bundles) throw new ConfigError('ClusterTrustBundle projection is not supported in static kubelet mode')
  const query = labelSelectorQuery(labelSelector)
  const isSelected = ({ metadata, spec }: ClusterTrustBundle): boolean =>
    name === undefined ? spec.signerName === signerName && matchesLabels(query, metadata.labels) : metadata.name === name
  const found = bundles.filter(isSelected)
  if (found.length === 0 && !optional)
    throw new ConfigError(
      name === undefined
        ? 'combination of signerName and labelSelector matched zero ClusterTrustBundles'
        : `while getting ClusterTrustBundle: clustertrustbundle.certificates.k8s.io "${name}" not found`,
    )
  const anchors = found.flatMap(({ spec }) => pemBlocks(spec.trustBundle).map(({ bytes }) => pemOfDer(bytes, 'CERTIFICATE')))
  return [...new Set(anchors)].sort().join('')
}
