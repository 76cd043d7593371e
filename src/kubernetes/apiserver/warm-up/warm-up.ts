/**
 * Does the one-time work of first requests while the API server is idle: it builds schemas, compiles the rules of CRDs, and makes V8
 * compile the request path. Clients cannot observe the warm-up, because its requests go to a private scratch server (scratch-server.ts),
 * and it only reads the real server's registry.
 */
import { decodeObject } from '../../api/codec/body.js'
import type { Kind } from '../../api/kind.js'
import { apiVersionOf, type KubeObject } from '../../api/meta/object.js'
import type { Registry } from '../../api/registry.js'
import type { SpareTime } from '../ports/spare-time.js'
import type { Lookup } from '../watch-cache/lookup.js'
import { json, protobuf, SampleClient } from './sample-client.js'
import { definition, namespace, samples, serviceAccount } from './samples.js'
import { type ScratchParts, startScratchServer } from './scratch-server.js'

/** The encoding of each round. Repetition lets V8 optimize the busiest functions, but more rounds gain little for their CPU time. */
const rounds = [json, protobuf, json]
/** Only this many custom kinds are prepared, because compiled rules take memory and a cluster with hundreds of CRDs uses few of them. */
const customKindsMax = 50
const definitions = { group: 'apiextensions.k8s.io', resource: 'customresourcedefinitions' }

export interface WarmUpOptions extends ScratchParts {
  readonly spareTime: SpareTime
  readonly lookup: Pick<Lookup, 'subscribe'>
  readonly countRequests: () => number
  readonly signal: AbortSignal
}

/** Warms up the built-in kinds, and then the kinds of new CRDs, up to `customKindsMax`. Resolves when `signal` is aborted. */
export async function warmUp(options: WarmUpOptions): Promise<void> {
  const { spareTime, lookup, signal, countRequests } = options
  const custom = new CustomKinds(options.registry)
  async function* steps(): AsyncGenerator<unknown> {
    for await (const step of scratchRequests(options)) {
      yield step
      // New CRDs are prepared between the steps, because a test that has just created a CRD is likely to use it next.
      yield* custom.prepareNew()
    }
  }
  await spareTime.runWhileIdle(steps(), signal, countRequests)
  let wake = (): void => {}
  const subscription = lookup.subscribe(definitions, () => wake())
  signal.addEventListener('abort', () => wake(), { once: true })
  while (!signal.aborted) {
    const changed = new Promise<void>((resolve) => (wake = resolve))
    await spareTime.runWhileIdle(custom.prepareNew(), signal, countRequests)
    await changed
  }
  subscription.cancel()
}

/** Each step is at most one request. Kinds that the registry does not serve are left out. Throws if a sample is refused. */
export async function* scratchRequests(parts: ScratchParts): AsyncGenerator<unknown> {
  const stop = new AbortController()
  try {
    const server = yield* startScratchServer(parts, stop.signal)
    for (const object of [namespace, serviceAccount, definition]) yield await SampleClient.of(server, object, json)?.create()
    for (const mediaType of rounds) for (const sample of samples) yield* SampleClient.of(server, sample, mediaType)?.lifeCycle() ?? []
    const others = server.registry.kinds().filter((kind) => kind.storageVersionHash && !samples.some((sample) => sample.kind === kind.kind))
    for (const kind of others) yield await new SampleClient(server, kind, emptyObjectOf(kind), json).tryCreate()
  } finally {
    stop.abort()
  }
}

function emptyObjectOf(kind: Kind): KubeObject {
  return { apiVersion: apiVersionOf(kind), kind: kind.kind, metadata: { name: 'sample', namespace: namespace.metadata.name } }
}

/** Prepares each of the real server's first `customKindsMax` custom kinds once. */
class CustomKinds {
  readonly #registry: Registry
  readonly #prepared = new WeakSet<Kind>()

  constructor(registry: Registry) {
    this.#registry = registry
  }

  #next(): Kind | undefined {
    const custom = this.#registry.kinds().filter(({ versions }) => versions)
    return custom.slice(0, customKindsMax).find((kind) => !this.#prepared.has(kind))
  }

  async *prepareNew(): AsyncGenerator<unknown> {
    for (let kind = this.#next(); kind; kind = this.#next()) {
      this.#prepared.add(kind)
      // The first decoding and the first defaulting of a kind each scan its whole schema, so both are done in advance.
      const { object } = decodeObject(emptyObjectOf(kind), { gvk: kind, schema: kind.schema }, this.#registry, 'Ignore')
      yield
      yield kind.strategy.applyDefaults?.(object)
      yield* kind.strategy.precompile?.() ?? []
    }
  }
}
