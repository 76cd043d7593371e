/** The differences from Go that Troupe keeps. They are printed and counted, but do not fail a run. */
import { isDeepStrictEqual } from 'node:util'
import { algorithmIdentifierOf } from '../../../src/base/pki/parse/algorithms.js'
import { signedOf } from '../../../src/base/pki/parse/signed.js'
import { treeOf } from './der-tree.js'
import type { GoOutcome } from './go.js'
import type { Input, Outcome } from './troupe.js'

export function knownReasonOf({ sent, request }: Input, go: GoOutcome, { parsed, refusal = '' }: Outcome): string | undefined {
  if (request && refusal.includes('algorithm identifier: tag number above 30'))
    return 'Troupe refuses tag numbers above 30 in the algorithm parameters of a request'
  if (!isDeepStrictEqual(go.parsed, parsed)) return undefined
  if (refusal.includes('algorithm unimplemented') && (request ? [request] : sent).some(hasStrayPssData))
    return 'Troupe refuses stray data in PSS parameters'
  const hasGoMissedRange = /IP address .* is not permitted/.test(go.refusal ?? '') || /IP address .* is excluded/.test(refusal)
  if (go.hasIrregularRanges && hasGoMissedRange) return "Go's binary search can miss an IP range if one is unmasked, or is mapped IPv4"
  return undefined
}

/** Regular parameters are the fields [0], [1], [2] and optionally [3], each with one element. */
function hasStrayPssData(der: Uint8Array): boolean {
  const { id, parameters } = algorithmIdentifierOf(signedOf(der, 'case').algorithmIdentifier)
  if (id !== '1.2.840.113549.1.1.10') return false
  const fields = treeOf(parameters)?.children ?? []
  return fields.length === 0 || fields.some(({ tag, children }, i) => tag !== 0xa0 + i || children.length !== 1)
}
