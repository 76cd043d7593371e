/** What the user's Helm did in each command of a release's life cycle. `src/finders/manifests/helm/` records it, and each run repeats it. */
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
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
  /** True if the tool that deploys the chart always passes --wait, false if it never does, and undefined if it may do either. */
  readonly wait?: boolean | undefined
  readonly waitsForJobs?: boolean | undefined
}

/**
 * The later steps of a chart, which follow its installation and any upgrade that the user asked to check. The step 'upgrade' here is an
 * upgrade to the same chart and values.
 */
export const laterSteps = ['upgrade', 'rollback', 'uninstall'] as const
export type LaterStep = (typeof laterSteps)[number]

export interface ChartRecording {
  /** Whether the deployer applies on the server side, and the user's Helm cannot. */
  readonly lacksServerSideApply?: boolean
  /** The name of the release. */
  readonly name: string
  readonly install: Recording
  /** The upgrade, if the check has one. It has no requests if the installation failed. */
  readonly upgrade?: Recording | undefined
  /** A step is absent if it was not selected, or if an earlier failure left it nothing to act on. */
  readonly later: Readonly<Partial<Record<LaterStep, Recording>>>
  /** The kinds of custom resource for which the input has no CRD. The recording used a CRD that accepts any content for each. */
  readonly assumedKinds: readonly string[]
  /** The custom APIs that the templates test for, and that the cluster lacked. Undefined if the templates could not be read. */
  readonly absentApis: readonly string[] | undefined
  /** The chart's workloads, rendered under a different release name. Undefined if Helm could not render them. */
  readonly renamed: readonly KubeObject[] | undefined
}

/** The recordings of all commands. */
export const recordingsOf = ({ install, upgrade, later }: ChartRecording): Recording[] =>
  [install, upgrade, ...Object.values(later)].filter((one) => one !== undefined)
