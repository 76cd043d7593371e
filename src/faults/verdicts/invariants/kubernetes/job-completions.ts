/**
 * A Job counts each completion exactly once, does not exceed `completions`, and stays finished. After a fault it may exceed them if that
 * many pods have succeeded: a controller that died or lost a response cannot know whether its pod was created, as on upstream.
 */

import { bisect } from '../../../../base/lists.js'
import { conditionIs } from '../../../../kubernetes/api/meta/conditions.js'
import { controllerOf } from '../../../../kubernetes/api/meta/owner-references.js'
import type { Job } from '../../../../kubernetes/api/types/batch-v1.js'
import { describeObject, uidOf } from '../cluster-state.js'
import type { Invariant } from '../invariant.js'
import { ofKind } from '../kinds.js'

export const jobCompletions: Invariant = {
  name: 'JobCompletesOnce',
  description:
    "A Job's succeeded count never decreases, each pod and each index counts once, and Complete and Failed are final. Only a fault can make more pods succeed than completions asks for.",
  source: 'Kubernetes docs, "Jobs"; KEP-2307 (tracking with finalizers), KEP-2214 (indexed Job)',
  begin() {
    /** By the uid of a Job, the uids of its pods that have succeeded. */
    const successes = new Map<string, Set<string>>()
    /** By the uid of a Job, the lowest and highest `completions` that it has had. An Indexed Job can be resized (KEP-3715). */
    const sizes = new Map<string, Range>()
    return {
      observe({ type, object, previous }, cluster) {
        const owner = ofKind('Pod', object)?.status?.phase === 'Succeeded' ? controllerOf(object) : undefined
        if (owner?.kind === 'Job' && cluster.byUid(owner.uid))
          successes.set(owner.uid, (successes.get(owner.uid) ?? new Set<string>()).add(uidOf(object)))
        const job = ofKind('batch/Job', object)
        if (job && type === 'DELETED') for (const byJob of [successes, sizes]) byJob.delete(uidOf(object))
        if (type === 'DELETED' || !job) return undefined
        const before = previous?.metadata.uid === object.metadata.uid ? ofKind('batch/Job', previous) : undefined
        const justified = cluster.faultPeriods().length > 0 ? (successes.get(uidOf(object))?.size ?? 0) : 0
        const size = widened(sizes.get(uidOf(object)), job.spec?.completions ?? 0)
        sizes.set(uidOf(object), size)
        return wrongs(job, before, size, justified).map((message) => ({ objects: [describeObject(object)], message }))
      },
    }
  },
}

const widened = (range: Range | undefined, value: number): Range => ({
  low: Math.min(range?.low ?? value, value),
  high: Math.max(range?.high ?? value, value),
})

/** The count may reach `justified` even if that is more than the Job's completions. */
function wrongs(job: Job, before: Job | undefined, size: Range, justified: number): string[] {
  const found: string[] = []
  const { completions, completionMode, successPolicy } = job.spec ?? {}
  const succeeded = job.status?.succeeded ?? 0
  if (completions !== undefined && succeeded > Math.max(size.high, justified))
    found.push(`succeeded is ${succeeded}, but completions is ${completions}`)
  const had = before?.status?.succeeded ?? 0
  // A resized Job may drop indexes. wrongIndexes() checks which.
  if (succeeded < had && size.low === size.high) found.push(`succeeded decreased from ${had} to ${succeeded}`)
  const isComplete = conditionIs(job.status?.conditions, 'Complete', 'True')
  const isFailed = conditionIs(job.status?.conditions, 'Failed', 'True')
  if (isComplete && isFailed) found.push('both complete and failed')
  if (isComplete && completions !== undefined && successPolicy === undefined && succeeded < size.low)
    found.push(`complete with ${succeeded} of ${completions} completions`)
  for (const type of ['Complete', 'Failed'])
    if (conditionIs(before?.status?.conditions, type, 'True') && !conditionIs(job.status?.conditions, type, 'True'))
      found.push(`no longer ${type === 'Complete' ? 'complete' : 'failed'}`)
  if (completionMode === 'Indexed') found.push(...wrongIndexes(job, before, size))
  return found
}

function wrongIndexes(job: Job, before: Job | undefined, size: Range): string[] {
  const found: string[] = []
  const listed = rangesIn(job.status?.completedIndexes)
  const unique = merged(listed)
  const count = sizeOf(unique)
  const completions = job.spec?.completions ?? 0
  if (count < sizeOf(listed)) found.push(`an index is completed twice: ${job.status?.completedIndexes}`)
  const outside = listed.find(({ high }) => high >= size.high)
  if (outside) found.push(`completed index ${Math.max(outside.low, size.high)} is out of range for ${completions} completions`)
  if (count !== (job.status?.succeeded ?? 0)) found.push(`${job.status?.succeeded ?? 0} succeeded, but ${count} indexes are completed`)
  const [lost] = rangesIn(before?.status?.completedIndexes).flatMap((range) => firstMissing(range, unique) ?? [])
  // An elastic Job that was scaled down drops the indexes that are out of range.
  if (lost !== undefined && lost < size.low) found.push(`index ${lost} is no longer marked completed`)
  return found
}

/** Both ends are included. A range is never expanded, because it can have billions of indexes. */
interface Range {
  low: number
  high: number
}

/** Reads an index list such as `0-2,5`. */
function rangesIn(text: string | undefined): Range[] {
  if (!text) return []
  return text.split(',').flatMap((part) => {
    const [low = 0, high = low] = part.split('-').map(Number)
    return low <= high ? { low, high } : []
  })
}

/** The same indexes in ascending ranges, with a gap between any two. */
function merged(ranges: readonly Range[]): Range[] {
  const result: Range[] = []
  for (const { low, high } of ranges.toSorted((a, b) => a.low - b.low)) {
    const last = result.at(-1)
    if (last && low <= last.high + 1) last.high = Math.max(last.high, high)
    else result.push({ low, high })
  }
  return result
}

const sizeOf = (ranges: readonly Range[]): number => ranges.reduce((sum, { low, high }) => sum + high - low + 1, 0)

/** The lowest index of the range that the merged ranges lack. */
function firstMissing({ low, high }: Range, present: readonly Range[]): number | undefined {
  const covering = present[bisect(0, present.length, (at) => (present[at] as Range).high >= low)]
  if (!covering || covering.low > low) return low
  return covering.high < high ? covering.high + 1 : undefined
}
