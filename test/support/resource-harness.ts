/**
 * Test fixture: the API server's resource handlers over an in-memory store, in virtual time. It takes HTTP-style requests and returns
 * handler results. Shared objects are frozen, so code that mutates them throws.
 */

import { createIds } from '../../src/base/ids.js'
import { createMetrics } from '../../src/base/metrics.js'
import { createTimeline, type Timeline } from '../../src/cluster/sim/timeline.js'
import type { Address } from '../../src/kernel/address.js'
import type { Context } from '../../src/kernel/context.js'
import type { Gates } from '../../src/kubernetes/api/gates/history.js'
import type { KubeObject } from '../../src/kubernetes/api/meta/object.js'
import { ApiError, type Status } from '../../src/kubernetes/api/meta/status.js'
import { builtinRegistry } from '../../src/kubernetes/api/registry.js'
import type { ApiCall, HandlerResult, ServedEvent, User } from '../../src/kubernetes/apiserver/pipeline/request.js'
import { requestInfo, resolve } from '../../src/kubernetes/apiserver/pipeline/router.js'
import { createResources, type Resources, type ResourcesOptions } from '../../src/kubernetes/apiserver/resource/resources.js'
import { recordExit, recordingLogger } from './crashes.js'
import { createMemoryStore, type MemoryStore } from './memory-store.js'
import { nullHost } from './null-host.js'

/** Untyped response JSON. A test that reads a missing field fails anyway. */
// biome-ignore lint/suspicious/noExplicitAny: responses of every kind pass through here
export type Loose = any

export interface Asked {
  readonly code: number
  readonly answer?: HandlerResult
  /** The JSON body as a client would receive it: an object, a list or a Status. */
  readonly body: Loose
  readonly warnings: readonly string[]
}

/** Request options other than the method, path and body. */
export interface Given {
  readonly headers?: Readonly<Record<string, string>>
  readonly user?: User
  readonly sender?: Address
  readonly signal?: AbortSignal
}

export interface ResourceHarness {
  readonly store: MemoryStore
  readonly resources: Resources
  readonly timeline: Timeline
  readonly context: Context
  readonly registry: ReturnType<typeof builtinRegistry>
  /** Errors of background loops. */
  readonly crashes: unknown[]
  ask(method: string, path: string, body?: unknown, options?: Given): Promise<Asked>
  /** Like ask(), but returns only the body, and throws unless the response has this status code. */
  must(code: number, method: string, path: string, body?: unknown, options?: Given): Promise<Loose>
  /** Builds the request that a handler receives, without sending it. */
  call(method: string, url: string, body?: unknown, options?: Given): ApiCall
  watch(path: string, given?: Given): Promise<Watcher>
  /** Runs virtual time until the promise settles, at most `virtualMs` (default 120 s). */
  until<T>(promise: Promise<T>, virtualMs?: number): Promise<T>
  pass(virtualMs: number): Promise<void>
  stop(): void
}

export interface Watcher {
  /** Returns the next `count` events. Throws if the watch ends first. */
  next(count?: number): Promise<{ type: string; object: KubeObject }[]>
  /** Reads until the watch ends. `error` is the Status of the error that ended it, if any. */
  rest(): Promise<{ events: { type: string; object: KubeObject }[]; error?: Status }>
  close(): void
}

const admin: User = { name: 'system:admin', groups: ['system:masters', 'system:authenticated'] }
export const patchHeaders = (type: 'json' | 'merge' | 'strategic' | 'apply'): { headers: Record<string, string> } => ({
  headers: {
    'content-type':
      type === 'apply'
        ? 'application/apply-patch+yaml'
        : `application/${type === 'strategic' ? 'strategic-merge-patch' : `${type}-patch`}+json`,
  },
})

type HarnessOptions = Partial<Omit<ResourcesOptions, 'context'>> & {
  readonly seed?: number
  readonly memory?: MemoryStore
  /** The timeline of an earlier fixture, so that virtual time continues from there. */
  readonly timeline?: Timeline
  /** The other running actors. Defaults to none. */
  readonly running?: readonly Address[]
  /** The version and feature gates of the default registry. */
  readonly gates?: Gates
  /** Receives the errors of background loops. */
  readonly crashes?: unknown[]
}

