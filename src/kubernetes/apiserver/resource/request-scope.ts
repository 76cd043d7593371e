/** The dependencies shared by the verb handlers, like upstream's RequestScope. resources.ts builds it once. */

import type { VerifySignature } from '../../../base/pki/verify/signature.js'
import type { Context } from '../../../kernel/context.js'
import type { Registry } from '../../api/registry.js'
import type { AdmissionChain } from '../admission/chain.js'
import type { Allocation } from '../allocation/allocation.js'
import type { Authorizer } from '../authz/authorizer.js'
import type { Converter } from '../custom-resources/converter.js'
import type { ClearStore } from '../encryption/store.js'
import type { Lookup } from '../watch-cache/lookup.js'
import type { WatchCache } from '../watch-cache/watch-cache.js'
import type { AccessCheck, TokenClaims } from './options.js'
import type { Reader } from './read.js'
import type { WakeBatcher } from './wake-batcher.js'
import type { WriteGate } from './write-gate.js'

export interface RequestScope {
  readonly context: Context
  readonly registry: Registry
  readonly store: ClearStore
  /** The names of the store's actors, for ComponentStatuses. */
  readonly storeNames: readonly string[]
  readonly watchCache: WatchCache
  readonly reader: Reader
  readonly committer: WriteGate
  readonly converter: Converter
  readonly lookup: Lookup
  readonly admission: AdmissionChain
  readonly allocation: Allocation
  readonly authorize: (check: AccessCheck) => boolean
  /** Like `authorize`, but returns the full decision. If absent, everything is allowed. */
  readonly decide?: Authorizer['authorize'] | undefined
  readonly signToken: ((claims: TokenClaims) => Promise<{ readonly token: string; readonly expirationMs: number }>) | undefined
  readonly freeze: boolean
  /** Verifies signatures in objects. If absent, they are not verified. */
  readonly verify?: VerifySignature | undefined
  /** See SpareTime. */
  readonly giveWay?: (() => Promise<void>) | undefined
  /** The maximum lifetime of a service account token. Default: unlimited. */
  readonly tokenSecondsMax?: number | undefined
  /** The minimum duration of a watch without timeoutSeconds. Default: 1800. */
  readonly watchSecondsMin?: number | undefined
  readonly wakeBatcher: WakeBatcher
  /** Whether a deletion ignores propagationPolicy, and so adds no finalizer for the garbage collector. */
  readonly garbageCollectionOff?: boolean | undefined
  readonly tracksOnlyApplied?: boolean | undefined
  readonly trustsOwnStatus?: boolean | undefined
}
