/** Validates ClusterTrustBundles, which must hold distinct CA certificates (pkg/apis/certificates/validation). */

import { addToGroup } from '../../../../base/lists.js'
import { certificateOf } from '../../../../base/pki/parse/certificate.js'
import { unlessMalformed } from '../../../../base/pki/parse/der-reader.js'
import { pemBlocks } from '../../../../base/pki/pem.js'
import type { ClusterTrustBundle } from '../../types/certificates-v1beta1.js'
import { immutable, validateFullMetadata, validateKubeFinalizers } from '../checks.js'
import { errorsOf, type FieldError, field, invalid, tooLong } from '../field-path.js'
import { byteLength, type NameRule } from '../names.js'
import { isClusterTrustBundleName, validateSignerName } from '../signer-name.js'

const bundleBytesMax = 1024 * 1024
const specOf = (object: ClusterTrustBundle): Partial<ClusterTrustBundle['spec']> => object.spec ?? {}

/** Returns the bundle's name rule, which depends on its signer. */
export const bundleNameRule =
  (object: ClusterTrustBundle): NameRule =>
  (name, prefix) =>
    isClusterTrustBundleName(name, specOf(object).signerName ?? '', prefix)

export const validateClusterTrustBundle = (object: ClusterTrustBundle): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...signerErrors(object),
  ...bundleErrors(specOf(object).trustBundle ?? ''),
]

/** An unchanged trustBundle is not parsed again. */
export function validateClusterTrustBundleUpdate(object: ClusterTrustBundle, old: ClusterTrustBundle): FieldError[] {
  const current = specOf(object)
  const previous = specOf(old)
  return [
    ...validateFullMetadata(object.metadata, { namespaced: false, nameRule: bundleNameRule(object) }),
    ...signerErrors(object),
    ...(current.trustBundle === previous.trustBundle ? [] : bundleErrors(current.trustBundle ?? '')),
    ...immutable(current.signerName ?? '', previous.signerName ?? '', field('spec', 'signerName')),
  ]
}

function signerErrors(object: ClusterTrustBundle): FieldError[] {
  const signer = specOf(object).signerName
  return signer ? validateSignerName(signer, field('spec', 'signerName')) : []
}

function bundleErrors(bundle: string): FieldError[] {
  const path = field('spec', 'trustBundle')
  if (byteLength(bundle) > bundleBytesMax) return [tooLong(path, bundleBytesMax)]
  const invalidValue = (text: string): FieldError => invalid(path, '<value omitted>', text)
  const blocks = pemBlocks(bundle)
  const errors = errorsOf(blocks, ({ type, hasHeaders, bytes }, i) => {
    if (type !== 'CERTIFICATE') return [invalidValue(`entry ${i} has bad block type: ${type}`)]
    if (hasHeaders) return [invalidValue(`entry ${i} has PEM block headers`)]
    const isAuthority = isCaCertificate(bytes)
    if (isAuthority === undefined) return [invalidValue(`entry ${i} does not parse as X.509`)]
    return isAuthority ? [] : [invalidValue(`entry ${i} does not have the CA bit set`)]
  })
  if (errors.length > 0) return errors
  if (blocks.length === 0) return [invalidValue('at least one trust anchor must be provided')]
  const indexes = new Map<string, number[]>()
  for (const [i, { bytes }] of blocks.entries()) addToGroup(indexes, String(bytes), i)
  return [...indexes.values()].flatMap((found) =>
    found.length > 1 ? [invalidValue(`duplicate trust anchor (indices [${found.join(' ')}])`)] : [],
  )
}

/** Whether the certificate has the CA bit. Returns undefined if it cannot be parsed. */
const isCaCertificate = (bytes: Uint8Array): boolean | undefined => unlessMalformed(() => certificateOf(bytes).isAuthority)
