/** Copies a container's previous and current run to the store, from where its stream's cursor is. */

import type { Limiter } from '../../../base/limiter.js'
import type { Context } from '../../../kernel/context.js'
import { formatTime } from '../../api/meta/time.js'
import { nodes, pathOf, pods } from '../../client/resources.js'
import type { Transport } from '../../client/transport.js'
import { LineReader } from './line-reader.js'
import type { Cursor, Line, LogStore } from './log-store.js'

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

type Chunks = AsyncIterable<Uint8Array>
type LineSink = (lines: readonly Line[]) => Promise<void>

/** A node's clock may be this far ahead of the collector's. */
const skewMsMax = 1_000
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
  const { context, store } = parts
  const { attempt } = options
  const stream = streamOf(describe())
  const append: LineSink = async (lines) => {
    attempt.signal.throwIfAborted()
    if (lines.length > 0) await store.append({ stream, origin: { source: 'pod', ...describe() }, lines })
  }
  const cursor = store.cursors.get(stream)
  const sinceMs = cursor ? Date.parse(cursor[0]) : 0
  const wasClockSetBack = cursor && (cursor[2] !== undefined || sinceMs > context.clock.now() + skewMsMax)
  try {
    if (wasClockSetBack) return await copyUnordered(parts, describe(), options, cursor, append)
    for (const run of await openRuns(parts, describe(), options, sinceMs))
      await read(run, new LineReader(store.cursors.get(stream)), append)
  } finally {
    attempt.abort()
  }
}

/** Times do not show which lines are new, so a first pass looks for the cursor's line. If it is gone, so are all stored lines. */
async function copyUnordered(parts: CopyParts, source: Container, options: CopyOptions, cursor: Cursor, append: LineSink): Promise<void> {
  async function readAfter(start: Cursor | undefined, follow: boolean, sink: LineSink): Promise<boolean> {
    let awaited = start
    for (const run of await openRuns(parts, source, { ...options, follow }, 0)) {
      const reader = new LineReader(awaited, { isOrdered: false })
      await read(run, reader, sink)
      awaited = reader.awaited
    }
    return awaited === undefined
  }
  const isPresent = await readAfter(cursor, false, async () => {})
  if (!(await readAfter(isPresent ? cursor : undefined, options.follow, append))) throw new Error('the log was replaced during the read')
}

async function read(run: Chunks, reader: LineReader, sink: LineSink): Promise<void> {
  for await (const chunk of run) await sink(reader.feed(chunk))
  await sink(reader.end())
}

/** The current run is opened first and read last, so a restart between the two requests cannot skip a run. */
async function openRuns(parts: CopyParts, source: Container, options: CopyOptions, sinceMs: number): Promise<Chunks[]> {
  // With a sinceTime, Troupe's kubelet includes rotated files.
  const sinceTime = formatTime(sinceMs)
  const [current, previous] = await parts.limit(async () => {
    const timer = parts.context.clock.after(openTimeoutMs, () => options.attempt.abort())
    try {
      const first = await open(parts, source, options, { sinceTime, follow: String(options.follow) })
      return [first, await open(parts, source, options, { sinceTime, previous: 'true' })] as const
    } finally {
      timer.cancel()
    }
  })
  if (current.status !== 200) throw new Error(`HTTP status ${current.status}`)
  if (previous.status === 200) return [previous.chunks, current.chunks]
  // 400: there is no previous run. 404: the pod has just been deleted.
  if (![400, 404].includes(previous.status)) throw new Error(`HTTP status ${previous.status}`)
  for await (const _ of previous.chunks);
  return [current.chunks]
}

/** Troupe's kubelet finds a log by uid, even when the pod is deleted or a new one has its name. */
function open(
  { transport, isTroupeNode }: CopyParts,
  source: Container,
  { isMirror, attempt }: CopyOptions,
  parameters: Readonly<Record<string, string>>,
): ReturnType<Transport['open']> {
  const { namespace, pod, uid, container, node } = source
  const query = new URLSearchParams({ timestamps: 'true', ...parameters })
  const path =
    isTroupeNode(node) && !isMirror
      ? kubeletPath(node, `/containerLogs/${[namespace, pod, uid, container].map(encodeURIComponent).join('/')}?${query}`)
      : `${pathOf(pods, namespace, pod, 'log')}?${query}&container=${container}`
  return transport.open({ method: 'GET', path }, { signal: attempt.signal })
}
