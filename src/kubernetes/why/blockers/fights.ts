/** Finds the fields that two managers keep taking from each other. */
import { isWithin } from '../field.js'
import type { WriteRecord } from '../history.js'
import type { ObjectWrites } from '../writes.js'
import type { Finding } from './inquiry.js'

/** Older writes do not count, and a fight is over when its field has been left alone for `quietMs`. */
export const windowMs = 30 * 60_000
const quietMs = 5 * 60_000

/** One manager's consecutive writes to a field. */
interface Turn {
  readonly manager: string
  readonly timeMs: number
  /** Undefined for a removal. */
  readonly digest: number | undefined
  readonly value: unknown
}

/** With `field`, only the fights over it or its parts. */
export function fightsOver(
  { object, records }: Pick<ObjectWrites, 'object' | 'records'>,
  uid: string | undefined,
  nowMs: number,
  field?: string,
): Finding[] {
  // Passing from one holder to another is what a Lease is for.
  if (object.kind === 'Lease') return []
  const recent = records.filter((record) => record.uid === uid && nowMs - record.timeMs < windowMs)
  return [...turnsByPath(recent)].flatMap(([path, turns]): Finding[] => {
    if (field !== undefined && !isWithin(path, field) && !isWithin(field, path)) return []
    const [a, b, c, d] = turns.slice(-4)
    if (!a || !b || !c || !d || b.manager !== d.manager || nowMs - d.timeMs > quietMs) return []
    // Managers that take turns with new values are cooperating.
    if (!restores(a, c) && !restores(b, d)) return []
    const message = `has two managers fighting over ${path}: ${describe(c)}, and ${describe(d)}, in ${turns.length} turns so far`
    return [{ object, reason: 'FieldConflict', message, stuck: true }]
  })
}

const restores = (first: Turn, again: Turn): boolean =>
  first.manager === again.manager && again.digest !== undefined && first.digest === again.digest
const describe = ({ manager, digest, value }: Turn): string =>
  `${manager} ${digest === undefined ? 'removes it' : value === undefined ? 'sets it' : `sets it to ${value}`}`

function turnsByPath(records: readonly WriteRecord[]): Map<string, Turn[]> {
  const byPath = new Map<string, Turn[]>()
  for (const { actor, user, outside, manager: name = actor, timeMs, changes, digests } of records)
    for (const [i, { path, value, removed }] of changes.entries()) {
      // Built-in components hand a status back and forth by design, as when a node stops and resumes its heartbeats.
      if (!outside && isWithin(path, 'status')) continue
      const manager = outside ? `${name} (${user})` : actor
      const turns = byPath.get(path) ?? []
      byPath.set(path, turns)
      if (turns.at(-1)?.manager === manager) turns.pop()
      turns.push({ manager, timeMs, value, digest: removed ? undefined : digests?.[i] })
    }
  return byPath
}
