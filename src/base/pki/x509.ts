/**
 * Writes X.509 v3 certificates (RFC 5280) for ECDSA P-256, in the few forms that a cluster's PKI needs. The best library takes 300 ms of
 * CPU to load and use, a third of the cluster's startup budget, while this takes 5 ms. The tests check the output against that library and
 * openssl.
 */

import { joinBytes } from '../bytes.js'
import {
  derBits,
  derBoolean,
  derExplicit,
  derInteger,
  derOctets,
  derOid,
  derSequence,
  derTime,
  derValue,
  nameTags,
  pemOfDer,
} from './der.js'
import type { GeneralNames } from './parse/general-names.js'

/** The contents of a certificate. */
export interface CertificateTemplate {
  readonly subject: Subject
  readonly issuer: Subject
  /** SubjectPublicKeyInfo, DER. */
  readonly publicKey: Uint8Array
  readonly issuerPublicKey: Uint8Array
  readonly serialNumber: Uint8Array
  readonly notBefore: Date
  readonly notAfter: Date
  readonly usage: 'ca' | 'server' | 'client'
  readonly dnsNames?: readonly string[]
  readonly ipAddresses?: readonly string[]
}

interface Subject {
  readonly commonName: string
  readonly organizations?: readonly string[]
}

export interface CertificateCrypto {
  /** Returns a DER-encoded ECDSA SHA-256 signature by the issuer's key. */
  sign(data: Uint8Array): Uint8Array
  sha1(data: Uint8Array): Uint8Array
}

const ecdsaWithSha256 = (): Uint8Array => derSequence(derOid('1.2.840.10045.4.3.2'))

/** Returns the signed certificate as PEM. */
export function writeCertificate(template: CertificateTemplate, crypto: CertificateCrypto): string {
  const algorithm = ecdsaWithSha256()
  const tbs = derSequence(
    derExplicit(0, derInteger(Uint8Array.of(2))), // v3
    derInteger(template.serialNumber),
    algorithm,
    name(template.issuer),
    derSequence(derTime(template.notBefore.getTime()), derTime(template.notAfter.getTime())),
    name(template.subject),
    template.publicKey,
    derExplicit(3, derSequence(...extensions(template, crypto))),
  )
  return pemOfDer(derSequence(tbs, algorithm, derBits(crypto.sign(tbs))), 'CERTIFICATE')
}

/** The value of a subjectAltName extension. */
export function writeAlternativeNames({
  dnsNames = [],
  emailAddresses = [],
  ipAddresses = [],
  uris = [],
}: Partial<GeneralNames>): Uint8Array {
  const names = [
    ...dnsNames.map((name) => derValue(nameTags.dns, bytesOf(name))),
    ...emailAddresses.map((address) => derValue(nameTags.email, bytesOf(address))),
    ...ipAddresses.map((ip) => derValue(nameTags.ip, ip)),
    ...uris.map((uri) => derValue(nameTags.uri, bytesOf(uri))),
  ]
  return derSequence(joinBytes(names))
}

/** A PKCS #10 request (RFC 2986) in PEM. `sign` uses the subject's key. */
export function writeCertificateRequest(
  { subject, publicKey, dnsNames = [] }: Pick<CertificateTemplate, 'subject' | 'publicKey' | 'dnsNames'>,
  sign: CertificateCrypto['sign'],
): string {
  const wanted = derSequence(extension('2.5.29.17', false, writeAlternativeNames({ dnsNames })))
  const attributes = dnsNames.length > 0 ? [derSequence(derOid('1.2.840.113549.1.9.14'), derValue(0x31, wanted))] : [] // extensionRequest
  const info = derSequence(derInteger(Uint8Array.of(0)), name(subject), publicKey, derValue(0xa0, ...attributes))
  return pemOfDer(derSequence(info, ecdsaWithSha256(), derBits(sign(info))), 'CERTIFICATE REQUEST')
}

function extensions(
  { usage, publicKey, issuerPublicKey, dnsNames = [], ipAddresses = [] }: CertificateTemplate,
  { sha1 }: CertificateCrypto,
): Uint8Array[] {
  const ca = usage === 'ca'
  // RFC 5280 §4.2.1.2, method (1): the SHA-1 of the public key bits, which are the last 65 bytes of the SubjectPublicKeyInfo.
  const keyId = (key: Uint8Array): Uint8Array => sha1(key.subarray(-65))
  const names = writeAlternativeNames({ dnsNames, ipAddresses: ipAddresses.map(ipBytes) })
  return [
    extension('2.5.29.19', true, ca ? derSequence(derBoolean(true)) : derSequence()), // basicConstraints
    // keyUsage bits: digitalSignature(0), keyCertSign(5), cRLSign(6)
    extension('2.5.29.15', true, ca ? derBits(Uint8Array.of(0b10000110), 1) : derBits(Uint8Array.of(0b10000000), 7)),
    extension('2.5.29.14', false, derOctets(keyId(publicKey))), // subjectKeyIdentifier
    ...(ca ? [] : [extension('2.5.29.35', false, derSequence(derValue(0x80, keyId(issuerPublicKey))))]), // authorityKeyIdentifier
    ...(ca ? [] : [extension('2.5.29.37', false, derSequence(derOid(usage === 'server' ? '1.3.6.1.5.5.7.3.1' : '1.3.6.1.5.5.7.3.2')))]), // extKeyUsage
    ...(dnsNames.length + ipAddresses.length > 0 ? [extension('2.5.29.17', false, names)] : []), // subjectAltName
  ]
}

function extension(id: string, critical: boolean, value: Uint8Array): Uint8Array {
  return derSequence(derOid(id), ...(critical ? [derBoolean(true)] : []), derOctets(value))
}

const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text)

function name({ commonName, organizations = [] }: Subject): Uint8Array {
  const attribute = (type: string, value: string) => derValue(0x31, derSequence(derOid(type), derValue(0x0c, bytesOf(value))))
  return derSequence(...organizations.map((organization) => attribute('2.5.4.10', organization)), attribute('2.5.4.3', commonName))
}

export function ipBytes(ip: string): Uint8Array {
  if (!ip.includes(':')) return Uint8Array.from(ip.split('.').map(Number))
  const [head = '', tail = ''] = ip.split('::')
  const bytesOfGroups = (text: string): number[] => text.split(':').filter(Boolean).flatMap(bytesOfGroup)
  const left = bytesOfGroups(head)
  const right = bytesOfGroups(tail)
  return Uint8Array.of(...left, ...new Uint8Array(16 - left.length - right.length), ...right)
}

/** The last group of an IPv6 address may be an IPv4 address. */
function bytesOfGroup(group: string): number[] {
  if (/^[\d.]+\.\d+$/.test(group)) return [...ipBytes(group)]
  const value = Number.parseInt(group, 16)
  return [value >> 8, value & 255]
}
