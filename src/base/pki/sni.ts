/**
 * OpenSSL holds one certificate per key type. A certificate chosen by SNI replaces the server's default only if their keys have the same
 * type. Otherwise both stay available, and the server's preferences decide. So the default's type has to be the last choice.
 */

const rsaSchemes = (scheme: string): string[] => [256, 384, 512].map((bits) => `${scheme}_sha${bits}`)

/** By KeyObject.asymmetricKeyType. */
const signatureSchemes: Readonly<Record<string, readonly string[]>> = {
  rsa: [...rsaSchemes('rsa_pss_rsae'), ...rsaSchemes('rsa_pkcs1')],
  'rsa-pss': rsaSchemes('rsa_pss_pss'),
  ec: ['ecdsa_secp256r1_sha256', 'ecdsa_secp384r1_sha384', 'ecdsa_secp521r1_sha512'],
  ed25519: ['ed25519'],
  ed448: ['ed448'],
}

export interface SniPreferences {
  readonly sigalgs: string
  readonly ciphers: string
  readonly honorCipherOrder: true
}

/** TLS options that make the certificate chosen by SNI win. `ciphers` is an OpenSSL cipher list; in TLS 1.2 it selects the key type. */
export function sniPreferences(defaultKeyType: string | undefined, ciphers: string): SniPreferences {
  const schemes = Object.entries(signatureSchemes).sort(([a], [b]) => Number(a === defaultKeyType) - Number(b === defaultKeyType))
  const otherSuites = defaultKeyType?.startsWith('rsa') ? /^ECDHE-ECDSA-/ : /^ECDHE-RSA-/
  const suites = ciphers.split(':').sort((a, b) => Number(otherSuites.test(b)) - Number(otherSuites.test(a)))
  return { sigalgs: schemes.flatMap(([, names]) => names).join(':'), ciphers: suites.join(':'), honorCipherOrder: true }
}
