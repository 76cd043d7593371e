/** Settings for encryption at rest, as plain data (apiserver.config.k8s.io/v1 EncryptionConfiguration). */

export interface EncryptionKey {
  readonly name: string
  /** 16, 24 or 32 bytes; 32 for secretbox. */
  readonly secret: Uint8Array
}

/** The first provider of a resource encrypts; all of them are tried to decrypt. */
export type EncryptionProvider =
  | { readonly type: 'identity' }
  /** The first key encrypts; all of them decrypt. */
  | { readonly type: 'aesgcm' | 'aescbc' | 'secretbox'; readonly keys: readonly EncryptionKey[] }

export interface ResourceEncryption {
  /** 'secrets', 'deployments.apps', '*.apps' (a whole group), '*.' (the core group), '*.*' (everything). */
  readonly resources: readonly string[]
  readonly providers: readonly EncryptionProvider[]
}

/** The first entry that matches a resource applies. */
export interface EncryptionSettings {
  readonly resources: readonly ResourceEncryption[]
}
