/** The signature algorithms that certificates use (RFC 5758, RFC 8017, RFC 8410). */

/** The digest to verify with, by the algorithm's object identifier. null means that the algorithm has a built-in digest. */
export const signatureDigests: Readonly<Record<string, string | null>> = {
  '1.2.840.10045.4.3.2': 'sha256',
  '1.2.840.10045.4.3.3': 'sha384',
  '1.2.840.10045.4.3.4': 'sha512',
  '1.2.840.113549.1.1.11': 'sha256',
  '1.2.840.113549.1.1.12': 'sha384',
  '1.2.840.113549.1.1.13': 'sha512',
  '1.3.101.112': null,
}
