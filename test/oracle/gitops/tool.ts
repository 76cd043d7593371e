/** What the comparison needs from Flux or Argo CD. Each implements `Tool` in a folder of its own. */
import type { Random } from '../../../src/base/random.js'
import type { Testbed } from './testbed.js'

/** Maps a path to its content: a text, an object to write as YAML, or a list with one of these for each document. */
export type Files = Record<string, unknown>

/** What a generator needs to keep its case apart from the others in the cluster. */
export interface Place {
  /** A DNS label. The name of every namespace and cluster-scoped object of the case must contain it. */
  readonly id: string
  readonly gitUrl: string
  /** The Helm repository that serves the case's `charts`. */
  readonly chartsUrl: string
}

export interface Commits {
  /** The files of the first commit, which must sync. */
  readonly base: Files
  /** The files of the second commit. */
  readonly next: Files
  /** The files of each chart to publish. `Chart.yaml` is an object. */
  readonly charts?: readonly Files[]
  /** Whether the change uses a field that the check does not support, so that an inconclusive result is right. */
  readonly isUnsupported?: boolean
}

export interface Case extends Place, Commits {
  /** `SEED/CHANGE/NUMBER` */
  readonly name: string
}

export interface SyncResult {
  readonly succeeded: boolean
  /** The failure that the controller reported. */
  readonly detail: string
}

export interface Tool {
  /** The names of its programs in TROUPE_GITOPS_BIN. */
  readonly programs: readonly string[]
  /** The names of the changes that generate() can make. */
  readonly changes: readonly string[]
  generate(change: string, place: Place, random: Random): Commits
  /** Installs the CRDs and starts the controllers. */
  start(testbed: Testbed): Promise<void>
  /** Has the controllers sync `commit`, which is the head of the branch main. Rejects if they report neither success nor failure. */
  sync(testbed: Testbed, subject: Case, commit: string, isFirst: boolean): Promise<SyncResult>
}
