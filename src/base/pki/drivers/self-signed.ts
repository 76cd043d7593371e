import { generateKeyPairSync, randomBytes } from 'node:crypto'
import { issueCertificate } from './x509.js'

const dayMs = 86_400_000

/** A new key and a server certificate for a DNS name, in PEM, valid for a year. */
export function selfSignedKeyPair(name: string, ipAddresses: readonly string[] = []): { certificate: string; key: string } {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const certificate = issueCertificate({
    subject: { commonName: name },
    issuer: { commonName: name },
    dnsNames: [name],
    ipAddresses,
    usage: 'server',
    publicKey,
    issuerPublicKey: publicKey,
    signingKey: privateKey,
    serialNumber: Uint8Array.of(1, ...randomBytes(15)),
    notBefore: new Date(Date.now() - dayMs),
    notAfter: new Date(Date.now() + 365 * dayMs),
  })
  return { certificate, key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString() }
}
