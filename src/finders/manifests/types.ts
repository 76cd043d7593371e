/** The input and the result of a check of manifests. The result is plain JSON. */

import type { Assessment, Outcome } from '../../base/obligations.js'
import type { FieldPath, Manifest, SourceLocation } from '../../kubernetes/client/manifest-text.js'
import type { KubeApiServerArguments } from '../../kubernetes/flags/kube-apiserver.js'
import type { Explanation } from '../../kubernetes/why/explanation.js'
import type { ManifestRule } from './rules/catalog.js'

export type { FieldPath, Manifest, ManifestRule, SourceLocation }

export interface ManifestObject {
  /** The kind, such as 'Deployment'. */
  readonly kind: string
  /** '' for a cluster-scoped object. */
  readonly namespace: string
  /** The object's name. */
  readonly name: string
}

export interface StoryLine {
  /** Virtual time since the start of the run, as in its timeline. */
  readonly atMs: number
  /** What happened. */
  readonly text: string
}

export interface ManifestFinding {
  /** `RULE/NAMESPACE/KIND/NAME`, and `/CAUSE` if an object can break the rule in several ways. It is the same in every check. */
  readonly id: string
  /** The rule that it breaks. See docs/reference/manifests.md. */
  readonly rule: ManifestRule
  /** What goes wrong, in one sentence. */
  readonly message: string
  /** The object to change. */
  readonly object: ManifestObject
  /** Such as `spec.template.spec.affinity`. It is '' for the whole object. */
  readonly field: string
  /** Where to make the change in your files. */
  readonly location: SourceLocation
  /** The events that led to it, in order. */
  readonly story: readonly StoryLine[]
  /** What `troupe why` said at that moment. */
  readonly why?: Explanation
  /** How to fix it. */
  readonly remedy: string
  /** The seeds that showed it. */
  readonly seeds: readonly string[]
  /** With the same input, these options repeat the run of the story. */
  readonly replay: { readonly seed: string; readonly seeds: 1; readonly steps?: readonly string[] }
  /** The index of that run in the result's `timelines`. */
  readonly timeline: number
  /** The workloads that it concerns, as `timelines` names them. */
  readonly workloads: readonly string[]
  /** The reason from the `accepted` option. Such a finding does not fail the check. */
  readonly accepted?: string
  /** In a repository of Flux or Argo CD, the application that has it. Add it to the options of a replay, as `applications`. */
  readonly application?: string
  /** Further applications that deploy the same object from the same file, and have this finding too. */
  readonly alsoIn?: readonly string[]
  /** The revision of the `base` option has it too. Such a finding does not fail the check. */
  readonly isInBase?: boolean
}

/** A state lasts until the next one. */
interface StateChange<State> {
  /** Virtual time since the start of the run. */
  readonly atMs: number
  /** The state from then on. */
  readonly state: State
}

/** A pod is 'pending' until it has a node, and 'down' while its node is stopped. */
export type PodState = 'pending' | 'starting' | 'ready' | 'terminating' | 'down' | 'finished' | 'gone'
export type NodeState = 'ready' | 'cordoned' | 'stopped'

/** The pods and nodes of one run, over virtual time. */
export interface PodTimeline {
  /** The run's seed. */
  readonly seed: string
  /** The parts of the run, such as a rollout or a drain, with their times. */
  readonly phases: readonly { readonly title: string; readonly fromMs: number; readonly toMs: number }[]
  /** Each node and its states. */
  readonly nodes: readonly { readonly name: string; readonly zone: string; readonly states: readonly StateChange<NodeState>[] }[]
  /** Each pod and its states. */
  readonly pods: readonly {
    readonly name: string
    /** Such as `Deployment default/web`. */
    readonly workload: string
    /** '' if it was never scheduled. */
    readonly node: string
    readonly states: readonly StateChange<PodState>[]
  }[]
}

export interface AcceptedManifestFinding {
  /** The finding's id, as the report prints it. */
  readonly id: string
  /** Why the finding is acceptable. */
  readonly reason: string
}

/** What one Flux or Argo CD object deploys, or the manifests of the input that none deploys. */
export interface ManifestApplication {
  /** Such as `helmrelease/media/plex`. If several clusters have that name, a cluster's path and a colon come first. */
  readonly name: string
  /** The outcome of its check, or why it had none. 'unchanged' and 'removed' compare it with the `base` option's revision. */
  readonly status: Outcome | 'left-out' | 'excluded' | 'unchanged' | 'removed'
  /** Why it is 'left-out' or 'inconclusive'. */
  readonly reason?: string
  /** Where it is declared. */
  readonly location?: SourceLocation
  /** What its check measured. */
  readonly checked?: readonly string[]
  /** If it was checked, its objects after the sync, such as `Deployment shop/web`. That includes what is not pruned, and no hook. */
  readonly objects?: readonly string[]
}

export interface ManifestResult extends Assessment {
  /** The problems that were found, the most harmful rule first. Each fails the check unless it is accepted or the base has it too. */
  readonly findings: readonly ManifestFinding[]
  /** Expected consequences, and problems that depend on a guess. They do not fail the check. The most harmful rule is first. */
  readonly notes: readonly ManifestFinding[]
  /** What the check could not know, and took to be so. Each is a sentence. */
  readonly assumed: readonly string[]
  /**
   * An entry is 'stale' if a whole check did not find it, and 'untested' if `gap` could have hidden it. One that matches several
   * findings accepts none, and has their ids in `replacements`.
   */
  readonly accepted: readonly (AcceptedManifestFinding & {
    readonly status: 'found' | 'stale' | 'untested'
    readonly gap?: string
    readonly replacements?: readonly string[]
  })[]
  /** Such as `Deployment default/web`. */
  readonly workloads: readonly string[]
  /** The number of nodes in the simulated cluster. */
  readonly nodes: number
  /** The number of zones that they are spread over. */
  readonly zones: number
  /** The seeds that were run. */
  readonly seeds: readonly string[]
  /** The first seed's run, and then the other runs that findings and notes refer to. */
  readonly timelines: readonly PodTimeline[]
  /** Present if the input has Flux or Argo CD objects, or the check has a `base`. `nodes` and `zones` are then the most that one needed. */
  readonly applications?: readonly ManifestApplication[]
  /** @internal In the result of one application, its `objects`. */
  readonly objects?: readonly string[]
}

export interface ManifestCheckOptions {
  /** The namespace of objects that name none. Default 'default'. */
  readonly namespace?: string | undefined
  /** '1.34' to '1.37'. Default '1.36'. */
  readonly kubernetesVersion?: string | undefined
  /** The `feature-gates` and `runtime-config` flags of your kube-apiserver, as in createCluster(). The gates apply to every component. */
  readonly kubeApiServer?: Pick<KubeApiServerArguments, 'feature-gates' | 'runtime-config'> | undefined
  /** The first seed. Default '1'. */
  readonly seed?: string | undefined
  /** The number of seeds. Default 2, or 4 for up to 100 pods with a PriorityClass or a DoNotSchedule spread constraint. */
  readonly seeds?: number | undefined
  /** The steps to run after the installation, such as `drain` or `restart:default/deployment/web`. Default: all. */
  readonly steps?: readonly string[] | undefined
  /** Leaves out steps until each finding needs all that remain. Default: only the other kinds of step, up to 100 pods. */
  readonly shrink?: boolean | undefined
  /** Rules whose notes become findings, such as `single-replica`. */
  readonly failOn?: readonly ManifestRule[] | undefined
}
