/**
 * Parses X.509 certificates (RFC 5280) by Go's rules. Node's X509Certificate is not used, because it accepts a different set of
 * certificates and does not expose their extensions.
 */
import { sameBytes } from '../../bytes.js'
import { DerError } from '../der.js'
import { DerReader, isNegative } from './der-reader.js'
import { identityOf, nameAttributesOf, type SubjectIdentity } from './distinguished-name.js'
import { type Extension, type ExtensionValues, extensionsById, extensionValuesOf, readExtension, subjectAltNameId } from './extensions.js'
import { type PublicKey, publicKeyOf } from './public-key.js'
import { type Signed, signedOf } from './signed.js'

export interface Certificate extends Signed, SubjectIdentity, ExtensionValues {
  readonly der: Uint8Array
  readonly version: number
  /** Distinguished names in DER. */
  readonly subject: Uint8Array
  readonly issuer: Uint8Array
  /** Milliseconds since the epoch. */
  readonly notBefore: number
  readonly notAfter: number
  /** SubjectPublicKeyInfo in DER. */
  readonly publicKey: Uint8Array
  readonly key: PublicKey
  /** The value of the subjectAltName extension in DER. */
  readonly alternativeNames: Uint8Array | undefined
}

const tags = { version: 0xa0, issuerUniqueId: 0x81, subjectUniqueId: 0x82, extensions: 0xa3 } as const

/** Throws DerError if the certificate is malformed. */
export function certificateOf(der: Uint8Array): Certificate {
  const outer = signedOf(der, 'certificate')
  const fields = new DerReader(outer.signed, 'certificate').enter()
  const version = readVersion(fields)
  if (isNegative(fields.integerBytes())) throw new DerError('x509: negative serial number')
  if (!sameBytes(fields.element().der, outer.algorithmIdentifier))
    throw new DerError("x509: inner and outer signature algorithm identifiers don't match")
  const issuer = fields.element().der
  const validity = fields.enter()
  const subject = fields.element().der
  const publicKey = fields.element().der
  const extensions = readExtensions(fields, version)
  // The issuer is only compared as bytes, but must be well-formed too.
  nameAttributesOf(issuer)
  return {
    ...outer,
    der,
    version,
    subject,
    issuer,
    notBefore: validity.time(),
    notAfter: validity.time(),
    publicKey,
    key: publicKeyOf(publicKey),
    alternativeNames: extensionsById(extensions).get(subjectAltNameId)?.value,
    ...identityOf(nameAttributesOf(subject)),
    ...extensionValuesOf(extensions),
  }
}

function readVersion(fields: DerReader): number {
  const field = fields.enterOptional(tags.version)
  if (!field) return 1
  const version = field.integer() + 1
  field.expectEnd()
  if (version < 1 || version > 3) throw new DerError('x509: invalid version')
  return version
}

/** Version 2 added the unique identifiers, and version 3 the extensions after them. */
function readExtensions(fields: DerReader, version: number): Extension[] {
  if (version === 1) return []
  fields.optional(tags.issuerUniqueId)
  fields.optional(tags.subjectUniqueId)
  if (version === 2) return []
  return fields.enterOptional(tags.extensions)?.list(readExtension) ?? []
}
