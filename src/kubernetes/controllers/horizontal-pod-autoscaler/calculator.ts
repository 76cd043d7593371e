/**
 * Computes a replica count from pod metrics (pkg/controller/podautoscaler/replica_calculator.go). Pods that are unready or have no metrics
 * are counted conservatively: they can dampen a change but never reverse it.
 */

import { CodedError } from '../../../base/errors.js'
import { getOwn } from '../../../base/records.js'
import { Quantity } from '../../api/meta/quantity.js'
import { parseTime } from '../../api/meta/time.js'
import type { Pod } from '../../api/types/core-v1.js'
import { isPodReady, podCondition } from '../framework/pods.js'
import type { AutoscalingSettings } from '../framework/settings.js'
import type { Usages } from './metrics.js'

/** The settings that decide when a starting pod's CPU samples are ignored. */
type StartupSettings = Pick<AutoscalingSettings, 'cpuInitializationMs' | 'initialReadinessMs'>

/** How far the usage ratio may fall below or rise above 1 without scaling. */
export interface Tolerance {
  readonly down: number
  readonly up: number
}

const isWithin = (ratio: number, { down, up }: Tolerance): boolean => ratio >= 1 - down && ratio <= 1 + up

interface Groups {
  readonly ready: number
  readonly unready: readonly string[]
  readonly missing: readonly string[]
  readonly ignored: readonly string[]
}

function groupPods({ pods, resource, now, starting }: Target, usages: Usages): Groups {
  const groups = { ready: 0, unready: [] as string[], missing: [] as string[], ignored: [] as string[] }
  for (const pod of pods) {
    const { name } = pod.metadata
    if (pod.metadata.deletionTimestamp || pod.status?.phase === 'Failed') groups.ignored.push(name)
    else if (pod.status?.phase === 'Pending') groups.unready.push(name)
    else if (!usages.has(name)) groups.missing.push(name)
    else if (resource === 'cpu' && isStarting(pod, usages, now, starting)) groups.unready.push(name)
    else groups.ready++
  }
  return groups
}

function isStarting(
  pod: Pod,
  usages: Usages,
  now: number,
  { cpuInitializationMs = 300_000, initialReadinessMs = 30_000 }: StartupSettings = {},
): boolean {
  const condition = podCondition(pod, 'Ready')
  const started = parseTime(pod.status?.startTime)
  if (!condition || started === undefined) return true
  const since = parseTime(condition.lastTransitionTime) ?? 0
  const usage = usages.get(pod.metadata.name)
  if (started + cpuInitializationMs > now) return condition.status === 'False' || (usage?.at ?? 0) < since + (usage?.windowMs ?? 0)
  return condition.status === 'False' && started + initialReadinessMs > since
}

export interface Target {
  readonly current: number
  readonly pods: readonly Pod[]
  readonly resource: string
  readonly tolerance: Tolerance
  readonly now: number
  readonly starting?: StartupSettings | undefined
  /** Returns the ratio of current usage to target usage. */
  readonly ratioOf: (usages: Usages) => number
  /** Returns the usage to assume for a pod without metrics during a scale-down. */
  readonly assumed: (pod: string) => number
}

export interface Proposal {
  readonly replicas: number
  /** The usage of the pods that were counted. */
  readonly usages: Usages
}

