/** Estimates from a fault-free run how likely a point is to show a bug. Only the ratios of the numbers matter. */
import { type Call, eventsOf, type Write } from '../recording.js'
import type { HuntFault, Point } from '../types.js'
import { callAt, mayCreate } from './call-places.js'
import { targetsOf } from './changes.js'
import { createEditReader, type EditReader } from './edits.js'
import type { Learned } from './fault.js'
import { writeAt } from './places.js'

/** Stale views and missed events explain 26 of the 46 bugs that Sieve (OSDI 2022) found. Faults that are not listed have 1. */
const faultWeights: Readonly<Partial<Record<HuntFault, number>>> = {
  'stale-view': 3,
  'missed-event': 3,
  'slow-response': 3,
  'crash-after': 1.5,
  'api-error': 0.75,
}

interface ChangeTraits {
  /** Whether the operator deletes something in it. */
  readonly deletes: boolean
  /** Whether it also creates such an object again. */
  readonly replaces: boolean
  /** Whether the workload only edits objects in it. */
  readonly isEdit: boolean
  /** The first later change that sets one of its fields again, or 0. */
  readonly undoneBy: number
}

/** It deletes an object, or lets a deletion finish. */
const isDeletion = ({ request, event }: Write): boolean => request.verb.startsWith('delete') || event.type === 'DELETED'

const isReplacedBy = (write: Write, later: readonly Write[]): boolean =>
  isDeletion(write) && later.some(({ change, event }) => change === write.change && event.type === 'ADDED' && event.key === write.event.key)

export function createLikelihood(learned: Learned): (point: Point) => number {
  const [run] = learned.runs
  const editsOf = createEditReader(learned)
  const changes = traitsOf(learned, editsOf)
  const substantial = run.writes.filter(({ request, event }) => request.subresource !== 'status' && editsOf(event).length > 0)
  return (point) => {
    if ('request' in point && point.service) return ofCall(point, callAt(point, run))
    const ofPlace = 'request' in point ? ofWrite(writeAt(point, run), substantial, point.fault) : ofChange(point, changes)
    return (faultWeights[point.fault] ?? 1) * ofPlace
  }
}

const callWeights: Readonly<Partial<Record<HuntFault, number>>> = {
  'crash-after': 2,
  'api-error': 2,
  'stale-read': 2,
  'slow-response': 0.25,
}

const ofCall = ({ fault }: Point, call: Call | undefined): number => (callWeights[fault] ?? 1) * (call && mayCreate(call) ? 2 : 1)

function traitsOf({ runs: [run], testbed }: Learned, editsOf: EditReader): ChangeTraits[] {
  const fields = run.changes.map((_, i) => {
    const own = targetsOf(run, i + 1, testbed.read)
    const ends = eventsOf(run, i + 1).filter(({ type, key }) => type === 'DELETED' && own.some((event) => event.key === key))
    return new Set([...own, ...ends].flatMap((event) => editsOf(event).map(({ path }) => `${event.key} ${path}`)))
  })
  return fields.map((own, i) => ({
    deletes: run.writes.some((write) => write.change === i + 1 && isDeletion(write)),
    replaces: run.writes.some((write, j) => write.change === i + 1 && isReplacedBy(write, run.writes.slice(j))),
    isEdit: targetsOf(run, i + 1, testbed.read).every(({ type, object }) => type === 'MODIFIED' && !object.metadata.deletionTimestamp),
    undoneBy: 1 + fields.findIndex((later, j) => j > i && [...later].some((field) => own.has(field))),
  }))
}

/** A fault between two writes leaves the work half done, and after a deletion the operator may have lost what it needs to finish. */
function ofWrite(write: Write | undefined, substantial: readonly Write[], fault: HuntFault): number {
  if (!write || !substantial.includes(write)) return 0.5
  const sequence = substantial.filter(({ change }) => change === write.change)
  const index = sequence.indexOf(write)
  const isInReplacement = sequence.slice(0, index + 1).some((one) => isReplacedBy(one, sequence.slice(index)))
  return (
    (isDeletion(write) ? 2.5 : 1) *
    (isInReplacement ? 2 : 1) *
    (index < sequence.length - 1 ? 1.5 : 1) *
    (fault === 'crash-after' ? ofPair(write, sequence[index + 1], substantial) : 1)
  )
}

/**
 * An operator often takes the first of two objects as proof that the second exists too, above all where it generates both together. It
 * likewise takes a workload's absence as proof that its claims are gone.
 */
function ofPair(write: Write, next: Write | undefined, all: readonly Write[]): number {
  const kind = write.event.object.kind
  const nextKind = next?.event.object.kind
  if (next && isDeletion(write) && isDeletion(next)) return nextKind === 'PersistentVolumeClaim' && kind !== nextKind ? 2.5 : 1
  const isFirstTime = all.find(({ event }) => event.key === write.event.key) === write
  if (write.event.type !== 'ADDED' || next?.event.type !== 'ADDED' || !isFirstTime) return 1
  return kind === 'Secret' ? (nextKind === kind ? 8 : 4) : nextKind === kind ? 2.5 : 2
}

function ofChange(point: Point, changes: readonly ChangeTraits[]): number {
  const { deletes = false, replaces = false, isEdit = false, undoneBy = 0 } = changes[point.change - 1] ?? {}
  // A state that the operator never sees, or a deletion whose event it needs.
  if (point.fault === 'missed-event')
    return point.through === undoneBy ? (isEdit && changes[undoneBy - 1]?.isEdit ? 3 : 1.5) : deletes ? 1 : 0.5
  if (point.fault !== 'stale-view') return 1
  // The old state makes it delete again, or go back the way it came. It deletes only what its other caches show.
  const isOutdated = point.view === 'before' || undoneBy > 0
  const deletesAgain = point.view === 'before' ? replaces : deletes
  return (isOutdated ? (deletesAgain ? 6 : 1) : 0.5) * (point.resources === 'changed' ? 1 : 0.4)
}
