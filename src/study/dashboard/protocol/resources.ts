import type { Explanation } from '../../../kubernetes/scheduler/protocol.js'
import type { Explanation as Causes } from '../../../kubernetes/why/explanation.js'
import type { NoParams } from './api.js'

export interface Kind {
  /** As kubectl takes it: 'pods', 'deployments.apps'. */
  readonly type: string
  readonly kind: string
  readonly group: string
  readonly namespaced: boolean
}

export interface Ref {
  readonly type: string
  readonly namespace: string
  readonly name: string
}

/** The version of an object that the page showed. A write fails with 'Conflict' if it would replace something else. */
export interface Seen {
  readonly uid: string
  readonly resourceVersion: string
}

type Write = Ref & { readonly seen: Seen }

export interface Row {
  readonly namespace: string
  readonly name: string
  readonly createdAt: number
  readonly cells: readonly string[]
}

export interface Column {
  readonly name: string
  /** Above 0 for the columns of `kubectl get -o wide`. */
  readonly priority?: number
}

export interface TableUpdate {
  /** If present, the update replaces the whole table. */
  readonly columns?: readonly Column[]
  /** By NAMESPACE/NAME. Null removes a row. */
  readonly rows: readonly (readonly [string, Row | null])[]
}

export interface ObjectDetails {
  readonly kind: string
  readonly seen: Seen
  readonly yaml: string
  /** kubectl's columns. */
  readonly summary: Readonly<Record<string, string>>
  readonly labels: Readonly<Record<string, string>>
  readonly conditions: readonly { readonly type: string; readonly status: string; readonly message: string }[]
  /** Of an object with a scale subresource. */
  readonly replicas: number | undefined
  readonly hasRevisions: boolean
  /** Whether it selects or runs pods. */
  readonly hasPods: boolean
  /** Of a pod, the default container first. */
  readonly containers: readonly { readonly name: string; readonly image: string }[] | undefined
  /** Of a Secret: its decoded or masked values. */
  readonly secret: Readonly<Record<string, string>> | undefined
}

export interface PodList {
  readonly pods: readonly (Omit<Ref, 'type'> & { readonly status: string; readonly ready: string })[]
  readonly hasMore: boolean
}

export interface OwnerNode extends Ref {
  readonly kind: string
  readonly status: string
  readonly isSubject: boolean
  readonly children: readonly OwnerNode[]
  readonly omitted: number
}

export interface LinkedObject extends Ref {
  readonly kind: string
}

/** A field that names or selects something. */
export interface ObjectLink {
  /** Its path in the object that has it. */
  readonly field: string
  readonly value: string
  /** 'doubtful': it leads nowhere, which may be harmless. 'optional': it leads nowhere, which is allowed. */
  readonly state: 'ok' | 'broken' | 'doubtful' | 'optional' | 'unknown'
  /** What is wrong, as the rest of a sentence that begins with the field. '' if nothing is. */
  readonly problem: string
  /** The objects at its other end, and the number of those that are left out. */
  readonly objects: readonly LinkedObject[]
  readonly omitted: number
  /** The other objects that `problem` names: what it could have meant, or what is in its way. */
  readonly nearest: readonly LinkedObject[]
}

export interface LinkList {
  readonly links: readonly ObjectLink[]
  readonly omitted: number
}

export interface ObjectLinks {
  readonly outgoing: LinkList
  readonly incoming: LinkList
  /** The kinds that could not be listed. */
  readonly unread: readonly string[]
}

export interface ObjectEvent {
  readonly at: number
  readonly isWarning: boolean
  readonly reason: string
  readonly message: string
  readonly count: number
}

export interface Revision {
  readonly revision: number
  readonly createdAt: number
  readonly images: readonly string[]
  /** The pod template as YAML. */
  readonly template: string
}

export interface History {
  readonly seen: Seen
  /** The object's own pod template as YAML. It can be newer than every revision. */
  readonly template: string
  /** Newest first. */
  readonly revisions: readonly Revision[]
}

/** The change from `original` to `edited`, both YAML, is applied to the current object. */
export interface Edit extends Ref {
  readonly original: string
  readonly edited: string
}

export interface Review {
  readonly before: string
  readonly after: string
  /** The edited fields that another client may have changed since the edit began. `after` has the edit's values. */
  readonly conflicts: readonly string[]
  readonly seen: Seen
}

export interface ResourcesApi {
  calls: {
    kinds: { params: NoParams; result: readonly Kind[] }
    object: { params: Ref & { reveal?: boolean }; result: ObjectDetails }
    /** One tree for each topmost owner. */
    owners: { params: Ref; result: readonly OwnerNode[] }
    pods: { params: Ref; result: PodList }
    links: { params: Ref; result: ObjectLinks }
    /** Oldest first. */
    events: { params: Ref; result: readonly ObjectEvent[] }
    /** `field` is '' for the object itself. */
    why: { params: Ref & { field: string }; result: Causes }
    /** A server-side dry run. */
    review: { params: Edit & { reveal?: boolean }; result: Review }
    save: { params: Write & Edit; result: undefined }
    scale: { params: Write & { replicas: number }; result: undefined }
    revisions: { params: Ref; result: History }
    rollback: { params: Write & { revision: number }; result: undefined }
    delete: { params: Write; result: undefined }
  }
  /** An empty namespace means all. */
  streams: { table: { params: Omit<Ref, 'name'>; item: TableUpdate } }
}

export interface ContainerRef extends Omit<Ref, 'type'> {
  readonly container: string
}

type TerminalInput = { readonly text: string } | { readonly cols: number; readonly rows: number }

export interface PodsApi {
  calls: { explain: { params: { uid: string }; result: Explanation | null } }
  streams: {
    log: { params: ContainerRef & { previous: boolean }; item: string }
    /** The page sends `{ ack: true }` when it has drawn an item. */
    terminal: { params: ContainerRef & { command: readonly string[] }; item: string; input: TerminalInput | { readonly ack: true } }
  }
}
