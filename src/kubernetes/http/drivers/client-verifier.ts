/** Verifies a client certificate against the client CA and the front-proxy CA, each on its own, as kube-apiserver does. */
import { createHash } from 'node:crypto'
import type { TLSSocket } from 'node:tls'
import { verifyClient } from '../../../base/pki/drivers/client-certificates.js'
import { parseRoots, type SentChain, sentChain } from '../../../base/pki/drivers/verify.js'
import type { Certificate } from '../../../base/pki/parse/certificate.js'
import type { ClientCertificate, HttpRequest, ListenOptions } from '../listener.js'

/** Called for each request, because a connection can outlive a certificate of its chain. */
export type PeerCertificate = () => HttpRequest['certificate']

interface Verified {
  readonly certificate: ClientCertificate | 'untrusted'
  readonly holdsUntil: number
}

/** Some clients open a connection for each request, so verdicts are kept for this many chains. */
const chainsMax = 1_000

export class ClientVerifier {
  readonly #users: readonly Certificate[]
  readonly #proxies: readonly Certificate[] | undefined
  readonly #now: () => number
  readonly #connections = new WeakMap<TLSSocket, PeerCertificate>()
  /** By the fingerprints of the whole chain. */
  readonly #chains = new Map<string, Verified>()

  constructor({ clientCa, frontProxy }: Pick<ListenOptions, 'clientCa' | 'frontProxy'>, now: () => number) {
    this.#now = now
    this.#users = parseRoots(clientCa)
    this.#proxies = frontProxy && parseRoots(frontProxy.ca)
  }

  of(socket: TLSSocket): PeerCertificate {
    let peer = this.#connections.get(socket)
    if (!peer) this.#connections.set(socket, (peer = this.#follow(sentChain(socket))))
    return peer
  }

  #follow(sent: SentChain): PeerCertificate {
    if (sent.length === 0) return () => undefined
    const id = sent.map(fingerprintOf).join()
    let verified = this.#chains.get(id)
    return () => {
      const now = this.#now()
      if (!verified || now >= verified.holdsUntil) {
        verified = this.#verify(sent, now)
        if (this.#chains.size >= chainsMax) this.#chains.clear()
        if (verified.certificate !== 'untrusted') this.#chains.set(id, verified)
      }
      return verified.certificate
    }
  }

  #verify(sent: SentChain, now: number): Verified {
    const user = verifyClient(sent, this.#users, now)
    const proxy = this.#proxies && verifyClient(sent, this.#proxies, now)
    const holdsUntil = Math.min(user.holdsUntil, proxy?.holdsUntil ?? user.holdsUntil)
    if (!proxy?.trusted) return { certificate: user.trusted ? identityOf(user.trusted) : 'untrusted', holdsUntil }
    return { certificate: { ...identityOf(proxy.trusted), signedFor: user.trusted ? 'both' : 'proxy' }, holdsUntil }
  }
}

const fingerprintOf = (der: Uint8Array): string => createHash('sha256').update(der).digest('hex')

function identityOf({ commonName, organizations, uids, der, notAfter }: Certificate): ClientCertificate {
  return { commonName, organizations, uids, fingerprint: fingerprintOf(der), expiresAt: notAfter }
}
