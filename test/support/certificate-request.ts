/** Creates certificate requests with a third-party library, in the format of a CertificateSigningRequest's spec.request. */
import 'reflect-metadata'
import { webcrypto } from 'node:crypto'
import { type Extension, Pkcs10CertificateRequestGenerator } from '@peculiar/x509'

const ecdsa = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' }

export interface RequestWithKey {
  /** Base64-encoded PEM. */
  readonly request: string
  /** PKCS #8 in PEM. */
  readonly key: string
}

/** `name` is the subject, such as `CN=a, O=b`. */
export async function createRequest(name: string, extensions: Extension[] = []): Promise<RequestWithKey> {
  const keys = await webcrypto.subtle.generateKey(ecdsa, true, ['sign', 'verify'])
  const request = await Pkcs10CertificateRequestGenerator.create(
    { name, keys: keys as never, signingAlgorithm: ecdsa, extensions },
    webcrypto as never,
  )
  const der = Buffer.from(await webcrypto.subtle.exportKey('pkcs8', keys.privateKey))
  const key = `-----BEGIN PRIVATE KEY-----\n${der.toString('base64').replace(/.{64}/g, '$&\n')}\n-----END PRIVATE KEY-----\n`
  return { request: btoa(request.toString('pem')), key }
}
