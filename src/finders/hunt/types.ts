/** The public types of troupe/hunt; see docs/guides/hunt.md. */

import type { Assessment } from '../../base/obligations.js'
import type { ManifestSource } from '../../cluster/config/manifest-source.js'
import type { ClusterOptions } from '../../cluster/config/options.js'
import type { Cluster } from '../../cluster/threads/types.js'
import type { Diagnostics } from '../../faults/verdicts/diagnostics/types.js'
import type { ShardRecord } from '../../faults/verdicts/search/shard.js'
import type { Explanation } from '../../kubernetes/why/explanation.js'
import type { Point } from './point-types.js'

export type {
  ChangePoint,
  DriftPoint,
  EarlyPoint,
  ErrorPoint,
  LagPoint,
  MissedPoint,
  Point,
  RequestPosition,
  SlowPoint,
  StalePoint,
  StaleReadPoint,
  WritePoint,
} from './point-types.js'
export { errorCodes } from './point-types.js'

export const huntFaults = [
  'crash-after',
  'crash-before',
  'lost-response',
  'conflict',
  'stale-view',
  'missed-event',
  'api-error',
  'lagging-cache',
  'drift',
  'early-change',
  'unready-pods',
  'restart',
  'hand-over',
  'deposed-leader',
  'slow-response',
  'stale-read',
  'late-collection',
] as const
export type HuntFault = (typeof huntFaults)[number]
/** From the worst to the mildest. */
export const harms = ['data-loss', 'outage', 'leak', 'misconfiguration', 'unrepaired-edit', 'no-effect'] as const
export type Harm = (typeof harms)[number]

export type WorkloadStep = {
  /** The namespace of objects that name none. */
  readonly namespace?: string
  /** The time limit of this step, such as '2m'. Default: the hunt's `timeoutMs`. */
  readonly timeout?: string
} & (
  | { readonly apply: ManifestSource }
  /** Changes the object 'TYPE/NAME' with a JSON merge patch. */
  | { readonly patch: string; readonly merge: object }
  /** Deletes objects, and waits until they are gone. */
  | { readonly delete: ManifestSource }
  /** Waits until the object 'TYPE/NAME' meets a condition. */
  | { readonly wait: string; readonly for: string }
  /** Waits until a field of the object has this value. */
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
  /**
   * A custom resource, or an object of a built-in kind. Without a workload, hunt creates it, changes it, deletes it and creates it again.
   */
  readonly sample?: ManifestSource
  /**
   * A kubebuilder project that supplies the CRDs, sample and environment that are not given. Default: '.' without a workload and a sample.
   */
  readonly project?: string
  /** Called before the cluster starts, with what was chosen from the project. The result's `notes` repeat it. */
  readonly onProject?: (choices: readonly string[]) => void
  /** Also tests changes to the sample that are generated from its CRD's schema. */
  readonly explore?: boolean
  /** Explores only these fields, such as `spec.resources`, and those below them. `*` matches any text. */
  readonly fields?: readonly string[]
  /** NAME or NAMESPACE/NAME. Default: the operator has all permissions. */
  readonly serviceAccount?: string
  /** The faults to inject. Each must have a point, or the hunt is inconclusive. Default: all that apply. */
  readonly faults?: readonly HuntFault[]
  /** `Kind` or `Kind:field.path` to leave out of comparisons. `*` matches any text. The name of an invariant or a check turns it off. */
  readonly ignore?: readonly string[]
  /** `Kind`, `Kind/NAME`, or either with `:field.path`: drift that the operator need not repair. `*` matches any text. */
  readonly allowDrift?: readonly string[]
  /**
   * A command that starts a mock or an emulator of an outside HTTP service on `{port}`, afresh for each run. The operator's calls to it
   * get faults. Its address is $SERVICE_URL, and replaces `{service}` in `command`, `env`, `set`, `manifests`, `sample`, the workload's steps,
   * `check` and `reset`.
   */
  readonly service?: readonly string[]
  /** A command that prints state outside the API. Its output and exit status are compared like an object. */
  readonly check?: readonly string[]
  /** A command that clears state outside the API before each run. With `service`, it can prepare the new service. */
  readonly reset?: readonly string[]
  /** Instead of each point, tests this many runs with two to four random points each. At most 10,000. */
  readonly random?: number
  /** Chooses the random runs. Default 1. */
  readonly seed?: number
  /** Reduces each finding to the fewest faults and changes. Default true. */
  readonly shrink?: boolean
  /**
   * Most clusters that test points at once, up to 16. `{job}` in `command`, `check` and `reset` is the cluster's number.
   * Default: up to 12, by the machine's idle cores and memory, or 1 where more may not be safe, as with `setup`.
   */
  readonly jobs?: number
  /** 'I/N': tests only the Ith of N parts of the points. */
  readonly shard?: string
  /** The result of an earlier hunt with the same options, or the path of its JSON. Points that passed or failed are not tested again. */
  readonly resume?: string | HuntResult
  /** The file in which the runs without faults are saved. With `shard` or `resume`, they are reused if the operator is still the same. */
  readonly learning?: string
  /** Only saves `learning`. All points are skipped, so the result is inconclusive. */
  readonly learnOnly?: boolean
  /** Runs only this: a finding's plan or a chaos plan, or the path of either. */
  readonly plan?: string | object
  /** No new point starts after this time, and those that are still running are stopped 10 s later. Default: no limit. */
  readonly budgetMs?: number
  /** Lets a hunt with a budget pass although some points are untested. It needs one tested point, and no unconfirmed failure. */
  readonly allowPartial?: boolean
  /** Findings that do not fail the hunt, or the path of a YAML file with that list. */
  readonly accepted?: string | readonly AcceptedFinding[]
  /** The mildest harm that fails the hunt. Default 'unrepaired-edit'. */
  readonly failOn?: Harm
  /** Idle time after which the operator counts as finished. Default 500. */
  readonly settleMs?: number
  /** Idle time allowed for repairing a wrong state. Default 5,000. */
  readonly recoveryMs?: number
  /**
   * Further time in which a timer of the operator may repair a wrong state. Default 75,000, within 2 to 30 times `recoveryMs`.
   * Unless this is set or `recoveryMs` is lowered, a state that a restart repairs gets 330,000.
   */
  readonly repairTimeoutMs?: number
  /** Runs the whole workload for every point, instead of only the faulted change. */
  readonly wholeRuns?: boolean
  /** Limit for starting, for one step and for settling. Default 60,000. */
  readonly timeoutMs?: number
  /** Limit for resetting the cluster, and for the `reset` command. Default 60,000. */
  readonly resetTimeoutMs?: number
  /** Options of the clusters. Default: one node or as many as anti-affinity needs, the sim runtime and one store replica. */
  readonly cluster?: Omit<ClusterOptions, 'manifests' | 'signal' | 'dataDir' | 'store'>
  /** Aborting it stops the hunt, which then rejects. The error's `details.result` has the result so far, if there is one. */
  readonly signal?: AbortSignal
  /** Called for each job's cluster before its first run. Every run starts from the state that it leaves. */
  readonly setup?: (cluster: Cluster) => unknown
  /** Called for each job's cluster when it has started. Unlike `setup`, it does not limit the default of `jobs`. */
  readonly onCluster?: (cluster: Cluster, stopped: AbortSignal) => unknown
  /** Called when the hunt moves on to another run or step. */
  readonly onProgress?: (progress: HuntProgress) => void
  /**
   * Called with the result so far when a point shows a failure, when all points are known, and after each. It can be saved for `resume`.
   */
  readonly onResult?: (result: HuntResult) => unknown
}

