/** The scoring strategies of NodeResourcesFit. */

import type { Resources } from '../../api/scheduling/resources.js'
import { scoreMax } from './plugin.js'
import type { ResourceWeight, ScoringStrategy, ShapePoint } from './plugin-args.js'

const shapeScoreMax = 10

export function resourcesOrDefault(resources: readonly ResourceWeight[] | undefined): readonly ResourceWeight[] {
  return resources?.length ? resources : [{ name: 'cpu' }, { name: 'memory' }]
}

/** An extended resource affects the score only for pods that request it. */
export function isScored(name: string, requests: Resources): boolean {
  return name === 'cpu' || name === 'memory' || name === 'ephemeral-storage' || (requests.get(name) ?? 0) > 0
}

/** Returns the weighted mean of the scores that the resources would have with `requests` added to `requested`. */
export function resourceScorer(
  strategy: ScoringStrategy = {},
): (allocatable: Resources, requested: Resources, requests: Resources) => number {
  const resources = resourcesOrDefault(strategy.resources)
  const shape = strategy.type === 'RequestedToCapacityRatio' ? strategy.requestedToCapacityRatio?.shape : undefined
  const scoresUsedPart = shape !== undefined || strategy.type === 'MostAllocated'
  return (allocatable, requested, requests) => {
    let sum = 0
    let weights = 0
    for (const { name, weight } of resources) {
      const capacity = allocatable.get(name) ?? 0
      if (capacity === 0 || !isScored(name, requests)) continue
      const used = Math.min(capacity, (requested.get(name) ?? 0) + (requests.get(name) ?? 0))
      const percent = Math.floor(((scoresUsedPart ? used : capacity - used) * scoreMax) / capacity)
      const score = shape ? interpolate(shape, percent) : percent
      // Upstream leaves a resource that the shape scores 0 out of the mean.
      if (shape && score === 0) continue
      sum += score * (weight || 1)
      weights += weight || 1
    }
    if (weights === 0) return 0
    return shape ? Math.round(sum / weights) : Math.floor(sum / weights)
  }
}

export function interpolate(shape: readonly ShapePoint[], utilization: number): number {
  const scale = scoreMax / shapeScoreMax
  const below = shape.findLast((point) => point.utilization < utilization)
  const above = shape.find((point) => point.utilization >= utilization)
  if (!below || !above) return ((below ?? above)?.score ?? 0) * scale
  const rise = (above.score - below.score) * scale
  return below.score * scale + Math.trunc((rise * (utilization - below.utilization)) / (above.utilization - below.utilization))
}
