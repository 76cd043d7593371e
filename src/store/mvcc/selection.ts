/**
 * Range reads that sort or filter by revision (etcd's server/etcdserver/apply.go, Range). The whole range is read first and then filtered,
 * sorted and limited, so `count` is that of the unfiltered range.
 */
import { unreachable } from '../../base/assert.js'
import type { KeyValue, RangeParams, RangeResult, RangeSort } from '../protocol.js'
import { orderOf } from './key-order.js'

const nothing = new Uint8Array(0)

export function isSortedOrFiltered({ sort, minModRevision, maxModRevision, minCreateRevision, maxCreateRevision }: RangeParams): boolean {
  return Boolean(sort || minModRevision || maxModRevision || minCreateRevision || maxCreateRevision)
}

/** Runs a sorted or filtered read. `readAll` runs a plain read without a size limit. */
export function selectRange(params: RangeParams, bytesMax: number, readAll: (params: RangeParams) => RangeResult): RangeResult {
  const { sort, minModRevision, maxModRevision, minCreateRevision, maxCreateRevision, limit = 0, keysOnly, ...rest } = params
  const found = readAll(rest)
  if (params.countOnly) return found
  let items = found.items.filter(
    ({ modRevision, createRevision }) =>
      (!minModRevision || modRevision >= minModRevision) &&
      (!maxModRevision || modRevision <= maxModRevision) &&
      (!minCreateRevision || createRevision >= minCreateRevision) &&
      (!maxCreateRevision || createRevision <= maxCreateRevision),
  )
  if (sort) items = sorted(items, sort)
  const kept = limit > 0 ? items.slice(0, limit) : items
  const page = firstBytes(keysOnly ? kept.map((item) => ({ ...item, value: nothing })) : kept, bytesMax)
  return { ...found, items: page, more: page.length < items.length }
}

function firstBytes(items: KeyValue[], bytesMax: number): KeyValue[] {
  let room = bytesMax
  const end = items.findIndex(({ key, value }) => {
    if (room <= 0) return true
    room -= key.length + value.length + 64
    return false
  })
  return end < 0 ? items : items.slice(0, end)
}

function sorted(items: readonly KeyValue[], { by, descending = false }: RangeSort): KeyValue[] {
  const sign = descending ? -1 : 1
  return [...items].sort((a, b) => sign * order(a, b, by))
}

function order(a: KeyValue, b: KeyValue, by: RangeSort['by']): number {
  switch (by) {
    case 'key': {
      const left = orderOf(a.key)
      const right = orderOf(b.key)
      return left < right ? -1 : left > right ? 1 : 0
    }
    case 'value':
      return compareBytes(a.value, b.value)
    case 'version':
    case 'createRevision':
    case 'modRevision':
      return a[by] - b[by]
    default:
      return unreachable(by)
  }
}

/** Compares bytewise, returning a negative number, zero or a positive number. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const length = Math.min(a.length, b.length)
  for (let i = 0; i < length; i++) if (a[i] !== b[i]) return (a[i] as number) - (b[i] as number)
  return a.length - b.length
}
