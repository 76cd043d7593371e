import { useMemo } from 'preact/hooks'
import type { Kind, Row } from '../../../protocol/resources.js'
import { Card, Empty, Loaded, Notice } from '../../components/basics.js'
import { Filter } from '../../components/filter.js'
import { List } from '../../components/list.js'
import { summary } from '../../lib/cluster.js'
import { age, count, plural } from '../../lib/format.js'
import { setParams, useRoute } from '../../lib/router.js'
import { useStore } from '../../lib/store.js'
import { arrange } from './arrange.js'
import { objectKey, statusTone, type Table, useTable } from './model.js'

interface Field {
  readonly name: string
  /** A CSS grid track. */
  readonly track: string
  text(row: Row): string
}

/** The columns of `-o wide` that are shown while no object is open. */
const wideColumns = ['IP', 'Node']

export function ObjectTable({ type, kind, namespace }: { type: string; kind: Kind | undefined; namespace: string }) {
  const { q, sort = '' } = useRoute().params
  const remote = useTable(type, namespace)
  const { data: table } = remote
  const isNamespaced = kind?.namespaced === true
  const fields = useMemo(() => (table ? fieldsOf(table, isNamespaced && !namespace) : []), [table, isNamespaced])
  const rows = useMemo(() => arrange([...(table?.rows.values() ?? [])], fields, q, sort), [fields, q, sort])
  const missing = useStore(summary)?.unresponsive
  const tools = (
    <>
      {table && (
        <span class="muted">
          {q && `${count(rows.length)} of `}
          {plural(table.rows.size, 'object')}
        </span>
      )}
      {isNamespaced && <Namespaces current={namespace} />}
      <Filter label="Filter" />
    </>
  )
  const empty = q ? (
    <Empty title="Nothing matches the filter" />
  ) : (
    <Empty title={`No ${type.split('.')[0]}${isNamespaced && namespace ? ` in ${namespace}` : ''}`}>
      New objects appear here as soon as they are created.
    </Empty>
  )
  return (
    <Card title={kind?.kind ?? type} class="objects" tools={tools}>
      {missing && <Notice tone="warn">{missing} unavailable. The list will update when it is back.</Notice>}
      <Loaded remote={missing ? { ...remote, error: undefined } : remote}>
        {() => (rows.length > 0 ? <Rows fields={fields} rows={rows} /> : empty)}
      </Loaded>
    </Card>
  )
}

function fieldsOf({ columns, rows }: Table, withNamespace: boolean): Field[] {
  const field = (name: string, text: Field['text']): Field => {
    let length = name === 'Age' ? 6 : name.length + 1
    if (name !== 'Age') for (const row of rows.values()) length = Math.max(length, text(row).length + (name === 'Status' ? 2 : 0))
    // In steps, so that columns rarely move.
    const width = Math.ceil(Math.min(60, length) / 3) * 24
    return { name, text, track: `minmax(${Math.min(260, width)}px, ${width}fr)` }
  }
  const fields = columns.flatMap(({ name, priority }, i) =>
    priority && !wideColumns.includes(name) ? [] : field(name, name === 'Age' ? (row) => age(row.createdAt) : (row) => row.cells[i] ?? ''),
  )
  return withNamespace
    ? fields.toSpliced(
        1,
        0,
        field('Namespace', (row) => row.namespace),
      )
    : fields
}

function Rows({ fields: all, rows }: { fields: readonly Field[]; rows: readonly Row[] }) {
  const { object, sort } = useRoute().params
  const fields = object ? all.filter(({ name }) => !wideColumns.includes(name)) : all
  const header = fields.map(({ name }) => (
    <button
      key={name}
      type="button"
      class="clip"
      title={`Sort by ${name}`}
      onClick={() => setParams({ sort: sort === name ? `-${name}` : name }, { replace: true })}
    >
      {name} {sort === name ? '↑' : sort === `-${name}` && '↓'}
    </button>
  ))
  const cell = (name: string, text: string) => (
    <span class={name === 'Name' || name === 'Status' ? 'clip' : 'clip muted'} title={text}>
      {name === 'Status' && <span class={`dot ${statusTone(text)}`} />}
      {text === '<none>' ? '–' : text}
    </span>
  )
  return (
    <List<Row>
      label="Objects"
      items={rows}
      columns={fields.map(({ track }) => track).join(' ')}
      header={header}
      selected={object}
      keyOf={objectKey}
      onOpen={(row) => setParams({ object: objectKey(row) })}
    >
      {(row) => fields.map(({ name, text }) => cell(name, text(row)))}
    </List>
  )
}

function Namespaces({ current }: { current: string }) {
  const rows = useTable('namespaces').data?.rows.values() ?? []
  const names = new Set(['', current, ...[...rows].map(({ name }) => name)].sort())
  return (
    <select aria-label="Namespace" value={current} onChange={({ currentTarget }) => setParams({ namespace: currentTarget.value })}>
      {[...names].map((name) => (
        <option key={name} value={name}>
          {name || 'All namespaces'}
        </option>
      ))}
    </select>
  )
}
