/**
 * Test fixture: the full API server with real sockets and certificates, backed by an in-memory store. Tests connect with kubectl, the
 * official client or a raw socket. Pass `actors` to supply a fake kubelet.
 */

import { setMaxListeners } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { request as httpsRequest } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createIds } from '../../src/base/ids.js'
import { createLogger, type LogRecord } from '../../src/base/log.js'
import { createMetrics } from '../../src/base/metrics.js'
import { createSystemClock } from '../../src/base/platform/system-clock.js'
import { createRandom } from '../../src/base/random.js'
import { createFrontProxyPki, createPki } from '../../src/cluster/threads/pki/drivers/pki.js'
import { renderKubeconfig } from '../../src/cluster/threads/pki/kubeconfig.js'
import type { ActorRef, Context } from '../../src/kernel/context.js'
import type { Protocol } from '../../src/kernel/protocol.js'
import { compileOpenApi } from '../../src/kubernetes/api/openapi/compile.js'
import { builtinRegistry, type Registry } from '../../src/kubernetes/api/registry.js'
import { authenticationConfig, frontProxyOf } from '../../src/kubernetes/apiserver/aggregation/authentication-config.js'
import { createAudit } from '../../src/kubernetes/apiserver/audit/audit.js'
import type { StaticToken } from '../../src/kubernetes/apiserver/authn/chain.js'
import { createSecretTokens } from '../../src/kubernetes/apiserver/authn/secret-tokens.js'
import { bootstrapPolicy } from '../../src/kubernetes/apiserver/authz/bootstrap-policy.js'
import { escalationPlugin } from '../../src/kubernetes/apiserver/authz/escalation-plugin.js'
import { openAuditLog } from '../../src/kubernetes/apiserver/drivers/audit-log.js'
import { nodeCiphers } from '../../src/kubernetes/apiserver/drivers/ciphers.js'
import { createCrypto } from '../../src/kubernetes/apiserver/drivers/crypto.js'
import { readDescriptions } from '../../src/kubernetes/apiserver/drivers/descriptions.js'
import { flowControlObjects } from '../../src/kubernetes/apiserver/flowcontrol/bootstrap-objects.js'
import { accessWebhooks, tokenAuthenticators, withEncryption } from '../../src/kubernetes/apiserver/optional-features.js'
import { createHandlerChain, createIdentity, type Identity } from '../../src/kubernetes/apiserver/pipeline/handler-chain.js'
import type { Pipeline } from '../../src/kubernetes/apiserver/pipeline/pipeline.js'
import type { ApiServerSettings } from '../../src/kubernetes/apiserver/protocol.js'
import { createResources, type Resources } from '../../src/kubernetes/apiserver/resource/resources.js'
import { createHeaderCompression } from '../../src/kubernetes/http/drivers/compression.js'
import { httpListener } from '../../src/kubernetes/http/drivers/http.js'
import { httpForwarding, httpOutbound } from './egress.js'
import { type Ran, run } from './kubectl.js'
import { createMemoryStore, type MemoryStore } from './memory-store.js'
import { nullHost } from './null-host.js'

/** The untyped result of JSON.parse, so that tests can read any field. */
type Parsed = ReturnType<typeof JSON.parse>
type Pki = Awaited<ReturnType<typeof createPki>>

export interface ServerHarness {
  readonly port: number
  readonly pki: Pki
  readonly registry: Registry
  readonly store: MemoryStore
  readonly resources: Resources
  readonly identity: Identity
  readonly pipeline: Pipeline
  readonly context: Context
  readonly logs: LogRecord[]
  /** Path of the administrator's kubeconfig. */
  readonly kubeconfig: string
  /** Sends a request as the administrator. If `as` is 'nobody', only the credentials in the headers apply. */
  request(
    method: string,
    path: string,
    options?: { headers?: Record<string, string | string[]>; body?: string | Uint8Array; as?: 'admin' | 'nobody' },
  ): Promise<{ status: number; headers: Record<string, string | string[] | undefined>; text: string; body: Uint8Array; json: Parsed }>
  kubectl(...args: string[]): Promise<Ran>
  close(graceMs?: number): Promise<void>
}

export interface ServerOptions {
  readonly actors?: Readonly<Record<string, Partial<ActorRef<Protocol>>>>
  readonly staticTokens?: readonly StaticToken[]
  /** The settings that API server flags would provide. They use the real outbound HTTP, cipher and audit log drivers. */
  readonly api?: ApiServerSettings
  /** Default: a new, empty store. */
  readonly store?: MemoryStore
}

export const adminToken = 'admin-token'

