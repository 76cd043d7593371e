/** The settings of faults inside pods. Plans describe them (src/faults) and the oci runtime applies them (src/kubernetes/node/faults). */
import type { ContainerEffect } from './container-effects.js'

type Strings = Readonly<Record<string, string>>
type Pairs = readonly (readonly [string, string])[]

/** Times are in milliseconds, and probabilities and correlations in percent. Rates are in tc's notation, such as `1mbps`. */
export interface TrafficEffects {
  readonly delay?: {
    readonly latency: number
    readonly jitter?: number
    readonly correlation?: number
    readonly reorder?: { readonly reorder: number; readonly correlation?: number; readonly gap?: number }
  }
  readonly loss?: { readonly loss: number; readonly correlation?: number }
  readonly duplicate?: { readonly duplicate: number; readonly correlation?: number }
  readonly corrupt?: { readonly corrupt: number; readonly correlation?: number }
  readonly rate?: { readonly rate: string }
  readonly bandwidth?: {
    readonly rate: string
    readonly limit: number
    readonly buffer: number
    readonly peakrate?: number
    readonly minburst?: number
  }
}

export interface Stressors {
  /** `load` is the percentage of one core that each worker uses. */
  readonly cpu?: { readonly workers: number; readonly load?: number }
  /** `size` is shared among the workers: bytes, or a percentage such as `50%`. */
  readonly memory?: { readonly workers: number; readonly size?: number | string; readonly oomScoreAdj?: number }
}

export interface DnsEffect {
  readonly action: 'error' | 'random'
  readonly patterns?: readonly string[]
}

export interface HttpEffect {
  readonly target: 'Request' | 'Response'
  readonly port: number
  readonly path?: string
  readonly method?: string
  readonly code?: number
  readonly request_headers?: Strings
  readonly response_headers?: Strings
  readonly abort?: boolean
  readonly delay?: number
  /** `body` is in base64. */
  readonly replace?: {
    readonly path?: string
    readonly method?: string
    readonly code?: number
    readonly body?: string
    readonly queries?: Strings
    readonly headers?: Strings
  }
  /** The body's value is a JSON merge patch. Queries and headers are appended. */
  readonly patch?: { readonly body?: { readonly type: 'JSON'; readonly value: string }; readonly queries?: Pairs; readonly headers?: Pairs }
}

/** A pod's volume that is a claim, and where its containers mount it for writing. */
export interface ClaimMounts {
  readonly volume: string
  readonly mounts: readonly { readonly container: string; readonly mountPath: string }[]
}

export interface FileEffect extends ClaimMounts {
  readonly type: 'file'
  /** A glob relative to the claim's root. */
  readonly path: string
  /** The bytes to remove from the end, or the bits to flip. */
  readonly damage: { readonly bytes: number } | { readonly bits: number }
  readonly seed: number
}

/** What happens to one pod. A peer is an IPv4 address, a range or a host name, with an optional port. No list means all traffic. */
export type PodEffect =
  | { readonly type: 'partition'; readonly direction: 'to' | 'from' | 'both'; readonly peers: readonly string[] | undefined }
  /** Only the packet relay uses `seed`. The kernel has its own randomness. */
  | ({ readonly type: 'traffic'; readonly peers: readonly string[] | undefined; readonly seed?: number } & TrafficEffects)
  | { readonly type: 'stress'; readonly containerIds: readonly string[]; readonly stressors: Stressors }
  /** No list means all running containers. */
  | { readonly type: 'pause'; readonly containerNames: readonly string[] | undefined }
  | ({ readonly type: 'dns' } & DnsEffect)
  | ({ readonly type: 'http' } & HttpEffect)
  | ContainerEffect
  | FileEffect

/** Why a fault ended before it was healed. */
export interface EarlyEnd {
  readonly reason: string
  /** Its own effect ended it, as when memory stress leads to an OOM kill. More time would have tested nothing more. */
  readonly isComplete?: boolean
}

/** What a fault has done to one pod so far. */
export interface EffectReport {
  readonly hits: number
  /** What the runtime chose, in words, such as the damaged file. */
  readonly detail?: string | undefined
  readonly ended?: (EarlyEnd & { readonly agoMs: number }) | undefined
  /** Why Troupe could not keep the fault in force all the time. */
  readonly interruption?: string | undefined
}
