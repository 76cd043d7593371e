import type { Outcome } from '../../base/obligations.js'

/** Only a pass earns a test's points. An inconclusive check does not. */
export const scoreOf = (points: number, { outcome }: { readonly outcome: Outcome }): number => (outcome === 'passed' ? points : 0)
