/** Live lists with kubectl's columns, which the API server renders. Only the cells reach the page. */
import { sleep } from '../../../../base/clock.js'
import type { Connection } from '../../../../cluster/threads/handle/connection.js'
import { type ApiObject, pathOf, type ResourceType } from '../../../../kubernetes/client/resources.js'
import { isExpired, reasonOf } from '../../../../kubernetes/client/status-error.js'
import { decodeWatch } from '../../../../kubernetes/client/watch-stream.js'
import type { Column, Row, TableUpdate } from '../../protocol/resources.js'
import { openStream } from './scope.js'

interface TableRow {
  readonly cells: readonly unknown[]
  readonly object: ApiObject
}

export interface Selection {
  readonly labelSelector?: string
  readonly fieldSelector?: string
  readonly rowsMax?: number
}

interface Table {
  readonly metadata?: { readonly resourceVersion?: string; readonly continue?: string }
  readonly columnDefinitions?: readonly Column[]
  readonly rows?: readonly TableRow[] | null
  /** From an aggregated server that does not render tables. */
  readonly items?: readonly ApiObject[] | null
}

const headers = { accept: 'application/json;as=Table;g=meta.k8s.io;v=v1,application/json' }
const pageRows = 500
const batchMs = 250
/** Cells such as "Last Seen" age without an event. */
const relistSeconds = 60
const withoutWatchMs = 5_000
const cellLengthMax = 500

export const cellText = (cell: unknown): string =>
  (typeof cell === 'string' ? cell : cell == null ? '' : JSON.stringify(cell)).slice(0, cellLengthMax)

export const namedCells = ({ cells }: TableRow, columns: readonly Column[]): Record<string, string> =>
  Object.fromEntries(columns.map(({ name }, i) => [name, cellText(cells[i])]))

const plainRow = (object: ApiObject): TableRow => ({ cells: [object.metadata.name], object })

/** `convert` runs page by page, so that whole objects are not kept. */
export async function readTable<T>(
  { client }: Connection,
  path: string,
  signal: AbortSignal,
  convert: (row: TableRow, columns: readonly Column[]) => T,
  { rowsMax = Number.POSITIVE_INFINITY, ...selectors }: Selection = {},
) {
  const rows: T[] = []
  for (let next = ''; ;) {
    const query = new URLSearchParams({ ...selectors, limit: String(Math.min(pageRows, rowsMax - rows.length)), continue: next })
    const page = (await client.raw({ method: 'GET', path: `${path}?${query}`, headers }, { signal })) as Table
    const columns = (page.columnDefinitions ?? [{ name: 'Name' }]).map(({ name, priority = 0 }) => ({ name, priority }))
    for (const row of page.rows ?? page.items?.map(plainRow) ?? []) rows.push(convert(row, columns))
    next = page.metadata?.continue ?? ''
    if (!next || rows.length >= rowsMax) return { columns, rows, resourceVersion: page.metadata?.resourceVersion ?? '' }
  }
}

function entryOf({ cells, object: { metadata } }: TableRow): [string, Row] {
  const { namespace = '', name, creationTimestamp } = metadata
  return [`${namespace}/${name}`, { namespace, name, createdAt: Date.parse(creationTimestamp ?? '') || 0, cells: cells.map(cellText) }]
}

export async function* watchTable(
  connection: Connection,
  resource: ResourceType,
  namespace: string,
  signal: AbortSignal,
): AsyncGenerator<TableUpdate> {
  const path = pathOf(resource, namespace)
  for (;;) {
    const list = (limited: AbortSignal) => readTable(connection, path, limited, entryOf)
    const { resourceVersion, ...table } = await connection.call(`list ${resource.resource}`, { signal }, list)
    yield table
    try {
      const query = new URLSearchParams({ watch: 'true', resourceVersion, timeoutSeconds: String(relistSeconds) })
      if (resourceVersion) yield* batches(connection, await openStream(connection, `${path}?${query}`, headers, signal), signal)
      else await sleep(connection.clock, withoutWatchMs, signal)
    } catch (error) {
      if (reasonOf(error) === 'MethodNotAllowed') await sleep(connection.clock, withoutWatchMs, signal)
      else if (!isExpired(error)) throw error
    }
  }
}

/** Only the last change of each row is sent. */
async function* batches({ clock }: Connection, chunks: AsyncIterable<Uint8Array>, signal: AbortSignal): AsyncGenerator<TableUpdate> {
  const changed = new Map<string, Row | null>()
  const collect = async (): Promise<void> => {
    for await (const { type, object } of decodeWatch(chunks))
      for (const [key, row] of ((object as Table).rows ?? [plainRow(object)]).map(entryOf))
        changed.set(key, type === 'DELETED' ? null : row)
  }
  let isOpen = true
  const collecting = collect().finally(() => (isOpen = false))
  collecting.catch(() => {})
  while (isOpen) {
    await sleep(clock, batchMs, signal)
    const rows = [...changed]
    changed.clear()
    if (rows.length > 0) yield { rows }
  }
  await collecting
}
