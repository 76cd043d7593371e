/** The public types of `cluster.tokens`. */
import type { CallOptions } from './options.js'

export interface TokenOptions extends CallOptions {
  /** How long the token is valid; 0 means forever. Default 24 hours. */
  readonly ttlMs?: number
  /** What the token is for. */
  readonly description?: string
}

export interface TokenInfo {
  /** The public part of the token, before the dot. */
  readonly id: string
  /** RFC 3339. Absent if the token never expires. */
  readonly expires?: string
  /** What the token is for. */
  readonly description?: string
}

export interface CreatedToken extends TokenInfo {
  /** The whole token, including its secret. */
  readonly token: string
  /** The URL of the API server to join. */
  readonly server: string
  /** The hash of the cluster CA's public key, as 'sha256:HEX'. */
  readonly caCertHash: string
  /** A `troupe join` command line. */
  readonly joinCommand: string
}

/** Bootstrap tokens, with which nodes join the cluster; see docs/guides/machines.md. */
export interface ClusterTokens {
  /** Resolves when the token can be used. */
  create(options?: TokenOptions): Promise<CreatedToken>
  /** Lists the tokens, without their secrets. */
  list(options?: CallOptions): Promise<TokenInfo[]>
  /** Takes an id or a whole token. Nodes that joined with it keep working. Throws 'NotFound'. */
  delete(token: string, options?: CallOptions): Promise<void>
}
