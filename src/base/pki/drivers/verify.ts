/** Verifies the peer of a TLS connection (../verify/chain.ts). node:crypto checks the signatures. */
import type { TLSSocket } from 'node:tls'
import { messageOf } from '../../errors.js'
import { DerError } from '../der.js'
import { type Certificate, certificateOf } from '../parse/certificate.js'
import { unlessMalformed } from '../parse/der-reader.js'
import { pemBlocks } from '../pem.js'
import { serverProblem } from '../verify/chain.js'
import { keyProblem } from '../verify/signature.js'
import { checkPoint, verifySignature } from './signatures.js'

/** The DER certificates that a peer sent in its handshake. Its own comes first. */
export type SentChain = readonly Uint8Array[]

/** Bounds the cost of one signature check, as in Go's crypto/tls. */
const rsaBitsMax = 8192

/** Skips blocks that do not parse, and throws if none does. */
export function parseRoots(bundle: string): Certificate[] {
  const blocks = pemBlocks(bundle).filter(({ type, hasHeaders }) => type === 'CERTIFICATE' && !hasHeaders)
  const roots = blocks.flatMap(({ bytes }) => unlessMalformed(() => certificateOf(bytes)) ?? [])
  if (roots.length === 0) throw new Error('unable to load root certificates: unable to parse bytes as PEM block')
  return roots
}

/** Call it once for each connection, because Node hands out the chain only once. A resumed session has none. */
export function sentChain(socket: TLSSocket): SentChain {
  const sent: Uint8Array[] = []
  // Here `issuerCertificate` is the next one that was sent. getPeerCertificate() would drop those that OpenSSL cannot link.
  for (let next = socket.getPeerX509Certificate(); next; next = next.issuerCertificate) sent.push(next.raw)
  return sent
}

/** Throws DerError for a chain with which Go's handshake would fail. */
export function parseSent(sent: SentChain): { leaf: Certificate; intermediates: Certificate[] } {
  const [leaf, ...intermediates] = sent.map(certificateOf)
  if (!leaf) throw new DerError('it sent none')
  for (const { key } of [leaf, ...intermediates]) {
    checkPoint(key)
    if (key.type === 'rsa' && key.bits > rsaBitsMax) throw new DerError(`an RSA key is larger than ${rsaBitsMax} bits`)
  }
  const problem = keyProblem(leaf.key)
  if (problem) throw new DerError(problem)
  return { leaf, intermediates }
}

/** Throws unless the peer is trusted as `host`. */
export function verifyServer(socket: TLSSocket, host: string, roots: readonly Certificate[]): void {
  let problem: string | undefined
  try {
    const { leaf, intermediates } = parseSent(sentChain(socket))
    problem = serverProblem(leaf, host, { roots, intermediates, now: Date.now(), verifySignature })
  } catch (cause) {
    throw new Error(`tls: failed to parse certificate from server: ${messageOf(cause)}`, { cause })
  }
  if (problem) throw new Error(`tls: failed to verify certificate: x509: ${problem}`)
}