/** Throws CodedError if no pod has usable metrics. */
export function propose(found: Usages, target: Target): Proposal {
  const { current, pods, tolerance, now, ratioOf, assumed } = target
  if (pods.length === 0) throw new CodedError('NoMetrics', 'no pods returned by selector while calculating replica count')
  const { ready, unready, missing, ignored } = groupPods(target, found)
  const left = new Set([...unready, ...ignored])
  const usages: Usages = new Map([...found].filter(([name]) => !left.has(name)))
  if (usages.size === 0) throw new CodedError('NoMetrics', 'did not receive metrics for targeted pods (pods might be unready)')
  const ratio = ratioOf(usages)
  const growsWithUnready = unready.length > 0 && ratio > 1
  const unchanged = { replicas: current, usages }
  if (!growsWithUnready && missing.length === 0)
    return isWithin(ratio, tolerance) ? unchanged : { replicas: Math.ceil(ratio * ready), usages }
  const conservative: Usages = new Map(usages)
  const assume = (name: string, value: number) => conservative.set(name, { value, at: now, windowMs: 0 })
  if (ratio !== 1) for (const name of missing) assume(name, ratio < 1 ? assumed(name) : 0)
  if (growsWithUnready) for (const name of unready) assume(name, 0)
  const next = ratioOf(conservative)
  if (isWithin(next, tolerance) || (ratio < 1 && next > 1) || (ratio > 1 && next < 1)) return unchanged
  const replicas = Math.ceil(next * conservative.size)
  return (next < 1 && replicas > current) || (next > 1 && replicas < current) ? unchanged : { replicas, usages }
}

const total = (usages: Usages): number => [...usages.values()].reduce((sum, { value }) => sum + value, 0)

/** Returns the average usage, in whole milli-units. */
export const meanOf = (usages: Usages): number => Math.trunc(total(usages) / usages.size)

/** Returns usage as a percentage of the pods' requests. Throws CodedError if the requests sum to 0. */
export function utilizationOf(usages: Usages, requests: ReadonlyMap<string, number>): number {
  const known: Usages = new Map([...usages].filter(([name]) => requests.has(name)))
  const requested = [...known.keys()].reduce((sum, name) => sum + (requests.get(name) ?? 0), 0)
  if (requested === 0) throw new CodedError('NoMetrics', 'no metrics returned matched known pods')
  return Math.trunc((total(known) * 100) / requested)
}

/** Returns each pod's request for a resource in milli-units, by pod name. Throws CodedError if a container has no request. */
export function requestsOf(pods: readonly Pod[], resource: string, only?: string): Map<string, number> {
  return new Map(pods.map((pod) => [pod.metadata.name, requestOf(pod, resource, only)]))
}

function requestOf({ metadata, spec }: Pod, resource: string, only: string | undefined): number {
  const milli = (text: string) => Number(Quantity.parse(text).milliValue())
  const podLevel = getOwn(spec?.resources?.requests, resource)
  if (podLevel !== undefined && only === undefined) return milli(podLevel)
  const sidecars = (spec?.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always')
  const counted = [...(spec?.containers ?? []), ...sidecars].filter(({ name }) => only === undefined || name === only)
  if (only !== undefined && counted.length === 0) throw new CodedError('NoRequest', `container ${only} not found in Pod ${metadata.name}`)
  return counted.reduce((sum, { name, resources }) => {
    const request = getOwn(resources?.requests, resource)
    if (request === undefined)
      throw new CodedError('NoRequest', `missing request for ${resource} in container ${name} of Pod ${metadata.name}`)
    return sum + milli(request)
  }, 0)
}

/** For an object or external metric with a Value target: multiplies the number of ready pods by the usage ratio. */
export function proposeByRatio(ratio: number, { current, pods, tolerance }: Pick<Target, 'current' | 'pods' | 'tolerance'>): number {
  if (current === 0) return Math.ceil(ratio)
  if (isWithin(ratio, tolerance)) return current
  if (pods.length === 0)
    throw new CodedError('NoMetrics', 'unable to calculate ready pods: no pods returned by selector while calculating replica count')
  return Math.min(2 ** 31 - 1, Math.ceil(ratio * pods.filter((pod) => pod.status?.phase === 'Running' && isPodReady(pod)).length))
}

/** For an object or external metric with an AverageValue target: returns the replica count that gives each pod a share of `each`. */
export function proposeByShare(usage: number, each: number, current: number, tolerance: Tolerance): number {
  return isWithin(usage / (each * current), tolerance) ? current : Math.min(2 ** 31 - 1, Math.ceil(usage / each))
}
