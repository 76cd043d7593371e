/** Parses algorithm identifiers, and maps them to signature algorithms (RFC 4055, RFC 5758, RFC 8410). */
import { sameBytes } from '../../bytes.js'
import { DerReader, unlessMalformed } from './der-reader.js'

export interface AlgorithmIdentifier {
  readonly id: string
  /** In DER. Empty if there are none. */
  readonly parameters: Uint8Array
}

export interface SignatureAlgorithm {
  readonly keyType: 'rsa' | 'ecdsa' | 'ed25519'
  /** Absent for Ed25519, whose hash function is part of the algorithm. */
  readonly digest?: 'md5' | 'sha1' | 'sha256' | 'sha384' | 'sha512'
  /** Present for RSA-PSS. */
  readonly saltBytes?: number | 'any'
}

export const ed25519Id = '1.3.101.112'
const rsaPssId = '1.2.840.113549.1.1.10'
const mgf1Id = '1.2.840.113549.1.1.8'
const pssTags = { digest: 0xa0, mask: 0xa1, salt: 0xa2, trailer: 0xa3 } as const

const signatureAlgorithms: Readonly<Record<string, SignatureAlgorithm>> = {
  '1.2.840.10045.4.1': { keyType: 'ecdsa', digest: 'sha1' },
  '1.2.840.10045.4.3.2': { keyType: 'ecdsa', digest: 'sha256' },
  '1.2.840.10045.4.3.3': { keyType: 'ecdsa', digest: 'sha384' },
  '1.2.840.10045.4.3.4': { keyType: 'ecdsa', digest: 'sha512' },
  '1.2.840.113549.1.1.4': { keyType: 'rsa', digest: 'md5' },
  '1.2.840.113549.1.1.5': { keyType: 'rsa', digest: 'sha1' },
  '1.3.14.3.2.29': { keyType: 'rsa', digest: 'sha1' },
  '1.2.840.113549.1.1.11': { keyType: 'rsa', digest: 'sha256' },
  '1.2.840.113549.1.1.12': { keyType: 'rsa', digest: 'sha384' },
  '1.2.840.113549.1.1.13': { keyType: 'rsa', digest: 'sha512' },
}

/** The RSA-PSS algorithms, keyed by the object identifier of their digest. */
const pssAlgorithms: Readonly<Record<string, SignatureAlgorithm>> = {
  '2.16.840.1.101.3.4.2.1': { keyType: 'rsa', digest: 'sha256', saltBytes: 32 },
  '2.16.840.1.101.3.4.2.2': { keyType: 'rsa', digest: 'sha384', saltBytes: 48 },
  '2.16.840.1.101.3.4.2.3': { keyType: 'rsa', digest: 'sha512', saltBytes: 64 },
}

export const isNull = (der: Uint8Array): boolean => sameBytes(der, Uint8Array.of(0x05, 0))

export function algorithmIdentifierOf(der: Uint8Array): AlgorithmIdentifier {
  const fields = new DerReader(der, 'algorithm identifier').enter()
  return { id: fields.oid(), parameters: fields.isEmpty ? new Uint8Array() : fields.element().der }
}

/** Returns undefined for an algorithm that Go does not implement. */
export function signatureAlgorithmOf(der: Uint8Array): SignatureAlgorithm | undefined {
  const { id, parameters } = algorithmIdentifierOf(der)
  if (id === ed25519Id) return parameters.length === 0 ? { keyType: 'ed25519' } : undefined
  return id === rsaPssId ? unlessMalformed(() => pssAlgorithmOf(parameters)) : signatureAlgorithms[id]
}

/** Parses RSA-PSS parameters. Go accepts only a SHA-2 digest, the same digest for the mask, and a salt as long as the digest. */
function pssAlgorithmOf(der: Uint8Array): SignatureAlgorithm | undefined {
  const fields = new DerReader(der, 'PSS parameters').enter()
  function readField<Value>(tag: number, read: (field: DerReader) => Value): Value {
    const field = fields.enter(tag)
    const value = read(field)
    field.expectEnd()
    return value
  }
  const digest = readField(pssTags.digest, (field) => algorithmIdentifierOf(field.element().der))
  const mask = readField(pssTags.mask, (field) => algorithmIdentifierOf(field.element().der))
  const saltBytes = readField(pssTags.salt, (field) => field.integer())
  const trailer = fields.isEmpty ? 1 : readField(pssTags.trailer, (field) => field.integer())
  const maskDigest = algorithmIdentifierOf(mask.parameters)
  const hasPlainDigests = [digest, maskDigest].every(({ parameters }) => parameters.length === 0 || isNull(parameters))
  const isStandard = hasPlainDigests && mask.id === mgf1Id && maskDigest.id === digest.id && trailer === 1
  const algorithm = pssAlgorithms[digest.id]
  return isStandard && saltBytes === algorithm?.saltBytes ? algorithm : undefined
}
