/**
 * Follows recorded causes back from one write. The walk is a generator that yields each object whose history it needs, so that an API
 * server can ask its peers and the simulator can answer at once.
 */

import { ApiError, badRequest } from '../api/meta/status.js'
import { formatPath } from './changes.js'
import { withoutEchoes } from './echoes.js'
import type { CauseStep, ChainCut, Explanation, ObjectName, ObjectVersion } from './explanation.js'
import { isWithin, parseField, resolveField } from './field.js'
import { type CauseHistory, historyKey, type ObjectHistory, stepOf, type WriteRecord } from './history.js'
import { beginsDeletion, changesIntent, isCut, isSameWriter, nameOf, ObjectWrites } from './writes.js'

const stepsMax = 2000

export interface Question {
  readonly object: ObjectName
  readonly field?: string | undefined
  readonly resourceVersion?: string | undefined
  /** The stored object, or 'absent'. By default the latest recorded write is taken to be the latest write. */
  readonly stored?: StoredObject | 'absent'
}

interface StoredObject {
  readonly metadata: { readonly resourceVersion?: string | undefined; readonly uid?: string | undefined; deletionTimestamp?: unknown }
}

/** It is resumed with the histories of the yielded object, or with undefined if the user may not read that object. */
export type Walk<T> = Generator<ObjectName, T, readonly ObjectHistory[] | undefined>

interface Write {
  readonly of: ObjectWrites
  readonly record: WriteRecord
}

/** Explains from one complete history. Throws ApiError 400 or 404. */
export function explainFrom(history: CauseHistory, question: Question): Explanation {
  const walk = explain(question)
  for (let next = walk.next(); ; next = walk.next([history.of(next.value)])) if (next.done) return next.value
}

/** Throws ApiError 400 or 404. */
export function* explain(question: Question): Walk<Explanation> {
  const of = new ObjectWrites(question.object, (yield question.object) ?? [])
  const { found, later = [], ...asked } = findWrite(of, question)
  const after = later.map((record) => stepOf(of.object, record, 'later'))
  const { steps, cut } = isCut(found) ? { steps: [], cut: found } : yield* chainTo({ of, record: found })
  return { object: of.object, ...asked, steps: [...withoutEchoes(steps), ...after], ...(cut && { cut }) }
}

/** The write that answers a question, and the later writes that are shown with it. */
interface FoundWrite extends Pick<Explanation, 'question' | 'field'> {
  readonly found: WriteRecord | ChainCut
  readonly later?: readonly WriteRecord[]
}

function findWrite(of: ObjectWrites, { object, field, resourceVersion, stored }: Question): FoundWrite {
  const segments = field === undefined ? undefined : parseField(field)
  if (resourceVersion !== undefined && (segments || !/^\d{1,16}$/.test(resourceVersion)))
    throw badRequest('resourceVersion must be a whole number, and cannot be combined with a field')
  const last = of.records.at(-1)
  const live = typeof stored === 'object' ? stored : undefined
  if (!live && !last) throw notFound(`${nameOf(object)} does not exist, and the history has no write to it`)
  const revision = live ? Number(live.metadata.resourceVersion) : (last?.revision ?? 0)
  if (resourceVersion !== undefined) return { question: 'write', found: writeAt(of, revision, Number(resourceVersion)) }
  if (segments) {
    const exists = live && resolveField(live, segments)
    const path = formatPath(segments)
    return { question: 'field', field: path, found: lastChange(of, revision, path, exists) }
  }
  const uid = live?.metadata.uid ?? last?.uid
  const own = of.records.filter((record) => record.uid === uid && record.revision <= revision)
  const isDeleted = live ? live.metadata.deletionTimestamp : stored === 'absent' || last?.gone || own.some(beginsDeletion)
  return isDeleted
    ? { question: 'deletion', found: deletion(of, own), later: own.filter((one) => one.verb === 'removed' && !endsOwnDeletion(of, one)) }
    : { question: 'existence', found: creation(of, own, revision), later: own.filter(({ verb }) => verb === 'bound') }
}

function writeAt(of: ObjectWrites, latest: number, wanted: number): WriteRecord | ChainCut {
  const found = of.records.find(({ revision }) => revision === wanted) ?? of.search(latest, ({ revision }) => revision <= wanted)
  if (!isCut(found) && found.revision > wanted) throw notFound(`${nameOf(of.object)} was created after resourceVersion ${wanted}`)
  return found
}

function creation(of: ObjectWrites, own: readonly WriteRecord[], revision: number): WriteRecord | ChainCut {
  const [first] = own
  return first?.previous === 0 ? first : of.missing(first?.previous ?? revision)
}

function deletion(of: ObjectWrites, own: readonly WriteRecord[]): WriteRecord | ChainCut {
  const found = own.find(beginsDeletion)
  if (found) return found
  const gap = own.findLast(({ previous }) => previous !== 0 && !own.some(({ revision }) => revision === previous))
  const { kind, name } = of.object
  if (gap && own.at(-1)?.gone) return of.missing(gap.previous)
  return {
    reason: 'unrecorded',
    message: `the deletion of ${kind} ${name} is not in the history: it is too old, or did not go through an API server on this host`,
  }
}

