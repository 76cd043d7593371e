/** Verifies a client certificate against the client CA and the front-proxy CA, each on its own, as kube-apiserver does. */
import type { TLSSocket } from 'node:tls'
import type { Certificate } from '../../pki/certificate.js'
import { type SentChain, sentChain, verifyClient } from '../../pki/drivers/client-certificates.js'
import { parseRoots } from '../../pki/drivers/verify.js'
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

  #follow(sent: SentChain | undefined): PeerCertificate {
    if (!sent) return () => undefined
    const id = sent.map(({ fingerprint256 }) => fingerprint256).join()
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
    if (!proxy?.isTrusted) return { certificate: user.isTrusted ? identityOf(sent) : 'untrusted', holdsUntil }
    return { certificate: { ...identityOf(sent), signedFor: user.isTrusted ? 'both' : 'proxy' }, holdsUntil }
  }
}

function identityOf([certificate]: SentChain): ClientCertificate {
  // The text form of the subject escapes commas, and joins the groups of a certificate made by Go with " + ".
  const { subject } = certificate.toLegacyObject()
  const values = (name: 'CN' | 'O'): string[] => [subject?.[name] ?? []].flat()
  return {
    commonName: values('CN').at(-1) ?? '',
    organizations: values('O'),
    fingerprint: certificate.fingerprint256.replaceAll(':', '').toLowerCase(),
    expiresAt: Date.parse(certificate.validTo),
  }
}
