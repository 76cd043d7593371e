/** The image store of a cluster that runs in a container, through its command socket. */
import { createReadStream } from 'node:fs'
import { stat } from 'node:fs/promises'
import { CodedError, fromWire, toWire, type WireError } from '../../../base/errors.js'
import { unreadable } from '../../../kubernetes/client/drivers/user-file.js'
import { openImageStore } from '../../../kubernetes/images/drivers/store.js'
import type { ImageProgress, ImageStore, TransferOptions } from '../../../kubernetes/images/types.js'
import { postForLines, type SendOptions } from './client.js'
import type { Routes } from './handler.js'

/** What `troupe image` uses. */
export type ImageCommands = Pick<ImageStore, 'pull' | 'import' | 'list' | 'remove' | 'prune' | 'close'>

type Line = { readonly progress: ImageProgress } | { readonly result: unknown } | { readonly error: WireError }

interface Call {
  readonly name: string | undefined
  readonly all: boolean
  readonly trustDigest: boolean
  readonly archive: AsyncIterable<Uint8Array>
  readonly transfer: TransferOptions
}

/** If the client disconnects, the operation is aborted. */
function route(dataDir: string, work: (store: ImageStore, call: Call) => Promise<unknown>): Routes[string] {
  return async ({ query, request, response }) => {
    const platform = query.get('platform')
    const store = openImageStore({ dataDir, env: { ...process.env, ...(platform && { TROUPE_IMAGE_PLATFORM: platform }) } })
    const write = (line: Line): void => void response.write(`${JSON.stringify(line)}\n`)
    response.writeHead(200, { 'content-type': 'application/x-ndjson' }).once('close', () => store.close())
    // The client measures the reading of an archive itself.
    const transfer: TransferOptions = { onProgress: (progress) => progress.phase !== 'read' && write({ progress }) }
    const call = {
      name: query.get('name') ?? undefined,
      all: query.has('all'),
      trustDigest: query.has('trustDigest'),
      archive: request.iterator({ destroyOnReturn: false }),
      transfer,
    }
    write(
      await work(store, call).then(
        (result) => ({ result }),
        (error: unknown) => ({ error: toWire(error) }),
      ),
    )
    request.resume()
    response.end()
  }
}

export function imageRoutes(dataDir: string): Routes {
  return {
    'POST /images/pull': route(dataDir, (store, { name = '', transfer }) => store.pull(name, transfer)),
    'POST /images/import': route(dataDir, (store, { name, trustDigest, archive, transfer }) =>
      store.import(archive, { ...transfer, tag: name, trustDigest }),
    ),
    'POST /images/list': route(dataDir, (store) => store.list()),
    'POST /images/remove': route(dataDir, (store, { name = '' }) => store.remove(name)),
    'POST /images/prune': route(dataDir, (store, { all }) => store.prune({ all })),
  }
}

/** Throws 'FileUnusable'. */
async function* archiveBytes(source: string | AsyncIterable<Uint8Array>, { onProgress }: TransferOptions): AsyncGenerator<Uint8Array> {
  const item = typeof source === 'string' ? source : '-'
  try {
    const stats = typeof source === 'string' ? await stat(source) : undefined
    if (stats?.isDirectory()) throw new Error('a cluster in a container takes only archives. Pack the directory with tar')
    let bytes = 0
    for await (const chunk of typeof source === 'string' ? createReadStream(source) : source) {
      bytes += chunk.length
      onProgress?.({ phase: 'read', item, bytes, total: stats?.size ?? 0 })
      yield chunk
    }
  } catch (error) {
    throw unreadable(item, error)
  }
}

export function remoteImageStore(socket: string): ImageCommands {
  async function call<T>(
    verb: string,
    query: Record<string, string>,
    { onProgress, upload }: TransferOptions & Pick<SendOptions, 'upload'> = {},
  ): Promise<T> {
    const parameters = new URLSearchParams({ ...query, platform: process.env['TROUPE_IMAGE_PLATFORM'] ?? '' })
    for await (const line of postForLines<Line>(socket, `/images/${verb}?${parameters}`, { upload, timeoutMs: 0 })) {
      if ('error' in line) throw fromWire(line.error)
      if ('result' in line) return line.result as T
      onProgress?.(line.progress)
    }
    throw new CodedError('NotRunning', 'The cluster stopped before the image command finished')
  }
  return {
    pull: (name, options) => call('pull', { name }, options),
    import: (archive, { tag, trustDigest, ...options } = {}) =>
      call(
        'import',
        { ...(tag !== undefined && { name: tag }), ...(trustDigest && { trustDigest: '' }) },
        { ...options, upload: archiveBytes(archive, options) },
      ),
    list: () => call('list', {}),
    remove: (name) => call('remove', { name }),
    prune: ({ all } = {}) => call('prune', all ? { all: '' } : {}),
    close: async () => {},
  }
}
