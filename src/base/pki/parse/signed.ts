/** Parses the outer structure that certificates and certificate requests share. */
import { DerError, derTags } from '../der.js'
import { type SignatureAlgorithm, signatureAlgorithmOf } from './algorithms.js'
import { DerReader } from './der-reader.js'

export interface Signed {
  /** The bytes that the signature covers. */
  readonly signed: Uint8Array
  /** AlgorithmIdentifier in DER. */
  readonly algorithmIdentifier: Uint8Array
  /** Undefined if the signature algorithm is not supported. */
  readonly algorithm: SignatureAlgorithm | undefined
  readonly signature: Uint8Array
}

/** The size limit of a certificate or request, which bounds the time to parse it. Go's crypto/tls allows this much for a whole chain. */
const bytesMax = 256 * 1024

/** Splits a certificate or request into its signed data, algorithm and signature. `label` names the data in errors. */
export function signedOf(der: Uint8Array, label: string): Signed {
  if (der.length > bytesMax) throw new DerError(`x509: the ${label} is larger than ${bytesMax} bytes`)
  const input = new DerReader(der, label)
  const fields = input.enter()
  input.expectEnd()
  const signed = fields.element(derTags.sequence).der
  const algorithmIdentifier = fields.element().der
  return { signed, algorithmIdentifier, algorithm: signatureAlgorithmOf(algorithmIdentifier), signature: fields.alignedBits() }
}