/** `exists` is undefined if the object is not at hand. */
function lastChange(of: ObjectWrites, revision: number, path: string, exists: boolean | undefined): WriteRecord | ChainCut {
  const touches = ({ changes }: WriteRecord): boolean =>
    changes.some((change) => isWithin(change.path, path) || (isWithin(path, change.path) && (exists !== false || change.removed === true)))
  const found = of.search(revision, (record) => touches(record) || record.moreChanges === true)
  const name = nameOf(of.object)
  if (!isCut(found) && touches(found)) return found
  if (!isCut(found) && found.moreChanges) return of.tooManyChanges(found)
  if (exists === false) throw notFound(`${name} has no field ${path}, and no recorded write removed it`)
  if (exists || isCut(found)) return found
  return { reason: 'unrecorded', message: `no write changed ${path} after ${name} was created, and its first fields are not recorded` }
}

function* chainTo(last: Write): Walk<{ steps: CauseStep[]; cut?: ChainCut }> {
  const known = new Map([[historyKey(last.of.object), last.of]])
  const steps: CauseStep[] = []
  for (let write = last; ;) {
    const { of, record } = write
    const cause = steps.length + 1 < stepsMax ? yield* causeOf(write, known) : tooLong
    if (!cause || isCut(cause)) return { steps: [...steps, stepOf(of.object, record)].reverse(), ...(cause && { cut: cause }) }
    steps.push(stepOf(of.object, record, record.outside ? 'inferred' : 'recorded'))
    write = cause
  }
}

const tooLong: ChainCut = { reason: 'too-long', message: `it has more than ${stepsMax} steps` }

type Known = Map<string, ObjectWrites>

function* load(object: ObjectName, known: Known): Walk<ObjectWrites | ChainCut> {
  const cached = known.get(historyKey(object))
  if (cached) return cached
  const histories = yield object
  if (!histories) return { reason: 'forbidden', message: `you may not get the ${object.kind} that comes next` }
  const writes = new ObjectWrites(object, histories)
  known.set(historyKey(object), writes)
  return writes
}

/** Returns undefined for a first cause. */
function* causeOf(write: Write, known: Known): Walk<Write | ChainCut | undefined> {
  const { record } = write
  if (record.outside) return yield* inferCause(write, known)
  const { trigger, read, basis, fields, reason } = record
  const source = basis || fields ? undefined : trigger?.source
  const version: ObjectVersion | undefined = basis ?? source ?? (trigger && !fields ? undefined : read)
  if (!version) return trigger || reason ? undefined : { reason: 'unrecorded', message: `${record.actor} recorded no cause for its write` }
  const of = yield* load(version, known)
  if (isCut(of)) return of
  const revision = Number(version.resourceVersion)
  // An event names its write. A list or a read shows only a state, so its cause is the write that asked for that state.
  const found = fields
    ? of.lastChange(revision, fields)
    : source?.list && source.change === 'deleted'
      ? (of.records.findLast((one) => one.gone && one.revision <= revision) ?? of.missing(revision))
      : of.search(revision, source && !source.list ? undefined : changesIntent)
  if (isCut(found)) return found
  // A cause precedes its effect, unless the version is from another store, such as an extension API server's.
  if (found.revision >= record.revision) return of.missing(revision)
  const begun = endsOwnDeletion(of, found) ? of.search(found.previous) : found
  return isCut(begun) ? begun : { of, record: begun }
}

/** Whether the write is the second half of one request that marked an object and then removed it. */
function endsOwnDeletion(of: ObjectWrites, record: WriteRecord): boolean {
  const before = record.verb === 'removed' ? of.search(record.previous) : undefined
  return before !== undefined && !isCut(before) && beginsDeletion(before) && isSameWriter(before, record)
}

/** These clients do what they are told, and react to nothing. */
const commands: ReadonlySet<string> = new Set(['kubectl', 'troupe', 'troupe-chaos'])

/**
 * An outside client names no cause. Its write to a status, or its removal of a terminating object, is linked to the last request that
 * another writer made of the object. Its write to a dependent that it created is linked to the last such request of the owner.
 */
function* inferCause({ of, record }: Write, known: Known): Walk<Write | ChainCut | undefined> {
  if (commands.has(record.actor)) return undefined
  const isRequest = (one: WriteRecord): boolean => one.revision < record.revision && changesIntent(one) && !isSameWriter(one, record)
  const isReport = record.changes.length > 0 && record.changes.every(({ path }) => isWithin(path, 'status'))
  if (isReport || record.verb === 'removed' || record.verb === 'bound') {
    const found = of.search(record.previous, isRequest)
    if (isCut(found)) return found
    if (isRequest(found)) return { of, record: found }
  }
  const created = of.records.find((one) => one.uid === record.uid && one.previous === 0)
  const owner = created && isSameWriter(created, record) ? created.owner : undefined
  if (!owner) return undefined
  for (const namespace of new Set([of.object.namespace, ''])) {
    const owners = yield* load({ ...owner, namespace }, known)
    if (isCut(owners)) return owners
    const earlier = owners.records.filter((one) => one.uid === owner.uid && one.revision < record.revision)
    const found = earlier.findLast(isRequest) ?? earlier.findLast(changesIntent)
    if (found) return { of: owners, record: found }
  }
  return { reason: 'unrecorded', message: `the history has no write to the owner, ${owner.kind} ${owner.name}` }
}

const notFound = (message: string): ApiError => new ApiError(404, 'NotFound', message)
