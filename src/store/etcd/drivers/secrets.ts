/** Implements Secrets with node:crypto. */
import { createHash, randomBytes, scrypt, timingSafeEqual } from 'node:crypto'
import type { Secrets } from '../server-context.js'

/** scrypt's cost parameters (RFC 7914): about 30 ms and 16 MiB, off the event loop. */
const cost = { N: 2 ** 14, r: 8, p: 1 } as const
const keyBytes = 32

const derive = (password: string, salt: Buffer): Promise<Buffer> =>
  new Promise((resolve, reject) => {
    scrypt(password.normalize('NFC'), salt, keyBytes, cost, (error, key) => (error ? reject(error) : resolve(key)))
  })

/** A password hash has the form `scrypt $ SALT $ KEY`, with both values in base64. */
export const nodeSecrets: Secrets = {
  async hash(password) {
    const salt = randomBytes(16)
    return `scrypt $ ${salt.toString('base64')} $ ${(await derive(password, salt)).toString('base64')}`
  },
  async verify(password, hash) {
    const [, salt = '', key = ''] = hash.split(' $ ')
    const expected = Buffer.from(key, 'base64')
    const derived = await derive(password, Buffer.from(salt, 'base64'))
    return expected.length === derived.length && timingSafeEqual(expected, derived)
  },
  token: () => randomBytes(24).toString('base64url'),
  sha256() {
    const hash = createHash('sha256')
    return {
      update: (bytes) => void hash.update(bytes),
      digest: () => hash.digest(),
    }
  },
}
