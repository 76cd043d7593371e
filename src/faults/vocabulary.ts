/**
 * The schema of a fault type: its layer, execution modes, safety and parameters. Plans are validated against it, and `troupe chaos
 * list-faults` and docs/reference/faults.md are generated from it. faults/ defines the types, and catalog.ts lists them.
 */

import type { FaultLayer, FaultSpec } from '../kernel/faults.js'
import type { PlanReader } from './plan/plan-reader.js'

export type ExecutionMode = 'threads' | 'sim'

/**
 * - safe: no acknowledged write is lost, and the cluster converges afterwards.
 * - minority: safe as long as it affects fewer than half of the store replicas.
 * - unsafe: outside the system's guarantees, so data may be lost.
 */
export type FaultSafety = 'safe' | 'minority' | 'unsafe'

export interface Parameter {
  /** `actors` is a list of globs over actor names or roles, `requests` is a selector of API requests, and `pick` is a Pick. */
  readonly type:
    | 'actors'
    | 'requests'
    | 'pick'
    | 'duration'
    | 'integer'
    | 'number'
    | 'probability'
    | 'choice'
    | 'choices'
    | 'text'
    | 'boolean'
    | 'list'
    | 'object'
  /** Replaces the type's parser. */
  readonly parse?: (reader: PlanReader, name: string) => unknown
  readonly about: string
  /** Default: false. */
  readonly required?: boolean
  readonly default?: unknown
  readonly min?: number
  readonly max?: number
  readonly choices?: readonly string[]
}

/** What the search, the checks and the chaos objects need to know about a fault type. */
export interface FaultTraits {
  /** The group of `--faults` in which a search draws it. The group `default` includes `operations`. */
  readonly group: 'default' | 'operations' | 'file-damage' | 'actors' | 'none'
  /** What it ends on the pods or nodes that it selects: their containers, which then restart, or the whole pods. */
  readonly kills: 'containers' | 'pods' | 'nothing'
  /**
   * Who may use it in a chaos object. With a list, a user who has rights on its targets may set those parameters, and any other parameter
   * needs a cluster administrator.
   */
  readonly rights: 'administrator' | readonly string[]
  /** What precedes its targets in a description. Default: its type. */
  readonly verb?: string
  /** Whether it needs the oci runtime, and with 'pod-network' also a pod that does not use its node's network. */
  readonly needs?: 'oci' | 'pod-network'
}

/** The traits of a fault of Troupe's own components. A search draws every such fault that the cluster must survive. */
export const ofComponents = (within: FaultSafety): FaultTraits => ({
  group: within === 'unsafe' ? 'none' : 'actors',
  kills: 'nothing',
  rights: 'administrator',
})

export interface FaultKind extends FaultTraits {
  readonly layer: FaultLayer | 'node' | 'operation'
  readonly about: string
  /** What one hit is, such as 'packet dropped'. A step without hits has tested nothing. */
  readonly hit: string
  /** What a reader might take the fault to test, although it does not. A run with this fault lists it in `notChecked`. */
  readonly notChecked?: string
  /** The fault works on fewer machines and programs than the others, and may change in a later release. */
  readonly experimental?: boolean
  readonly stages: readonly ExecutionMode[]
  readonly within: FaultSafety
  /** Whether the fault lasts until it is healed. Otherwise it is a one-shot fault. */
  readonly lasts: boolean
  readonly parameters: Readonly<Record<string, Parameter>>
}

/** Which of the matching actors to affect: all, a random one, the store leader, or this many at random. */
export type Pick = 'all' | 'one' | 'leader' | number

/** An actor, as listed by a FaultTarget. */
export interface TargetActor {
  /** The actor's unique name, such as 'store-1'. */
  readonly name: string
  /** The kind of actor, such as 'store-replica'. */
  readonly role: string
  /** Whether it is running now. */
  readonly running: boolean
}

/** A fault spec to send to one actor. */
export interface FaultCommand {
  readonly actor: string
  readonly spec: FaultSpec
}

/** Resolves `troupe:client`, the name of the plan's or scenario's own client. Its actor is called `cluster` in messages and traces. */
export const canonicalActor = (name: string): string => (name === 'troupe:client' ? 'cluster' : name)

export const bothModes: readonly ExecutionMode[] = ['threads', 'sim']

export const actorsParameter: Parameter = { type: 'actors', about: 'Actor names or roles; `*` is a wildcard', required: true }
export const pickParameter: Parameter = {
  type: 'pick',
  about: 'Which matching actors to affect: all, one, leader, or a number',
  default: 'all',
}
export const probabilityParameter: Parameter = {
  type: 'probability',
  about: 'Probability that a matching message is affected',
  default: 1,
  min: 0,
  max: 1,
}

/** Marks the ConfigMaps that a run's own workload writes. */
export const workloadLabel = 'troupe.dev/chaos'