export interface HuntProgress {
  /** What the hunt is doing. 'learning' is the runs without faults, and 'confirming' repeats a point that failed. */
  readonly phase: 'learning' | 'testing' | 'confirming' | 'installing' | 'shrinking'
  /** The number of runs, points or findings that come before the current one in this phase. */
  readonly done: number
  /** Their number in all. */
  readonly of: number
  /** The number of findings so far. */
  readonly findings: number
  /** An estimate of the time until the last point, or the rest of the budget. Absent while neither is known. */
  readonly remainingMs?: number
  /** The current run, in words. */
  readonly description: string
  /** While learning, the workload's current step. */
  readonly step?: string
  /** Lines to show once, such as why a step is waiting, or a new finding. */
  readonly notice?: string
}

/** Sets a field such as ['spec', 'replicas']. Without a value, it removes the field. */
export interface SampleChange {
  /** The keys and list indexes that lead to the field. */
  readonly path: readonly (string | number)[]
  /** The new value. */
  readonly value?: unknown
}

export interface HuntPlan {
  /** Distinguishes it from a chaos plan. */
  readonly kind: 'HuntPlan'
  /** The fault and its moment, in words. */
  readonly description: string
  /** The fault to inject, and when. */
  readonly point: Point
  /** Further faults in the same run. */
  readonly morePoints?: readonly Point[]
  /** The workload's changes to leave out, with their wait steps. The others keep their numbers. */
  readonly omitChanges?: readonly number[]
  /** For a workload made from a sample, the changes between its creation and deletion. Default: up to two that are not undone. */
  readonly sampleChanges?: readonly SampleChange[]
}

