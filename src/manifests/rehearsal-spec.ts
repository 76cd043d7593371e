/** What one run of the manifests scenario is given, and what it returns. Both are plain data, so that it can run on any thread. */

import type { KubeObject } from '../api/meta/object.js'
import type { Taint } from '../api/types/core-v1.js'
import type { HiddenCount } from '../base/obligations.js'
import type { RunResult } from '../sim/run.js'
import type { HelmFailure, HelmWrite, LaterStep } from './recording.js'
import type { FieldPath, ManifestFinding, PodTimeline } from './types.js'

/** A node of the simulated cluster. It comes from a Node object of the input, or is assumed. */
export interface NodeModel {
  readonly name: string
  readonly labels: Record<string, string>
  readonly taints: readonly Taint[]
  readonly capacity: Readonly<Record<string, string>>
  readonly unschedulable?: boolean
}

/** One step of an installation or an upgrade. */
export type Action =
  /** Applies the objects together, in an order that works. */
  | { readonly type: 'sync'; readonly objects: readonly KubeObject[] }
  | HelmWrite
  | { readonly type: 'delete'; readonly object: KubeObject }
  /** Lasts until Jobs and hook Pods have succeeded, and other workloads are ready. */
  | { readonly type: 'wait'; readonly objects: readonly KubeObject[]; readonly description: string; readonly isForRelease?: true }
  | { readonly type: 'fail'; readonly failure: HelmFailure }

/** One version of the user's application: its objects, and the actions that install it or upgrade to it. */
export interface Release {
  /** Set if the actions are a recording of this program, such as 'Helm 4.2.0'. */
  readonly helm: string | undefined
  readonly actions: readonly Action[]
  /** Whether Helm always gets --wait, or never. Undefined if the release must work both ways. */
  readonly wait?: boolean | undefined
  /**
   * The objects that pods need and that the check does not supply, by identityOf(). Each value gives the reason, as a clause that follows
   * the object's name in a message.
   */
  readonly absent: Readonly<Record<string, string>>
  /** The objects that can affect pods, such as workloads and quotas. It includes those that the input lacks and the check assumes. */
  readonly active: readonly KubeObject[]
  /** The objects that cannot affect pods, such as roles and CRDs. */
  readonly passive: readonly KubeObject[]
  /** The objects for the step `validate`: passive ones that Helm has not written, and the originals of rewritten active ones. */
  readonly unvalidated: readonly KubeObject[]
}

/** What is wrong with the links of one object. */
export interface BrokenLink extends Pick<Sighting, 'rule' | 'message' | 'remedy' | 'field' | 'isNote'> {
  readonly object: KubeObject
}

export interface BrokenLinks {
  readonly found: readonly BrokenLink[]
  /** The objects whose links could not be followed. */
  readonly unread: readonly { readonly object: KubeObject; readonly problem: string }[]
}

export interface RehearsalSpec {
  /** The broken links of the last release. They are the same in each run. */
  readonly links?: BrokenLinks
  /** Turns off the optimizations that skip work, so that tests can show that they do not change the result. */
  readonly takesNoShortcuts?: boolean
  readonly kubernetesVersion: string | undefined
  readonly nodes: readonly NodeModel[]
  /** Whether the input had Node objects. */
  readonly hasOwnNodes: boolean
  readonly release: Release
  /** The release to upgrade to. `removed` has the objects of the first release that the upgrade deletes. */
  readonly upgrade?: Release & { readonly removed: readonly KubeObject[] }
  /** The objects that name no namespace, if the program that applies them has no default for it. Some may be cluster-scoped. */
  readonly withoutNamespace?: readonly KubeObject[]
  /** The later steps of a chart. A run that has this field performs them in place of the other steps. */
  readonly later?: Readonly<Partial<Record<LaterStep, Release | undefined>>> | undefined
  /** The workloads whose `spec.replicas` was read from a running cluster. Applying them again cannot conflict with an autoscaler. */
  readonly liveReplicas: readonly string[]
  /** The workloads that were exported without their Services, and are taken to have one. */
  readonly served: readonly string[]
  /** The longest delay that the manifests ask for, such as a probe's. */
  readonly longestWaitMs: number
  /** The steps to run after the installation, such as 'drain:node-1'. See steps.ts. */
  readonly steps: readonly string[]
}

/** A finding or a note, as one run saw it. */
export interface Sighting extends Pick<ManifestFinding, 'rule' | 'message' | 'object' | 'story' | 'why' | 'remedy' | 'workloads'> {
  /** The path of the field to change. */
  readonly field: FieldPath
  /** Whether it is only a note, which does not fail the check by default. */
  readonly isNote: boolean
  /** The kind of step in which it was seen. */
  readonly step: string
  /** It concerns the manifests from before the upgrade. */
  readonly isOld: boolean
}

export interface RehearsalReport {
  /** The findings and notes of this run. */
  readonly sightings: readonly Sighting[]
  /** The states of its pods and nodes over time. */
  readonly timeline: PodTimeline
  /** By step, the number of objects or pods that it acted on. */
  readonly hits: Readonly<Record<string, number>>
  /** What the run could not know, and took to be so. */
  readonly assumed: readonly string[]
  /** The parts of those lines: each assumption's filter, its sentence, and the object that it is about. */
  readonly assumptions?: readonly { readonly filter: string; readonly sentence: string; readonly subject?: string | undefined }[]
  /** The workloads that missed later steps because of a lasting problem. */
  readonly broken: readonly string[]
  /** What was left out, and why. */
  readonly skipped: readonly string[]
  /** What filters made a note, or left to another finding. */
  readonly hidden?: readonly HiddenCount[]
  /** What prevents a pass. */
  readonly doubts: readonly string[]
}

/** The largest input that a check accepts. */
export const sizeLimits = { nodes: 100, pods: 1_000, objects: 5_000 }

export interface RehearsalRun {
  readonly seed: string
  readonly rehearsal: RehearsalSpec
}

export interface RehearsalResult extends RunResult {
  /** What a rehearsal of manifests found. `ok` then only says that it reached its end. */
  readonly rehearsal?: RehearsalReport
}
