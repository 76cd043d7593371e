/**
 * Builds the meta.k8s.io/v1 Table that `kubectl get` prints. A kind's strategy provides the columns and cells. The default columns are Name
 * and Created At (apiserver/pkg/registry/rest/table.go).
 */

import { exactJson } from '../../api/codec/exact-json.js'
import type { Strategy, TableColumn } from '../../api/kind.js'
import type { KubeObject } from '../../api/meta/object.js'
import type { Served } from '../pipeline/request.js'
import type { ListText } from './list-stream.js'

/** What each row includes besides its cells (TableOptions.includeObject). */
export type IncludeObject = 'None' | 'Metadata' | 'Object'

export interface TableOptions {
  /** The meta.k8s.io version: 'v1' or 'v1beta1'. */
  readonly version: string
  readonly include: IncludeObject
  /** Milliseconds since the epoch, for computing ages. */
  readonly now: number
  /** Whether to include column definitions. False after the first event of a watch. */
  readonly headers: boolean
}

const nameDescription = "The object's name."
const createdDescription = 'The time at which the object was created.'

const defaultColumns: readonly TableColumn[] = [
  { name: 'Name', type: 'string', format: 'name', description: nameDescription, priority: 0 },
  { name: 'Created At', type: 'date', format: '', description: createdDescription, priority: 0 },
]

export type Columns = Pick<Strategy, 'columns' | 'row'>

/** Returns the Table as JSON. `metadata` is that of the list, or of the single object. */
export function tableOf(strategy: Columns | undefined, metadata: object, items: readonly Served[], options: TableOptions): string {
  const { head, textOf } = tableText(strategy, metadata, options)
  return `${head}${items.map(textOf).join(',')}]}`
}

export function tableText(strategy: Columns | undefined, metadata: object, options: TableOptions): ListText {
  const columns = strategy?.row ? (strategy.columns ?? defaultColumns) : defaultColumns
  const textOf = (served: Served): string => {
    const cells = strategy?.row ? strategy.row(served.object, options.now) : defaultRow(served.object)
    return `{"cells":${exactJson(cells)},"object":${rowObject(served, options)}}`
  }
  const definitions = options.headers ? JSON.stringify(columns.map(definition)) : 'null'
  const head = `{"kind":"Table","apiVersion":"meta.k8s.io/${options.version}","metadata":${JSON.stringify(metadata)}`
  return { head: `${head},"columnDefinitions":${definitions},"rows":[`, textOf }
}

/** Returns an object's PartialObjectMetadata as JSON. */
export function partialOf(served: Served, version: string): string {
  const metadata = served.metadataJson?.() ?? exactJson(served.object.metadata)
  return `{"kind":"PartialObjectMetadata","apiVersion":"meta.k8s.io/${version}","metadata":${metadata}}`
}

function rowObject(served: Served, { include, version }: TableOptions): string {
  if (include === 'None') return 'null'
  return include === 'Object' ? served.json() : partialOf(served, version)
}

function defaultRow(object: KubeObject): unknown[] {
  return [object.metadata.name ?? '', object.metadata.creationTimestamp ?? null]
}

function definition({ name, type, format, description, priority }: TableColumn): TableColumn {
  return { name, type, format, description, priority }
}