export interface Difference {
  /** Such as 'ConfigMap default/web'. `*` stands for a generated name. */
  readonly object: string
  /**
   * How it differs from the runs without faults. 'recreated': it was deleted and created again. 'regenerated': a generated value was
   * replaced. 'inconsistent': a copy no longer matches its source. 'transient': it was created after a fault, and is gone again.
   */
  readonly type: 'missing' | 'extra' | 'changed' | 'recreated' | 'regenerated' | 'inconsistent' | 'transient'
  /** The fields that differ. Values are JSON text, and an absent value means an absent field. */
  readonly fields: readonly { readonly path: string; readonly expected?: string; readonly actual?: string }[]
}

/**
 * A violated invariant, or 'WorkloadFailed', 'OperatorFailed', 'NotSettled', 'PlanFailed', or the check of a fault or of `explore`, such as
 * 'Duplicates'.
 */
export interface Failure {
  /** The name of the check that failed. */
  readonly check: string
  /** For 'WorkloadFailed': the code of the error that ended the step, such as 'NotSettled'. */
  readonly cause?: string
  /** What went wrong. */
  readonly message: string
}

export interface TimelineEntry {
  /** Milliseconds since the start of the run. */
  readonly atMs: number
  /** What acted. */
  readonly source: 'workload' | 'operator' | 'fault'
  /** A workload's change or other step, the operator's start, exit or request, or a fault. Versions before 0.3.0 left it out. */
  readonly kind?: 'change' | 'step' | 'start' | 'exit' | 'request' | 'fault'
  /**
   * For a request: its verb, resource and object, as in 'create services default/web'. A call to the outside service begins with 'service'.
   */
  readonly subject?: string
  /** For a request: the HTTP status of the response. */
  readonly status?: number
  /** What happened, in words. */
  readonly message: string
}

export interface Evidence {
  /** How objects differ from the runs without faults. The first is the object that went wrong first. */
  readonly differences: readonly Difference[]
  /** The checks that failed. */
  readonly failures: readonly Failure[]
  /** `troupe why` for the first few objects that are wrong. */
  readonly causes?: readonly Explanation[]
  /** The workload's changes until the failure, in order. Versions up to 0.5.0 left them out. */
  readonly steps?: readonly string[]
  /** What the workload, the operator and the faults did, in order. */
  readonly timeline: readonly TimelineEntry[]
  /** The operator's last lines of output. */
  readonly output: readonly string[]
  /** The pods' states, the Events and the containers' logs at the end of the run. */
  readonly diagnostics?: Diagnostics | undefined
}

/** 'plan' is a chaos plan, and 'random' a run with several faults. */
export type PointKind = HuntFault | 'plan' | 'random' | 'explore'

export interface AcceptedFinding {
  /** The finding's id, as the report prints it. */
  readonly id: string
  /** Why the finding is acceptable. */
  readonly reason: string
  /** A fault that shows the finding. With it, a hunt of only that fault can report the entry as stale. */
  readonly fault?: PointKind
}

export interface AcceptedResult extends AcceptedFinding {
  /** stale: every point that could show the finding was tested, and none did. */
  readonly status: 'found' | 'stale' | 'untested'
  /** Why it is untested. */
  readonly gap?: string
  /** Set if it has an older id that several findings share, and so accepts none. These are their ids. */
  readonly replacements?: readonly string[]
}

export interface Finding extends Evidence {
  /** The same in every hunt that sees these symptoms under this class of fault. */
  readonly id: string
  /** Set if `id` is an older id from the `accepted` option. This is the id that the entry should have instead. */
  readonly currentId?: string
  /** Other ids under which it can be accepted, such as those of 0.2.0. */
  readonly aliases?: readonly string[]
  /** The ids of its points that show only a part of the damage, or have a related fault. A hunt that tests only those reports these ids. */
  readonly partIds?: readonly string[]
  /** The worst damage that it shows. */
  readonly harm: Harm
  /** Its harm is milder than `failOn`, so it does not fail the hunt. */
  readonly isBelowThreshold?: boolean
  /** The reason from the `accepted` option. Such a finding does not fail the hunt. */
  readonly accepted?: string
  /** The kind of fault that showed it. */
  readonly fault: PointKind
  /** The fault and its moment, in words. */
  readonly description: string
  /** The points that show these symptoms under one class of fault share the finding. */
  readonly symptoms: readonly string[]
  /** Whether hunt has tried to leave faults and changes out of the plan. */
  readonly isShrunk?: boolean
  /** Pass it as the `plan` option to reproduce the finding. */
  readonly plan: object
}

/** What a fault really did, in the unit that docs/reference/hunt.md gives for it. */
export interface Effect {
  /** The kind of fault, or 'plan' for a chaos plan. */
  readonly fault: HuntFault | 'plan'
  /** The size of the effect. */
  readonly measured: number
}

