/** The admission plugin interface, and the dependencies that plugins receive. */

import type { Ids } from '../../../base/ids.js'
import type { GateName, Gates } from '../../api/gates/history.js'
import type { Kind } from '../../api/kind.js'
import type { GroupVersionKind, KubeObject } from '../../api/meta/object.js'
import type { GroupResource } from '../../api/meta/status.js'
import type { AccessCheck } from '../resource/options.js'
import type { Lookup } from '../watch-cache/lookup.js'
import type { Attributes } from './attributes.js'

/** Holds webhook configurations, policies and bindings. */
export type HookSource = Pick<Lookup, 'list'>

export interface AdmissionContext {
  readonly lookup: Lookup
  /** The static manifests, if any are configured. */
  readonly manifests?: HookSource | undefined
  readonly ids: Ids
  /** Milliseconds since the epoch. */
  readonly now: () => number
  readonly authorize: (check: AccessCheck) => boolean
  readonly findKind: (kind: GroupVersionKind) => Kind | undefined
  readonly gates: Gates
  /**
   * Prepares a cached core object for a write within another write's transaction, with `status` if that is given. Returns its key, its encoded
   * value and the revision to compare.
   */
  readonly rewrite: (
    resource: GroupResource,
    object: KubeObject,
    status?: object,
  ) => { readonly key: string; readonly value: () => Uint8Array; readonly revision: number }
}

/**
 * One pass through the mutating plugins. A webhook's or policy's mutation may matter to earlier plugins, so it triggers a second pass
 * (apiserver/pkg/admission/reinvocation.go).
 */
export interface Round {
  /** 0 for the first pass, 1 for the reinvocation. */
  readonly number: 0 | 1
  /** Requests the second pass. */
  again(): void
  /** State that plugins carry from the first pass to the second, by plugin name. */
  readonly memory: Map<string, unknown>
}

/** admit() and validate() reject a request by throwing an ApiError. */
export interface AdmissionPlugin {
  readonly name: string
  /** The chain skips the plugin for resources with another plural name. Groups share names, so the plugin must still check the group. */
  readonly resources?: readonly string[]
  /** The plugin runs only while this feature gate is on. */
  readonly gate?: GateName
  /** The mutating phase. It runs before the strategy prepares and validates the object. */
  readonly admit?: (attributes: Attributes, context: AdmissionContext, round: Round) => Promise<void> | void
  /** Whether the plugin may call a webhook for this kind. See AdmissionChain. */
  readonly callsWebhooks?: (context: AdmissionContext, kind: Kind) => boolean
  /** Whether the plugin also handles requests that store nothing: reviews and connect requests. */
  readonly handlesUnstored?: true
  /** The validating phase. It sees the final object and must not change it. */
  readonly validate?: (attributes: Attributes, context: AdmissionContext) => Promise<void> | void
}
