/** The public types of connectCluster(). */
import type { Cluster } from '../types.js'

export interface ConnectOptions {
  /** An administrator's kubeconfig, as a path or as text. Default: the file that KUBECONFIG names. */
  readonly kubeconfig?: string | undefined
  /** Default: the current context. */
  readonly context?: string | undefined
  /** Limits the time to connect. Default 30,000. */
  readonly timeoutMs?: number | undefined
  /** Aborting it cancels the attempt, or closes the connection. */
  readonly signal?: AbortSignal | undefined
}

/** A cluster that another process runs. */
export interface ConnectedCluster extends Omit<Cluster, 'stop' | 'servers' | 'dataDir' | 'kubeconfigPath' | 'etcd'> {
  /** Ends this connection's calls, streams and plans. The cluster keeps running, and so do injected faults. Idempotent. */
  close(): Promise<void>
}
