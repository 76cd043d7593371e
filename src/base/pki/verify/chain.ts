/**
 * Decides whether a peer's certificates are trusted, by the rules and with the messages of Go's crypto/x509. OpenSSL's rules differ in
 * both directions: it takes a certificate named like its CA for self-signed, and Node accepts a host in the common name.
 */
import { latin1, sameBytes } from '../../bytes.js'
import type { Certificate } from '../parse/certificate.js'
import { hostNameProblem } from './host-name.js'
import { nameConstraintProblem } from './name-constraints.js'
import { hasValidPolicies } from './policies.js'
import { certificateSignatureProblem, type VerifySignature } from './signature.js'

export interface Verification {
  /** Each is a trust anchor, whether or not it is self-signed. */
  readonly roots: readonly Certificate[]
  /** What the peer sent after its own certificate, in any order. */
  readonly intermediates: readonly Certificate[]
  readonly now: number
  readonly verifySignature: VerifySignature
}

/** Bounds the work that a peer can cause with certificates that sign each other. */
const signatureChecksMax = 100
const usageIds = { server: '1.3.6.1.5.5.7.3.1', client: '1.3.6.1.5.5.7.3.2', any: '2.5.29.37.0' } as const

/** Why the server is not trusted, or undefined if it is. */
export function serverProblem(leaf: Certificate, host: string, verification: Verification): string | undefined {
  return ownProblem(leaf, verification.now) ?? hostNameProblem(leaf, host) ?? searchChains(leaf, usageIds.server, verification)
}

/** The same for a client, whose names need not match anything. */
export function clientProblem(leaf: Certificate, verification: Verification): string | undefined {
  return ownProblem(leaf, verification.now) ?? searchChains(leaf, usageIds.client, verification)
}

/** Tries each path to a root, depth first. */
function searchChains(leaf: Certificate, usage: string, { roots, intermediates, now, verifySignature }: Verification): string | undefined {
  if (roots.some(({ der }) => sameBytes(der, leaf.der))) return chainProblem([leaf], usage)
  let checks = 0
  let hint = ''
  let refusal: string | undefined
  function reachesRoot(last: Certificate, chain: readonly Certificate[]): boolean {
    for (const issuer of [...possibleIssuers(last, roots), ...possibleIssuers(last, intermediates)]) {
      if (++checks > signatureChecksMax) return false
      if (isInChain(issuer, chain)) continue
      const unsigned = maySign(issuer)
        ? certificateSignatureProblem(last, issuer.key, verifySignature)
        : 'x509: invalid signature: parent certificate cannot sign this kind of certificate'
      if (unsigned) {
        hint ||= ` (possibly because of "${unsigned}" while trying to verify candidate authority certificate "${issuer.commonName}")`
        continue
      }
      const isRoot = roots.includes(issuer)
      const longer = [...chain, issuer]
      const problem =
        ownProblem(issuer, now) ?? authorityProblem(issuer, chain, isRoot) ?? (isRoot ? chainProblem(longer, usage) : undefined)
      if (problem) refusal ??= problem
      else if (isRoot || reachesRoot(issuer, longer)) return true
    }
    return false
  }
  if (reachesRoot(leaf, [leaf])) return undefined
  if (checks > signatureChecksMax) return 'signature check attempts limit reached while verifying certificate chain'
  return refusal ?? `certificate signed by unknown authority${hint}`
}

/** The certificates with the issuer's name, each once. Key identifiers only decide the order: equal, then missing, then different. */
function possibleIssuers({ issuer, authorityKeyId }: Certificate, pool: readonly Certificate[]): Certificate[] {
  function rank({ subjectKeyId }: Certificate): number {
    if (sameBytes(subjectKeyId, authorityKeyId)) return 0
    return subjectKeyId.length === 0 || authorityKeyId.length === 0 ? 1 : 2
  }
  const named = pool.filter(({ subject }) => sameBytes(subject, issuer))
  const distinct = new Map(named.map((one) => [latin1(one.der), one]))
  return [...distinct.values()].sort((a, b) => rank(a) - rank(b))
}

/** Detects a loop: the same subject, key and alternative names, whoever signed them. */
function isInChain({ subject, publicKey, alternativeNames }: Certificate, chain: readonly Certificate[]): boolean {
  for (const used of chain) {
    if (!sameBytes(used.subject, subject) || !sameBytes(used.publicKey, publicKey)) continue
    if (!used.alternativeNames || !alternativeNames) return used.alternativeNames === alternativeNames
    if (sameBytes(used.alternativeNames, alternativeNames)) return true
  }
  return false
}

/** Before version 3 there are no extensions, so a certificate cannot be marked as a CA. */
const maySign = (issuer: Certificate): boolean => (issuer.isAuthority || issuer.version < 3) && issuer.maySignCertificates

function ownProblem({ hasUnhandledCriticalExtension, notBefore, notAfter }: Certificate, now: number): string | undefined {
  if (hasUnhandledCriticalExtension) return 'unhandled critical extension'
  if (now >= notBefore && now <= notAfter) return undefined
  const time = (ms: number): string => new Date(ms).toISOString().replace(/\.\d+/, '')
  const bound = now < notBefore ? `before ${time(notBefore)}` : `after ${time(notAfter)}`
  return `certificate has expired or is not yet valid: current time ${time(now)} is ${bound}`
}

/** `below` is the chain from the leaf to the certificate that this one signed. */
function authorityProblem(authority: Certificate, below: readonly Certificate[], isRoot: boolean): string | undefined {
  if (!isRoot && !authority.isAuthority) return 'certificate is not authorized to sign other certificates'
  return below.length - 1 > authority.pathLengthMax ? 'too many intermediates for path length constraint' : undefined
}

/** These checks can be slow, so they wait until the chain has reached a trusted root. */
function chainProblem(chain: readonly Certificate[], usage: string): string | undefined {
  const allowsUsage = ({ extendedKeyUsages: ids }: Certificate): boolean =>
    ids.length === 0 || ids.includes(usage) || ids.includes(usageIds.any)
  if (!hasValidPolicies(chain)) return 'no valid chains built: all candidate chains have invalid policies'
  if (!chain.every(allowsUsage)) return 'certificate specifies an incompatible key usage'
  const problem = nameConstraintProblem(chain)
  return problem && `a root or intermediate certificate is not authorized to sign for this name: ${problem}`
}
