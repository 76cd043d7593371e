/** What other actors can request from the scheduler. */
import type { Protocol } from '../../kernel/protocol.js'

/** Nodes that one plugin rejected for the same reason. A node counts only for the first plugin that rejected it. */
export interface Rejection {
  readonly plugin: string
  readonly reason: string
  readonly count: number
  readonly examples: readonly string[]
}

export interface ScoreTable {
  /** The chosen node, then the best of the others. */
  readonly nodes: readonly string[]
  readonly plugins: readonly string[]
  /** Scores times weights: for each plugin, one for each node. */
  readonly scores: readonly number[]
}

/** A pod's last scheduling attempt. */
export interface Explanation {
  readonly at: number
  readonly attempts: number
  /** The chosen node. */
  readonly node: string | undefined
  /** Why there is none. */
  readonly message: string | undefined
  /** The Filter plugins that applied to the pod, in order. */
  readonly filters: readonly string[]
  readonly rejections: readonly Rejection[]
  /** Nodes that passed all filters. In a large cluster the search stops early. */
  readonly feasible: number
  /** Nodes are scored only if several are feasible. */
  readonly scoring: ScoreTable | undefined
}

export interface SchedulerProtocol extends Protocol {
  calls: {
    /** Null if this incarnation has no record of the pod. */
    explain: { params: { readonly uid: string }; result: Explanation | null }
  }
  casts: Record<never, never>
  streams: Record<never, never>
}
