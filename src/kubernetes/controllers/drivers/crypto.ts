/** Implements ControllerCrypto with node:crypto. */
import { createHash, createHmac, createPrivateKey, randomBytes, sign } from 'node:crypto'
import { derOid, derSequence, derValue } from '../../../base/pki/der.js'
import { verifySignature } from '../../../base/pki/drivers/signatures.js'
import type { ControllerCrypto } from '../framework/crypto.js'

const ecdsaWithSha256 = derSequence(derOid('1.2.840.10045.4.3.2'))
const rsaWithSha256 = derSequence(derOid('1.2.840.113549.1.1.11'), derValue(0x05))

export const controllerCrypto: ControllerCrypto = {
  verify: verifySignature,
  signer(pem) {
    const key = createPrivateKey(pem)
    return { algorithm: key.asymmetricKeyType === 'rsa' ? rsaWithSha256 : ecdsaWithSha256, sign: (data) => sign('sha256', data, key) }
  },
  digest: (text) => createHash('sha256').update(text).digest(),
  authenticate: (secret, text) => createHmac('sha256', secret).update(text).digest(),
  random: (length) => randomBytes(length),
}
