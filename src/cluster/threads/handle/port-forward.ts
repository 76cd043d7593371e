/** An open port forward to a pod. */
export interface PortForward extends AsyncDisposable {
  /** The local port, on 127.0.0.1. */
  readonly port: number
  /** http://127.0.0.1:PORT */
  readonly url: string
  /** Closes the listener and its connections. Stopping the cluster does the same. */
  close(): Promise<void>
}
