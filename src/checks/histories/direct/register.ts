/** Counts the lost writes of a register. Its linearizability is left to the search. */
import type { ClientOperation } from '../history-reader.js'
import { asRegister } from '../translate.js'
import { type KeyCheck, lacks, returnOf } from './key-check.js'

const stored = ({ input: { value } }: ClientOperation): unknown => (Array.isArray(value) ? value[1] : value)

export function checkRegister(all: readonly ClientOperation[]): KeyCheck {
  const read = all.findLast(({ input }) => input.f === 'read')
  const writes = read ? lostWrites(all, read) : []
  const anomaly = read && writes.length > 0 ? lacks(read, writes, 'the acknowledged writes') : undefined
  return { search: () => asRegister(all), anomaly, lost: { count: writes.length, writes } }
}

/** The writes that lie between the last read and every write of the value that it returned. */
function lostWrites(all: readonly ClientOperation[], read: ClientOperation): ClientOperation[] {
  const writes = all.filter(({ input, call }) => input.f !== 'read' && call < returnOf(read))
  const sources = writes.filter((write) => stored(write) === read.output)
  if (sources.length === 0 && read.output !== null) return []
  const since = sources.reduce((last, source) => Math.max(last, returnOf(source)), 0)
  return writes.filter((write) => write.call > since && returnOf(write) < read.call)
}
