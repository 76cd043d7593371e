/** Matches a toleration against a taint (component-helpers scheduling/corev1). */

import { grouped, minOf } from '../../../base/lists.js'
import { memoized } from '../../../base/memo.js'
import type { Taint, Toleration } from '../types/core-v1.js'

export function tolerates({ key, operator = 'Equal', value = '', effect }: Toleration, taint: Taint): boolean {
  if (effect && effect !== taint.effect) return false
  if (key && key !== taint.key) return false
  switch (operator || 'Equal') {
    case 'Exists':
      return true
    case 'Equal':
      return value === (taint.value ?? '')
    // KEP-5471: numeric comparison.
    case 'Lt':
    case 'Gt': {
      const wanted = Number(value)
      const is = Number(taint.value)
      if (!Number.isInteger(wanted) || !Number.isInteger(is)) return false
      return operator === 'Lt' ? is < wanted : is > wanted
    }
    default:
      return false
  }
}

/** Up to this many tolerations, a search is cheaper than an index. */
const unindexedMax = 16

const scopeOf = (key = '', effect = ''): string => `${key}:${effect}`
const byScope = memoized((tolerations: readonly Toleration[]) =>
  grouped([...tolerations.entries()], ([, { key, effect }]) => scopeOf(key, effect)),
)

/** Returns the first toleration that matches the taint. Of a long list, it reads only those whose key and effect can match. */
export function tolerationOf(tolerations: readonly Toleration[] | undefined, taint: Taint): Toleration | undefined {
  if (!tolerations || tolerations.length <= unindexedMax) return tolerations?.find((one) => tolerates(one, taint))
  const { key, effect } = taint
  const scopes = [scopeOf(key, effect), scopeOf(key, ''), scopeOf('', effect), scopeOf('', '')]
  const index = byScope(tolerations)
  const positions = scopes.flatMap((scope) => index.get(scope)?.find(([, one]) => tolerates(one, taint))?.[0] ?? [])
  return tolerations[minOf(positions)]
}
