/** The public types of troupe/hunt; see docs/guides/hunt.md. */
import type { ClusterOptions } from '../cluster/config/options.js'
import type { ManifestSource } from '../cluster/handle/options.js'
import type { Cluster } from '../cluster/types.js'

export const writeFaults = ['crash-after', 'crash-before', 'lost-response', 'conflict'] as const
export const huntFaults = [...writeFaults, 'stale-view', 'missed-event'] as const
export type HuntFault = (typeof huntFaults)[number]

export type WorkloadStep = { readonly namespace?: string; readonly timeout?: string | number } & (
  | { readonly apply: ManifestSource }
  | { readonly patch: string; readonly merge: object }
  | { readonly delete: ManifestSource }
  | { readonly wait: string; readonly for: string }
  | { readonly wait: string; readonly field: string; readonly equals: unknown }
)

export interface HuntOptions {
  /** The operator and its arguments. It gets $KUBECONFIG, and `{kubeconfig}` in an argument is replaced by the same path. */
  readonly command?: readonly string[]
  /** A Helm chart with the operator, which then runs in its own pods. It needs `helm` and the oci runtime. */
  readonly chart?: string
  /** Values files for the chart. */
  readonly values?: readonly string[]
  /** KEY=VALUE settings for the chart, as for `helm --set`. */
  readonly set?: readonly string[]
  /** The namespace of the chart's release. */
  readonly namespace?: string
  /** NAMESPACE/NAME of the operator's Deployment in `chart` or `manifests`. Default: the chart's only Deployment. */
  readonly deployment?: string
  /** Image archives to import before the operator is installed. */
  readonly images?: readonly string[]
  /** Gives a command a pod's environment: KUBERNETES_SERVICE_HOST and the files in /var/run/secrets. */
  readonly inCluster?: boolean
  /** Number of operator processes, at most 5. Default: 1, or the Deployment's own number. */
  readonly replicas?: number
  /** Limit for installing the chart or Deployment. Default 300,000. */
  readonly installTimeoutMs?: number
  /** Added to the operator's environment. */
  readonly env?: Readonly<Record<string, string>>
  /** Applied once, before the operator first starts. */
  readonly manifests?: ManifestSource
  /** Steps, a command, or the path of a file with either. */
  readonly workload?: string | readonly WorkloadStep[] | { readonly command: readonly string[] }
  /** A custom resource. Without a workload, hunt creates it, changes it, deletes it and creates it again. */
  readonly sample?: ManifestSource
  /** Also tests changes to the sample that are generated from its CRD's schema. */
  readonly explore?: boolean
  /** Explores only these fields, such as `spec.resources`, and those below them. `*` matches any text. */
  readonly fields?: readonly string[]
  /** NAME or NAMESPACE/NAME. Default: the operator has all permissions. */
  readonly serviceAccount?: string
  /** Default: all. */
  readonly faults?: readonly HuntFault[]
  /** `Kind` or `Kind:field.path` to leave out of comparisons. `*` matches any text. An invariant's name turns its check off. */
  readonly ignore?: readonly string[]
  /** Runs only this: a finding's plan or a chaos plan, or the path of either. */
  readonly plan?: string | object
  /** No new point starts after this time. Default: no limit. */
  readonly budgetMs?: number
  /** Idle time after which the operator counts as finished. Default 500. */
  readonly settleMs?: number
  /** Idle time allowed for repairing a wrong state. The confirming run allows three times as much. Default 5,000. */
  readonly recoveryMs?: number
  /** Limit for starting, for one step and for settling. Default 60,000. */
  readonly timeoutMs?: number
  /** Default: one node, the sim runtime and one store replica. */
  readonly cluster?: Omit<ClusterOptions, 'manifests' | 'signal' | 'dataDir' | 'store'>
  readonly signal?: AbortSignal
  /** Called before the first run. Every run starts from the state that it leaves. */
  readonly setup?: (cluster: Cluster) => unknown
  readonly onProgress?: (progress: HuntProgress) => void
}

export interface HuntProgress {
  readonly phase: 'learning' | 'testing' | 'confirming'
  readonly done: number
  readonly of: number
  readonly findings: number
  readonly description: string
}

/** A fault and the moment at which it happens. `change` counts the workload's changes from 1; 0 is the operator's start. */
export type Point = WritePoint | ViewPoint

export interface WritePoint {
  readonly fault: (typeof writeFaults)[number]
  readonly change: number
  /** Such as 'update widgets.example.com/status'. */
  readonly request: string
  /** NAMESPACE/NAME. Absent for creates and for names that vary. */
  readonly object?: string
  /** Among the matching writes that changed an object, from 1. */
  readonly occurrence: number
}

export type ViewPoint =
  /** Watch caches lag independently. With 'changed', only the resource types of the change are stale. */
  | { readonly fault: 'stale-view'; readonly change: number; readonly resources: 'all' | 'changed' }
  | { readonly fault: 'missed-event'; readonly change: number; readonly through: number }

export interface HuntPlan {
  readonly kind: 'HuntPlan'
  readonly description: string
  readonly point: Point
}

export interface Difference {
  /** Such as 'ConfigMap default/web'. `*` stands for a generated name. */
  readonly object: string
  readonly type: 'missing' | 'extra' | 'changed' | 'recreated'
  /** Values are JSON text. An absent value means an absent field. */
  readonly fields: readonly { readonly path: string; readonly expected?: string; readonly actual?: string }[]
}

/** A violated invariant, or 'WorkloadFailed', 'OperatorFailed', 'NotSettled' or 'PlanFailed'. */
export interface Failure {
  readonly check: string
  readonly message: string
}

export interface TimelineEntry {
  readonly atMs: number
  readonly source: 'workload' | 'operator' | 'fault'
  readonly message: string
}

export interface Finding {
  readonly fault: HuntFault | 'plan'
  readonly description: string
  readonly differences: readonly Difference[]
  readonly failures: readonly Failure[]
  readonly timeline: readonly TimelineEntry[]
  /** The operator's last lines of output. */
  readonly output: readonly string[]
  /** Pass it as the `plan` option to reproduce the finding. */
  readonly plan: object
}

export interface PointResult {
  readonly fault: HuntFault | 'plan'
  readonly description: string
  /** unconfirmed: a failure did not repeat, or load may explain it. not-reached: the fault never acted. skipped: the budget ran out. */
  readonly outcome: 'passed' | 'failed' | 'unconfirmed' | 'not-reached' | 'skipped'
  /** The finding's number, from 1. Points with the same symptoms share one. */
  readonly finding?: number
  /** What an unconfirmed point showed. */
  readonly symptoms?: readonly string[]
}

export interface HuntResult {
  /** 'passed' means that every point passed. */
  readonly verdict: 'passed' | 'failed' | 'inconclusive'
  readonly command: readonly string[]
  readonly findings: readonly Finding[]
  readonly points: readonly PointResult[]
  /** Fields and objects that differed between fault-free runs. */
  readonly varying: readonly string[]
  /** What the runs checked, in words. */
  readonly checked: readonly string[]
  /** Limits of this result. */
  readonly notes: readonly string[]
  readonly durationMs: number
  readonly pointsPerMinute: number
}
