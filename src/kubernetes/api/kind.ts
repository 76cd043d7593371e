/**
 * Defines Kind, the description that the API server needs to serve one resource. Names, scope, verbs and schema come from the generated
 * tables. The Strategy, written by hand under kinds/, adds the behaviour that a schema cannot express.
 */

import type { VerifySignature } from '../../base/pki/verify/signature.js'
import type { CustomVersions } from './custom/versions.js'
import type { Gates } from './gates/history.js'
import type { KubeObject } from './meta/object.js'
import type { ResetFields } from './patch/track-update.js'
import type { ObjectSchema } from './schema/types.js'
import type { FieldError } from './validation/field-path.js'

export interface Kind {
  readonly group: string
  readonly version: string
  readonly kind: string
  readonly plural: string
  readonly singular: string
  readonly listKind: string
  readonly namespaced: boolean
  readonly shortNames: readonly string[]
  readonly categories: readonly string[]
  /** The verbs that discovery lists: 'create', 'delete', 'deletecollection', 'get', 'list', 'patch', 'update', 'watch'. */
  readonly verbs: readonly string[]
  readonly subresources: readonly Subresource[]
  readonly schema: ObjectSchema
  readonly strategy: Strategy
  /**
   * The key prefix in the store: `/registry/<storage>/[<namespace>/]<name>`. All versions of a kind (HorizontalPodAutoscaler v1 and v2, the
   * two Events) share the prefix, and are stored in the `storedAs` version.
   */
  readonly storage: string
  readonly storedAs: { readonly group: string; readonly version: string }
  /** For a deprecated version, the warning that is added to every response. */
  readonly deprecation?: string
  /** All versions of a custom resource. Absent for built-in kinds. */
  readonly versions?: CustomVersions
  /** The hash that discovery reports. Absent for kinds that are not stored. */
  readonly storageVersionHash?: string
}

export interface Subresource {
  /** 'status', 'scale', 'log', 'exec', 'eviction', ... */
  readonly name: string
  readonly group?: string
  readonly version?: string
  /** The kind of the request body: 'Scale', 'Eviction', 'PodExecOptions', or the parent kind for 'status'. */
  readonly kind: string
  readonly verbs: readonly string[]
}

type ResetFieldsBySubresource = Readonly<Record<string, ResetFields>>

/** A column of a server-side Table (meta.k8s.io/v1 TableColumnDefinition). */
export interface TableColumn {
  readonly name: string
  readonly type: string
  readonly format: string
  readonly description: string
  readonly priority: number
}

/** A strategy's inputs other than the object. They are passed in so that strategies do no I/O. */
export interface StrategyContext extends Gates {
  /** Milliseconds since the epoch. */
  readonly now: number
  readonly uid: () => string
  /** Absent where no cryptography is available. Signatures are then not verified. */
  readonly verify?: VerifySignature | undefined
}

/** The user who writes an object, with access to further authorization checks. */
export interface WriteAuthorizer {
  readonly gates: Gates
  readonly user: { readonly name: string; readonly extra?: Readonly<Record<string, readonly string[]>> }
  /** 'create', 'update' or 'patch'. */
  readonly verb: string
  readonly namespace: string
  /** Returns undefined if the namespace does not exist. */
  readonly namespaceLabels: () => Readonly<Record<string, string>> | undefined
  /**
   * Authorizes a verb on a subresource of the kind, which may be a virtual one. Returns the reason for a denial, or undefined if allowed.
   */
  readonly denialReason: (attributes: {
    readonly verb: string
    readonly subresource: string
    readonly namespace: string
    readonly name: string
  }) => string | undefined
}

/**
 * The per-kind behaviour of create, update and delete, like upstream's RESTCreateStrategy and RESTUpdateStrategy. `T` is the kind's type.
 * Objects have been decoded with the kind's schema, but until they pass validation they may lack fields that `T` marks as required.
 *
 * Every member is optional. Defaulting and prepare functions modify the object in place, so the caller passes its own copy. Validation
 * functions return all errors, with upstream's order, paths and messages.
 */
