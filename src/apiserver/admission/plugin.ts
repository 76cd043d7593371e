/** The form of an admission plugin, and what it may know of the cluster. */

import type { Kind } from '../../api/kind.js'
import type { KubeObject } from '../../api/meta/object.js'
import type { GroupResource } from '../../api/meta/status.js'
import type { Ids } from '../../base/ids.js'
import type { AccessQuestion } from '../resource/options.js'
import type { Lookup } from '../watch-cache/lookup.js'
import type { Attributes } from './attributes.js'

export interface AdmissionWorld {
  readonly lookup: Lookup
  readonly ids: Ids
  /** Milliseconds since the epoch. */
  readonly now: () => number
  readonly authorize: (question: AccessQuestion) => boolean
  /** Feature gates that are on though they are off by default. */
  readonly gatesOn: readonly string[]
  /** How an object of the watch cache is written back within another write's transaction: its key, its new value and the revision that it must still have. */
  readonly rewrite: (
    resource: GroupResource,
    object: KubeObject,
  ) => { readonly key: string; readonly value: () => Uint8Array; readonly revision: number }
}

/**
 * One request's way through the plugins that change it. What webhooks and policies change can concern those that came
 * before them; then there is one more round (apiserver/pkg/admission/reinvocation.go).
 */
export interface Round {
  /** 0, then 1 if there is another. */
  readonly number: 0 | 1
  /** Asks for the other round. */
  again(): void
  /** What a plugin remembers from the first round to the second, by its name. */
  readonly memory: Map<string, unknown>
}

/** Both throw an ApiError for what is not admitted. */
export interface AdmissionPlugin {
  readonly name: string
  /** May change the object; runs before defaults of the strategy and validation. */
  readonly admit?: (attributes: Attributes, world: AdmissionWorld, round: Round) => Promise<void> | void
  /** Whether it may ask somebody outside about this kind, who is to be told of the newest state and only once. */
  readonly asksOutside?: (world: AdmissionWorld, kind: Kind) => boolean
  /** Whether it has a say in requests that store nothing as well: questions and connections. */
  readonly judgesUnstored?: true
  /** Only judges; runs on the finished object. */
  readonly validate?: (attributes: Attributes, world: AdmissionWorld) => Promise<void> | void
}
