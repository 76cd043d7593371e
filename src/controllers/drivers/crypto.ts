/** Implements ControllerCrypto with node:crypto. */
import { createHash, createHmac, createPrivateKey, createPublicKey, randomBytes, sign, verify } from 'node:crypto'
import { CodedError } from '../../base/errors.js'
import { derOid, derSequence, derValue } from '../../pki/der.js'
import { signatureDigests } from '../../pki/signatures.js'
import type { ControllerCrypto } from '../framework/crypto.js'

const ecdsaWithSha256 = derSequence(derOid('1.2.840.10045.4.3.2'))
const rsaWithSha256 = derSequence(derOid('1.2.840.113549.1.1.11'), derValue(0x05))

export const controllerCrypto: ControllerCrypto = {
  verify(publicKey, algorithm, data, signature) {
    const digest = signatureDigests[algorithm]
    if (digest === undefined) throw new CodedError('Unsupported', `x509: cannot verify signature: algorithm ${algorithm} unimplemented`)
    return verify(digest, data, createPublicKey({ key: Buffer.from(publicKey), format: 'der', type: 'spki' }), signature)
  },
  signer(pem) {
    const key = createPrivateKey(pem)
    return { algorithm: key.asymmetricKeyType === 'rsa' ? rsaWithSha256 : ecdsaWithSha256, sign: (data) => sign('sha256', data, key) }
  },
  digest: (text) => createHash('sha256').update(text).digest(),
  authenticate: (secret, text) => createHmac('sha256', secret).update(text).digest(),
  random: (length) => randomBytes(length),
}
