/**
 * Orders injection points by variety. A whole cluster has thousands of points, and most resemble others. One point of each kind comes
 * first, then a second of each kind, and so on. Each round alternates between patterns, and within a pattern between actors, so that a
 * short prefix covers as many different cases as possible.
 */

interface Varied {
  readonly kind: string
  readonly pattern: string
  readonly actor: string
}

/** Returns the points reordered, with their numbers unchanged. */
export function byVariety<Point extends Varied>(points: readonly Point[]): Point[] {
  const rounds: Point[][] = []
  for (const alike of grouped(points, ({ kind }) => kind))
    for (const [round, point] of alike.entries()) {
      rounds[round] ??= []
      rounds[round].push(point)
    }
  return rounds.flatMap((round) =>
    interleave(grouped(round, ({ pattern }) => pattern).map((alike) => interleave(grouped(alike, ({ actor }) => actor)))),
  )
}

/** Groups points by key. The groups are in order of their first element. */
function grouped<Point>(points: readonly Point[], keyOf: (point: Point) => string): Point[][] {
  const groups = new Map<string, Point[]>()
  for (const point of points) {
    const group = groups.get(keyOf(point))
    if (group) group.push(point)
    else groups.set(keyOf(point), [point])
  }
  return [...groups.values()]
}

/** Interleaves the lists: the first element of each, then the second of each, and so on. */
function interleave<Point>(lists: readonly (readonly Point[])[]): Point[] {
  const longest = Math.max(0, ...lists.map(({ length }) => length))
  return Array.from({ length: longest }, (_, at) => lists.flatMap((list) => list[at] ?? [])).flat()
}
