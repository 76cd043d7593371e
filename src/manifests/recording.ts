/** What the user's Helm did in one installation or upgrade. `src/manifests/helm/` records it, and each run repeats it. */
import type { KubeObject } from '../api/meta/object.js'
import type { Refusal } from './refusal.js'
import type { Manifest } from './types.js'

/** One write by Helm. Helm 4 uses server-side apply. Helm 3 creates and patches, and `object` is then the result of the request. */
export interface HelmWrite {
  readonly type: 'apply' | 'create' | 'patch'
  readonly object: KubeObject
}

/** A write, a deletion, or a wait until a hook Job or Pod has succeeded. */
export type HelmRequest = HelmWrite | { readonly type: 'delete' | 'wait'; readonly object: KubeObject }

export interface HelmFailure extends Refusal {
  readonly rule: 'refused' | 'upgrade-refused' | 'helm-failed'
  readonly object: KubeObject
}

export interface Recording {
  /** The program and its version, such as 'Helm 4.2.0'. */
  readonly helm: string
  /** The objects and hooks of the chart, whether or not Helm wrote them. */
  readonly rendered: readonly Manifest[]
  /** The requests that succeeded, in Helm's order. */
  readonly requests: readonly HelmRequest[]
  /** Why Helm exited with an error. */
  readonly failures: readonly HelmFailure[]
}

export interface ChartRecording {
  readonly install: Recording
  /** The upgrade, if the check has one. It has no requests if the installation failed. */
  readonly upgrade?: Recording | undefined
  /** The kinds of custom resource that got a CRD without a schema, because the input has none. */
  readonly assumedKinds: readonly string[]
  /** Whether the templates build this name from the name of the release. */
  isOwnName(name: string): boolean
}
