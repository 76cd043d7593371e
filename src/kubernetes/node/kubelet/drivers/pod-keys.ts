/** Generates keys for podCertificate volumes, with PKCS #10 requests (RFC 2986) as proof of possession. */
import { generateKeyPair, sign } from 'node:crypto'
import { promisify } from 'node:util'
import { derBits, derExplicit, derInteger, derOid, derSequence, derValue } from '../../../../base/pki/der.js'
import type { CreatePodKey } from '../pod-certificates.js'

const generate = promisify(generateKeyPair)
const none = new Uint8Array()

const rsa = (modulusLength: number) => ({
  make: () => generate('rsa', { modulusLength }),
  digest: 'sha256',
  algorithm: derSequence(derOid('1.2.840.113549.1.1.11'), derValue(0x05)),
})
const ecdsa = (namedCurve: string, digest: string, oid: string) => ({
  make: () => generate('ec', { namedCurve }),
  digest,
  algorithm: derSequence(derOid(oid)),
})

/** Keyed by the volume's keyType. */
const kinds = {
  RSA3072: rsa(3072),
  RSA4096: rsa(4096),
  ECDSAP256: ecdsa('P-256', 'sha256', '1.2.840.10045.4.3.2'),
  ECDSAP384: ecdsa('P-384', 'sha384', '1.2.840.10045.4.3.3'),
  ECDSAP521: ecdsa('P-521', 'sha512', '1.2.840.10045.4.3.4'),
  ED25519: { make: () => generate('ed25519'), digest: null, algorithm: derSequence(derOid('1.3.101.112')) },
}

export const createPodKey: CreatePodKey = async (type) => {
  const kind = Object.hasOwn(kinds, type) ? kinds[type as keyof typeof kinds] : undefined
  if (!kind) throw new Error(`unknown key type "${type}"`)
  const { publicKey, privateKey } = await kind.make()
  const subject = derSequence()
  const info = derSequence(derInteger(Uint8Array.of(0)), subject, publicKey.export({ type: 'spki', format: 'der' }), derExplicit(0, none))
  const request = derSequence(info, kind.algorithm, derBits(sign(kind.digest, info, privateKey)))
  return {
    key: String(privateKey.export({ type: 'pkcs8', format: 'pem' })),
    request: Buffer.from(request).toString('base64'),
  }
}
