/** Orders the points, so that a short budget tries the likely ones and still covers every fault and every change. */
import type { Point } from '../types.js'
import type { Candidate } from './fault.js'

/** Every third point goes to a fault or a change that has had none. */
const coverageEvery = 3

/** A fault at a call to the outside service tests other code than the same fault at an API request. */
const kindOf = (point: Point): string => ('service' in point ? `${point.fault} of the service` : point.fault)

/** The groups of a point, and how much each earlier point of a group lowers its priority. */
function groupsOf(point: Point): (readonly [group: string, decay: number])[] {
  const subject = 'request' in point ? `${point.request} ${point.object ?? point.occurrence}` : 'object' in point ? point.object : undefined
  const kind = kindOf(point)
  return [
    [kind, 0.1],
    [`${point.change}`, 0.02],
    [`${kind} ${point.change}`, 0.3],
    ...(subject ? [[`${point.change} ${subject}`, 0.3] as const] : []),
  ]
}

/** The urgent points come first, and those of the operator's start come last. Equal points keep their order. */
export function rank(
  candidates: readonly Candidate[],
  likelihoodOf: (point: Point) => number,
  isUrgent: (point: Point) => boolean = () => false,
): Candidate[] {
  const counts = new Map<string, number>()
  const ranked: Candidate[] = []
  const isUncovered = ({ point }: Candidate): boolean => !counts.has(kindOf(point)) || !counts.has(`${point.change}`)
  const tierOf = (point: Point): number => (point.change === 0 ? 2 : isUrgent(point) ? 0 : 1)
  for (const tier of [0, 1, 2]) {
    const left = candidates
      .filter(({ point }) => tierOf(point) === tier)
      .map((candidate) => ({ candidate, likelihood: likelihoodOf(candidate.point), groups: groupsOf(candidate.point) }))
    while (left.length > 0) {
      const mustCover = (ranked.length + 1) % coverageEvery === 0 && left.some(({ candidate }) => isUncovered(candidate))
      const priorities = left.map(({ candidate, likelihood, groups }) =>
        mustCover && !isUncovered(candidate)
          ? 0
          : groups.reduce((rest, [group, decay]) => rest / (1 + decay * (counts.get(group) ?? 0)), likelihood),
      )
      for (const { candidate, groups } of left.splice(priorities.indexOf(Math.max(...priorities)), 1)) {
        ranked.push(candidate)
        for (const [group] of groups) counts.set(group, 1 + (counts.get(group) ?? 0))
      }
    }
  }
  return ranked
}
