/** An API endpoint for one external client, whose requests the caller can inspect. `drivers/gateway.ts` opens it. */
import type { ApiFrame, ApiRequest } from '../../kubernetes/apiserver/protocol.js'

export interface GatewayOptions {
  readonly name: string
  /** The default namespace in the kubeconfig. */
  readonly namespace: string
  /** The user of exec, attach and port-forward connections, which go straight to the API server. */
  readonly user: { readonly name: string; readonly groups: readonly string[] }
  /** Handles a request, and yields the frames of its response. If it throws, the client's connection is broken. */
  serve(request: ApiRequest, signal: AbortSignal, client: GatewayClient): AsyncIterable<ApiFrame>
  /** If set, the gateway serves pods on this port, and accepts their own tokens instead of the gateway's token. */
  readonly pods?: { readonly port: number; authenticate(token: string): Promise<GatewayClient | undefined> }
}

export interface GatewayClient {
  readonly user: GatewayOptions['user']
  /** The pod that the client's token is bound to. */
  readonly pod?: string | undefined
}

export interface ApiGateway {
  /** The command of the client's latest exec in a pod. */
  lastExec(): string | undefined
  readonly kubeconfigPath: string
  readonly access: { readonly host: string; readonly port: number; readonly token: string; readonly ca: string }
  /** Breaks the connections of the named pod, or all connections if no pod is given. */
  disconnect(pod?: string): void
  close(): void
}
