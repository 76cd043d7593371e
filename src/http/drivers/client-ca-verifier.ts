/** Determines whether the client CA or the front-proxy CA signed a client certificate. TLS reports only that one of them did. */
import { X509Certificate } from 'node:crypto'
import type { DetailedPeerCertificate, TLSSocket } from 'node:tls'
import type { ClientCertificate, ListenOptions } from '../listener.js'

export interface ClientCaVerifier {
  /** Classifies a certificate that TLS has already verified. */
  of(socket: TLSSocket): Pick<ClientCertificate, 'signedFor'>
}

/** Returns undefined if no front proxy is configured. */
export function createClientCaVerifier({
  clientCa,
  frontProxy,
}: Pick<ListenOptions, 'clientCa' | 'frontProxy'>): ClientCaVerifier | undefined {
  if (!frontProxy) return undefined
  const users = certificatesOf(clientCa)
  const proxies = certificatesOf(frontProxy.ca)
  return {
    of(socket) {
      const chain = chainOf(socket)
      if (!isSignedBy(chain, proxies)) return {}
      return { signedFor: isSignedBy(chain, users) ? 'both' : 'proxy' }
    },
  }
}

function certificatesOf(pem: string): X509Certificate[] {
  return (pem.match(/-----BEGIN CERTIFICATE-----[\s\S]+?-----END CERTIFICATE-----/g) ?? []).map((one) => new X509Certificate(one))
}

/** The client's certificate followed by its known issuers. */
function chainOf(socket: TLSSocket): X509Certificate[] {
  const chain: X509Certificate[] = []
  let at: DetailedPeerCertificate | undefined = socket.getPeerCertificate(true)
  while (at?.raw) {
    const { raw } = at
    if (chain.some((one) => one.raw.equals(raw))) break
    chain.push(new X509Certificate(raw))
    at = at.issuerCertificate
  }
  return chain
}

function isSignedBy(chain: readonly X509Certificate[], authorities: readonly X509Certificate[]): boolean {
  return chain.some((one) => authorities.some((ca) => one.raw.equals(ca.raw) || (one.checkIssued(ca) && one.verify(ca.publicKey))))
}