export interface PointResult {
  /** The same point has the same id in every hunt. */
  readonly id: string
  /** The kind of fault. */
  readonly fault: PointKind
  /** The fault and its moment, in words. */
  readonly description: string
  /** unconfirmed: a failure did not repeat, or load may explain it. not-reached: the fault never acted. skipped: it was not tested. */
  readonly outcome: 'passed' | 'failed' | 'unconfirmed' | 'not-reached' | 'skipped'
  /** The finding's number, from 1. Several points can share one. */
  readonly finding?: number
  /** In a point that passed, one for each of its faults. */
  readonly effects?: readonly Effect[]
  /** It passed in a run that left out earlier or later changes. */
  readonly isShort?: boolean
  /** It is unconfirmed, but would be accepted or below `failOn`. So it does not prevent a pass. */
  readonly isTolerated?: boolean
  /** In an unconfirmed point: its failed run, as far as that had come. Only the first ten have the operator's output and diagnostics. */
  readonly evidence?: Evidence
  /** In an unconfirmed point: pass it as the `plan` option to test the point again. Versions up to 0.5.0 left it out. */
  readonly plan?: object
  /** Why an unconfirmed point is not a finding. docs/reference/hunt.md says what confirms each. */
  readonly doubt?: 'cut-short' | 'slow-timer' | 'not-repeated' | 'overloaded' | 'no-control' | 'no-network'
  /** What an unconfirmed point showed. */
  readonly symptoms?: readonly string[]
}

/** Digests of what a hunt tested. */
export interface InputDigests {
  /** Its command with the programs and scripts that it names, or its chart, values files and image archives. */
  readonly operator: string
  /** The objects of `manifests`. */
  readonly manifests: string
  /** The workload, the sample and the stand-ins. */
  readonly workload: string
  /** The other options that decide what is tested, apart from `shard`. */
  readonly options: string
}

/** What mergeHunts() needs to know about a shard. */
export interface HuntShard extends ShardRecord {
  /** The fingerprint of the same hunt without `shard`. */
  readonly fingerprint: string
  /** A digest of `accepted`, `failOn` and `allowPartial`. */
  readonly rules: { readonly id: string; readonly allowPartial: boolean }
  /** The points that it derived and left to other shards. */
  readonly otherPoints: readonly Pick<PointResult, 'id' | 'fault' | 'description'>[]
  /** Its points that turned out to have nothing to act on. */
  readonly idlePoints: readonly Pick<PointResult, 'id'>[]
  /** What each of its failed points showed, by which the findings of several shards are grouped. */
  readonly failures: readonly { readonly plan: object; readonly symptoms: readonly object[] }[]
  /** The kinds that the options name. Some shard must have a point of each. */
  readonly needs: readonly Pick<PointResult, 'fault'>[]
  /** The entries of `accepted`, as they would be if there were no other shards. */
  readonly accepted: readonly AcceptedResult[]
}

/** The outcome 'passed' means that every point passed, apart from what `accepted`, `failOn` and `allowPartial` permit. */
export interface HuntResult extends Assessment {
  /** The operator and its arguments. Empty for an operator in pods. */
  readonly command: readonly string[]
  /** The chart or Deployment of an operator in pods. */
  readonly deployed?: string
  /** The problems that were found, the worst first. */
  readonly findings: readonly Finding[]
  /** One for each entry of the `accepted` option. */
  readonly accepted?: readonly AcceptedResult[]
  /** The outcome of each point, which is one fault at one moment. */
  readonly points: readonly PointResult[]
  /** What failed in every run without faults. If it is set, the hunt stopped before it tested its points. */
  readonly failuresWithoutFaults?: readonly Failure[]
  /** Fields and objects that differed between fault-free runs. */
  readonly varying: readonly string[]
  /** Limits of this result. */
  readonly notes: readonly string[]
  /** Identifies the options that must be the same to resume this hunt. */
  readonly fingerprint?: string
  /** They must also be the same to resume it. Versions up to 0.4.0 left them out. */
  readonly digests?: InputDigests
  /** Set with the option `shard`. */
  readonly shard?: HuntShard
  /** For a workload made from a sample, the changes between its creation and deletion. */
  readonly sampleChanges?: readonly SampleChange[]
  /** The least time for which a wrong state could have been repaired before it became a finding. Versions up to 0.5.0 left it out. */
  readonly repairWaitMs?: number
  /** The length of the whole hunt. */
  readonly durationMs: number
  /** The rate at which points were tested. */
  readonly pointsPerMinute: number
  /** Number of clusters that tested points. */
  readonly jobs: number
}
