/** Decides whether a stored certificate must be reissued. */
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto'
import type { KeyPair, Profile } from './pki.js'

const renewBeforeMs = 90 * 24 * 3_600_000
const namesShownMax = 5

export interface Defect {
  /** Follows the file's name in a message. */
  readonly reason: string
  /** False when some clients may still accept the certificate. */
  readonly unusable: boolean
}

/** The certificates of a PEM bundle; none if one is damaged. */
export function parseCertificates(pem: string): X509Certificate[] {
  try {
    return (pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []).map((block) => new X509Certificate(block))
  } catch {
    return []
  }
}

export function parseKey(pem: string): KeyObject | undefined {
  try {
    return createPrivateKey(pem)
  } catch {
    return undefined
  }
}

export function defectOf(pair: KeyPair, profile: Profile, authorities: readonly X509Certificate[]): Defect | undefined {
  const chain = parseCertificates(pair.certificate)
  const [certificate] = chain
  const key = parseKey(pair.key)
  if (!certificate) return { reason: 'is missing or damaged', unusable: true }
  if (!key || !certificate.checkPrivateKey(key)) return { reason: 'has no matching key', unusable: true }
  if (!authorities.some((ca) => chain.some((link) => link.verify(ca.publicKey))))
    return { reason: 'was not signed by ca.crt', unusable: true }
  const { validFrom, validTo } = certificate
  const remainingMs = Date.parse(validTo) - Date.now()
  if (Date.parse(validFrom) > Date.now()) return { reason: `is not valid before ${validFrom}`, unusable: true }
  if (remainingMs < renewBeforeMs) return { reason: `is valid only until ${validTo}`, unusable: remainingMs <= 0 }
  const missing = missingNames(certificate, profile)
  const more = missing.length > namesShownMax ? ` and ${missing.length - namesShownMax} more` : ''
  return missing.length > 0 ? { reason: `does not name ${missing.slice(0, namesShownMax).join(', ')}${more}`, unusable: false } : undefined
}

/** A server is identified by its alternative names, and a client by its subject. */
function missingNames(certificate: X509Certificate, { usage, subject, dnsNames = [], ipAddresses = [] }: Profile): string[] {
  if (usage === 'server')
    return [
      ...dnsNames.filter((name) => !certificate.checkHost(name, { subject: 'never' })),
      ...ipAddresses.filter((ip) => !certificate.checkIP(ip)),
    ]
  const present = String(certificate.subject).split('\n')
  return [`CN=${subject.commonName}`, ...(subject.organizations ?? []).map((name) => `O=${name}`)].filter((part) => !present.includes(part))
}
