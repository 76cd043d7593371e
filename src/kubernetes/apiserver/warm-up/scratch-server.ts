/**
 * A private API server for the warm-up. It runs the real server's code, and shares the built-in kinds with it, so that their schemas are
 * built only once. It has its own store, clock, randomness, metrics and log, and no listener, webhooks, audit or access to other actors.
 */

import type { Clock } from '../../../base/clock.js'
import { createIds } from '../../../base/ids.js'
import { silentLogger } from '../../../base/log.js'
import { createMetrics } from '../../../base/metrics.js'
import { createRandom } from '../../../base/random.js'
import type { Context } from '../../../kernel/context.js'
import { createFaultSet } from '../../../kernel/faults.js'
import { beforeAnyReset } from '../../../kernel/resets.js'
import { Registry } from '../../api/registry.js'
import type { CreateHeaderCompression, HttpRequest, HttpResponse } from '../../http/listener.js'
import { CauseHistory } from '../../why/history.js'
import { createSecretTokens } from '../authn/secret-tokens.js'
import { escalationPlugin } from '../authz/escalation-plugin.js'
import { flowControlObjects } from '../flowcontrol/bootstrap-objects.js'
import { createHandlerChain, createIdentity, type Identity } from '../pipeline/handler-chain.js'
import type { Crypto } from '../ports/crypto.js'
import { createResources } from '../resource/resources.js'
import { createScratchStore } from './scratch-store.js'

export interface ScratchParts {
  /** The real server's registry, which is only read. */
  readonly registry: Registry
  readonly crypto: Crypto
  readonly compression: CreateHeaderCompression
}

export interface ScratchServer {
  readonly registry: Registry
  /** Sends a request as an administrator. Rejects if a background task of the server has failed. */
  send(method: string, url: string, headers: Readonly<Record<string, string>>, body?: Uint8Array): Promise<HttpResponse>
}

const token = 'warm-up'
const administrator = { name: 'warm-up', groups: ['system:masters'] }

function unavailable(): never {
  throw new Error('The scratch server cannot reach anything outside itself')
}

/** Starts the server. It yields between stages, so that the caller can pause for real requests. Aborting `signal` stops the server. */
export async function* startScratchServer(parts: ScratchParts, signal: AbortSignal): AsyncGenerator<void, ScratchServer> {
  const { crypto, compression } = parts
  const failures: unknown[] = []
  const context = scratchContext(signal, (error) => failures.push(error))
  const builtIn = parts.registry.kinds().filter(({ versions }) => !versions)
  const registry = new Registry(parts.registry.schemas, builtIn, parts.registry.gates)
  const resources = createResources({
    context,
    registry,
    store: createScratchStore(),
    causes: new CauseHistory(1),
    // The administrator's requests need no other flow schema.
    settings: { bootstrapObjects: flowControlObjects.filter(({ metadata }) => metadata.name === 'exempt') },
    dynamicAdmission: [escalationPlugin(() => identity.checkEscalation)],
  })
  const identity: Identity = createIdentity(context, crypto, resources.lookup, {
    staticTokens: [{ token, user: administrator }],
    accessWebhook: unavailable,
    secretTokens: createSecretTokens(context, resources.label),
  })
  yield
  yield await resources.start()
  const ports = { crypto, compression, compileOpenApi: unavailable, serverAddress: unavailable }
  const pipeline = createHandlerChain({ ...resources, ...ports, context, registry, identity })
  return {
    registry,
    async send(method, url, headers, body = new Uint8Array(0)) {
      if (failures.length > 0) throw failures[0]
      return pipeline.serve(new ScratchRequest(method, url, { authorization: `Bearer ${token}`, ...headers }, body))
    },
  }
}

function scratchContext(signal: AbortSignal, crash: (error: unknown) => void): Context {
  const ignore = (): void => {}
  const inert = () => ({ cancel: ignore })
  // No timer ever fires, so the server works only when it gets a request. The clock returns realistic values, because V8 optimizes code
  // separately for small integers and for floating-point numbers.
  let elapsedMs = 0
  const clock: Clock = { now: () => 1.7e12 + Math.floor(elapsedMs), monotonic: () => (elapsedMs += 0.1), after: inert, every: inert }
  const random = createRandom('warm-up')
  return {
    self: { role: 'apiserver', name: 'warm-up', incarnation: 1 },
    clock,
    steadyClock: clock,
    random,
    ids: createIds(random),
    log: silentLogger,
    metrics: createMetrics(),
    traffic: () => new Map(),
    signal,
    actor: unavailable,
    running: () => [],
    monitor: inert,
    spawn: (_label, run) => void run().catch(crash),
    crash,
    finish: ignore,
    supervise: ignore,
    problem: ignore,
    faults: createFaultSet(),
    outside: { isRecording: () => false, record: ignore },
    activity: { declare: ignore, during: ignore, reportOnlyDeclared: ignore },
    resets: { state: beforeAnyReset, lastAt: 0, onPhase: ignore },
    manyListeners: ignore,
  }
}

class ScratchRequest implements HttpRequest {
  readonly method: string
  readonly url: string
  readonly headers: Readonly<Record<string, string>>
  readonly remote = '127.0.0.1:0'
  readonly local = '127.0.0.1:0'
  readonly #body: Uint8Array
  #abort: AbortController | undefined

  constructor(method: string, url: string, headers: Readonly<Record<string, string>>, body: Uint8Array) {
    this.method = method
    this.url = url
    this.headers = headers
    this.#body = body
  }

  get signal(): AbortSignal {
    return (this.#abort ??= new AbortController()).signal
  }

  abort(): void {
    this.#abort?.abort()
  }

  values(name: string): readonly string[] {
    return this.headers[name]?.split(',') ?? []
  }

  body(): Promise<Uint8Array> {
    return Promise.resolve(this.#body)
  }

  bodyStream(): never {
    return unavailable()
  }
}
