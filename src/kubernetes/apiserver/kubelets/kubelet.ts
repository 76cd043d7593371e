/** The API server's interface to a kubelet. messages.ts and https.ts implement it, and select.ts chooses between them. */
import type { ByteDuplex, HttpRequest, HttpResponse } from '../../http/listener.js'
import type { ExecMethod } from '../../kubelet-api/exec.js'
import type { ExecParams, LogsParams, PodName } from '../../kubelet-api/protocol.js'

export interface DialTarget {
  /** Absent: the node itself. */
  readonly pod?: PodName & { readonly ip: string }
  readonly port: number
  /** The server's certificate is not verified. */
  readonly tls: boolean
}

export interface Kubelet {
  /** The port of its API. */
  readonly port: number
  logs(params: LogsParams, signal: AbortSignal): Promise<AsyncIterable<Uint8Array>>
  exec(method: ExecMethod, params: ExecParams, incoming: HttpRequest): Promise<HttpResponse>
  portForward(pod: PodName, ports: readonly string[], incoming: HttpRequest): Promise<HttpResponse>
  /** Sends the request to `target`, a path and query of the kubelet's API. */
  proxy(target: string, incoming: HttpRequest): Promise<HttpResponse>
  /** Opens a TCP connection. The signal closes it. */
  dial(target: DialTarget, signal: AbortSignal): Promise<ByteDuplex>
}

export type Kubelets = (node: string, options?: { readonly skipTlsVerify: boolean }) => Kubelet

export const defaultKubeletPort = 10250