export interface Strategy<T = KubeObject> {
  /** Returns the members that replace these in a server with this release and these gates. */
  readonly withGates?: (gates: Gates) => Strategy<T>
  /** Applies the same defaults as upstream's pkg/apis/<group>/<version>/defaults.go. */
  readonly applyDefaults?: (object: T) => void
  /** Clears the status and sets server-assigned fields. Runs before a create is validated. */
  readonly prepareForCreate?: (object: T, context: StrategyContext) => void
  /** Runs after a write is validated. It adds the defaults that upstream applies only when it reads the object back. */
  readonly finishWrite?: (object: T) => void
  /** Copies from `old` the fields that an update may not change (status, allocated fields). Runs before an update is validated. */
  readonly prepareForUpdate?: (object: T, old: T, context: StrategyContext) => void
  /** Like prepareForUpdate, for the status subresource. Resets everything but the status, with the same exceptions as upstream. */
  readonly prepareForStatusUpdate?: (object: T, old: T, context: StrategyContext) => void
  readonly validate?: (object: T, context: StrategyContext) => FieldError[]
  /**
   * Marks the object in place so that its controller finishes the deletion. Returns false to delete it the usual way. Only the first delete
   * request calls it.
   */
  readonly beginDelete?: (object: T, context: StrategyContext) => boolean
  /**
   * Validates an update, after prepareForUpdate. It includes the checks of validate() where upstream does. `warn` receives problems that do
   * not reject the update.
   */
  readonly validateUpdate?: (object: T, old: T, warn: ((text: string) => void) | undefined, context: StrategyContext) => FieldError[]
  readonly validateStatusUpdate?: (object: T, old: T, warn: ((text: string) => void) | undefined, context: StrategyContext) => FieldError[]
  /**
   * The metadata validation that an update repeats after the checks common to all kinds: the change ('change', the default, as upstream
   * does for most kinds), the whole metadata as in a create ('all'), both, or none.
   */
  readonly revalidatesMetadata?: 'change' | 'all' | 'both' | 'never'
  /**
   * Returns errors for fields that this user may not set, in a create or (with `old`) a status update. Runs before all other validation.
   */
  readonly authorizeWrite?: (object: T, old: T | undefined, authorizer: WriteAuthorizer) => FieldError[]
  /** Returns the warnings for a create or, with `old`, an update. */
  readonly warnings?: (object: T, old?: T, gates?: Gates) => string[]
  readonly statusWarnings?: (object: T) => string[]
  /** Validates the name. `prefix` is true for a generateName. Default: 'dns-subdomain'. */
  readonly nameRule?:
    | 'dns-subdomain'
    | 'dns-label'
    | 'dns-1035-label'
    | 'path-segment'
    | ((name: string, prefix: boolean, object: T, gates: Gates) => string[])
  /** On create, validates the metadata (name, labels and so on) only if there are no other errors. */
  readonly validatesMetadataLast?: boolean
  /** Whether a PUT creates an object that does not exist. */
  readonly allowCreateOnUpdate?: boolean
  /** Whether a PUT without a resourceVersion is allowed. Default: true. */
  readonly allowUnconditionalUpdate?: boolean
  /**
   * Whether metadata.generation is maintained. It starts at 1 and, unless 'uncounted', increases with each change outside metadata and
   * status.
   */
  readonly hasGeneration?: boolean | 'uncounted'
  /** Whether the generation also increases for a field that a feature gate then drops. */
  readonly countsDroppedFields?: boolean
  /** Supported field selectors in addition to metadata.name and metadata.namespace. */
  readonly selectableFields?: Readonly<Record<string, (object: T) => string>>
  /**
   * Fields that server-side apply excludes from the managed fields: `main` for writes to the main resource (usually 'status'), `status`
   * for writes to /status (usually 'spec'), and so on. Other subresources default to `main`.
   */
  readonly resetFields?: ResetFieldsBySubresource | ((gates: Gates) => ResetFieldsBySubresource)
  /** The Table's columns. `row` returns the cells in the same order. Default: Name and Created At. */
  readonly columns?: readonly TableColumn[]
  readonly row?: (object: T, now: number) => unknown[]
  /**
   * Returns the grace period of a delete in seconds. If absent or 0, the object is deleted immediately. See RESTGracefulDeleteStrategy in
   * registry/rest.
   */
  readonly gracePeriodSeconds?: (object: T, requested: number | bigint | undefined) => number | bigint
}
