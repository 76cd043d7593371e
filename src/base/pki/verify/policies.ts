/**
 * Certificate policies (RFC 5280 §6.1). A TLS client accepts any policy, so the only question is whether one survives the whole path
 * when a CA requires that. The RFC's policy tree then reduces to the set of policies that the next certificate may assert.
 */
import { sameBytes } from '../../bytes.js'
import type { Certificate } from '../parse/certificate.js'
import type { PolicyId } from '../parse/extensions.js'

/** 2.5.29.32.0 */
const anyPolicy: PolicyId = '85,29,32,0'

const allows = (policies: ReadonlySet<PolicyId>, policy: PolicyId): boolean => policies.has(policy) || policies.has(anyPolicy)

/** `chain` leads from the leaf to the root, whose own policies do not count. */
export function hasValidPolicies(chain: readonly Certificate[]): boolean {
  let expected: ReadonlySet<PolicyId> = new Set([anyPolicy])
  let allHavePolicies = true
  // Each counts the certificates that may follow before its restriction applies.
  let untilExplicit = Number.POSITIVE_INFINITY
  let untilNoMapping = Number.POSITIVE_INFINITY
  let untilNoAny = Number.POSITIVE_INFINITY
  for (const certificate of chain.slice(0, -1).reverse()) {
    const isLeaf = certificate === chain[0]
    const isSelfIssuedCa = !isLeaf && sameBytes(certificate.subject, certificate.issuer)
    expected = validPolicies(certificate, expected, untilNoAny > 0 || isSelfIssuedCa)
    allHavePolicies &&= certificate.policies.length > 0
    if (!isLeaf && allHavePolicies) {
      const mayMap = untilNoMapping > 0
      if (mayMap && certificate.policyMappings.some(({ from, to }) => from === anyPolicy || to === anyPolicy)) return false
      expected = mappedPolicies(certificate, expected, mayMap)
    }
    const step = isSelfIssuedCa ? 0 : 1
    untilExplicit = Math.min(untilExplicit - step, certificate.requireExplicitPolicy)
    untilNoMapping = Math.min(untilNoMapping - step, certificate.inhibitPolicyMapping)
    untilNoAny = Math.min(untilNoAny - step, certificate.inhibitAnyPolicy)
  }
  return untilExplicit > 0 || expected.size > 0
}

/** The expected policies that the certificate asserts. anyPolicy asserts all of them. */
function validPolicies({ policies }: Certificate, expected: ReadonlySet<PolicyId>, mayUseAny: boolean): Set<PolicyId> {
  const own = policies.filter((policy) => policy !== anyPolicy && allows(expected, policy))
  return new Set(mayUseAny && policies.includes(anyPolicy) ? [...own, ...expected] : own)
}

/** A mapped policy is replaced by its targets, or dropped if mapping is inhibited. */
function mappedPolicies({ policyMappings }: Certificate, valid: ReadonlySet<PolicyId>, mayMap: boolean): Set<PolicyId> {
  const mapped = new Set(valid)
  for (const { from } of policyMappings) mapped.delete(from)
  for (const { from, to } of policyMappings) if (mayMap && allows(valid, from)) mapped.add(to)
  return mapped
}
