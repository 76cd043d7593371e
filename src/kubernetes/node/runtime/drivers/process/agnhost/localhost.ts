/** A self-signed certificate for `localhost`, for TLS servers that were given none. */
import { createHash, generateKeyPairSync, randomBytes, sign } from 'node:crypto'
import { writeCertificate } from '../../../../../../base/pki/x509.js'

const yearMs = 365 * 24 * 3_600_000

/** Generates a certificate and its key, in PEM. */
export function certifyLocalhost(): { readonly cert: string; readonly key: string } {
  const { publicKey: own, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const publicKey = own.export({ type: 'spki', format: 'der' })
  const subject = { commonName: 'localhost' }
  const cert = writeCertificate(
    {
      subject,
      issuer: subject,
      publicKey,
      issuerPublicKey: publicKey,
      serialNumber: randomBytes(16),
      // Backdated by a minute to allow for clock skew.
      notBefore: new Date(Date.now() - 60_000),
      notAfter: new Date(Date.now() + 10 * yearMs),
      usage: 'server',
      dnsNames: ['localhost'],
      ipAddresses: ['127.0.0.1', '::1'],
    },
    { sign: (data) => sign('sha256', data, privateKey), sha1: (data) => createHash('sha1').update(data).digest() },
  )
  return { cert, key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString() }
}
