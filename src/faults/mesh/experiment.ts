/** Decides whether a Chaos Mesh experiment targets pods or actors, and turns it into steps. */

import { type Fault, faultCatalog } from '../catalog.js'
import { parseFault } from '../plan/parse-fault.js'
import type { Step } from '../plan/plan.js'
import { PlanReader, refusalReason, refusePlan } from '../plan/plan-reader.js'
import { intervalOf, type StepSchedule } from '../plan/schedule.js'
import { type PodNames, parsePodNames } from '../pods/selector.js'
import { actorFaultsOf, actorLabels } from './actor-faults.js'
import { podFaultOf, unusedFields } from './pod-faults.js'

/** The place in the plan where a Chaos Mesh resource, or a template of a Workflow, runs. */
export interface Slot {
  readonly name: string
  readonly namespace: string
  readonly atMs: number
  /** The deadline of the enclosing templates. */
  readonly endMs: number
  /** The length of a fault that has no duration. */
  readonly openEndMs: number
  /** A template's own deadline, which replaces the duration. */
  readonly deadlineMs?: number | undefined
  /** Counts the Workflow nodes that the resource has expanded to so far, including those of nested Workflows. */
  readonly expanded: { nodes: number }
  /** If set, the names in `selector.pods` always mean pods, and never Troupe's actors. */
  readonly namesArePods?: boolean
  /** Called with each step and the path of its experiment. */
  readonly onStep?: (step: Step, path: string) => void
  /** Called with the path of each field that a fault on actors does not use. */
  readonly onUnread?: (path: string) => void
}

export interface Timed {
  readonly steps: readonly Step[]
  readonly lengthMs: number
}

const oneTimeMs = 1_000
const httpChaosFields: readonly string[] = [...Object.keys(faultCatalog['pod-http'].parameters), 'duration', 'tls']

/**
 * Translates an experiment into steps. An actor label is a label selector in `actorLabels`. A name in `selector.pods` can mean a pod or an
 * actor, which is known only when the plan runs. In that case the steps act on actors, and `ifPods` says what to do if such a pod exists.
 * Names are ignored in this decision if `slot.namesArePods` is set.
 *
 * | Actor label | Names | Valid for actors | Valid for pods | Result                                                      |
 * |-------------|-------|------------------|----------------|-------------------------------------------------------------|
 * | no          | no    | any              | must be        | steps on pods                                               |
 * | yes         | no    | must be          | any            | steps on actors                                             |
 * | yes         | yes   | must be          | any            | steps on actors, refused if a named pod exists              |
 * | no          | yes   | no               | must be        | steps on pods                                               |
 * | no          | yes   | yes              | no             | steps on actors, refused if a named pod exists              |
 * | no          | yes   | yes              | yes            | steps on actors, replaced by a step on pods if a pod exists |
 *
 * Throws code 'InvalidPlan' if a "must be" does not hold.
 */
export function experimentSteps(kind: string, spec: PlanReader, slot: Slot): Timed {
  if (spec.has('remoteCluster')) refusePlan(spec.at('remoteCluster'), 'is not supported: Troupe injects faults only into its own cluster')
  const copy = () => new PlanReader(spec.fields(), spec.path)
  const onPods = () => podSteps(kind, copy(), slot)
  const onActors = () => actorSteps(kind, copy(), slot)
  // An HTTPChaos without a selector targets the API server.
  if (kind === 'HTTPChaos' && !spec.has('selector')) {
    const unknown = spec.names().find((name) => !httpChaosFields.includes(name))
    if (unknown) refusePlan(spec.at(unknown), 'is an unknown field, and without "selector" the fault would act on the API server')
    return onActors()
  }
  const sides = [spec, ...(kind === 'NetworkChaos' && spec.has('target') ? [spec.object('target')] : [])]
  const selectors = sides.map((side) => side.object('selector'))
  const hasActorLabel = selectors.some(
    (one) => one.has('labelSelectors') && actorLabels.some((label) => one.object('labelSelectors').has(label)),
  )
  const names = namesIn(selectors)
  if (slot.namesArePods || Object.keys(names).length === 0) return hasActorLabel ? onActors() : onPods()
  const actors = hasActorLabel ? onActors() : attempt(onActors)
  // The experiment is not valid for actors, so it is translated for pods. An IOChaos without a volumePath is not valid for pods either, so
  // onActors() is called again to throw the error for actors, which is the more helpful of the two.
  if (typeof actors === 'string') return kind === 'IOChaos' && !spec.has('volumePath') ? onActors() : onPods()
  const pods = hasActorLabel ? 'a troupe.dev label selects actors; one resource cannot select both' : attempt(onPods)
  const instead = typeof pods === 'string' ? { refusal: pods } : { step: pods.steps[0] as Step }
  return {
    steps: actors.steps.map((step, i) => ({ ...step, ifPods: { names, ...(i === 0 ? instead : {}) } })),
    lengthMs: Math.max(actors.lengthMs, typeof pods === 'string' ? 0 : pods.lengthMs),
  }
}

