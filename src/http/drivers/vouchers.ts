/** Which CA vouches for a client's certificate, where users and front proxies have different ones: TLS itself only says that one does. */
import { X509Certificate } from 'node:crypto'
import type { DetailedPeerCertificate, TLSSocket } from 'node:tls'
import type { ClientCertificate, ListenOptions } from '../listener.js'

export interface Vouchers {
  /** What to add to a certificate that TLS has found good. */
  of(socket: TLSSocket): Pick<ClientCertificate, 'vouchedFor'>
}

/** Undefined where there are no front proxies. */
export function vouchersOf({ clientCa, frontProxy }: Pick<ListenOptions, 'clientCa' | 'frontProxy'>): Vouchers | undefined {
  if (!frontProxy) return undefined
  const users = certificatesOf(clientCa)
  const proxies = certificatesOf(frontProxy.ca)
  return {
    of(socket) {
      const chain = chainOf(socket)
      if (!isVouchedFor(chain, proxies)) return {}
      return { vouchedFor: isVouchedFor(chain, users) ? 'both' : 'proxy' }
    },
  }
}

function certificatesOf(pem: string): X509Certificate[] {
  return (pem.match(/-----BEGIN CERTIFICATE-----[\s\S]+?-----END CERTIFICATE-----/g) ?? []).map((one) => new X509Certificate(one))
}

/** The client's certificate and those above it, as far as they are known. */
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

function isVouchedFor(chain: readonly X509Certificate[], authorities: readonly X509Certificate[]): boolean {
  return chain.some((one) => authorities.some((ca) => one.raw.equals(ca.raw) || (one.checkIssued(ca) && one.verify(ca.publicKey))))
}
