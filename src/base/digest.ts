import { createRandom } from './random.js'

/** Twelve hexadecimal digits that depend only on the value. */
export const digestOf = (value: unknown): string =>
  [...createRandom(JSON.stringify(value)).bytes(6)].map((byte) => byte.toString(16).padStart(2, '0')).join('')
