import { generateKeyPairSync } from 'node:crypto'
import { issueCertificate } from '../../src/base/pki/drivers/x509.js'

/** A server certificate and its key, as PEM, for RSA, ECDSA and Ed25519. Each is named PREFIX-TYPE. */
export function keyPairsOfEachType(prefix: string) {
  const issuer = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const keys = {
    rsa: generateKeyPairSync('rsa', { modulusLength: 2048 }),
    p384: generateKeyPairSync('ec', { namedCurve: 'P-384' }),
    ed25519: generateKeyPairSync('ed25519'),
  }
  return Object.entries(keys).map(([type, { publicKey, privateKey }]) => {
    const name = `${prefix}-${type}`
    const certificate = issueCertificate({
      subject: { commonName: name },
      issuer: { commonName: 'issuer' },
      usage: 'server',
      publicKey,
      issuerPublicKey: issuer.publicKey,
      signingKey: issuer.privateKey,
      serialNumber: Uint8Array.of(1),
      notBefore: new Date(0),
      notAfter: new Date('2100-01-01'),
    })
    return { name, certificate, key: privateKey.export({ type: 'pkcs8', format: 'pem' }) }
  })
}
