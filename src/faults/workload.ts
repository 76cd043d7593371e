/**
 * The client that writes during a chaos plan. Each of a few writers updates small ConfigMaps in sequence and records every outcome. At the
 * end, the ConfigMaps are read back, checked for lost writes and deleted.
 *
 * A key is never written again after a write with an unknown outcome, because that write may still be applied. The final value of each key
 * must therefore come from its last acknowledged write or from the one unknown write after it.
 */
import { type Clock, sleep } from '../base/clock.js'
import { messageOf } from '../base/errors.js'
import type { ApiResponse, Transport } from '../kubernetes/client/transport.js'
import { userAgent } from './fault-target.js'
import { workloadLabel } from './vocabulary.js'

export interface WorkloadOptions {
  /** The number of concurrent writers. Default: 2. */
  readonly writers?: number
  /** The pause between a writer's writes. Default: 20 ms. */
  readonly everyMs?: number
  /** Called when a write finishes. */
  readonly onWrite?: (write: Write) => void
}

/** One write. `atMs` is its start, relative to the start of the workload, and `ms` is its latency. */
export interface Write {
  /** When it began, in milliseconds since the start of the workload. */
  readonly atMs: number
  /** Its latency. */
  readonly ms: number
  /** 'unknown' means that it may or may not have been stored, as after a server error. */
  readonly outcome: 'acknowledged' | 'refused' | 'unknown'
  /** The HTTP status code, or the error message if there was no response. */
  readonly answer: string
}

export interface WorkloadResult {
  /** The individual writes. */
  readonly writes: readonly Write[]
  /** The number of writes that succeeded. */
  readonly acknowledged: number
  /** The number of writes that the API server rejected. */
  readonly refused: number
  /** The number of writes that may or may not have been stored. */
  readonly unknown: number
  /** Describes each key whose final value is wrong. */
  readonly lost: readonly string[]
  /** The longest time without an acknowledged write. */
  readonly longestGapMs: number
}

export interface Workload {
  /** Whether a write was acknowledged at or after this monotonic time. */
  acknowledgedSince(ms: number): boolean
  /** Stops writing. Resolves when the last write has finished. */
  stop(): Promise<void>
  /** Reads back and checks all keys. Rejects if they cannot be read within `timeoutMs`. */
  verify(timeoutMs: number): Promise<WorkloadResult>
}

const configMaps = '/api/v1/namespaces/default/configmaps'
const keysPerWriter = 4
const writeTimeoutMs = 10_000

interface Key {
  readonly name: string
  exists: boolean
  /** The last acknowledged value. */
  acknowledged: string | undefined
  /** The value of a later write with an unknown outcome. Once it is set, the key is not written again. */
  unknown: string | undefined
}

/** Starts the writers, which are assigned to the transports round-robin. `run` names and labels the ConfigMaps. */
export function startWorkload(
  { clock, transports }: { readonly clock: Clock; readonly transports: readonly [Transport, ...Transport[]] },
  run: string,
  { writers = 2, everyMs = 20, onWrite }: WorkloadOptions = {},
): Workload {
  const began = clock.monotonic()
  const writes: Write[] = []
  const keys: Key[] = []
  let stopped = false

  const [transport] = transports

  const write = async (via: Transport, key: Key, value: string): Promise<void> => {
    const startedAt = clock.monotonic()
    const note = (outcome: Write['outcome'], answer: string): void => {
      const finished = { atMs: startedAt - began, ms: clock.monotonic() - startedAt, outcome, answer }
      writes.push(finished)
      onWrite?.(finished)
    }
    let response: ApiResponse
    try {
      response = await send(via, key, value, run)
    } catch (error) {
      key.unknown = value
      return note('unknown', messageOf(error))
    }
    const { status } = response
    if (status === 200 || status === 201) {
      key.exists = true
      key.acknowledged = value
      return note('acknowledged', String(status))
    }
    // The write may have been applied if the server failed, or if a create found that the object already exists.
    const unsure = status >= 500 || (status === 409 && !key.exists)
    if (unsure) key.unknown = value
    note(unsure ? 'unknown' : 'refused', String(status))
  }

  const writer = async (number: number): Promise<void> => {
    const own: Key[] = []
    const via = transports[number % transports.length] ?? transport
    for (let n = 0; !stopped; n++) {
      const slot = n % keysPerWriter
      let key = own[slot]
      if (!key || key.unknown !== undefined) {
        key = { name: `chaos-${run}-${number}-${n}`, exists: false, acknowledged: undefined, unknown: undefined }
        own[slot] = key
        keys.push(key)
      }
      await write(via, key, `${number}-${n}`)
      await sleep(clock, everyMs)
    }
  }
  const done = Promise.all(Array.from({ length: writers }, (_, i) => writer(i + 1)))

  return {
    acknowledgedSince: (since) => writes.some(({ outcome, atMs, ms }) => outcome === 'acknowledged' && began + atMs + ms >= since),
    async stop() {
      stopped = true
      await done
    },
    async verify(timeoutMs) {
      const stored = await readBack({ clock, transport }, run, timeoutMs)
      // A failed cleanup leaves ConfigMaps behind, but does not affect the verdict.
      await transport.request({ method: 'DELETE', path: writtenBy(run), headers }, { timeoutMs: writeTimeoutMs }).catch(() => {})
      return summarize(writes, keys, stored)
    },
  }
}

