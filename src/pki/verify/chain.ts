/**
 * Decides whether a peer's certificates are trusted, by the rules and with the messages of Go's crypto/x509. OpenSSL's rules differ in
 * both directions: it takes a certificate named like its CA for self-signed, and Node accepts a host in the common name.
 */
import { sameBytes } from '../../base/bytes.js'
import {
  type Certificate,
  commonNameOf,
  extensionContent,
  extensionFields,
  extensionIds,
  type Field,
  limitOf,
  nameTags,
  oidOf,
} from '../certificate.js'
import { derTags } from '../der.js'
import { hostNameProblem } from './host-name.js'
import { nameConstraintProblem, subtreesOf } from './name-constraints.js'
import { hasValidPolicies } from './policies.js'

export interface Verification {
  /** Each is a trust anchor, whether or not it is self-signed. */
  readonly roots: readonly Certificate[]
  /** What the peer sent after its own certificate, in any order. */
  readonly intermediates: readonly Certificate[]
  readonly now: number
  /** Undefined only if the signature is by the issuer's key, with an acceptable algorithm. */
  signatureProblem(certificate: Certificate, issuer: Certificate): string | undefined
}

/** Bounds the work that a peer can cause with certificates that sign each other. */
const signatureChecksMax = 100
const usageIds = { server: '1.3.6.1.5.5.7.3.1', client: '1.3.6.1.5.5.7.3.2', any: '2.5.29.37.0' } as const
const keyCertSign = 0b100

/** Why the server is not trusted, or undefined if it is. Throws DerError for a malformed extension. */
export function serverProblem(leaf: Certificate, host: string, verification: Verification): string | undefined {
  return ownProblem(leaf, verification.now) ?? hostNameProblem(leaf, host) ?? searchChains(leaf, usageIds.server, verification)
}

/** The same for a client, whose names need not match anything. */
export function clientProblem(leaf: Certificate, verification: Verification): string | undefined {
  return ownProblem(leaf, verification.now) ?? searchChains(leaf, usageIds.client, verification)
}

/** Tries each path to a root, depth first. */
function searchChains(leaf: Certificate, usage: string, { roots, intermediates, now, signatureProblem }: Verification): string | undefined {
  if (roots.some(({ der }) => sameBytes(der, leaf.der))) return chainProblem([leaf], usage)
  let checks = 0
  let hint = ''
  let refusal: string | undefined
  function reachesRoot(last: Certificate, chain: readonly Certificate[]): boolean {
    const issuers = [...roots, ...intermediates].filter(({ subject }) => sameBytes(subject, last.issuer))
    for (const issuer of issuers.filter((one) => !chain.some((used) => isSameEntity(used, one)))) {
      if (++checks > signatureChecksMax) return false
      const unsigned = maySign(issuer)
        ? signatureProblem(last, issuer)
        : 'x509: invalid signature: parent certificate cannot sign this kind of certificate'
      if (unsigned) {
        hint ||= ` (possibly because of "${unsigned}" while trying to verify candidate authority certificate "${commonNameOf(issuer)}")`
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

function isSameEntity(a: Certificate, b: Certificate): boolean {
  const names = ({ extensions }: Certificate): Uint8Array => extensions.get(extensionIds.subjectAltName)?.value ?? new Uint8Array()
  return sameBytes(a.subject, b.subject) && sameBytes(a.publicKey, b.publicKey) && sameBytes(names(a), names(b))
}

/** A version 1 certificate has no extensions, so it cannot be marked as a CA. */
function maySign(issuer: Certificate): boolean {
  const [, ...usage] = extensionContent(issuer, 'keyUsage') ?? []
  return (issuer.isAuthority || issuer.version < 3) && (!usage.some(Boolean) || ((usage[0] ?? 0) & keyCertSign) !== 0)
}

function ownProblem(certificate: Certificate, now: number): string | undefined {
  if ([...certificate.extensions].some(([id, { critical }]) => critical && !isUnderstood(certificate, id)))
    return 'unhandled critical extension'
  const time = (ms: number): string => new Date(ms).toISOString().replace(/\.\d+/, '')
  const { notBefore, notAfter } = certificate
  if (now >= notBefore && now <= notAfter) return undefined
  const bound = now < notBefore ? `before ${time(notBefore)}` : `after ${time(notAfter)}`
  return `certificate has expired or is not yet valid: current time ${time(now)} is ${bound}`
}

function isUnderstood(certificate: Certificate, id: string): boolean {
  const isKnownName = ({ tag }: Field): boolean => Object.values<number>(nameTags).includes(tag)
  if (id === extensionIds.subjectAltName) return extensionFields(certificate, 'subjectAltName').some(isKnownName)
  if (id === extensionIds.nameConstraints)
    return [...subtreesOf(certificate, 'permitted'), ...subtreesOf(certificate, 'excluded')].every(isKnownName)
  return Object.values<string>(extensionIds).includes(id)
}

/** `below` is the chain from the leaf to the certificate that this one signed. */
function authorityProblem(authority: Certificate, below: readonly Certificate[], isRoot: boolean): string | undefined {
  if (!isRoot && !authority.isAuthority) return 'certificate is not authorized to sign other certificates'
  const pathLength = limitOf(extensionFields(authority, 'basicConstraints').find(({ tag }) => tag === derTags.integer)?.content)
  if (below.length - 1 > pathLength) return 'too many intermediates for path length constraint'
  const name = below.map((issued) => nameConstraintProblem(authority, issued)).find(Boolean)
  return name && `a root or intermediate certificate is not authorized to sign for this name: ${name}`
}

function chainProblem(chain: readonly Certificate[], usage: string): string | undefined {
  const usages = chain.map((certificate) => extensionFields(certificate, 'extKeyUsage').map(oidOf))
  if (usages.some((ids) => ids.length > 0 && !ids.includes(usage) && !ids.includes(usageIds.any)))
    return 'certificate specifies an incompatible key usage'
  return hasValidPolicies(chain) ? undefined : 'no valid chains built: all candidate chains have invalid policies'
}
