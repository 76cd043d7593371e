/** The two values of a join command: the token, and the hash that pins the CA. */
import { createHash, randomInt, X509Certificate } from 'node:crypto'

export function generateToken(): { id: string; secret: string } {
  const text = (length: number) => Array.from({ length }, () => randomInt(36).toString(36)).join('')
  return { id: text(6), secret: text(16) }
}

/** kubeadm's format: the SHA-256 of the certificate's SubjectPublicKeyInfo. */
export function caCertHashOf(certificate: string): string {
  const publicKey = new X509Certificate(certificate).publicKey.export({ type: 'spki', format: 'der' })
  return `sha256:${createHash('sha256').update(publicKey).digest('hex')}`
}
