/** An API endpoint for one external client, whose requests the caller can inspect. `drivers/gateway.ts` opens it. */
import type { ApiFrame, ApiRequest } from '../apiserver/protocol.js'

export interface GatewayOptions {
  readonly name: string
  /** The default namespace in the kubeconfig. */
  readonly namespace: string
  /** The user of exec, attach and port-forward connections, which go straight to the API server. */
  readonly user: { readonly name: string; readonly groups: readonly string[] }
  /** Throwing breaks the connection. */
  serve(request: ApiRequest, signal: AbortSignal, client: GatewayClient): AsyncIterable<ApiFrame>
  /** Serves pods on this port. Their own tokens are then accepted instead of the gateway's. */
  readonly pods?: { readonly port: number; authenticate(token: string): Promise<GatewayClient | undefined> }
}

export interface GatewayClient {
  readonly user: GatewayOptions['user']
  /** The pod that its token is bound to. */
  readonly pod?: string | undefined
}

export interface ApiGateway {
  /** The command of the client's latest exec in a pod. */
  lastExec(): string | undefined
  readonly kubeconfigPath: string
  readonly access: { readonly host: string; readonly port: number; readonly token: string; readonly ca: string }
  /** Breaks the connections of one pod, or all. */
  disconnect(pod?: string): void
  close(): void
}
