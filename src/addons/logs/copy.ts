/** Copies a container's previous and current run to the store, from where its stream's cursor is. */
import { formatTime } from '../../api/meta/time.js'
import type { Limiter } from '../../base/limiter.js'
import { nodes, pathOf, pods } from '../../client/resources.js'
import type { Transport } from '../../client/transport.js'
import type { Context } from '../../kernel/context.js'
import { LineReader } from './line-reader.js'
import type { Line, LogStore } from './log-store.js'

export interface CopyParts {
  readonly context: Context
  readonly transport: Transport
  readonly store: LogStore
  /** Limits the requests that are being opened. */
  readonly limit: Limiter
  isTroupeNode(node: string): boolean
}

export interface Container {
  readonly namespace: string
  readonly pod: string
  readonly uid: string
  readonly container: string
  readonly node: string
  readonly labels: Readonly<Record<string, string>>
}

interface CopyOptions {
  readonly follow: boolean
  /** The kubelet knows a static pod by another uid than the API does. */
  readonly isMirror?: boolean
  /** Ends the copy when aborted, and is aborted when the copy ends. */
  readonly attempt: AbortController
}

/** A node that does not respond must not hold the limiter's slots. */
export const openTimeoutMs = 15_000

export const streamOf = ({ uid, container, node }: Container): string => `pod/${uid}/${container}/${node}`

export function parseStream(stream: string): Pick<Container, 'uid' | 'node'> | undefined {
  const [source, uid = '', , node = ''] = stream.split('/')
  return source === 'pod' ? { uid, node } : undefined
}

export const kubeletPath = (node: string, path: string): string => pathOf(nodes, undefined, node, 'proxy') + path

/** `describe` is called for each batch, since labels can change. */
export async function copyLog(parts: CopyParts, describe: () => Container, options: CopyOptions): Promise<void> {
  const { context, store, limit } = parts
  const { follow, attempt } = options
  const stream = streamOf(describe())
  async function append(lines: readonly Line[]): Promise<void> {
    attempt.signal.throwIfAborted()
    if (lines.length > 0) await store.append({ stream, origin: { source: 'pod', ...describe() }, lines })
  }
  async function read(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const reader = new LineReader(store.cursors.get(stream))
    for await (const chunk of chunks) await append(reader.feed(chunk))
    await append(reader.end())
  }
  try {
    // The current run is opened first and read last, so a restart between the two requests cannot skip a run.
    const [current, previous] = await limit(async () => {
      const timer = context.clock.after(openTimeoutMs, () => attempt.abort())
      try {
        const first = await open(parts, describe(), options, { follow: String(follow) })
        return [first, await open(parts, describe(), options, { previous: 'true' })] as const
      } finally {
        timer.cancel()
      }
    })
    if (current.status !== 200) throw new Error(`HTTP status ${current.status}`)
    // 400: there is no previous run. 404: the pod has just been deleted.
    if (![200, 400, 404].includes(previous.status)) throw new Error(`HTTP status ${previous.status}`)
    if (previous.status === 200) await read(previous.chunks)
    else for await (const _ of previous.chunks);
    await read(current.chunks)
  } finally {
    attempt.abort()
  }
}

/** Troupe's kubelet finds a log by uid, even when the pod is deleted or a new one has its name. */
function open(
  { store, transport, isTroupeNode }: CopyParts,
  source: Container,
  { isMirror, attempt }: CopyOptions,
  parameters: Readonly<Record<string, string>>,
): ReturnType<Transport['open']> {
  const { namespace, pod, uid, container, node } = source
  const cursor = store.cursors.get(streamOf(source))
  // With a sinceTime, Troupe's kubelet includes rotated files.
  const query = new URLSearchParams({ timestamps: 'true', sinceTime: formatTime(cursor ? Date.parse(cursor[0]) : 0), ...parameters })
  const path =
    isTroupeNode(node) && !isMirror
      ? kubeletPath(node, `/containerLogs/${[namespace, pod, uid, container].map(encodeURIComponent).join('/')}?${query}`)
      : `${pathOf(pods, namespace, pod, 'log')}?${query}&container=${container}`
  return transport.open({ method: 'GET', path }, { signal: attempt.signal })
}
