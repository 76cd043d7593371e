/** The files, processes and sockets that a hunt uses. drivers/hunt.ts supplies them. */
import type { ApiFrame, ApiRequest } from '../apiserver/protocol.js'
import type { Unstructured } from '../cluster/handle/kinds.js'
import type { ManifestSource } from '../cluster/handle/options.js'
import type { Started } from '../cluster/lifecycle.js'

export interface Files {
  readDocument(path: string): Promise<unknown>
  readManifests(source: ManifestSource): Promise<Unstructured[]>
  besideFile(file: string, path: string): string
}

export interface Launcher {
  openGateway(cluster: Started, options: GatewayOptions): Promise<Gateway>
  startProcess(command: readonly string[], options: ProcessOptions): RunningProcess
}

export interface GatewayOptions {
  readonly name: string
  /** The default namespace in the kubeconfig. */
  readonly namespace: string
  /** The user of exec, attach and port-forward connections, which go straight to the API server. */
  readonly user: { readonly name: string; readonly groups: readonly string[] }
  /** Throwing breaks the connection. */
  serve(request: ApiRequest, signal: AbortSignal): AsyncIterable<ApiFrame>
}

export interface Gateway {
  readonly kubeconfigPath: string
  disconnect(): void
  close(): void
}

export interface ProcessOptions {
  readonly env: Readonly<Record<string, string>>
  onOutput(lines: readonly string[]): void
}

export interface RunningProcess {
  /** Undefined if the command could not be started. */
  readonly pid: number | undefined
  readonly exit: Promise<{ readonly ok: boolean; readonly message: string }>
  kill(): void
  /** Whether it is computing or waiting for a CPU. Always false without Linux's /proc. */
  isRunnable(): boolean
  /** Whether it has waited for a CPU for longer than it has run. Always false without Linux's /proc. */
  isStarved(): boolean
}
