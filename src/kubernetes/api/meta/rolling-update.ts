/** The limits of a Deployment's rolling update. */
import type { Deployment } from '../types/apps-v1.js'
import { scaledValue } from './int-or-string.js'

/** Resolves maxSurge and maxUnavailable to counts. If both are 0, which would block the rollout, maxUnavailable becomes 1. */
export function resolveFenceposts(deployment: Deployment): { surge: number; unavailable: number } {
  const desired = deployment.spec?.replicas ?? 1
  const { maxSurge = '25%', maxUnavailable = '25%' } = deployment.spec?.strategy?.rollingUpdate ?? {}
  const surge = scaledValue(maxSurge, desired, true)
  const unavailable = scaledValue(maxUnavailable, desired, false)
  return { surge, unavailable: surge === 0 && unavailable === 0 ? 1 : unavailable }
}
