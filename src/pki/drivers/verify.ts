/** Verifies the peer of a TLS connection (../verify/chain.ts). node:crypto checks the signatures. */
import { type KeyObject, X509Certificate } from 'node:crypto'
import type { TLSSocket } from 'node:tls'
import { messageOf } from '../../base/errors.js'
import { type Certificate, certificateOf, fieldsOf, limitOf, oidOf } from '../certificate.js'
import { pemBlocks } from '../pem.js'
import { signatureDigests } from '../signatures.js'
import { serverProblem } from '../verify/chain.js'

const rsaBitsMin = 1024
const curves = ['secp224r1', 'prime256v1', 'secp384r1', 'secp521r1']
const insecureAlgorithms: Readonly<Record<string, string>> = {
  '1.2.840.113549.1.1.4': 'MD5-RSA',
  '1.2.840.113549.1.1.5': 'SHA1-RSA',
  '1.2.840.10045.4.1': 'ECDSA-SHA1',
}
const rsaPss = '1.2.840.113549.1.1.10'
/** Of SHA-256, SHA-384 and SHA-512. */
const digestBytes: Readonly<Record<string, number>> = {
  '2.16.840.1.101.3.4.2.1': 32,
  '2.16.840.1.101.3.4.2.2': 48,
  '2.16.840.1.101.3.4.2.3': 64,
}

/** Skips blocks that do not parse, and throws if none does. */
export function parseRoots(bundle: string): Certificate[] {
  const roots = pemBlocks(bundle).flatMap(({ type, hasHeaders, bytes }) => {
    try {
      return type === 'CERTIFICATE' && !hasHeaders ? [certificateOf(bytes)] : []
    } catch {
      return []
    }
  })
  if (roots.length === 0) throw new Error('unable to load root certificates: unable to parse bytes as PEM block')
  return roots
}

/** Throws unless the peer is trusted as `host`. The connection must not be a resumed session, which has no chain. */
export function verifyServer(socket: TLSSocket, host: string, roots: readonly Certificate[]): void {
  let problem: string | undefined
  try {
    const sent = sentCertificates(socket)
    const keyRefusal = sent[0] && keyProblem(sent[0].publicKey)
    if (keyRefusal) throw new Error(keyRefusal)
    const [leaf, ...intermediates] = sent.map(({ raw }) => certificateOf(raw))
    if (!leaf) throw new Error('it sent none')
    problem = serverProblem(leaf, host, { roots, intermediates, now: Date.now(), signatureProblem })
  } catch (cause) {
    throw new Error(`tls: failed to parse certificate from server: ${messageOf(cause)}`, { cause })
  }
  if (problem) throw new Error(`tls: failed to verify certificate: x509: ${problem}`)
}

/** Here `issuerCertificate` is the next one that was sent. getPeerCertificate() would drop those that OpenSSL cannot link. */
export function sentCertificates(socket: TLSSocket): X509Certificate[] {
  const sent: X509Certificate[] = []
  for (let next = socket.getPeerX509Certificate(); next; next = next.issuerCertificate) sent.push(next)
  return sent
}

export function signatureProblem({ der, signatureAlgorithm }: Certificate, issuer: Certificate): string | undefined {
  const key = new X509Certificate(issuer.der).publicKey
  const problem = algorithmProblem(signatureAlgorithm) ?? keyProblem(key)
  if (problem || new X509Certificate(der).verify(key)) return problem
  if (key.asymmetricKeyType === 'rsa') return 'crypto/rsa: verification error'
  return `x509: ${key.asymmetricKeyType === 'ec' ? 'ECDSA' : 'Ed25519'} verification failure`
}

function algorithmProblem(identifier: Uint8Array): string | undefined {
  const [first, parameters] = fieldsOf(identifier)
  const id = oidOf(first)
  if (id in signatureDigests || (id === rsaPss && isStandardPss(parameters?.der))) return undefined
  return `x509: cannot verify signature: ${id in insecureAlgorithms ? `insecure algorithm ${insecureAlgorithms[id]}` : 'algorithm unimplemented'}`
}

/** Go takes only a SHA-2 digest, the same for the mask, with a salt of the digest's length (RFC 4055 §3.1). */
function isStandardPss(parameters: Uint8Array | undefined): boolean {
  const [digest, mask, salt] = fieldsOf(parameters).map(({ der }) => fieldsOf(der)[0])
  if (!digest || !mask || !salt) return false
  const id = oidOf(fieldsOf(digest.der)[0])
  return id === oidOf(fieldsOf(fieldsOf(mask.der)[1]?.der)[0]) && digestBytes[id] === limitOf(salt.content)
}

export function keyProblem({ asymmetricKeyType: type, asymmetricKeyDetails }: KeyObject): string | undefined {
  const { modulusLength = 0, namedCurve = '' } = asymmetricKeyDetails ?? {}
  if (type === 'rsa') return modulusLength < rsaBitsMin ? `crypto/rsa: ${modulusLength}-bit keys are insecure` : undefined
  if (type === 'ec') return curves.includes(namedCurve) ? undefined : 'x509: unsupported elliptic curve'
  return type === 'ed25519' ? undefined : `x509: unsupported type of public key: ${type}`
}
