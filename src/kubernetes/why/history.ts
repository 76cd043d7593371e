/**
 * The recent writes of an API server and their causes. A write is kept as one JSON string: that has an exact size, costs the garbage
 * collector little, and keeps no request body alive. The history is a few generations, of which the oldest is dropped as a whole.
 */
import type { CauseStep, ObjectName } from './explanation.js'

/** One write to an object. Its `previous` links the object's writes, so a missing one is always noticed. */
export interface WriteRecord extends Omit<CauseStep, 'object' | 'time' | 'link'> {
  readonly revision: number
  /** The revision that the write replaced, or 0 for a creation. */
  readonly previous: number
  readonly timeMs: number
  /** Of a creation by an outside client: the controlling owner, or else the first. */
  readonly owner?: Pick<ObjectName, 'group' | 'kind' | 'name'> & { readonly uid: string }
  readonly uid: string
  /** The taints and finalizers that the write added, as members.ts names them. */
  readonly added?: readonly string[] | undefined
  /** An outside client's field manager, if it named one. */
  readonly manager?: string | undefined
  /** See Changes. They are never part of an answer. */
  readonly digests?: readonly number[]
  /** Whether the object is gone after the write. */
  readonly gone?: true
}

/** What one history has about one object. */
export interface ObjectHistory {
  /** WriteRecords as JSON. */
  readonly records: readonly string[]
  /** Writes up to this revision are older than the history. */
  readonly since: number
  /** Writes up to this revision may have been dropped. */
  readonly droppedThrough: number
}

export const historyMebibytesDefault = 12
/** One object's records must fit in a message between API servers, at up to three bytes a character. */
const objectLengthMax = 4 * 1024 * 1024
const generationsMax = 4
/** An estimate of the heap that a map entry and its array take. */
const entryOverhead = 120

class Generations {
  droppedThrough = 0
  readonly #lengthMax: number
  readonly #all = [{ records: new Map<string, string[]>(), length: 0, through: 0 }]

  constructor(lengthMax: number) {
    this.#lengthMax = lengthMax / generationsMax
  }

  add(key: string, revision: number, text: string): void {
    const newest = this.#all.at(-1)
    if (!newest) return
    const known = newest.records.get(key)
    if (known) known.push(text)
    else newest.records.set(key, [text])
    newest.length += text.length + (known ? 0 : key.length + entryOverhead)
    newest.through = Math.max(newest.through, revision)
    if (newest.length < this.#lengthMax) return
    if (this.#all.length === generationsMax) this.droppedThrough = this.#all.shift()?.through ?? 0
    this.#all.push({ records: new Map(), length: 0, through: 0 })
  }

  get(key: string): string[] {
    return this.#all.flatMap(({ records }) => records.get(key) ?? [])
  }
}

export class CauseHistory {
  #since: number | undefined
  readonly #objects: Generations
  /** Events and Leases are written all the time, and must not push out the rest. */
  readonly #heartbeats: Generations
  readonly #inFlight = new Map<Promise<unknown>, ObjectName>()
  readonly #listeners = new Set<(step: CauseStep) => void>()

  constructor(mebibytes = historyMebibytesDefault) {
    const lengthMax = mebibytes * 1024 * 1024
    this.#objects = new Generations((lengthMax * 11) / 12)
    this.#heartbeats = new Generations(lengthMax / 12)
  }

  /** Sets the revision from which every write is recorded. Only the first call counts. */
  begin(revision: number): void {
    this.#since ??= revision
  }

  add(object: ObjectName, record: WriteRecord): void {
    this.#generationsOf(object).add(historyKey(object), record.revision, JSON.stringify(record))
    for (const listener of this.#listeners) listener(stepOf(object, record))
  }

  of(object: ObjectName): ObjectHistory {
    const generations = this.#generationsOf(object)
    const records = generations.get(historyKey(object))
    let length = 0
    const tooOld = records.findLastIndex((text) => (length += text.length) > objectLengthMax)
    const droppedThrough = tooOld < 0 ? generations.droppedThrough : (JSON.parse(records[tooOld] ?? '') as WriteRecord).revision
    return { records: records.slice(tooOld + 1), since: this.#since ?? 0, droppedThrough }
  }

  /** Announces a write that may be added before `write` settles. Watchers can see a write before its server learns the outcome. */
  expect(object: ObjectName, write: Promise<unknown>): void {
    const forget = (): void => void this.#inFlight.delete(write)
    this.#inFlight.set(write, object)
    write.then(forget, forget)
  }

  /** Like of(), but first waits for the object's writes that are in flight. */
  async settled(object: ObjectName): Promise<ObjectHistory> {
    const key = historyKey(object)
    await Promise.allSettled([...this.#inFlight].flatMap(([write, one]) => (historyKey(one) === key ? [write] : [])))
    return this.of(object)
  }

  /** Calls `listener` with every later write. */
  listen(listener: (step: CauseStep) => void): { cancel(): void } {
    this.#listeners.add(listener)
    return { cancel: () => void this.#listeners.delete(listener) }
  }

  #generationsOf({ kind }: ObjectName): Generations {
    return kind === 'Event' || kind === 'Lease' ? this.#heartbeats : this.#objects
  }
}

export const historyKey = ({ group, kind, namespace, name }: ObjectName): string => `${group}/${kind}/${namespace}/${name}`

export function stepOf({ group, kind, namespace, name }: ObjectName, record: WriteRecord, link?: CauseStep['link']): CauseStep {
  const {
    revision,
    previous: _previous,
    timeMs,
    owner: _owner,
    uid: _uid,
    gone: _gone,
    added: _added,
    manager: _manager,
    digests: _digests,
    ...step
  } = record
  const object = { group, kind, namespace, name, resourceVersion: String(revision) }
  return { ...step, object, time: new Date(timeMs).toISOString(), ...(link && { link }) }
}
