/** Parses PKCS #10 certificate requests (RFC 2986) by Go's rules. */
import { DerError, derTags } from '../der.js'
import { pemBlocks } from '../pem.js'
import { DerReader, unlessMalformed } from './der-reader.js'
import { identityOf, type NameAttribute, nameAttributesOf, type SubjectIdentity } from './distinguished-name.js'
import { type Extension, extensionsById, readExtension, subjectAltNameId } from './extensions.js'
import { type GeneralNames, noNames, readAlternativeNames } from './general-names.js'
import { type PublicKey, publicKeyOf } from './public-key.js'
import { type Signed, signedOf } from './signed.js'

export interface CertificateRequest extends Signed, SubjectIdentity, GeneralNames {
  readonly subject: readonly NameAttribute[]
  /** SubjectPublicKeyInfo in DER. */
  readonly publicKey: Uint8Array
  readonly key: PublicKey
}

const attributesTag = 0xa0
const extensionRequestId = '1.2.840.113549.1.9.14'

/** Parses a CertificateSigningRequest's `spec.request`, which is base64-encoded PEM. Throws DerError. */
export function certificateRequestOf(base64: string): CertificateRequest {
  const [block] = pemBlocks(decodeOrEmpty(base64))
  if (block?.type !== 'CERTIFICATE REQUEST') throw new DerError('PEM block type must be CERTIFICATE REQUEST')
  return certificateRequestIn(block.bytes)
}

function decodeOrEmpty(base64: string): string {
  try {
    return atob(base64)
  } catch {
    return ''
  }
}

/** Parses a request in DER. Throws DerError. */
export function certificateRequestIn(der: Uint8Array): CertificateRequest {
  const outer = signedOf(der, 'certificate request')
  const fields = new DerReader(outer.signed, 'certificate request').enter()
  fields.integer() // Any version is accepted.
  const subject = nameAttributesOf(fields.element().der, skipValue)
  const publicKey = fields.element().der
  const extensions = fields.list((attributes) => requestedExtensions(attributes.opaqueElement().der), attributesTag).flat()
  const names = extensionsById(extensions).get(subjectAltNameId)
  return {
    ...outer,
    subject,
    publicKey,
    key: publicKeyOf(publicKey),
    ...identityOf(subject),
    ...(names ? readAlternativeNames(new DerReader(names.value, 'subject alternative names')) : noNames),
  }
}

/**
 * Checks and skips a subject value that is not a string. A request may have such values if they are well-formed, but a certificate may not.
 */
function skipValue(value: DerReader): void {
  const tag = value.nextTag
  if (tag === derTags.boolean) value.flag()
  else if (tag === derTags.integer) value.integer()
  else if (tag === derTags.bitString) value.bits()
  else if (tag === derTags.oid) value.oid()
  else if (tag === derTags.utcTime || tag === derTags.generalizedTime) value.time()
  else value.opaqueElement()
}

/** Returns the extensions that an attribute requests. A malformed attribute is ignored, but a malformed extension inside it is an error. */
function requestedExtensions(attribute: Uint8Array): Extension[] {
  const value = unlessMalformed(() => {
    const fields = new DerReader(attribute, 'attribute').enter()
    return fields.oid() === extensionRequestId ? fields.list((values) => values.opaqueElement().der, derTags.set)[0] : undefined
  })
  return value ? new DerReader(value, 'requested extensions').list(readExtension) : []
}