const headers = { 'user-agent': userAgent, 'content-type': 'application/json' }

function send(transport: Transport, { name, exists }: Key, value: string, run: string): Promise<ApiResponse> {
  const encode = (object: unknown) => new TextEncoder().encode(JSON.stringify(object))
  const options = { timeoutMs: writeTimeoutMs }
  if (!exists) {
    const body = encode({ metadata: { name, labels: { [workloadLabel]: run } }, data: { value } })
    return transport.request({ method: 'POST', path: configMaps, headers, body }, options)
  }
  const patch = { ...headers, 'content-type': 'application/merge-patch+json' }
  return transport.request({ method: 'PATCH', path: `${configMaps}/${name}`, headers: patch, body: encode({ data: { value } }) }, options)
}

interface Listed {
  readonly items: readonly { readonly metadata: { readonly name: string }; readonly data?: Readonly<Record<string, string>> }[]
}

const writtenBy = (run: string): string => `${configMaps}?labelSelector=troupe.dev%2Fchaos%3D${run}`

async function readBack(
  { clock, transport }: { readonly clock: Clock; readonly transport: Transport },
  run: string,
  timeoutMs: number,
): Promise<Map<string, string>> {
  const deadline = clock.monotonic() + timeoutMs
  for (;;) {
    try {
      const { status, body } = await transport.request(
        { method: 'GET', path: writtenBy(run), headers: { 'user-agent': userAgent } },
        { timeoutMs: 5_000 },
      )
      if (status !== 200) throw new Error(`the API server returned ${status}`)
      const { items } = JSON.parse(new TextDecoder().decode(body)) as Listed
      return new Map(items.map(({ metadata, data }) => [metadata.name, data?.['value'] ?? '']))
    } catch (error) {
      if (clock.monotonic() >= deadline) throw error
      await sleep(clock, 100)
    }
  }
}

function summarize(writes: readonly Write[], keys: readonly Key[], stored: ReadonlyMap<string, string>): WorkloadResult {
  const lost = keys.flatMap(({ name, acknowledged, unknown }) => {
    const value = stored.get(name)
    if (value === acknowledged || (unknown !== undefined && value === unknown)) return []
    return acknowledged === undefined
      ? [`${name} contains ${value}, which was never written`]
      : [`${name} contains ${value ?? 'nothing'}, but ${acknowledged} was acknowledged`]
  })
  const count = (outcome: Write['outcome']) => writes.filter((write) => write.outcome === outcome).length
  const acknowledgements = writes.filter(({ outcome }) => outcome === 'acknowledged').map(({ atMs, ms }) => atMs + ms)
  acknowledgements.sort((a, b) => a - b)
  // An outage that never ended lasts until the last attempt.
  const endMs = writes.reduce((last, { atMs, ms }) => Math.max(last, atMs + ms), 0)
  const gaps = [...acknowledgements, endMs].map((at, i) => at - (acknowledgements[i - 1] ?? 0))
  return {
    writes,
    acknowledged: count('acknowledged'),
    refused: count('refused'),
    unknown: count('unknown'),
    lost,
    longestGapMs: Math.round(gaps.reduce((longest, gap) => Math.max(longest, gap), 0)),
  }
}
