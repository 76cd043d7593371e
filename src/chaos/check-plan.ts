/**
 * A plan held against the stage it is to run on, before anything begins: what the stage cannot do, who is not there, and
 * which of its faults are outside what the system promises.
 */

import { matchesActor, matchesGlob } from '../kernel/faults.js'
import { actorGlobs, catalogue, type Fault, withinOf } from './catalogue.js'
import type { Plan } from './plan.js'
import { refusePlan, show } from './plan-reader.js'
import { nodeNames } from './pods/inject.js'
import type { StageActor, StageName } from './vocabulary.js'

export interface Judgement {
  /** 'unsafe' when a fault is outside what the system promises: the plan may lose, and its verdict says so. */
  readonly within: 'safe' | 'unsafe'
  /** Names of the steps that make it so. */
  readonly unsafeSteps: readonly string[]
}

/** Throws code 'InvalidPlan', details {path}, for a plan that cannot be carried out here. */
export function checkPlan(plan: Plan, stage: StageName, actors: readonly StageActor[]): Judgement {
  if (plan.stage !== 'any' && plan.stage !== stage) refusePlan('stage', `is ${show(plan.stage)}, but the execution mode is ${show(stage)}`)
  for (const [i, step] of plan.steps.entries()) {
    const path = `steps[${i}]`
    checkFault(step.fault, stage, actors, `${path}.fault`, step.sample !== undefined)
    if (step.when?.type === 'actor') mustMean(step.when.actors, actors, `${path}.when.actors`)
    if (step.when?.type === 'requests') mustSend(step.when.requests.actor, actors, `${path}.when.requests.actor`)
  }
  for (const [i, { check }] of plan.probes.entries()) {
    if (check.type === 'actor') mustMean(check.actors, actors, `probes[${i}].check.actors`)
    if (stage === 'sim' && (check.type === 'command' || check.type === 'http'))
      refusePlan(
        `probes[${i}].check.type`,
        `is ${show(check.type)}, which the simulator does not support: it cannot run programs or open sockets`,
      )
  }
  const unsafeSteps = plan.steps.filter(({ fault }) => withinOf(fault, actors) === 'unsafe').map(({ name }) => name)
  return { within: unsafeSteps.length > 0 ? 'unsafe' : 'safe', unsafeSteps }
}

/** The same for one fault. */
export function checkFault(fault: Fault, stage: StageName, actors: readonly StageActor[], path = 'fault', isSampled = false): void {
  const kind = catalogue[fault.type]
  if (!kind.stages.includes(stage))
    refusePlan(path, `has type ${fault.type}, which mode ${show(stage)} does not support; supported modes: ${kind.stages.join(', ')}`)
  for (const { parameter, globs } of actorGlobs(fault)) mustMean(globs, actors, `${path}.${parameter}`)
  for (const glob of 'nodes' in fault ? fault.nodes : [])
    if (!nodeNames(actors).some((node) => matchesGlob(glob, node)))
      refusePlan(`${path}.nodes`, `contains ${show(glob)}, which matches no node; available nodes: ${nodeNames(actors).join(', ')}`)
  if ('requests' in fault) {
    mustSend(fault.requests.actor, actors, `${path}.requests.actor`)
    mustMean(['apiserver'], actors, path)
  }
  if (kind.layer === 'disk' && 'actors' in fault) {
    const other = actors.find((actor) => matchesActor(fault.actors, actor) && actor.role !== 'store-replica')
    if (other) refusePlan(`${path}.actors`, `matches ${show(other.name)}, but disk faults apply only to store replicas`)
  }
  if ('pick' in fault && typeof fault.pick === 'number') {
    const meant = actors.filter((actor) => matchesActor(fault.actors, actor)).length
    if (fault.pick > meant) refusePlan(`${path}.pick`, `is ${fault.pick}, but only ${meant} actors match`)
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

/** Who sends requests besides: the cluster's own client, and in the simulator what users do in a scenario. */
const guest: StageActor = { name: 'cluster', role: 'cluster', running: true }

function mustSend(globs: readonly string[] | undefined, actors: readonly StageActor[], path: string): void {
  if (globs) mustMean(globs, [...actors, guest], path)
}

/** Every glob must mean somebody: one that does not is a mistake, not a weaker plan. */
function mustMean(globs: readonly string[], actors: readonly StageActor[], path: string): void {
  for (const glob of globs)
    if (!actors.some((actor) => matchesActor([glob], actor)))
      refusePlan(path, `contains ${show(glob)}, which matches no actor; available actors: ${actors.map(({ name }) => name).join(', ')}`)
}
