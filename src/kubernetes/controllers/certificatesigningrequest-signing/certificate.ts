/**
 * Issues an X.509 certificate from a certificate request and a CA (pkg/controller/certificates/authority). The subject, public key and
 * alternative names come from the request. The signing policy sets the usages and validity.
 */

import { joinBytes } from '../../../base/bytes.js'
import { CodedError } from '../../../base/errors.js'
import {
  derBits,
  derBoolean,
  derExplicit,
  derInteger,
  derOctets,
  derOfPem,
  derOid,
  derSequence,
  derTags,
  derTime,
  derValue,
  pemOfDer,
} from '../../../base/pki/der.js'
import { certificateOf } from '../../../base/pki/parse/certificate.js'
import type { CertificateRequest } from '../../../base/pki/parse/certificate-request.js'
import { countNames } from '../../../base/pki/parse/general-names.js'
import { signatureProblem } from '../../../base/pki/verify/signature.js'
import { writeAlternativeNames } from '../../../base/pki/x509.js'
import { formatTime } from '../../api/meta/time.js'
import type { ControllerCrypto } from '../framework/crypto.js'

export interface Authority {
  /** The CA's subject, DER-encoded. */
  readonly subject: Uint8Array
  readonly keyId?: Uint8Array
  /** Milliseconds since the epoch. */
  readonly notAfter: number
  readonly signer: ReturnType<ControllerCrypto['signer']>
}

export interface IssueOptions {
  readonly usages: readonly string[]
  /** Milliseconds since the epoch. */
  readonly now: number
  readonly durationMs: number
}

/** Certificates are backdated to tolerate clock skew. The backdating counts towards the duration unless that is below `shortMs`. */
const backdateMs = 5 * 60_000
const shortMs = 8 * 3_600_000
/** Bit positions in keyUsage, most significant first (RFC 5280 §4.2.1.3). */
const keyUsages: Readonly<Record<string, number>> = {
  signing: 0,
  'digital signature': 0,
  'content commitment': 1,
  'key encipherment': 2,
  'data encipherment': 3,
  'key agreement': 4,
  'cert sign': 5,
  'crl sign': 6,
  'encipher only': 7,
  'decipher only': 8,
}
const extendedUsages: Readonly<Record<string, string>> = {
  any: '2.5.29.37.0',
  'server auth': '1.3.6.1.5.5.7.3.1',
  'client auth': '1.3.6.1.5.5.7.3.2',
  'code signing': '1.3.6.1.5.5.7.3.3',
  'email protection': '1.3.6.1.5.5.7.3.4',
  's/mime': '1.3.6.1.5.5.7.3.4',
  'ipsec end system': '1.3.6.1.5.5.7.3.5',
  'ipsec tunnel': '1.3.6.1.5.5.7.3.6',
  'ipsec user': '1.3.6.1.5.5.7.3.7',
  timestamping: '1.3.6.1.5.5.7.3.8',
  'ocsp signing': '1.3.6.1.5.5.7.3.9',
  'microsoft sgc': '1.3.6.1.4.1.311.10.3.3',
  'netscape sgc': '2.16.840.1.113730.4.1',
}
/** CN, serialNumber, C, L, ST, street, O, OU and postalCode. */
const standardAttributes = [3, 5, 6, 7, 8, 9, 10, 11, 17].map((arc) => `2.5.4.${arc}`)

/** Parses a CA from its PEM certificate and key. Throws DerError if the certificate is malformed. */
export function authorityOf(certificate: string, key: string, crypto: ControllerCrypto): Authority {
  const { subject, subjectKeyId, notAfter } = certificateOf(derOfPem(certificate, 'CERTIFICATE') ?? new Uint8Array())
  return { subject, ...(subjectKeyId.length > 0 ? { keyId: subjectKeyId } : {}), notAfter, signer: crypto.signer(key) }
}

/** Returns the signed certificate as PEM. Throws 'InvalidRequest' for a bad signature, an unknown usage or an expired CA. */
export function issue(request: CertificateRequest, authority: Authority, crypto: ControllerCrypto, options: IssueOptions): string {
  const problem = signatureProblem(request, request.key, crypto.verify)
  if (problem) throw new CodedError('InvalidRequest', `unable to verify certificate request signature: ${problem}`)
  const { now, durationMs } = options
  if (now >= authority.notAfter)
    throw new CodedError('InvalidRequest', `the signer has expired: NotAfter=${formatTime(authority.notAfter)}`)
  const notAfter = Math.min(now + durationMs - (durationMs >= shortMs ? backdateMs : 0), authority.notAfter)
  const tbs = derSequence(
    derExplicit(0, derInteger(Uint8Array.of(2))), // v3
    derInteger(crypto.random(16)),
    authority.signer.algorithm,
    authority.subject,
    derSequence(derTime(now - backdateMs), derTime(notAfter)),
    derSequence(joinBytes(subjectParts(request))),
    request.publicKey,
    derExplicit(3, derSequence(...extensions(request, authority, options.usages))),
  )
  return pemOfDer(derSequence(tbs, authority.signer.algorithm, derBits(authority.signer.sign(tbs))), 'CERTIFICATE')
}

/** As upstream, it leaves out all but the standard attributes. So a requester cannot choose a uid. */
function subjectParts({ subject }: CertificateRequest): Uint8Array[] {
  const copied = subject.filter(({ type }) => standardAttributes.includes(type))
  return copied.map(({ type, der }) => derValue(derTags.set, derSequence(derOid(type), der)))
}

function extensions(request: CertificateRequest, { keyId }: Authority, usages: readonly string[]): Uint8Array[] {
  const unknown = usages.filter((usage) => keyUsages[usage] === undefined && extendedUsages[usage] === undefined)
  if (unknown.length > 0) throw new CodedError('InvalidRequest', `unrecognized usage values: ${JSON.stringify(unknown)}`)
  const bits = usages.flatMap((usage) => keyUsages[usage] ?? [])
  const purposes = [...new Set(usages.flatMap((usage) => extendedUsages[usage] ?? []))]
  const hasSubject = subjectParts(request).length > 0
  return [
    ...(bits.length > 0 ? [extension('2.5.29.15', true, bitField(bits))] : []),
    ...(purposes.length > 0 ? [extension('2.5.29.37', false, derSequence(...purposes.map(derOid)))] : []),
    extension('2.5.29.19', true, derSequence()), // basicConstraints: not a CA
    ...(keyId ? [extension('2.5.29.35', false, derSequence(derValue(0x80, keyId)))] : []),
    ...(countNames(request) > 0 ? [extension('2.5.29.17', !hasSubject, writeAlternativeNames(request))] : []),
  ]
}

function extension(id: string, critical: boolean, value: Uint8Array): Uint8Array {
  return derSequence(derOid(id), ...(critical ? [derBoolean(true)] : []), derOctets(value))
}

/** Encodes a named bit list, without trailing zero bits (X.690 §11.2.2). */
function bitField(bits: readonly number[]): Uint8Array {
  const last = Math.max(...bits)
  const bytes = new Uint8Array(Math.floor(last / 8) + 1)
  for (const bit of bits) bytes[bit >> 3] = (bytes[bit >> 3] ?? 0) | (128 >> (bit & 7))
  return derBits(bytes, 7 - (last & 7))
}
