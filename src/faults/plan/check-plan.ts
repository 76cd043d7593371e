/**
 * Validates a plan against a cluster before it runs: the execution mode must support each fault, and each glob must match an actor. It also
 * classifies the plan as safe or unsafe.
 */

import { matchesGlob } from '../../base/glob.js'
import { matchesActor } from '../../kernel/faults.js'
import { actorGlobs, type Fault, faultCatalog, withinOf } from '../catalog.js'
import { nodeNames } from '../pods/inject.js'
import { refuseRoles } from '../types/pods.js'
import { show } from '../verdicts/report/parts.js'
import type { ExecutionMode, TargetActor } from '../vocabulary.js'
import type { Plan, Step } from './plan.js'
import { refusePlan } from './plan-reader.js'
import { namesWithRole } from './random-faults.js'

export interface PlanSafety {
  /** 'unsafe' if any fault is outside the system's guarantees, so that data may be lost. The verdict repeats it. */
  readonly within: 'safe' | 'unsafe'
  /** The names of the unsafe steps. */
  readonly unsafeSteps: readonly string[]
}

/** Throws code 'InvalidPlan', with `details.path`, if the plan cannot run on this cluster. */
export function checkPlan(plan: Plan, mode: ExecutionMode, actors: readonly TargetActor[]): PlanSafety {
  if (plan.stage !== 'any' && plan.stage !== mode) refusePlan('stage', `is ${show(plan.stage)}, but the execution mode is ${show(mode)}`)
  for (const [i, step] of plan.steps.entries()) {
    const path = `steps[${i}]`
    checkFault(step.fault, mode, actors, `${path}.fault`, step.sample !== undefined)
    if (step.when?.type === 'actor') requireMatch(step.when.actors, actors, `${path}.when.actors`)
    if (step.when?.type === 'requests') requireSender(step.when.requests.actor, actors, `${path}.when.requests.actor`)
  }
  for (const [i, { check }] of plan.probes.entries()) {
    if (check.type === 'actor') requireMatch(check.actors, actors, `probes[${i}].check.actors`)
    if (mode === 'sim' && check.type !== 'actor' && check.type !== 'object')
      refusePlan(
        `probes[${i}].check.type`,
        `is ${show(check.type)}, which the simulator does not support: it cannot run programs or open sockets`,
      )
  }
  if (mode === 'sim' && plan.clients) refusePlan('clients', 'is not supported in the simulator: it cannot run programs')
  const ofMinority = plan.steps.filter(({ fault }) => faultCatalog[fault.type].within === 'minority')
  // Each may be safe alone, but together they can affect a majority.
  const areTooMany = ofMinority.length > 1 && 2 * replicasHitAtMost(ofMinority, actors) >= namesWithRole(actors, 'store-replica').length
  const isUnsafe = (step: Step): boolean => withinOf(step.fault, actors) === 'unsafe' || (areTooMany && ofMinority.includes(step))
  const unsafeSteps = plan.steps.filter(isUnsafe).map(({ name }) => name)
  return { within: unsafeSteps.length > 0 ? 'unsafe' : 'safe', unsafeSteps }
}

/** An upper bound on the replicas that the steps affect. Each step that picks among several is assumed to hit another one. */
function replicasHitAtMost(steps: readonly Step[], actors: readonly TargetActor[]): number {
  const named = new Set<string>()
  let picked = 0
  for (const { fault } of steps) {
    if (!('actors' in fault)) continue
    const matching = actors.filter((actor) => matchesActor(fault.actors, actor))
    if (fault.pick === 'all' || matching.length === 1) for (const { name } of matching) named.add(name)
    else picked += typeof fault.pick === 'number' ? fault.pick : 1
  }
  return named.size + picked
}

/** Validates a single fault, as checkPlan does. */
export function checkFault(fault: Fault, mode: ExecutionMode, actors: readonly TargetActor[], path = 'fault', isSampled = false): void {
  const kind = faultCatalog[fault.type]
  if (!kind.stages.includes(mode))
    refusePlan(path, `has type ${fault.type}, which mode ${show(mode)} does not support; supported modes: ${kind.stages.join(', ')}`)
  if (fault.type === 'apply' && typeof fault.manifests === 'string')
    refusePlan(`${path}.manifests`, 'is a path, which only the troupe command reads. Give a list of objects')
  if (mode === 'sim' && 'selector' in fault) refuseRoles(fault, path)
  for (const { parameter, globs } of actorGlobs(fault)) requireMatch(globs, actors, `${path}.${parameter}`)
  for (const glob of 'nodes' in fault ? fault.nodes : [])
    if (!nodeNames(actors).some((node) => matchesGlob(glob, node)))
      refusePlan(`${path}.nodes`, `contains ${show(glob)}, which matches no node; available nodes: ${nodeNames(actors).join(', ')}`)
  if ('requests' in fault) {
    requireSender(fault.requests.actor, actors, `${path}.requests.actor`)
    requireMatch(['apiserver'], actors, path)
  }
  if (kind.layer === 'disk' && 'actors' in fault) {
    const other = actors.find((actor) => matchesActor(fault.actors, actor) && actor.role !== 'store-replica')
    if (other) refusePlan(`${path}.actors`, `matches ${show(other.name)}, but disk faults apply only to store replicas`)
  }
  if ('pick' in fault && typeof fault.pick === 'number') {
    const matching = actors.filter((actor) => matchesActor(fault.actors, actor)).length
    if (fault.pick > matching) refusePlan(`${path}.pick`, `is ${fault.pick}, but only ${matching} actors match`)
  }
  if (
    'pick' in fault &&
    fault.pick === 'leader' &&
    !actors.some((actor) => actor.role === 'store-replica' && matchesActor(fault.actors, actor))
  )
    refusePlan(`${path}.pick`, 'is "leader", but no store replica matches')
  if (fault.type === 'partition' && !isSampled) {
    const both = actors.find(
      (actor) => matchesActor(fault.a, actor) && matchesActor(fault.b, actor) && !fault.b.includes('*') && !fault.a.includes('*'),
    )
    if (both) refusePlan(path, `puts ${show(both.name)} on both sides of a partition`)
  }
}

/** The `cluster` actor also sends requests: it is the cluster's own client, or the scenario in the simulator. */
const clusterClient: TargetActor = { name: 'cluster', role: 'cluster', running: true }

function requireSender(globs: readonly string[] | undefined, actors: readonly TargetActor[], path: string): void {
  if (globs) requireMatch(globs, [...actors, clusterClient], path)
}

/** Requires every glob to match an actor, so that a typo cannot silently weaken a plan. */
function requireMatch(globs: readonly string[], actors: readonly TargetActor[], path: string): void {
  for (const glob of globs)
    if (!actors.some((actor) => matchesActor([glob], actor)))
      refusePlan(path, `contains ${show(glob)}, which matches no actor; available actors: ${actors.map(({ name }) => name).join(', ')}`)
}
