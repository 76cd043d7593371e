/** Verifies the clients of a TLS server by Go's rules. OpenSSL only checks that a client has the key of its certificate. */
import { constants, type X509Certificate } from 'node:crypto'
import { createServer, type Server, type TLSSocket, type TlsOptions } from 'node:tls'
import { type Certificate, certificateOf, commonNameOf } from '../certificate.js'
import { clientProblem } from '../verify/chain.js'
import { keyProblem, parseRoots, sentCertificates, signatureProblem } from './verify.js'

/** A resumed session has lost the client's intermediates, and a renegotiation could replace its certificate. */
export const clientAuthOptions = {
  requestCert: true,
  rejectUnauthorized: false,
  secureOptions: constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION,
} as const satisfies TlsOptions

/** The certificates that a client sent in its handshake. Its own comes first. */
export type SentChain = readonly [X509Certificate, ...X509Certificate[]]

/** Call it once for each connection, because Node hands out the chain only once. */
export function sentChain(socket: TLSSocket): SentChain | undefined {
  const [leaf, ...others] = sentCertificates(socket)
  return leaf && [leaf, ...others]
}

export interface ClientVerdict {
  readonly isTrusted: boolean
  /** From this time on the verdict may be another, because a certificate expires or becomes valid. */
  readonly holdsUntil: number
}

export function verifyClient(sent: SentChain, roots: readonly Certificate[], now: number): ClientVerdict {
  try {
    const leaf = certificateOf(sent[0].raw)
    const intermediates = sent.slice(1).map(({ raw }) => certificateOf(raw))
    const problem = keyProblem(sent[0].publicKey) ?? clientProblem(leaf, { roots, intermediates, now, signatureProblem })
    const changes = [leaf, ...intermediates, ...roots].flatMap(({ notBefore, notAfter }) => [notBefore, notAfter + 1])
    return { isTrusted: problem === undefined, holdsUntil: Math.min(...changes.filter((time) => time > now)) }
  } catch {
    // A certificate or its key is malformed.
    return { isTrusted: false, holdsUntil: Number.POSITIVE_INFINITY }
  }
}

interface MutualTls {
  /** All in PEM. */
  readonly certificate: string
  readonly key: string
  readonly clientCa: string
}

/** A TLS server for HTTP/2 that is not bound to a port. It closes every connection that has no trusted client certificate. */
export function createMutualTlsServer(tls: MutualTls, accept: (socket: TLSSocket, commonName: string) => void): Server {
  const roots = parseRoots(tls.clientCa)
  const options = { ...clientAuthOptions, cert: tls.certificate, key: tls.key, ca: tls.clientCa, ALPNProtocols: ['h2'] }
  return createServer(options, (socket) => {
    const sent = sentChain(socket)
    if (sent && verifyClient(sent, roots, Date.now()).isTrusted) accept(socket, commonNameOf(certificateOf(sent[0].raw)))
    else socket.destroy()
  })
}
