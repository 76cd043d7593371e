/** One object's recorded writes, merged from every history, and the searches that an explanation needs. */
import type { ChainCut, ObjectName } from './explanation.js'
import { isWithin } from './field.js'
import type { ObjectHistory, WriteRecord } from './history.js'

export class ObjectWrites {
  readonly object: ObjectName
  /** Oldest first. */
  readonly records: readonly WriteRecord[]
  readonly #byRevision: ReadonlyMap<number, WriteRecord>
  readonly #histories: readonly ObjectHistory[]

  constructor({ group, kind, namespace, name }: ObjectName, histories: readonly ObjectHistory[]) {
    this.object = { group, kind, namespace, name }
    this.#histories = histories
    const all = histories.flatMap(({ records }) => records.map((text) => JSON.parse(text) as WriteRecord))
    this.#byRevision = new Map(all.map((record) => [record.revision, record]))
    this.records = [...this.#byRevision.values()].sort(byRevision)
  }

  /** The latest write up to `revision` that passes `test`, or the creation. It never skips a write that is missing. */
  search(revision: number, test: (record: WriteRecord) => boolean = () => true): WriteRecord | ChainCut {
    for (let at = revision; ;) {
      const record = this.#byRevision.get(at)
      if (!record) return this.missing(at)
      if (record.previous === 0 || test(record)) return record
      if (record.previous >= at) return this.missing(record.previous)
      at = record.previous
    }
  }

  /** The latest write up to `revision` that changed one of `fields`, or the creation. */
  lastChange(revision: number, fields: readonly string[]): WriteRecord | ChainCut {
    const touches = ({ changes, added }: WriteRecord): boolean =>
      fields.some((field) => added?.includes(field) || changes.some(({ path }) => isWithin(path, field) || isWithin(field, path)))
    const found = this.search(revision, (record) => touches(record) || record.moreChanges === true)
    return isCut(found) || !found.moreChanges || touches(found) ? found : this.tooManyChanges(found)
  }

  tooManyChanges({ revision }: WriteRecord): ChainCut {
    return {
      reason: 'too-long',
      message: `the write to ${nameOf(this.object)} at resourceVersion ${revision} changed too many fields to record`,
    }
  }

  /** Says why the write at `revision` is not recorded. */
  missing(revision: number): ChainCut {
    const write = `the write to ${this.object.kind} ${this.object.name} at resourceVersion ${revision}`
    if (this.#histories.some(({ since }) => revision <= since))
      return { reason: 'restarted', message: `${write} is from before the API server last started, and its history is kept in memory` }
    if (this.#histories.some(({ droppedThrough }) => revision <= droppedThrough))
      return { reason: 'dropped', message: `${write} has been dropped from the history, which keeps only recent writes` }
    return {
      reason: 'unrecorded',
      message: `${write} is not recorded: its API server is down, is on another host or did not learn its outcome, or it went directly to the store`,
    }
  }
}

const byRevision = (a: WriteRecord, b: WriteRecord): number => a.revision - b.revision

export const isCut = (found: object): found is ChainCut => 'message' in found

export const beginsDeletion = ({ verb }: WriteRecord): boolean => verb === 'deleted' || verb === 'evicted'

/** Whether the write asks for work: it creates or deletes the object, or changes more than its status and metadata. */
export const changesIntent = (record: WriteRecord): boolean =>
  record.previous === 0 || beginsDeletion(record) || record.changes.some(({ path }) => !/^(status|metadata)\b/.test(path))

export const isSameWriter = (a: WriteRecord, b: WriteRecord): boolean => a.actor === b.actor && a.user === b.user

export const nameOf = ({ kind, namespace, name }: ObjectName): string => `${kind} ${namespace && `${namespace}/`}${name}`
