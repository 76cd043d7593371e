/**
 * The record of how far the cluster's clock has been advanced. The data directory's state has it, so that the actors start with the right
 * time. A key in the store repeats it, so that a snapshot or an external etcd carries it to another directory.
 */
import type { TxnParams } from '../../../store/protocol.js'

export const clockKey = '/troupe/clock-offset'
/** The value has a fixed width, so that the store's comparison of bytes orders it as a number. */
const digits = 16

/** Returns 0 for an absent or damaged value. */
export function offsetInStore(value: Uint8Array | undefined): number {
  return validOffset(Number(new TextDecoder().decode(value)))
}

export const offsetInState = (state: Record<string, unknown>): number => validOffset(state['clockOffsetMs'])

const validOffset = (ms: unknown): number => (typeof ms === 'number' && Number.isSafeInteger(ms) && ms > 0 ? ms : 0)

/** Returns the transaction that stores an offset. It never lowers the stored offset, so it is safe even if it is applied late. */
export function raiseOffset(offsetMs: number): TxnParams {
  const value = new TextEncoder().encode(String(offsetMs).padStart(digits, '0'))
  return { compare: [{ key: clockKey, target: 'value', is: '>', value }], success: [], failure: [{ type: 'put', key: clockKey, value }] }
}
