/** The results that stay in the cluster's process. A session's client uses each by the number of the call that returned it. */
import type { ChaosRun, InjectedFault } from '../handle/chaos.js'
import { createEventStream } from '../handle/event-stream.js'
import type { PortForward } from '../handle/port-forward.js'
import type { Checkpoint } from '../handle/types.js'
import type { Cluster } from '../types.js'
import { invoke } from './invoke.js'
import type { Fields } from './wire.js'

export interface Held {
  /** What the call responds with. */
  readonly data?: unknown
  readonly checkpoint?: Checkpoint
  /** The next items of a stream, or none at its end. */
  next?(): Promise<unknown[]>
  /** A fault's hits, or the outcome of a plan or a wait. */
  read?(): Promise<unknown>
  close?(): unknown
}

interface Call {
  readonly cluster: Cluster
  readonly fields: Fields
  readonly signal: AbortSignal
  run<T>(): T
}

const batchItems = 500

export const holders: Readonly<Record<string, (call: Call) => Held | Promise<Held>>> = {
  // Reading ahead would start the timeout of the next event.
  'client.watch': ({ run }) => cursor(run(), 1),
  'store.snapshot': ({ run }) => cursor(inBase64(run()), 1),
  journal: ({ run }) => cursor(run(), batchItems),
  trace: ({ run }) => cursor(run(), batchItems),
  events: ({ cluster }) => cursor(cluster.events, batchItems),
  'waitFor.versions': versions,
  async checkpoint({ run }) {
    const checkpoint = await run<Promise<Checkpoint>>()
    return { data: checkpoint, checkpoint }
  },
  async 'client.portForward'({ run }) {
    const forward = await run<Promise<PortForward>>()
    return { data: forward, close: () => forward.close() }
  },
  async 'chaos.inject'({ run }) {
    const fault = await run<Promise<InjectedFault>>()
    return { data: fault, read: fault.hits }
  },
  'chaos.run'({ run }) {
    const plan = run<ChaosRun>()
    return { ...cursor(plan, batchItems), read: () => plan.result }
  },
}

/** A waitFor() whose predicate runs in the client: it yields each version of the object until it is closed or fails. */
function versions({ cluster, fields, signal }: Call): Held {
  const seen = createEventStream<unknown>()
  const waiting = invoke(cluster, 'waitFor', { ...fields, condition: seen.push }, signal) as Promise<unknown>
  const ended = waiting.catch(() => seen.close())
  return { ...cursor(seen, batchItems), read: () => waiting, close: () => ended }
}

/** next() waits for one item, and adds those that are ready at once. */
function cursor(source: AsyncIterable<unknown>, itemsMax: number): Held {
  const iterator = source[Symbol.asyncIterator]()
  let ahead: Promise<IteratorResult<unknown>> | undefined
  return {
    async next() {
      const items: unknown[] = []
      let step: IteratorResult<unknown> | undefined = await (ahead ?? iterator.next())
      const nextTurn = new Promise<undefined>((resolve) => setImmediate(resolve, undefined))
      while (step && !step.done) {
        ahead = items.push(step.value) < itemsMax ? iterator.next() : undefined
        step = await Promise.race([ahead?.catch(() => undefined), nextTurn])
      }
      return items
    },
    close: () => iterator.return?.(),
  }
}

async function* inBase64(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  for await (const chunk of chunks) yield Buffer.from(chunk).toString('base64')
}
