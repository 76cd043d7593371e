/**
 * The input and the output of a rehearsal, which is one simulated run of the user's manifests. Both are plain data, so that a rehearsal can
 * run on any thread.
 */

import type { HiddenCount } from '../../base/obligations.js'
import type { RunResult } from '../../cluster/sim/run.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import type { ServedApis } from '../../kubernetes/api/registry.js'
import type { Taint } from '../../kubernetes/api/types/core-v1.js'
import type { WriteMode } from './input/sync-policy.js'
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

/** A wave that Argo CD must finish before it goes on. */
export interface Wave {
  readonly name: string
  readonly written: readonly KubeObject[]
  readonly pruned: readonly KubeObject[]
}

/** One step of an installation or an upgrade. */
export type Action =
  /** Applies the objects together. The rehearsal orders them by kind, so that a ConfigMap exists before a workload, for example. */
  | { readonly type: 'sync'; readonly objects: readonly KubeObject[] }
  | HelmWrite
  | { readonly type: 'delete'; readonly object: KubeObject }
  /** Waits until Jobs and hook Pods have succeeded, and other workloads are ready. `isForRelease` marks the wait of Helm's --wait. */
  | {
      readonly type: 'wait'
      readonly objects: readonly KubeObject[]
      readonly description: string
      readonly isForRelease?: true
      readonly wave?: Wave
    }
  | { readonly type: 'fail'; readonly failure: HelmFailure }

/** One version of the user's application: its objects, and the actions that install it or upgrade to it. */
export interface Release {
  /** The Helm version that the actions were recorded from, such as 'Helm 4.2.0'. Undefined for plain manifests. */
  readonly helm: string | undefined
  readonly actions: readonly Action[]
  /** How the objects are written, by identityOf(), where that is not a plain server-side apply. */
  readonly writeModes?: Readonly<Record<string, WriteMode>> | undefined
  /** True if Helm is always run with --wait, and false if it never is. Undefined if the release must work both ways. */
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

/** A problem that shows in the manifests without a run, such as a broken link. */
export interface InputProblem extends Pick<Sighting, 'rule' | 'message' | 'remedy' | 'field' | 'isNote'> {
  readonly object: KubeObject
  /** See Problem.cause. */
  readonly cause: unknown
}

export interface BrokenLinks {
  readonly found: readonly InputProblem[]
  /** The objects whose links could not be followed. */
  readonly unread: readonly { readonly object: KubeObject; readonly problem: string }[]
}

export interface RehearsalSpec {
  /** The broken links of the last release. They are the same in each run. */
  readonly links?: BrokenLinks
  /** The keys that the manifests of the last release have twice. */
  readonly duplicateKeys?: readonly InputProblem[]
  /** Turns off the optimizations that skip work, so that tests can show that they do not change the result. */
  readonly takesNoShortcuts?: boolean
  readonly kubernetesVersion: string | undefined
  /** The feature gates and API versions that differ from that version's defaults. */
  readonly apis: ServedApis
  readonly nodes: readonly NodeModel[]
  /** Whether the input had Node objects. */
  readonly hasOwnNodes: boolean
  readonly release: Release
  /** The release to upgrade to. `removed` has the objects of the first release that the upgrade deletes. */
  readonly upgrade?: Release & { readonly removed: readonly KubeObject[] }
  /** The objects that name no namespace, if the program that applies them has no default for it. Some may be cluster-scoped. */
  readonly withoutNamespace?: readonly KubeObject[]
  /** A chart's upgrade to itself, rollback and uninstall. A run that has this field performs them in place of the other steps. */
  readonly later?: Readonly<Partial<Record<LaterStep, Release | undefined>>> | undefined
  /** The workloads whose `spec.replicas` was read from a running cluster. Applying them again cannot conflict with an autoscaler. */
  readonly liveReplicas: readonly string[]
  /** The workloads that were exported from a cluster without any Service. The check assumes that each is behind a Service. */
  readonly served: readonly string[]
  /** The longest delay that the manifests ask for, such as a probe's. */
  readonly longestWaitMs: number
  /** The steps to run after the installation, such as 'drain:node-1'. See steps.ts. */
  readonly steps: readonly string[]
}

/** A finding or a note, as one run saw it. The result of a check merges the sightings of all its runs. */
export interface Sighting extends Pick<ManifestFinding, 'rule' | 'message' | 'object' | 'story' | 'why' | 'remedy' | 'workloads'> {
  /** The path of the field to change. */
  readonly field: FieldPath
  /** The last part of its id. See finding-id.ts. */
  readonly cause?: string | undefined
  /** Whether it is only a note, which does not fail the check by default. */
  readonly isNote: boolean
  /** The kind of step in which it was seen. */
  readonly step: string
  /** Whether it concerns the manifests from before the upgrade. */
  readonly isOld: boolean
}

export interface RehearsalReport {
  /** The findings and notes of this run. */
  readonly sightings: readonly Sighting[]
  /** The states of its pods and nodes over time. */
  readonly timeline: PodTimeline
  /** The number of objects or pods that each step acted on, keyed by the step's name. */
  readonly hits: Readonly<Record<string, number>>
  /** The run's assumptions, as lines for the report. */
  readonly assumed: readonly string[]
  /** The same assumptions as data: the filter of src/faults/verdicts/filters.ts that counts each, its sentence, and the object that it is about. */
  readonly assumptions?: readonly { readonly filter: string; readonly sentence: string; readonly subject?: string | undefined }[]
  /** The workloads that missed later steps because of a lasting problem. */
  readonly broken: readonly string[]
  /** Descriptions of what the run did not check, and why. */
  readonly skipped: readonly string[]
  /** For each filter of src/faults/verdicts/filters.ts, the number of problems that it turned into notes or dropped. */
  readonly hidden?: readonly HiddenCount[]
  /** The reasons why the run is inconclusive. */
  readonly doubts: readonly string[]
}

/** The largest input that a check accepts. */
export const sizeLimits = { nodes: 100, pods: 1_000, objects: 5_000 }

export interface RehearsalRun {
  readonly seed: string
  readonly rehearsal: RehearsalSpec
}

export interface RehearsalResult extends RunResult {
  /** What the rehearsal found. If this is set, the outcome 'passed' means only that the run reached its end, and not that it had no findings. */
  readonly rehearsal?: RehearsalReport
}
