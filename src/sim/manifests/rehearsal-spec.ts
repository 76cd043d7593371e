/** What one run of the manifests scenario is given, and what it returns. Both are plain data, so that it can run on any thread. */
import type { KubeObject } from '../../api/meta/object.js'
import type { Taint } from '../../api/types/core-v1.js'
import type { HiddenCount } from '../../base/obligations.js'
import type { HelmFailure, HelmWrite } from './recording.js'
import type { FieldPath, ManifestFinding, PodTimeline } from './types.js'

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
  | { readonly type: 'wait'; readonly objects: readonly KubeObject[]; readonly description: string }
  | { readonly type: 'fail'; readonly failure: HelmFailure }

export interface Release {
  /** Set if the actions are a recording of this program, such as 'Helm 4.2.0'. */
  readonly helm: string | undefined
  readonly actions: readonly Action[]
  /** By identityOf(), why an object that pods need is not assumed. Each text continues a sentence that names the object. */
  readonly absent: Readonly<Record<string, string>>
  /** The objects that can affect pods, with the assumed ones, which they need and the input lacks. */
  readonly active: readonly KubeObject[]
  /** The others. */
  readonly passive: readonly KubeObject[]
  /** The passive objects that Helm has not written, and, as they were written, the active ones that the check has changed. */
  readonly unvalidated: readonly KubeObject[]
}

export interface RehearsalSpec {
  /** For the tests that compare a run with one that does all the work. */
  readonly takesNoShortcuts?: boolean
  readonly kubernetesVersion: string | undefined
  readonly nodes: readonly NodeModel[]
  /** Whether the input had Node objects. */
  readonly hasOwnNodes: boolean
  readonly release: Release
  readonly upgrade?: Release & { readonly removed: readonly KubeObject[] }
  /** The workloads whose `spec.replicas` is a running cluster's current value, which nobody applies. */
  readonly liveReplicas: readonly string[]
  /** The workloads that were exported without their Services, and are taken to have one. */
  readonly served: readonly string[]
  /** The longest delay that the manifests ask for, such as a probe's. */
  readonly longestWaitMs: number
  /** See steps.ts. */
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
  /** The workloads that missed later steps because of a lasting problem. */
  readonly broken: readonly string[]
  /** What was left out, and why. */
  readonly skipped: readonly string[]
  /** What filters made a note, or left to another finding. */
  readonly hidden?: readonly HiddenCount[]
  /** What prevents a pass. */
  readonly doubts: readonly string[]
}

export const sizeLimits = { nodes: 100, pods: 1_000, objects: 5_000 }