export async function createServerHarness({
  actors = {},
  staticTokens = [],
  api = {},
  store = createMemoryStore(),
}: ServerOptions = {}): Promise<ServerHarness> {
  const pki = await createPki({ clusterName: 'front', dnsNames: ['localhost'], ipAddresses: ['127.0.0.1'] })
  const frontProxy = createFrontProxyPki({ clusterName: 'front' })
  const logs: LogRecord[] = []
  const stopping = new AbortController()
  setMaxListeners(0, stopping.signal)
  const clock = createSystemClock({ unref: true })
  const random = createRandom(1)
  const context: Context = {
    ...nullHost(clock),
    self: { role: 'apiserver', name: 'apiserver', incarnation: 1 },
    clock,
    random,
    ids: createIds(random),
    log: createLogger(
      'apiserver',
      () => clock.now(),
      (record) => logs.push(record),
    ),
    metrics: createMetrics(),
    signal: stopping.signal,
    actor: (name) => {
      const fake = actors[name]
      if (!fake) throw new Error(`no fake actor is named ${name}`)
      return { name, ...fake } as never
    },
    spawn: (_label, run) =>
      void run().catch((error: unknown) => {
        if (!stopping.signal.aborted) throw error
      }),
    crash: (error) => {
      throw error
    },
  }
  const crypto = await createCrypto({ signing: pki.serviceAccountKey })
  const registry = builtinRegistry(api)
  const ports = { outbound: httpOutbound, ciphers: nodeCiphers, openAuditLog }
  const audit = api.audit && (await createAudit(context, api.audit, registry, ports))
  let identity: Identity | undefined
  const resources = createResources({
    context,
    store: withEncryption(store, api, ports, registry),
    registry,
    settings: {
      proxyClient: { certificate: frontProxy.certificate, key: frontProxy.key },
      authenticationConfig: authenticationConfig(pki.caCertificate, frontProxyOf({ ...frontProxy, ca: frontProxy.caCertificate })),
      bootstrapObjects: [...bootstrapPolicy(), ...flowControlObjects],
      freeze: true,
    },
    signToken: (claims) => (identity as Identity).signToken(claims),
    outbound: httpOutbound,
    decide: (attributes) => (identity as Identity).authorizer.authorize(attributes),
    dynamicAdmission: [escalationPlugin(() => (identity as Identity).checkEscalation)],
    authorize: ({ user, verb, group, resource, subresource = '', namespace = '', name = '' }) =>
      (identity as Identity).authorizer.authorize({ user, verb, resource: { group, version: '*', resource, subresource, namespace, name } })
        .allowed,
  })
  const admin = { name: 'admin', groups: ['system:masters'] }
  const others = tokenAuthenticators(context, crypto, api, ports)
  identity = createIdentity(context, crypto, resources.lookup, {
    ...api,
    others,
    accessWebhook: accessWebhooks(context, ports),
    secretTokens: createSecretTokens(context, resources.label),
    staticTokens: [{ token: adminToken, user: admin }, ...staticTokens, ...(api.staticTokens ?? [])],
  })
  const synced = resources.start()
  let port = 0
  const pipeline = createHandlerChain({
    context,
    registry,
    crypto,
    compression: createHeaderCompression,
    identity,
    compileOpenApi: async () =>
      compileOpenApi(registry, await readDescriptions(new URL('../../src/kubernetes/api/generated/descriptions.json.gz', import.meta.url))),
    handler: resources.handler,
    lookup: resources.lookup,
    stored: resources.stored,
    admission: resources.admission,
    extensions: resources.extensions,
    forwarding: httpForwarding,
    synced,
    serverAddress: () => `127.0.0.1:${port}`,
    requestTimeoutMs: api.requestTimeoutMs,
    audit,
    flowControl: api.flowControl,
    flags: api.flags,
  })
  const listening = await httpListener.listen({
    host: '127.0.0.1',
    port: 0,
    certificate: pki.serverCertificate,
    key: pki.serverKey,
    clientCa: pki.caCertificate,
    ...(api.frontProxy ? { frontProxy: api.frontProxy } : {}),
    serve: pipeline.serve,
  })
  port = listening.port
  await synced
  const directory = mkdtempSync(join(tmpdir(), 'troupe-front-'))
  const kubeconfig = join(directory, 'kubeconfig')
  writeFileSync(kubeconfig, renderKubeconfig({ name: 'front', server: `https://127.0.0.1:${port}`, pki }), { mode: 0o600 })

  const harness: ServerHarness = {
    port,
    pki,
    registry,
    store,
    resources,
    identity,
    pipeline,
    context,
    logs,
    kubeconfig,
    request(method, path, { headers = {}, body, as = 'admin' } = {}) {
      return new Promise((resolve, reject) => {
        const credentials = as === 'admin' ? { cert: pki.adminCertificate, key: pki.adminKey } : {}
        const request = httpsRequest(
          {
            host: '127.0.0.1',
            port,
            method,
            path,
            ca: pki.caCertificate,
            agent: false,
            headers: { ...(body === undefined ? {} : { 'content-length': Buffer.byteLength(body) }), ...headers },
            ...credentials,
          },
          (response) => {
            const parts: Buffer[] = []
            response.on('data', (part: Buffer) => parts.push(part))
            response.on('error', reject)
            response.on('end', () => {
              const bytes = Buffer.concat(parts)
              const text = bytes.toString()
              let json: Parsed
              try {
                json = JSON.parse(text)
              } catch {
                json = undefined
              }
              resolve({ status: response.statusCode ?? 0, headers: response.headers, text, body: bytes, json })
            })
          },
        )
        request.on('error', reject)
        request.end(body)
      })
    },
    kubectl: (...args) => run(args, { kubeconfig }),
    async close(graceMs = 0) {
      stopping.abort(new Error('stopped'))
      await listening.close(graceMs)
      await audit?.close()
      rmSync(directory, { recursive: true, force: true })
    },
  }
  // Pods need the default ServiceAccount, which a controller creates in a full cluster.
  const account = { body: '{"metadata":{"name":"default"}}', headers: { 'content-type': 'application/json' } }
  await harness.request('POST', '/api/v1/namespaces/default/serviceaccounts', account)
  return harness
}
