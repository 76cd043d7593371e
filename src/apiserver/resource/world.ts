/** What the verbs of the back half share. Built once by resources.ts. */
import type { VerifySignature } from '../../api/kind.js'
import type { Registry } from '../../api/registry.js'
import type { Context } from '../../kernel/context.js'
import type { AdmissionChain } from '../admission/chain.js'
import type { Allocation } from '../allocation/allocation.js'
import type { Authorizer } from '../authz/authorizer.js'
import type { Converter } from '../custom-resources/converter.js'
import type { ClearStore } from '../encryption/store.js'
import type { ApiServerMutant } from '../mutants.js'
import type { Lookup } from '../watch-cache/lookup.js'
import type { WatchCache } from '../watch-cache/watch-cache.js'
import type { Committer } from './commit.js'
import type { AccessQuestion, TokenClaims } from './options.js'
import type { Reader } from './read.js'

export interface World {
  readonly context: Context
  readonly registry: Registry
  readonly store: ClearStore
  /** Names of the store's actors; for componentstatuses. */
  readonly storeNames: readonly string[]
  readonly watchCache: WatchCache
  readonly reader: Reader
  readonly committer: Committer
  readonly converter: Converter
  readonly lookup: Lookup
  readonly admission: AdmissionChain
  readonly allocation: Allocation
  readonly authorize: (question: AccessQuestion) => boolean
  /** The same with its reasons; absent: everything is allowed. */
  readonly decide?: Authorizer['authorize'] | undefined
  readonly signToken: ((claims: TokenClaims) => Promise<{ readonly token: string; readonly expirationMs: number }>) | undefined
  readonly freeze: boolean
  /** By which signatures in objects are judged; absent: they are not. */
  readonly verify?: VerifySignature | undefined
  /** Seconds that a service-account token is good at most; absent: as long as is asked for. */
  readonly tokenSecondsMax?: number | undefined
  /** Seconds after which a watch that names no end is ended, at the earliest; absent: 1800. */
  readonly watchSecondsMin?: number | undefined
  /** Feature gates that are on though they are off by default. */
  readonly gatesOn?: readonly string[] | undefined
  /** Bugs on purpose (mutants.ts); absent: none. */
  readonly mutants?: readonly ApiServerMutant[] | undefined
}
