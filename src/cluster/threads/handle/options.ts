/** Inputs that several calls of the test API share. */

/** The time limit and the signal that most calls accept. */
export interface CallOptions {
  /** The time limit of the call, in milliseconds. Default 30,000. */
  readonly timeoutMs?: number | undefined
  /** Aborting it cancels the call. */
  readonly signal?: AbortSignal | undefined
}

export interface NamespaceOptions extends CallOptions {
  /** Used for objects that name no namespace. Default 'default'. */
  readonly namespace?: string | undefined
}

export interface WriteOptions extends NamespaceOptions {
  /** Validates the request and stores nothing. The object's namespace and CRD must already exist. */
  readonly dryRun?: boolean
  /** The name under which managedFields records the write. Default 'troupe'. */
  readonly fieldManager?: string
}
