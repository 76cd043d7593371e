/** The result of `troupe why`: a chain of writes, each with the reason that its writer recorded. It is plain JSON. */

/** The API server's path that serves explanations. */
export const whyPath = '/debug/troupe/why'

export interface ObjectName {
  /** The API group, or '' for the core group. */
  readonly group: string
  /** The kind, such as 'Deployment'. */
  readonly kind: string
  /** '' for a cluster-scoped object. */
  readonly namespace: string
  /** The object's name. */
  readonly name: string
}

export interface ObjectVersion extends ObjectName {
  /** The `metadata.resourceVersion` of this version. */
  readonly resourceVersion: string
}

/** What made an actor work. */
export interface Trigger {
  /**
   * `event`: a watch event. `list`: an informer's list, at start-up or after a broken watch. `retry`: an earlier attempt failed.
   * `internal`: the actor queued the work without an event, as for a sweep at its start.
   */
  readonly type: 'event' | 'list' | 'timer' | 'retry' | 'internal'
  /** The watched change. For a timer or a retry, it is the change that set the deadline or led to the first attempt. */
  readonly source?: TriggerSource
}

export interface TriggerSource extends ObjectVersion {
  /** What happened to the object. */
  readonly change: 'added' | 'modified' | 'deleted'
  /** Set if a list revealed the change. The actor did not see the events before that list. */
  readonly list?: 'start' | 'relist'
}

/** What one of Troupe's actors sends with a write. */
export interface Cause {
  /** What queued the work that made the write. */
  readonly trigger?: Trigger | undefined
  /** The version of the reconciled object that the actor read. */
  readonly read?: ObjectVersion | undefined
  /** The version on which the decision rested. The chain follows it instead of the trigger. */
  readonly basis?: ObjectVersion | undefined
  /** The fields of `basis`, or else of `read`, that decided. The chain follows the last write to one of them. */
  readonly fields?: readonly string[] | undefined
  /** The decision in a few words, such as '0 of 1 replicas existed'. It must not quote the contents of objects. */
  readonly reason?: string | undefined
}

export interface FieldChange {
  /** Such as `spec.containers[0].image`, `metadata.labels["app.kubernetes.io/name"]` or `status.conditions[Ready].status`. */
  readonly path: string
  /** The new value. It is kept only for a few fields that hold no secrets, such as replica counts and phases. */
  readonly value?: string | number | boolean
  /** Set if the write removed the field. */
  readonly removed?: true
}

/** One write. */
export interface CauseStep extends Cause {
  /** The name of one of Troupe's actors, or the first word of an outside client's User-Agent, which the client chooses. */
  readonly actor: string
  /** The authenticated user. */
  readonly user: string
  /** Whether the writer is an outside client, which records no causes. */
  readonly outside: boolean
  /** `deleted` and `evicted` begin a deletion, and may complete it. `removed` completes a deletion that had begun. */
  readonly verb: 'created' | 'updated' | 'patched' | 'bound' | 'deleted' | 'evicted' | 'removed'
  /** The version that the write produced. */
  readonly object: ObjectVersion
  /** RFC 3339, by the API server's clock. */
  readonly time: string
  /** The fields that the write changed. */
  readonly changes: readonly FieldChange[]
  /** Set if the write changed more fields than `changes` lists. */
  readonly moreChanges?: true
  /**
   * How the step follows from the one before it. `recorded`: the writer named its cause. `inferred`: the writer is an outside client,
   * and the link comes from an owner reference or from the object's spec. `later`: a later write to the object in question. Absent in the
   * first step.
   */
  readonly link?: 'recorded' | 'inferred' | 'later'
  /** Set if the writer had restarted and found its work in a list, so that the event which made the work necessary is unknown. */
  readonly afterRestart?: true
}

/** Why a chain does not reach its first cause. */
export interface ChainCut {
  /**
   * `dropped`: the history is full. `restarted`: the write is older than the API server's start. `unrecorded`: no reachable API server
   * recorded the write, or its writer named no cause. `forbidden`: the user may not read the next object. `too-long`: a limit was reached.
   */
  readonly reason: 'dropped' | 'restarted' | 'unrecorded' | 'forbidden' | 'too-long'
  /** The reason in words. */
  readonly message: string
}

/** Something that an object waits for now. */
export interface Blocker {
  /** The object that `message` is about. One of Troupe's actors has the group 'troupe.dev' and the kind 'Component'. */
  readonly object: ObjectName
  /** One word, such as 'Unschedulable', 'Finalizer' or 'NotFound'. docs/reference/why.md lists them. */
  readonly reason: string
  /** Continues a sentence that begins with the object's name, as in 'is cordoned'. */
  readonly message: string
  /** Whether this wait, or one of its blockers, shows an error or is overdue. Otherwise it may end by itself, or is intended. */
  readonly stuck: boolean
  /** Set for a risk or a guess that holds nothing up now. The notes of some reasons, such as 'Skewed', do not have it. */
  readonly note?: true
  /** The field with the broken reference, such as 'spec.volumes[0].secret.secretName'. */
  readonly field?: string
  /** The object that has `field`, if that is not `object`. */
  readonly referrer?: ObjectName
  /** What the reference could have meant, the best first. `text` says how it differs. */
  readonly nearest?: readonly { readonly object: ObjectName; readonly text: string }[]
  /** The write that set the field in question, or that deleted a missing object. Absent if it is unknown. */
  readonly by?: Pick<CauseStep, 'actor' | 'user' | 'outside' | 'time'> & { readonly resourceVersion: string }
  /** The injected fault that causes it. */
  readonly fault?: { readonly id: string; readonly type: string }
  /** What this one waits for in turn. Empty for a root cause. */
  readonly blockers: readonly Blocker[]
  /** The number of further blockers that are not listed. */
  readonly more?: number
}

export interface Explanation {
  /** The object that was asked about. */
  readonly object: ObjectName
  /** `deletion` if the object is gone or terminating and nothing else was asked. `write` if a resourceVersion was. */
  readonly question: 'existence' | 'deletion' | 'field' | 'write'
  /** The field's path, for the question `field`. */
  readonly field?: string
  /** The writes that led to it, oldest first. */
  readonly steps: readonly CauseStep[]
  /** Why the chain is incomplete. Absent if the first step is the first cause. */
  readonly cut?: ChainCut
  /** What the object waits for now. Absent if nothing was found, and for the question `write`. */
  readonly blockers?: readonly Blocker[]
  /** Set if one of `blockers` is stuck. */
  readonly stuck?: true
  /** What the search for blockers examined, such as 'its rollout and its pods'. */
  readonly checked?: readonly string[]
  /** Why the search for blockers is incomplete, such as 'you may not list pods'. */
  readonly notChecked?: readonly string[]
}

export interface WhyOptions {
  /** Default: 'default'. It is not used for a cluster-scoped object. */
  readonly namespace?: string | undefined
  /** Explains the last change of this field, such as 'spec.replicas'. */
  readonly field?: string | undefined
  /** Explains the write that produced this version of the object, or else the last one before it. */
  readonly resourceVersion?: string | undefined
  /** The time limit of the call, in milliseconds. */
  readonly timeoutMs?: number | undefined
  /** Aborting it cancels the call. */
  readonly signal?: AbortSignal | undefined
}
