/** Kept out of ip.ts, which the main thread loads at every start and which therefore must not import the table of gates. */
import { type Gates, isGateOn } from '../gates/history.js'

/** Whether legacy fields reject leading zeros, IPv4-mapped addresses and bits beyond the prefix. */
export const hasStrictIps = (gates: Gates): boolean => isGateOn('StrictIPCIDRValidation', gates)
