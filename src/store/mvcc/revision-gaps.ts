/**
 * The revisions that a restored store skips. The store that a snapshot came from may have gone on to use the revisions after it, and its
 * clients still hold them. A restored store never reuses them, and treats them as compacted, so that those clients start again. The
 * revisions before a gap stay valid. etcd's `--bump-revision` and `--mark-compacted` do the same, but discard all history.
 */

/** No revision exists between `after` and `next`. */
export interface RevisionGap {
  readonly after: number
  readonly next: number
}

/** A gap spans at least this many revisions, as etcd's manual recommends. Nothing else makes a store's revision jump so far. */
export const gapRevisionsMin = 1_000_000_000

/**
 * Returns the first revision for a store that is restored at `revision`. One snapshot can be restored many times, and a fixed distance
 * would give all those stores the same revisions. The time in microseconds grows faster than any store writes, so it keeps them apart.
 * If the revision is already ahead of the clock, the time still varies the distance.
 */
export function firstRevisionAfterRestore(revision: number, nowMs: number): number {
  const microseconds = Math.floor(nowMs) * 1000
  return Math.max(microseconds, revision + gapRevisionsMin + (microseconds % gapRevisionsMin))
}

/** Returns the gap that skips this revision, if any. */
export function gapAround(gaps: readonly RevisionGap[], revision: number): RevisionGap | undefined {
  for (const gap of gaps) if (gap.after < revision && revision < gap.next) return gap
  return undefined
}

/** Returns `revision` itself, or the end of the gap that skips it. */
export function atOrAfter(gaps: readonly RevisionGap[], revision: number): number {
  return gapAround(gaps, revision)?.next ?? revision
}

/** Returns a revision's number if the gaps are not counted. With a gap after 5 that ends at 100, the revision 100 has the ordinal 6. */
export function ordinalOfRevision(gaps: readonly RevisionGap[], revision: number): number {
  let ordinal = revision
  for (const { after, next } of gaps) if (next <= revision) ordinal -= next - after - 1
  return ordinal
}
