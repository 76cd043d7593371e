/** ClusterTrustBundle: pkg/registry/certificates/clustertrustbundle. Admission checks that the user may attest for the signer. */
import type { Strategy } from '../../kind.js'
import { clusterTrustBundleRow } from '../../printers/access.js'
import { tablePrinter } from '../../printers/cells.js'
import type { ClusterTrustBundle } from '../../types/certificates-v1beta1.js'
import {
  bundleNameRule,
  validateClusterTrustBundle,
  validateClusterTrustBundleUpdate,
} from '../../validation/certificates/cluster-trust-bundle.js'

export const clusterTrustBundleStrategy: Strategy<ClusterTrustBundle> = {
  nameRule: (name, prefix, object) => bundleNameRule(object)(name, prefix),
  validate: validateClusterTrustBundle,
  validateUpdate: validateClusterTrustBundleUpdate,
  allowUnconditionalUpdate: false,
  selectableFields: { 'spec.signerName': (object) => object.spec.signerName ?? '' },
  ...tablePrinter('ClusterTrustBundle', clusterTrustBundleRow),
}
