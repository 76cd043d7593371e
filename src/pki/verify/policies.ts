/**
 * Certificate policies (RFC 5280 §6.1). A TLS client accepts any policy, so the only question is whether one survives the whole path
 * when a CA requires that. The RFC's policy tree then reduces to the set of policies that the next certificate may assert.
 */
import { sameBytes } from '../../base/bytes.js'
import { type Certificate, extensionContent, extensionFields, fieldsOf, limitOf, oidOf } from '../certificate.js'

const anyPolicy = '2.5.29.32.0'
const constraintTags = { requireExplicitPolicy: 0x80, inhibitPolicyMapping: 0x81 } as const

const constraintOf = (certificate: Certificate, name: keyof typeof constraintTags): number =>
  limitOf(extensionFields(certificate, 'policyConstraints').find(({ tag }) => tag === constraintTags[name])?.content)

/** `chain` leads from the leaf to the root, whose own policies do not count. */
export function hasValidPolicies(chain: readonly Certificate[]): boolean {
  let expected = [anyPolicy]
  // Each counts the certificates that may follow before its restriction applies.
  let [untilExplicit, untilNoMapping, untilNoAny] = [Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY]
  for (const certificate of chain.slice(0, -1).reverse()) {
    const isLeaf = certificate === chain[0]
    const step = !isLeaf && sameBytes(certificate.subject, certificate.issuer) ? 0 : 1
    const asserted = extensionFields(certificate, 'certificatePolicies').map(({ der }) => oidOf(fieldsOf(der)[0]))
    const inherited = asserted.includes(anyPolicy) && (untilNoAny > 0 || step === 0) ? expected : []
    const own = asserted.filter((policy) => policy !== anyPolicy && (expected.includes(policy) || expected.includes(anyPolicy)))
    const mappings = isLeaf ? [] : extensionFields(certificate, 'policyMappings').map(({ der }) => fieldsOf(der).map(oidOf))
    if (mappings.flat().includes(anyPolicy)) return false
    expected = [...new Set([...own, ...inherited])].flatMap((policy) => {
      const targets = mappings.filter(([from]) => from === policy).flatMap((pair) => pair.slice(1))
      if (targets.length === 0) return [policy]
      return untilNoMapping > 0 ? targets : []
    })
    untilExplicit = Math.min(untilExplicit - step, constraintOf(certificate, 'requireExplicitPolicy'))
    untilNoMapping = Math.min(untilNoMapping - step, constraintOf(certificate, 'inhibitPolicyMapping'))
    untilNoAny = Math.min(untilNoAny - step, limitOf(extensionContent(certificate, 'inhibitAnyPolicy')))
  }
  return untilExplicit > 0 || expected.length > 0
}