/** The handlers on any clock, not yet started. */
export function assembleResources(
  { clock, random: source }: Pick<Timeline, 'clock' | 'random'>,
  options: HarnessOptions,
): Pick<ResourceHarness, 'store' | 'resources' | 'context' | 'registry' | 'crashes' | 'call' | 'stop'> {
  const store = options.memory ?? createMemoryStore()
  const registry = options.registry ?? builtinRegistry(options.gates)
  const stopping = new AbortController()
  const { crashes = [] } = options
  const crash = (error): void => {
    crashes.push(error)
    if (!stopping.signal.aborted) recordExit('apiserver', { type: 'crashed', message: String(error), stack: error?.stack })
  }
  const random = source.fork(`context/${store.revision}`)
  const context: Context = {
    ...nullHost(clock),
    self: { role: 'apiserver', name: 'apiserver', incarnation: 1 },
    clock,
    random,
    ids: createIds(random),
    log: recordingLogger(),
    metrics: createMetrics(),
    signal: stopping.signal,
    actor: (name) => {
      throw new Error(`nobody plays ${name}`)
    },
    running: () => options.running ?? [],
    spawn: (_label, run) => void run().catch(crash),
    crash,
  }
  const resources = createResources({
    store: options.store ?? store,
    ...options,
    registry,
    context,
    settings: { freeze: true, ...options.settings },
  })
  const call = (method: string, url: string, body: unknown, given: Given = {}): ApiCall => {
    const [path = '', queryText = ''] = url.split('?')
    const query = new URLSearchParams(queryText)
    const text = typeof body === 'string' ? body : JSON.stringify(body)
    const bytes = body instanceof Uint8Array ? body : new TextEncoder().encode(body === undefined ? '' : text)
    const target = resolve(requestInfo(method, path, query), method, registry)
    if (!target) throw new Error(`${path} is nowhere`)
    return {
      target,
      method,
      path,
      query,
      headers: { 'user-agent': 'test/1.0', ...given.headers },
      body: bytes,
      user: given.user ?? admin,
      sender: given.sender,
      signal: given.signal ?? new AbortController().signal,
      warnings: new Set(),
      waits: { queue: 0, mutating: 0, validating: 0 },
    }
  }
  return { store, resources, context, registry, crashes, call, stop: () => stopping.abort(new Error('stopped')) }
}

export async function createResourceHarness(options: HarnessOptions = {}): Promise<ResourceHarness> {
  const timeline = options.timeline ?? createTimeline({ seed: options.seed ?? 1, turn: (run) => void setImmediate(run) })
  const parts = assembleResources(timeline, options)
  const { resources, call: callOf } = parts
  const until = async <T>(promise: Promise<T>, virtualMs = 120_000): Promise<T> => {
    let settled = false
    const mark = () => {
      settled = true
    }
    promise.then(mark, mark)
    for (let i = 0; i < 50 && !settled; i++) await new Promise((done) => setImmediate(done))
    if (!settled) await timeline.run(() => settled, { virtualMs })
    if (!settled) throw new Error(`not settled after ${virtualMs} ms of virtual time`)
    return promise
  }
  const harness: ResourceHarness = {
    ...parts,
    timeline,
    until,
    async ask(method, url, body, given) {
      let call: ApiCall | undefined
      try {
        call = callOf(method, url, body, given)
        const answer = await until(resources.handler(call))
        return { ...bodyOf(answer), answer, warnings: [...call.warnings] }
      } catch (error) {
        if (!(error instanceof ApiError)) throw error
        return { code: error.status.code ?? 0, body: error.status as unknown as Loose, warnings: [...(call?.warnings ?? [])] }
      }
    },
    async must(code, method, url, body, given) {
      const asked = await harness.ask(method, url, body, given)
      if (asked.code !== code) throw new Error(`${method} ${url}: ${asked.code}, not ${code}: ${JSON.stringify(asked.body).slice(0, 500)}`)
      return asked.body
    },
    async watch(url, given) {
      const closing = new AbortController()
      const answer = await until(resources.handler(callOf('GET', url, undefined, { ...given, signal: closing.signal })))
      if (answer.type !== 'watch') throw new Error(`no watch: ${answer.type}`)
      return watcherOf(answer.events, closing, until)
    },
    async pass(virtualMs) {
      await timeline.run(() => false, { virtualMs })
    },
  }
  await until(resources.start())
  return harness
}

function bodyOf(answer: HandlerResult): { code: number; body: Loose } {
  switch (answer.type) {
    case 'object':
      return { code: answer.code, body: JSON.parse(answer.served.json()) as Loose }
    case 'list':
      return {
        code: 200,
        body: {
          kind: answer.kind.listKind,
          metadata: answer.metadata,
          items: answer.items.map((item) => JSON.parse(item.json()) as unknown),
        },
      }
    case 'status':
      return { code: answer.status.code ?? 200, body: answer.status as unknown as Loose }
    default:
      throw new Error(`unexpected answer: ${answer.type}`)
  }
}

function watcherOf(events: AsyncIterable<readonly ServedEvent[]>, closing: AbortController, until: ResourceHarness['until']): Watcher {
  const iterator = events[Symbol.asyncIterator]()
  const buffer: { type: string; object: KubeObject }[] = []
  const more = async (): Promise<boolean> => {
    const result = await until(iterator.next(), 4_000_000)
    if (result.done) return false
    for (const { type, served } of result.value) buffer.push({ type, object: JSON.parse(served.json()) as KubeObject })
    return true
  }
  return {
    async next(count = 1) {
      while (buffer.length < count) if (!(await more())) throw new Error(`the watch ended after ${buffer.length} of ${count} events`)
      return buffer.splice(0, count)
    },
    async rest() {
      try {
        while (await more());
        return { events: buffer.splice(0) }
      } catch (error) {
        if (!(error instanceof ApiError)) throw error
        return { events: buffer.splice(0), error: error.status }
      }
    },
    close: () => closing.abort(new Error('closed')),
  }
}
