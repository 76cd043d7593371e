/** Generates a plan of pod and network faults for the workloads of one namespace on a live cluster. */
import { CodedError } from '../../base/errors.js'
import { createRandom, type Random } from '../../base/random.js'
import { keyOf, services } from '../../client/resources.js'
import { faultCatalog, isFaultType } from '../catalog.js'
import { clientOf, type FaultTarget } from '../fault-target.js'
import type { PodFault } from '../faults/pods.js'
import { parseFault } from './parse-fault.js'
import { parsePlan } from './parse-plan.js'
import type { Plan, Step } from './plan.js'
import { randomSteps, swarm } from './random-plan.js'
import { parseNamespace } from './references.js'
import { mayHaveTraffic, refusalOf, testPodsOf, type Workload, workloadsIn } from './workloads.js'

export interface GeneratedPlan {
  /** The plan, ready to run. */
  readonly plan: Plan
  /** The pods and faults that were left out, and why. */
  readonly skipped: readonly string[]
}

interface Draw {
  readonly random: Random
  readonly workload: Workload
  /** The workloads that can be the other side of a network fault. */
  readonly peers: readonly Workload[]
}

const traffic = (effect: (random: Random) => object) => (draw: Draw) => ({ type: 'pod-traffic', ...effect(draw.random) })

const generators = {
  'pod-kill': ({ random }: Draw) => ({ type: 'pod-kill', gracePeriod: random.pick([0, 5]) }),
  'container-kill': ({ random, workload }: Draw) => ({
    type: 'container-kill',
    containerNames: random.pick(workload.pods[0]?.spec?.containers ?? []).name,
  }),
  'pod-failure': () => ({ type: 'pod-failure' }),
  partition: ({ random, workload, peers }: Draw) => {
    const others = peers.filter((peer) => peer !== workload || peer.pods.length > 1)
    const target = others.length > 0 && random.chance(0.7) ? { target: { selector: random.pick(others).selector } } : {}
    return { type: 'pod-partition', direction: random.pick(['both', 'both', 'to', 'from']), ...target }
  },
  delay: traffic((random) => ({ delay: { latency: random.between(50, 500), jitter: random.between(0, 50) } })),
  loss: traffic((random) => ({ loss: { loss: random.pick([5, 20, 50]) } })),
  duplicate: traffic((random) => ({ duplicate: { duplicate: random.pick([5, 20, 50]) } })),
  corrupt: traffic((random) => ({ corrupt: { corrupt: random.pick([1, 5, 20]) } })),
}

type Kind = keyof typeof generators

const kills = (kind: string): boolean => isFaultType(kind) && faultCatalog[kind].kills !== 'nothing'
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
  const { workloads, otherPods } = await workloadsIn(cluster, parseNamespace(namespace), skipped)
  for (const { metadata } of otherPods) skipped.push(`Pod ${metadata.name}: it belongs to no Deployment, StatefulSet or DaemonSet`)
  if (workloads.length === 0) refuse('it has no Deployment, StatefulSet or DaemonSet with a running pod')
  const usable = await usableKinds(cluster, base, workloads, skipped)
  if (usable.size === 0) refuse(`no fault can be injected: ${skipped.join('; ')}`)
  const random = createRandom(`pod-plan/${seed}`)
  const peers = workloads.filter(({ pods }) => pods.every(({ spec }) => !spec?.hostNetwork))
  // Unless the plan makes traffic of its own, only a kill is sure to act.
  const makesTraffic = Boolean(base.clients) || base.probes.some(({ phases }) => phases.includes('during'))
  const needsKill = !makesTraffic && [...usable.keys()].some(kills)
  for (;;) {
    const steps = randomSteps(random, { durationMs, stepsMax, forMsMin }, swarm(random, [...usable.keys()]), (kind) => {
      const workload = random.pick(usable.get(kind) ?? [])
      return { ...generators[kind]({ random, workload, peers }), ...onePodOf(workload, random) }
    })
    if (needsKill && !steps.some(({ fault }) => kills(fault.type))) continue
    const plan = parsePlan({ ...base, steps })
    return { plan: { ...plan, steps: tolerable(plan.steps) }, skipped }
  }
}

/** A StatefulSet's pod is named, so that a step hits the same member when the other steps are removed. */
function onePodOf({ selector, pods, isStateful }: Workload, random: Random): object {
  if (!isStateful) return { selector, mode: 'one' }
  const { namespace = '', name } = random.pick(pods).metadata
  return { selector: { pods: { [namespace]: [name] } } }
}

/** The workloads that can take each kind of fault. A pod that runs a client, or a probe during the faults, is not killed. */
async function usableKinds(cluster: FaultTarget, base: Plan, workloads: Workload[], skipped: string[]): Promise<Map<Kind, Workload[]>> {
  const needed = new Set((await testPodsOf(cluster, base)).map(keyOf))
  const { items: exposed } = await clientOf(cluster).list(services, { namespace: workloads[0]?.pods[0]?.metadata.namespace ?? '' })
  const usable = new Map<Kind, Workload[]>()
  const refused = new Map<string, Set<Kind>>()
  for (const kind of Object.keys(generators) as Kind[])
    for (const workload of workloads) {
      const example = generators[kind]({ random: createRandom(0), workload, peers: [] })
      const isNeeded = workload.pods.some((pod) => needed.has(keyOf(pod)))
      const isSilent = !kills(kind) && !isNeeded && !workload.pods.some((pod) => mayHaveTraffic(pod, exposed))
      const silence = isSilent && `${workload.name} has no Service, container port or network probe, so it may have no traffic`
      const refusal =
        kills(kind) && isNeeded
          ? `${workload.name} runs a client or a probe`
          : ((await refusalOf(cluster, parseFault({ ...example, selector: workload.selector }))) ?? silence)
      if (refusal) refused.set(refusal, (refused.get(refusal) ?? new Set<Kind>()).add(kind))
      else usable.set(kind, [...(usable.get(kind) ?? []), workload])
    }
  for (const [refusal, kinds] of refused) skipped.push(`${[...kinds].join(', ')}: ${refusal}`)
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