function namesIn(selectors: readonly PlanReader[]): PodNames {
  const all = new Map<string, string[]>()
  for (const selector of selectors.filter((one) => one.has('pods')))
    for (const [namespace, names] of Object.entries(parsePodNames(selector.object('pods'))))
      all.set(namespace, [...(all.get(namespace) ?? []), ...names])
  return Object.fromEntries(all)
}

/** Returns the translated steps or, if the translation refuses the experiment, the reason as a string. */
function attempt(translate: () => Timed): Timed | string {
  try {
    return translate()
  } catch (error) {
    return refusalReason(error)
  }
}

function actorSteps(kind: string, spec: PlanReader, slot: Slot): Timed {
  const parts = actorFaultsOf(kind, spec).map(({ sample, ...fault }) => ({
    fault: parseFault(fault, spec.path),
    ...(sample ? { sample } : {}),
  }))
  const result = timed(parts, spec, slot)
  const unread = spec.unread()
  for (const path of unread) slot.onUnread?.(path)
  const warnings = unread.map((path) => `${path} has no effect on actors`)
  return withWarnings(result, warnings)
}

function podSteps(kind: string, spec: PlanReader, slot: Slot): Timed {
  const result = timed([{ fault: podFaultOf(kind, spec, slot.namespace) }], spec, slot)
  const unused = unusedFields(kind, spec).filter((name) => spec.take(name) !== 0)
  const warnings = unused.map((name) => `${spec.at(name)} has no effect on action ${spec.take('action')}`)
  return withWarnings(result, warnings)
}

function withWarnings({ steps, lengthMs }: Timed, warnings: readonly string[]): Timed {
  const warn = (step: Step): Step => ({
    ...step,
    warnings: [...(step.warnings ?? []), ...warnings],
    ...(step.ifPods?.step && { ifPods: { ...step.ifPods, step: warn(step.ifPods.step) } }),
  })
  return { steps: warnings.length > 0 ? steps.map(warn) : steps, lengthMs }
}

function timed(parts: readonly { readonly fault: Fault }[], spec: PlanReader, slot: Slot): Timed {
  const { name, atMs, endMs, openEndMs, deadlineMs } = slot
  const lasts = ({ fault }: { readonly fault: Fault }): boolean => faultCatalog[fault.type].lasts
  const durationMs = spec.duration('duration', { min: 1 }, parts.some(lasts) ? openEndMs : oneTimeMs)
  const lengthMs = Math.max(0, Math.min(deadlineMs ?? durationMs, endMs - atMs))
  const steps = parts.map((part, i) => ({
    name: parts.length === 1 ? name : `${name}-${i + 1}`,
    ...part,
    atMs,
    ...(lasts(part) ? { forMs: lengthMs } : {}),
  }))
  for (const step of steps) slot.onStep?.(step, spec.path)
  return { steps, lengthMs }
}

/**
 * Makes a step of a Chaos Mesh Schedule repeat. A simple `@every` schedule with a fault on actors becomes a step with `everyMs`, which
 * first fires at once. Any other step keeps the full schedule.
 */
export function repeated(step: Step, schedule: StepSchedule, { atMs, endMs }: Slot): Step {
  const everyMs = intervalOf(schedule.cron)
  const isPlain = everyMs !== undefined && !('selector' in step.fault) && atMs + step.atMs === 0 && !Number.isFinite(endMs)
  const fits = isPlain && (step.forMs ?? 0) < everyMs && (schedule.exclusiveMs ?? 0) <= Math.max(everyMs, oneTimeMs)
  return fits ? { ...step, everyMs } : { ...step, atMs, schedule: { ...schedule, offsetMs: step.atMs } }
}
