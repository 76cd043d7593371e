/** Verifies the clients of a TLS server by Go's rules. OpenSSL only checks that a client has the key of its certificate. */
import { constants } from 'node:crypto'
import { createServer, type Server, type TLSSocket, type TlsOptions } from 'node:tls'
import type { Certificate } from '../parse/certificate.js'
import { unlessMalformed } from '../parse/der-reader.js'
import { clientProblem } from '../verify/chain.js'
import { verifySignature } from './signatures.js'
import { parseRoots, parseSent, type SentChain, sentChain } from './verify.js'

/** A resumed session has lost the client's intermediates, and a renegotiation could replace its certificate. */
export const clientAuthOptions = {
  requestCert: true,
  rejectUnauthorized: false,
  secureOptions: constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION,
} as const satisfies TlsOptions

export interface ClientVerdict {
  /** The client's own certificate, if it is trusted. */
  readonly trusted: Certificate | undefined
  /** From this time on the verdict may be another, because a certificate expires or becomes valid. */
  readonly holdsUntil: number
}

export function verifyClient(sent: SentChain, roots: readonly Certificate[], now: number): ClientVerdict {
  const parsed = unlessMalformed(() => parseSent(sent))
  if (!parsed) return { trusted: undefined, holdsUntil: Number.POSITIVE_INFINITY }
  const { leaf, intermediates } = parsed
  const problem = clientProblem(leaf, { roots, intermediates, now, verifySignature })
  const changes = [leaf, ...intermediates, ...roots].flatMap(({ notBefore, notAfter }) => [notBefore, notAfter + 1])
  return { trusted: problem === undefined ? leaf : undefined, holdsUntil: Math.min(...changes.filter((time) => time > now)) }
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
    const { trusted } = verifyClient(sentChain(socket), roots, Date.now())
    if (trusted) accept(socket, trusted.commonName)
    else socket.destroy()
  })
}
