import type { StaleReadPoint } from '../types.js'
import type { Fault } from './fault.js'
import { placeFields } from './places.js'

export const staleRead: Fault<StaleReadPoint> = {
  fields: placeFields,
  effect: 'stale responses',
  points: () => [],
  inject: () => ({ measure: () => 0 }),
}
