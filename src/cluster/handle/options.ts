/** Inputs that several calls of the test API share. */

/** YAML or JSON text, the path or `file:` URL of a file or folder, an object, or an array of any of these. */
export type ManifestSource = string | URL | object | readonly ManifestSource[]

export interface CallOptions {
  /** Default 30,000. */
  readonly timeoutMs?: number | undefined
  readonly signal?: AbortSignal | undefined
}

export interface NamespaceOptions extends CallOptions {
  /** Used for objects that name no namespace. Default 'default'. */
  readonly namespace?: string | undefined
}

export interface WriteOptions extends NamespaceOptions {
  /** The API server validates and admits the request and returns its result, but stores nothing. */
  readonly dryRun?: boolean
  /** Default 'troupe'. */
  readonly fieldManager?: string
}
