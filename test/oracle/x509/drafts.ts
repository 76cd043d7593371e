/** Certificates and requests before they are signed. Every field may be invalid. */
import {
  derBits,
  derBoolean,
  derExplicit,
  derOctets,
  derOid,
  derTags,
  derTime,
  derValue,
  derSequence as seq,
} from '../../../src/base/pki/der.js'
import type { Key } from './keys.js'

export interface Algorithm {
  readonly identifier: Uint8Array
  readonly digest: string
  readonly saltLength?: number
}

export interface Draft {
  version: number
  serial: number
  subject: Uint8Array
  key: Key
  /** Absent for a self-signed certificate. */
  issuer?: Draft
  /** Default: SHA-256 with the signer's type of key. */
  algorithm?: Algorithm
  validity: Uint8Array[]
  uniqueIds: Uint8Array[]
  extensions: Partial<Record<ExtensionName, Uint8Array>>
  critical: ExtensionName[]
  /** Changes the bytes before they are signed. */
  beforeSigning?: (der: Uint8Array) => Uint8Array
  afterSigning?: (der: Uint8Array) => Uint8Array
}

const extensionIds = {
  subjectKeyId: '2.5.29.14',
  keyUsage: '2.5.29.15',
  names: '2.5.29.17',
  issuerNames: '2.5.29.18',
  basicConstraints: '2.5.29.19',
  nameConstraints: '2.5.29.30',
  distributionPoints: '2.5.29.31',
  policies: '2.5.29.32',
  policyMappings: '2.5.29.33',
  authorityKeyId: '2.5.29.35',
  policyConstraints: '2.5.29.36',
  extendedKeyUsage: '2.5.29.37',
  inhibitAnyPolicy: '2.5.29.54',
  authorityAccess: '1.3.6.1.5.5.7.1.1',
  unknown: '1.2.3.4',
} as const
export type ExtensionName = keyof typeof extensionIds

export const now = Date.UTC(2030, 5, 15, 12)
export const attributeIds = { commonName: '2.5.4.3', organization: '2.5.4.10', unit: '2.5.4.11', uid: '1.3.6.1.4.1.57683.2' } as const

/** Encodes an integer from -128 to 127. */
export const integer = (value: number, tag: number = derTags.integer): Uint8Array => derValue(tag, Uint8Array.of(value))
/** Encodes a string with one byte for each character. */
export const text = (tag: number, value: string): Uint8Array => derValue(tag, Buffer.from(value, 'latin1'))
export const set = (...items: Uint8Array[]): Uint8Array => derValue(derTags.set, ...items)

const usualAlgorithms = {
  ed25519: seq(derOid('1.3.101.112')),
  ecdsa: seq(derOid('1.2.840.10045.4.3.2')),
  rsa: seq(derOid('1.2.840.113549.1.1.11'), derValue(5)),
}

/** A valid leaf. */
export function draftOf(name: string, key: Key, issuer?: Draft): Draft {
  const subject = seq(set(seq(derOid(attributeIds.commonName), text(derTags.utf8String, name))))
  const validity = [derTime(now - 86_400_000), derTime(now + 86_400_000)]
  return { version: 3, serial: 1, subject, key, issuer, validity, uniqueIds: [], extensions: {}, critical: [] }
}

export const authorityOf = (name: string, key: Key, issuer?: Draft): Draft => ({
  ...draftOf(name, key, issuer),
  extensions: { basicConstraints: seq(derBoolean(true)) },
  critical: ['basicConstraints'],
})

export function signCertificate(draft: Draft): Uint8Array {
  const { version, serial, issuer = draft, validity, subject, key, uniqueIds } = draft
  const versionField = version === 1 ? [] : [derExplicit(0, integer(version - 1))]
  const extensions = Object.keys(draft.extensions).length > 0 ? [derExplicit(3, extensionsOf(draft))] : []
  return sign(draft, (algorithm) =>
    seq(...versionField, integer(serial), algorithm, issuer.subject, seq(...validity), subject, key.info, ...uniqueIds, ...extensions),
  )
}

export function signRequest(draft: Draft): Uint8Array {
  const password = seq(derOid('1.2.840.113549.1.9.7'), set(text(derTags.utf8String, 'secret')))
  const extensions = seq(derOid('1.2.840.113549.1.9.14'), set(extensionsOf(draft)))
  return sign(draft, () => seq(integer(0), draft.subject, draft.key.info, derValue(0xa0, password, extensions)))
}

function extensionsOf({ extensions, critical }: Draft): Uint8Array {
  const encode = (name: ExtensionName): Uint8Array =>
    seq(derOid(extensionIds[name]), ...(critical.includes(name) ? [derBoolean(true)] : []), derOctets(extensions[name]))
  return seq(...Object.keys(extensions).map(encode))
}

function sign(draft: Draft, contentWith: (algorithm: Uint8Array) => Uint8Array): Uint8Array {
  const { key } = draft.issuer ?? draft
  const { identifier, digest, saltLength } = draft.algorithm ?? { identifier: usualAlgorithms[key.type], digest: 'sha256' }
  const { beforeSigning = (der) => der, afterSigning = (der) => der } = draft
  const content = beforeSigning(contentWith(identifier))
  return afterSigning(seq(content, identifier, derBits(key.sign(content, digest, saltLength))))
}
