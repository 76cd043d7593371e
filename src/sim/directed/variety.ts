/**
 * In which order points are played: a whole cluster at work has thousands, and most are like others. First comes one of each kind, then a second
 * one of each, and so on; among those the patterns take turns, and within a pattern the actors. So the first hundred tell the most that a
 * hundred can.
 */

interface Varied {
  readonly kind: string
  readonly pattern: string
  readonly actor: string
}

/** The same points; their numbers stay. */
export function byVariety<Point extends Varied>(points: readonly Point[]): Point[] {
  const rounds: Point[][] = []
  for (const alike of grouped(points, ({ kind }) => kind))
    for (const [round, point] of alike.entries()) {
      rounds[round] ??= []
      rounds[round].push(point)
    }
  return rounds.flatMap((round) =>
    inTurns(grouped(round, ({ pattern }) => pattern).map((alike) => inTurns(grouped(alike, ({ actor }) => actor)))),
  )
}

/** In order of their first ones. */
function grouped<Point>(points: readonly Point[], keyOf: (point: Point) => string): Point[][] {
  const groups = new Map<string, Point[]>()
  for (const point of points) {
    const group = groups.get(keyOf(point))
    if (group) group.push(point)
    else groups.set(keyOf(point), [point])
  }
  return [...groups.values()]
}

/** The first of each list, then the second of each. */
function inTurns<Point>(lists: readonly (readonly Point[])[]): Point[] {
  const longest = Math.max(0, ...lists.map(({ length }) => length))
  return Array.from({ length: longest }, (_, at) => lists.flatMap((list) => list[at] ?? [])).flat()
}
