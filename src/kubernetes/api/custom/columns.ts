/** The Table columns of a custom resource, for `kubectl get` (apiextensions-apiserver's pkg/registry/customresource/tableconvertor). */
import type { Strategy, TableColumn } from '../kind.js'
import { parseTime } from '../meta/time.js'
import { formatValue } from '../patch/go-format.js'
import { ageOf } from '../printers/cells.js'
import type { CustomResourceColumnDefinition } from '../types/apiextensions-v1.js'
import { goJson } from '../validation/go-text.js'
import { type JsonPath, JsonPathError, parseJsonPath } from './json-path.js'

const nameColumn: TableColumn = { name: 'Name', type: 'string', format: 'name', description: 'The name of the object.', priority: 0 }
const age: CustomResourceColumnDefinition = {
  name: 'Age',
  type: 'date',
  description: 'The time at which the object was created.',
  jsonPath: '.metadata.creationTimestamp',
}

/** Returns Name plus the additionalPrinterColumns, or plus Age if there are none. If any JSONPath is invalid, only Name remains. */
export function columnsOf(defined: readonly CustomResourceColumnDefinition[]): Required<Pick<Strategy, 'columns' | 'row'>> {
  const all = (defined.length > 0 ? defined : [age]).map((column) => ({ column, path: pathOf(column.jsonPath) }))
  const known = all.every(({ path }) => path !== undefined) ? all : []
  return {
    columns: [nameColumn, ...known.map(({ column }) => headerOf(column))],
    row: (object, now) => [object.metadata.name, ...known.map(({ column, path }) => cellOf(path as JsonPath, column.type, object, now))],
  }
}

const headerOf = ({ name, type, format = '', description, jsonPath, priority = 0 }: CustomResourceColumnDefinition): TableColumn => ({
  name,
  type,
  format,
  description: description || `Custom resource definition column (in JSONPath format): ${jsonPath}`,
  priority,
})

function pathOf(text: string): JsonPath | undefined {
  try {
    return parseJsonPath(text)
  } catch (error) {
    if (error instanceof JsonPathError) return undefined
    throw error
  }
}

function cellOf(path: JsonPath, type: string, object: unknown, now: number): unknown {
  let found: readonly unknown[]
  try {
    found = path(object)
  } catch (error) {
    if (error instanceof JsonPathError) return null
    throw error
  }
  return found.length === 0 ? null : cellOfValue(found[0], type, now)
}

function cellOfValue(value: unknown, type: string, now: number): unknown {
  if (type === 'string') {
    if (value === null) return '<no value>'
    return typeof value === 'object' ? goJson(value) : formatValue(value)
  }
  switch (type) {
    case 'integer':
      return typeof value === 'number' ? Math.trunc(value) : typeof value === 'bigint' ? value : null
    case 'number':
      return typeof value === 'number' || typeof value === 'bigint' ? Number(value) : null
    case 'boolean':
      return typeof value === 'boolean' ? value : null
    case 'date':
      if (typeof value !== 'string') return null
      return value !== '' && parseTime(value) === undefined ? '<invalid>' : ageOf(value, now)
    default:
      return null
  }
}
