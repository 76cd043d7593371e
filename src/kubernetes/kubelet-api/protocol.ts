/** The messages behind the kubelet API. Errors have the code 'NotFound' (pod or container), 'BadRequest', or one of the kernel's. */
import type { Protocol } from '../../kernel/protocol.js'

export interface PodName {
  readonly namespace: string
  readonly pod: string
  /** If set, a pod with another uid is not found. */
  readonly uid?: string
}

/** core/v1 PodLogOptions for one container. */
export interface LogsParams extends PodName {
  readonly container: string
  readonly follow?: boolean
  readonly previous?: boolean
  readonly timestamps?: boolean
  readonly sinceSeconds?: number
  readonly sinceTime?: string
  readonly tailLines?: number
  readonly limitBytes?: number
}

/** core/v1 PodExecOptions for one container. */
export interface ExecParams extends PodName {
  readonly container: string
  readonly command: readonly string[]
  readonly stdin: boolean
  readonly stdout: boolean
  readonly stderr: boolean
  readonly tty: boolean
  /** Kills the command when its stream closes. Only actors can set it: in Kubernetes, a command outlives its client. */
  readonly killOnClose?: boolean
}

export type ExecUp =
  | { readonly type: 'stdin'; readonly bytes: Uint8Array }
  | { readonly type: 'stdin-end' }
  | { readonly type: 'resize'; readonly width: number; readonly height: number }

export type ExecDown =
  | { readonly type: 'stdout' | 'stderr'; readonly bytes: Uint8Array }
  /** The last item. `message` when the command could not be run at all. */
  | { readonly type: 'exit'; readonly code: number; readonly message?: string }

/** The response to a GET. */
export interface KubeletResponse {
  readonly status: number
  readonly contentType: string
  readonly body: string
}

export interface KubeletApiProtocol extends Protocol {
  calls: {
    /** GET of a path, with its query: '/healthz', '/pods', '/configz', '/metrics', '/metrics/resource', '/stats/summary'. */
    http: { params: { readonly path: string }; result: KubeletResponse }
  }
  casts: Record<never, never>
  streams: {
    logs: { params: LogsParams; down: { readonly bytes: Uint8Array }; up: never }
    exec: { params: ExecParams; down: ExecDown; up: ExecUp }
    /** As exec, on the container's main process; `command` is empty. */
    attach: { params: ExecParams; down: ExecDown; up: ExecUp }
    /** A TCP connection to a port of the pod, with TLS if asked for: port-forward, pod and service proxy. */
    dial: {
      params: PodName & {
        readonly port: number
        readonly tls?: boolean
        readonly localhost?: boolean
      }
      down: { readonly bytes: Uint8Array }
      up: { readonly bytes: Uint8Array }
    }
  }
}

/** The actor that is this node's kubelet. */
export function kubeletName(node: string): string {
  return `kubelet-${node}`
}

export type StreamTarget =
  (ExecParams & { readonly type: 'exec' | 'attach' }) | (PodName & { readonly type: 'portForward'; readonly ports: readonly number[] })
