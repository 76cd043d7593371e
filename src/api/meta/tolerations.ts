/** Matches a toleration against a taint (component-helpers scheduling/corev1). */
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
      const [wanted, is] = [Number(value), Number(taint.value)]
      if (!Number.isInteger(wanted) || !Number.isInteger(is)) return false
      return operator === 'Lt' ? is < wanted : is > wanted
    }
    default:
      return false
  }
}
