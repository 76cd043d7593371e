/** The choices that a Chaos Mesh file leaves to the cluster: whether a name is a pod or an actor, and which actors a mode selects. */

import { matchesGlob } from '../../base/glob.js'
import type { Random } from '../../base/random.js'
import { matchesActor } from '../../kernel/faults.js'
import { keyOf, namespaces, pods } from '../../kubernetes/client/resources.js'
import { actorGlobs, type Fault, faultCatalog } from '../catalog.js'
import { clientOf, type FaultTarget } from '../fault-target.js'
import { checkRuntime } from '../in-cluster.js'
import { registeredNodes } from '../nodes/select.js'
import { checkPodFault } from '../pods/check.js'
import { nodeNames } from '../pods/inject.js'
import { matchingPods, type PodNames, sample } from '../pods/selector.js'
import { refuseRoles } from '../types/pods.js'
import { show } from '../verdicts/report/parts.js'
import type { TargetActor } from '../vocabulary.js'
import type { Plan, Step } from './plan.js'
import { refusePlan } from './plan-reader.js'

/** Decided once for the whole run, so that an actor is not hit while the pod of the same name is being replaced. Throws 'InvalidPlan'. */
export async function resolvePlan(cluster: FaultTarget, plan: Plan): Promise<Plan> {
  checkRuntime(cluster, plan)
  const steps = (await Promise.all(plan.steps.map((step) => resolveStep(cluster, step)))).flat()
  const checked = new Set<string>()
  for (const { name, fault } of steps) {
    if (checked.has(JSON.stringify(fault))) continue
    checked.add(JSON.stringify(fault))
    const path = `step "${name}"`
    if (cluster.nodes) {
      await checkNodes(cluster, fault, path)
      if ('selector' in fault) await checkPodFault(cluster, fault, path)
    } else if ('zones' in fault) await registeredNodes(cluster, fault, path)
  }
  return { ...plan, steps }
}

/** Refuses a fault that the nodes of a live cluster cannot apply. */
export async function checkNodes(cluster: FaultTarget, fault: Fault, path: string): Promise<void> {
  const runtime = cluster.nodes?.runtime
  if (runtime !== 'oci' && faultCatalog[fault.type].needs)
    refusePlan(path, `has type ${fault.type}, which needs the oci runtime; this cluster uses ${runtime}`)
  if ('selector' in fault && (runtime === 'sim' || !cluster.pods)) refuseRoles(fault, path)
  if (!('nodes' in fault)) return
  const obstacle = fault.type === 'power-loss' && cluster.nodes?.powerLossObstacle
  if (obstacle) refusePlan(path, `has type ${fault.type}, which ${obstacle}`)
  const local = new Set(nodeNames(cluster.actors()))
  // A fault that names its nodes also works while the API server is down.
  if (!fault.zones && fault.nodes.every((name) => local.has(name))) return
  for (const name of await registeredNodes(cluster, fault, path))
    if (!local.has(name)) refusePlan(path, `selects the node ${show(name)}, which has no kubelet in this cluster's process`)
}

/**
 * Decides whether the names in a Chaos Mesh step's `selector.pods` are pods or actors. The step's own fault is the one for actors, and
 * `ifPods` has the alternative for pods. Returns the steps that run in its place:
 * - the step itself, if it has no such names, the cluster has no API server, or every name is an actor's;
 * - `ifPods.step`, if a name is a pod's;
 * - none, if a name is a pod's and there is no `ifPods.step`. A resource can give several steps for actors, and only the first has it.
 * Throws 'InvalidPlan' if no name is a pod's and one is unknown or a mistyped pod, if the names mix pods and actors, or if the fault cannot
 * act on pods.
 */
async function resolveStep(cluster: FaultTarget, { ifPods, ...step }: Step): Promise<Step[]> {
  const actors = cluster.actors()
  const hasApiServer = actors.some(({ role }) => role === 'apiserver')
  if (!ifPods || !hasApiServer) return [step]

  const path = `step "${step.name}"`
  const isActor = (name: string): boolean => actors.some((actor) => matchesActor([name], actor))
  const foundPods = await matchingPods(clientOf(cluster), { pods: ifPods.names })
  const podNames = foundPods.map(({ metadata }) => metadata.name)
  const givenNames = Object.values(ifPods.names).flat()
  const otherNames = givenNames.filter((name) => !podNames.includes(name))

  const [podName] = podNames
  if (podName === undefined) {
    const unknownName = otherNames.find((name) => !isActor(name))
    if (unknownName !== undefined) {
      const available = actors.map(({ name }) => name).join(', ')
      refusePlan(path, `finds no pod named ${show(unknownName)}, which matches no actor; available actors: ${available}`)
    }
    await refuseMistypedPods(cluster, ifPods.names, path)
    return [step]
  }

  const actorName = otherNames.find(isActor)
  if (actorName !== undefined)
    refusePlan(path, `selects both the pod ${show(podName)} and the actor ${show(actorName)}; use one resource for each`)
  if (ifPods.refusal) refusePlan(path, `selects the pod ${show(podName)}, and ${ifPods.refusal}`)
  if (!ifPods.step) return []
  return [ifPods.step]
}

/** A name that matches an actor was meant as a pod if it is listed under an application's namespace, or if any pod has such a name. */
async function refuseMistypedPods(cluster: FaultTarget, names: PodNames, path: string): Promise<void> {
  const doubtful = Object.entries(names).filter(([namespace]) => namespace !== 'kube-system')
  if (doubtful.length === 0) return
  const client = clientOf(cluster)
  const [allNamespaces, allPods] = await Promise.all([client.list(namespaces), client.list(pods)])
  for (const [namespace, globs] of doubtful) {
    const isApplication = namespace !== 'default' && allNamespaces.items.some(({ metadata }) => metadata.name === namespace)
    const similar = allPods.items.find(({ metadata }) => globs.some((glob) => matchesGlob(glob, metadata.name)))
    if (!isApplication && !similar) continue
    const missing = `finds no pod named ${globs.map(show).join(' or ')} in the namespace ${show(namespace)}`
    refusePlan(path, `${missing}${similar ? `; did you mean ${keyOf(similar)}?` : '.'} To select an actor, use the label troupe.dev/actor`)
  }
}

/** The step's fault for one injection, with names in place of the globs that it samples. */
export function sampleActors({ fault, sample: samples }: Step, actors: readonly TargetActor[], random: Random): Fault {
  if (!samples) return fault
  const chosen: Record<string, string[]> = {}
  const sides = actorGlobs(fault)
  // The sampled side of a partition chooses first, and the other side gets the rest.
  const inOrder = [...sides.filter(({ parameter }) => samples[parameter]), ...sides.filter(({ parameter }) => !samples[parameter])]
  for (const { parameter, globs } of inOrder) {
    const taken = fault.type === 'partition' ? Object.values(chosen).flat() : []
    const names = actors.filter((actor) => matchesActor(globs, actor) && !taken.includes(actor.name)).map(({ name }) => name)
    chosen[parameter] = sample(names, samples[parameter] ?? { mode: 'all' }, random)
  }
  return { ...fault, ...chosen }
}
