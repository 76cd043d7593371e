/** The options of `troupe up` and `troupe start`, as given and as resolved. */
import type { ClusterOptions } from '../library/index.js'
import type { Recalled } from './remembered.js'

/** The flags that are not cluster options. */
export interface UpFlags {
  readonly config?: string
  readonly name?: string
  readonly dataDir?: string
  readonly kubeconfig?: string
  readonly forget?: readonly string[]
  readonly ephemeral?: boolean
  readonly containerRuntimeEndpoint?: string | undefined
  readonly restore?: string
  readonly detach?: boolean
  readonly json?: boolean
  readonly quiet?: boolean
  readonly verbose?: boolean
  /** Set by `troupe start`. */
  readonly start?: {
    /** Whether the cluster is merged into the first of kubectl's files, whose current context takes precedence. */
    readonly isFound: boolean
  }
}

export interface UpOptions extends UpFlags {
  readonly name: string
  /** The cri runtime exists only in the CLI, which builds it from createCluster() and joinCluster(). */
  readonly isCri: boolean
  /** The remembered options, overridden by the configuration file and then by the flags. */
  readonly cluster: ClusterOptions
  /** The options that the data directory remembers, with the given ones applied. Set only when a cluster with a data directory starts. */
  readonly recalled?: Recalled
}
