/**
 * etcd limits a range by keys, but a message between actors is limited in bytes. The part of a response that does not fit is kept for the
 * request for the next page, so that each value is fetched once.
 */
import type { Clock } from '../../../base/clock.js'
import { isSortedOrFiltered } from '../../mvcc/selection.js'
import type { RangeParams, RangeResult } from '../../protocol.js'

const pageBytesMax = 4 * 1024 * 1024
const remaindersMax = 8
const keepMs = 30_000

export interface Pager {
  read(params: RangeParams): Promise<RangeResult>
  clear(): void
}

/** As many items as fit into one message, and at least one. */
export function firstPage(result: RangeResult, limit = 0): RangeResult {
  let bytes = 0
  const end = result.items.findIndex(({ key, value }, i) => ((bytes += key.length + value.length) > pageBytesMax || i === limit) && i > 0)
  return end < 0 ? result : { ...result, items: result.items.slice(0, end), more: true }
}

export function createPager(clock: Clock, fetch: (params: RangeParams) => Promise<RangeResult>): Pager {
  const remainders = new Map<string, RangeResult>()
  const idOf = ({ key, end, revision, keysOnly = false }: RangeParams): string => JSON.stringify([key, end, revision, keysOnly])
  const expire = (id: string): void => void clock.after(keepMs, () => remainders.delete(id))
  return {
    async read(params) {
      if (params.countOnly || isSortedOrFiltered(params)) return firstPage(await fetch(params))
      const whole = remainders.get(idOf(params)) ?? (await fetch(params))
      remainders.delete(idOf(params))
      const page = firstPage(whole, params.limit)
      if (page === whole || remainders.size >= remaindersMax) return page
      const sent = page.items.length
      const next = idOf({ ...params, key: `${page.items.at(-1)?.key}\0`, revision: params.revision || whole.revision })
      remainders.set(next, { ...whole, items: whole.items.slice(sent), count: whole.count - sent })
      expire(next)
      return page
    },
    clear: () => remainders.clear(),
  }
}
