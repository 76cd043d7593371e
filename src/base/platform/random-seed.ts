import { randomBytes } from 'node:crypto'

/** Returns a cryptographically random seed. */
export function randomSeed(): string {
  return randomBytes(16).toString('hex')
}
