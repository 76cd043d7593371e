/** Issues certificates (pki/x509.ts), signing them with node:crypto. */
import { createHash, type KeyObject, sign } from 'node:crypto'
import { type CertificateTemplate, writeCertificate } from '../x509.js'

/** A certificate template, with keys as KeyObjects. */
export interface CertificateRequest extends Omit<CertificateTemplate, 'publicKey' | 'issuerPublicKey'> {
  readonly publicKey: KeyObject
  readonly signingKey: KeyObject
  readonly issuerPublicKey: KeyObject
}

/** Returns the certificate as PEM. */
export function issueCertificate({ publicKey, signingKey, issuerPublicKey, ...template }: CertificateRequest): string {
  const infoOf = (key: KeyObject): Uint8Array => key.export({ type: 'spki', format: 'der' })
  return writeCertificate(
    { ...template, publicKey: infoOf(publicKey), issuerPublicKey: infoOf(issuerPublicKey) },
    { sign: (data) => sign('sha256', data, signingKey), sha1: (data) => createHash('sha1').update(data).digest() },
  )
}
