/**
 * What a kubelet can be asked by the API server: the streaming halves of the pod subresources. Codes: 'NotFound' (no
 * such pod or container here), 'BadRequest' (details.message is the text a client is to see), else the kernel's own.
 */
import type { Protocol } from '../../kernel/protocol.js'

/** core/v1 PodLogOptions, and whose log. */
export interface LogsParams {
  readonly namespace: string
  readonly pod: string
  readonly container: string
  readonly follow?: boolean
  readonly previous?: boolean
  readonly timestamps?: boolean
  readonly sinceSeconds?: number
  readonly sinceTime?: string
  readonly tailLines?: number
  readonly limitBytes?: number
}

/** core/v1 PodExecOptions, and where. */
export interface ExecParams {
  readonly namespace: string
  readonly pod: string
  readonly container: string
  readonly command: readonly string[]
  readonly stdin: boolean
  readonly stdout: boolean
  readonly stderr: boolean
  readonly tty: boolean
}

export type ExecUp =
  | { readonly type: 'stdin'; readonly bytes: Uint8Array }
  | { readonly type: 'stdin-end' }
  | { readonly type: 'resize'; readonly width: number; readonly height: number }

export type ExecDown =
  | { readonly type: 'stdout' | 'stderr'; readonly bytes: Uint8Array }
  /** The last item. `message` when the command could not be run at all. */
  | { readonly type: 'exit'; readonly code: number; readonly message?: string }

/** What the kubelet's own HTTP API answers. */
export interface NodeAnswer {
  readonly status: number
  readonly contentType: string
  readonly body: string
}

export interface KubeletProtocol extends Protocol {
  calls: {
    /** Fault injection: kills those of the containers that are running. */
    killContainers: { params: { readonly ids: readonly string[] }; result: { readonly killed: number } }
    /** GET of a path of its HTTP API: '/healthz', '/pods', '/configz', '/metrics', '/metrics/resource', '/stats/summary'. */
    http: { params: { readonly path: string }; result: NodeAnswer }
    /** Kills all containers without reporting it, as a power cut would. The caller then stops the kubelet. */
    powerOff: { params: Record<never, never>; result: Record<never, never> }
  }
  casts: Record<never, never>
  streams: {
    logs: { params: LogsParams; down: { readonly bytes: Uint8Array }; up: never }
    exec: { params: ExecParams; down: ExecDown; up: ExecUp }
    /** As exec, on the container's main process; `command` is empty. */
    attach: { params: ExecParams; down: ExecDown; up: ExecUp }
    /** A TCP connection to a port of the pod, with TLS if asked for: port-forward, pod and service proxy. */
    dial: {
      params: {
        readonly namespace: string
        readonly pod: string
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
