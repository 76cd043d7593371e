/** Generates a plan of pod and network faults for the workloads of one namespace on a live cluster, from the search's disruptions. */

import { CodedError } from '../../base/errors.js'
import { createRandom, type Random } from '../../base/random.js'
import { keyOf, services } from '../../kubernetes/client/resources.js'
import { type Disruption, podDisruptionsOf, typeOf } from '../candidates/disruptions.js'
import { type Subject, subjectsIn } from '../candidates/survey.js'
import { type FaultType, faultCatalog } from '../catalog.js'
import { clientOf, type FaultTarget } from '../fault-target.js'
import type { PodFault } from '../types/pods.js'
import { parseFault } from './parse-fault.js'
import { parsePlan } from './parse-plan.js'
import type { Plan, Step } from './plan.js'
import { randomSteps, swarm } from './random-plan.js'
import { parseNamespace } from './references.js'
import { mayHaveTraffic, refusalOf, testPodsOf } from './workloads.js'

export interface GeneratedPlan {
  /** The plan, ready to run. */
  readonly plan: Plan
  /** The pods and faults that were left out, and why. */
  readonly skipped: readonly string[]
}

const networkTypes: readonly FaultType[] = ['pod-split', 'pod-partition', 'pod-traffic']
const kills = (type: FaultType): boolean => faultCatalog[type].kills !== 'nothing'
const stepsMax = 8
const forMsMin = 1_000
const durationMsMin = 5 * forMsMin
/** Each restart doubles the kubelet's back-off, which would soon outlast the default `settle`. */
const restartsMax = 2
/** A pod takes one traffic fault at a time, and healing takes a while. */
const trafficGapMs = 1_000

/**
 * Replaces the steps of `base`. The same seed, duration, workloads and available faults give the same steps. Throws code 'InvalidPlan'.
 */
export async function randomPodPlan(cluster: FaultTarget, base: Plan, namespace: string): Promise<GeneratedPlan> {
  const { seed, durationMs } = base
  const refuse = (cause: string): never => {
    throw new CodedError('InvalidPlan', `Cannot generate a plan for the namespace "${namespace}": ${cause}`)
  }
  if (durationMs < durationMsMin) refuse(`the duration must be at least ${durationMsMin / 1000}s`)
  const skipped: string[] = []
  const testPods = new Set((await testPodsOf(cluster, base)).map(keyOf))
  const { subjects } = await subjectsIn(cluster, parseNamespace(namespace), testPods, skipped)
  for (const { metadata } of subjects.flatMap(({ object, pods }) => (object ? [] : pods)))
    skipped.push(`Pod ${metadata.name}: it belongs to no Deployment, StatefulSet or DaemonSet`)
  const workloads = subjects.filter(({ object }) => object)
  if (workloads.length === 0) refuse('it has no Deployment, StatefulSet or DaemonSet with a running pod')
  const usable = await usableTypes(cluster, namespace, workloads, skipped)
  if (usable.size === 0) refuse(`no fault can be injected: ${skipped.join('; ')}`)
  const random = createRandom(`pod-plan/${seed}`)
  // Unless the plan makes traffic of its own, only a kill is sure to act.
  const makesTraffic = Boolean(base.clients) || base.probes.some(({ phases }) => phases.includes('during'))
  const needsKill = !makesTraffic && [...usable.keys()].some(kills)
  for (;;) {
    const steps = randomSteps(random, { durationMs, stepsMax, forMsMin }, swarm(random, [...usable.keys()]), (type) => {
      const workload = random.pick(usable.get(type) ?? [])
      return random.pick(combinable(workload, random).filter((one) => typeOf(one) === type)).actions[0].fault
    })
    if (needsKill && !steps.some(({ fault }) => kills(fault.type))) continue
    const plan = parsePlan({ ...base, steps })
    return { plan: { ...plan, steps: tolerable(plan.steps) }, skipped }
  }
}

/** The disruptions that may overlap with others. Each is a single fault. */
const combinable = (workload: Subject, random: Random): Disruption[] => podDisruptionsOf(workload, random).filter(({ role }) => role)

/** The workloads that can take each type of fault. */
async function usableTypes(
  cluster: FaultTarget,
  namespace: string,
  workloads: Subject[],
  skipped: string[],
): Promise<Map<FaultType, Subject[]>> {
  const { items: exposed } = await clientOf(cluster).list(services, { namespace })
  const usable = new Map<FaultType, Subject[]>()
  const refused = new Map<string, Set<FaultType>>()
  for (const workload of workloads) {
    const isSilent = !workload.runsTest && !workload.pods.some((pod) => mayHaveTraffic(pod, exposed))
    const silence = isSilent && `${workload.name} has no Service, container port or network probe, so it may have no traffic`
    const examples = new Map(combinable(workload, createRandom(0)).map((one) => [typeOf(one), one]))
    for (const [type, { obstacle, actions }] of examples) {
      const refusal = obstacle ?? (await refusalOf(cluster, parseFault(actions[0].fault))) ?? (networkTypes.includes(type) && silence)
      if (refusal) refused.set(refusal, (refused.get(refusal) ?? new Set<FaultType>()).add(type))
      else usable.set(type, [...(usable.get(type) ?? []), workload])
    }
  }
  for (const [refusal, types] of refused) skipped.push(`${[...types].join(', ')}: ${refusal}`)
  return usable
}

/** Drops the steps that would fail a correct application, or that could not be injected. */
function tolerable(steps: readonly Step[]): Step[] {
  const kept: Step[] = []
  const restarts = ({ fault }: Step): boolean => faultCatalog[fault.type].kills === 'containers'
  for (const step of steps) {
    const same = kept.filter(
      ({ fault }) => JSON.stringify((fault as PodFault).selector) === JSON.stringify((step.fault as PodFault).selector),
    )
    const isBusy = same.some(({ fault, atMs, forMs = 0 }) => fault.type === 'pod-traffic' && atMs + forMs + trafficGapMs > step.atMs)
    if (step.fault.type === 'pod-traffic' ? !isBusy : !restarts(step) || same.filter(restarts).length < restartsMax) kept.push(step)
  }
  return kept
}
