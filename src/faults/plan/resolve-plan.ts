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

async function resolveStep(cluster: FaultTarget, { ifPods, ...step }: Step): Promise<Step[]> {
  const actors = cluster.actors()
  if (!ifPods || !actors.some(({ role }) => role === 'apiserver')) return [step]
  const path = `step "${step.name}"`
  const found = (await matchingPods(clientOf(cluster), { pods: ifPods.names })).map(({ metadata }) => metadata.name)
  const others = Object.values(ifPods.names)
    .flat()
    .filter((name) => !found.includes(name))
  const isActor = (name: string): boolean => actors.some((actor) => matchesActor([name], actor))
  if (found.length === 0) {
    const unknown = others.find((name) => !isActor(name))
    if (unknown === undefined) return refuseMistypedPods(cluster, ifPods.names, path).then(() => [step])
    refusePlan(
      path,
      `finds no pod named ${show(unknown)}, which matches no actor; available actors: ${actors.map(({ name }) => name).join(', ')}`,
    )
  }
  if (others.some(isActor))
    refusePlan(path, `selects both the pod ${show(found[0])} and the actor ${show(others.find(isActor))}; use one resource for each`)
  if (ifPods.refusal) refusePlan(path, `selects the pod ${show(found[0])}, and ${ifPods.refusal}`)
  return ifPods.step ? [ifPods.step] : []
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
