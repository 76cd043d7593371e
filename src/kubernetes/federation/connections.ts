/** An actor's connections to the members. Each follows its Cluster and Secret. */

import { textOfBase64 } from '../../base/bytes.js'
import type { Secret } from '../api/types/core-v1.js'
import { type Client, createClient } from '../client/client.js'
import type { Informer } from '../client/informer.js'
import { secrets } from '../client/resources.js'
import type { Transport } from '../client/transport.js'
import type { ControllerKit } from '../controllers/framework/controller.js'
import { credentialsNamespace, fieldManager } from './names.js'
import { onAnyChange } from './objects.js'
import { clusters, type MemberCluster } from './resources.js'

/** What is not set is ''. */
export interface MemberEndpoint extends Readonly<Record<'server' | 'serverName' | 'ca' | 'cert' | 'key' | 'token', string>> {
  readonly insecure: boolean
}

/** The port to members. */
export type Connect = (endpoint: MemberEndpoint & { readonly timeoutMs: number }) => Transport & { close(): void }

export interface Connection {
  readonly client: Client
  /** Aborted when the connection is closed. */
  readonly signal: AbortSignal
}

export const memberTimeoutMs = 10_000

export class Connections {
  readonly clusters: Informer<MemberCluster>
  readonly #secrets: Informer<Secret>
  readonly #kit: ControllerKit
  readonly #connect: Connect
  readonly #open = new Map<string, Connection & { readonly settings: string; close(): void }>()

  /** `onChange` is called when a member or its credentials change. */
  constructor(kit: ControllerKit, connect: Connect, onChange: (cluster: MemberCluster) => void) {
    this.#kit = kit
    this.#connect = connect
    this.clusters = kit.watch(clusters)
    this.#secrets = kit.watch(secrets, { select: { namespace: credentialsNamespace } })
    this.clusters.addHandler({ delete: ({ metadata }) => this.close(metadata.name) })
    this.clusters.addHandler(onAnyChange(onChange))
    this.#secrets.addHandler(
      onAnyChange(({ metadata }) => {
        for (const cluster of this.clusters.cache.list()) if (cluster.spec.secretRef.name === metadata.name) onChange(cluster)
      }),
    )
    kit.context.signal.addEventListener('abort', () => {
      for (const name of this.#open.keys()) this.close(name)
    })
  }

  /** Throws if the Secret is missing. */
  to({ metadata: { name }, spec }: MemberCluster): Connection {
    const secretKey = `${credentialsNamespace}/${spec.secretRef.name}`
    const secret = this.#secrets.cache.get(secretKey)
    if (!secret) throw new Error(`The Secret ${secretKey} does not exist`)
    const settings = JSON.stringify([spec, secret.metadata.resourceVersion])
    const known = this.#open.get(name)
    if (known?.settings === settings) return known
    this.close(name)
    const text = (key: string): string => textOfBase64(secret.data?.[key] ?? '')
    const transport = this.#connect({
      server: spec.apiEndpoint,
      insecure: spec.insecureSkipTLSVerification ?? false,
      serverName: text('serverName'),
      ca: text('caBundle'),
      cert: text('tls.crt'),
      key: text('tls.key'),
      token: text('token'),
      timeoutMs: memberTimeoutMs,
    })
    const closed = new AbortController()
    closed.signal.addEventListener('abort', () => transport.close())
    const client = createClient({ transport, clock: this.#kit.context.clock, userAgent: fieldManager })
    const connection = { client, settings, signal: closed.signal, close: () => closed.abort() }
    this.#open.set(name, connection)
    return connection
  }

  close(name: string): void {
    this.#open.get(name)?.close()
    this.#open.delete(name)
  }
}
