import type { Column, ObjectDetails, PodsApi, Ref, ResourcesApi, Row, TableUpdate } from '../../../protocol/resources.js'
import type { Tone } from '../../components/basics.js'
import { apiClient, type Remote } from '../../lib/api.js'

export const resourcesApi = apiClient<ResourcesApi>('resources')
export const podsApi = apiClient<PodsApi>('pods')

export interface TabProps {
  target: Ref
  object: ObjectDetails
  /** Whether a Secret's values are shown. */
  reveal: boolean
  refresh(): void
}

export interface Table {
  readonly columns: readonly Column[]
  readonly rows: Map<string, Row>
}

function applyUpdate(table: Table | undefined, update: TableUpdate): Table {
  const { columns, rows } = table && !update.columns ? table : { columns: update.columns ?? [], rows: new Map<string, Row>() }
  for (const [key, row] of update.rows) row ? rows.set(key, row) : rows.delete(key)
  return { columns, rows }
}

export const useTable = (type: string, namespace = ''): Remote<Table> => resourcesApi.useStream('table', { type, namespace }, applyUpdate)

/** The `object` parameter of a link. */
export const objectKey = ({ namespace, name }: Omit<Ref, 'type'>): string => (namespace ? `${namespace}/${name}` : name)

export function statusTone(status: string): Tone {
  if (/Err|Fail|BackOff|NotReady|OOM|Evicted|Lost|Invalid|Deleted/.test(status)) return 'bad'
  if (/Pending|Creating|Init|Terminating|Unknown|Gated|Disabled/.test(status)) return 'warn'
  return /^(Running|Ready|Active|Bound|Available)$/.test(status) ? 'ok' : 'neutral'
}
