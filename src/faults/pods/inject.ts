/** Applies pod faults. Selecting pods uses the API; healing never does. */

import { CodedError, codeOf, messageOf } from '../../base/errors.js'
import type { PodEffect } from '../../base/pod-effects.js'
import { isPodTerminal } from '../../kubernetes/api/pods/phase.js'
import type { Pod } from '../../kubernetes/api/types/core-v1.js'
import type { Client } from '../../kubernetes/client/client.js'
import { keyOf, pods } from '../../kubernetes/client/resources.js'
import { isConflict, isNotFound } from '../../kubernetes/client/status-error.js'
import { type AppliedEffect, clientOf, type FaultTarget, type InjectOptions, type NodeControl } from '../fault-target.js'
import type { Peers, PodFault } from '../types/pods.js'
import { hasRunningContainer } from '../verdicts/invariants/kubernetes/pods.js'
import type { TargetActor } from '../vocabulary.js'
import { failPod } from './failure.js'
import { fileEffectOf } from './file-damage.js'
import { containerEffectOf } from './io-time.js'
import { type AffectedPod, PodInjection } from './pod-injection.js'
import { podsInRole } from './role.js'
import { matchingPods, type PodTarget, sample } from './selector.js'
import { aroundOf, noSplit, type Split, type SplitFault, splitMembers } from './split.js'

/** The part of a fault for one pod. */
interface Action extends Omit<AffectedPod, 'effect'> {
  /** Resolves with false or 0 if there was nothing to act on. */
  apply(): Promise<AppliedEffect | number | false>
}

/** The state of one injection. */
interface Context extends InjectOptions {
  readonly cluster: FaultTarget
  /** The parts of the injection's `detail`. */
  readonly details: string[]
}

export const nodeNames = (actors: readonly TargetActor[]): string[] =>
  actors.filter(({ role }) => role === 'kubelet').map(({ name }) => name.slice('kubelet-'.length))

/** If one pod fails, the others are healed and it rejects with code 'InjectionFailed'. */
export async function injectIntoPods(cluster: FaultTarget, fault: PodFault, options: InjectOptions): Promise<PodInjection> {
  const failures: string[] = []
  const context: Context = { ...options, cluster, details: [] }
  const actions = await (fault.type === 'pod-split' ? splitActions(context, fault) : podActions(context, fault))
  const applying = actions.map(async ({ apply, ...part }) => {
    try {
      const effect = await apply()
      return effect ? [{ ...part, effect }] : []
    } catch (error) {
      failures.push(`${keyOf(part.pod)}: ${messageOf(error)}`)
      return []
    }
  })
  const affected = (await Promise.all(applying)).flat()
  const injection = new PodInjection(cluster, fault, affected, options, [...new Set(context.details)].sort().join('; '))
  if (failures.length > 0) {
    await injection.heal().catch((error: unknown) => codeOf(error) === 'InjectionFailed' || Promise.reject(error))
    // Healing does not undo the damage to the other pods' files.
    const detail = injection.detail ? ` (${injection.detail})` : ''
    throw new CodedError('InjectionFailed', `Cannot inject ${fault.type} into ${failures.sort()[0]}${detail}`)
  }
  injection.start()
  return injection
}

function controlOf({ nodes }: FaultTarget): NodeControl {
  if (!nodes) throw new CodedError('InvalidPlan', 'this fault needs a live cluster')
  return nodes
}

async function findPods(context: Context, fault: PodFault, target: PodTarget): Promise<Pod[]> {
  const { cluster } = context
  const candidates = await candidatesOf(clientOf(cluster), fault, target)
  const refusal = remotePodRefusal(cluster, fault, candidates)
  if (refusal) throw new CodedError('InjectionFailed', `Cannot inject ${fault.type} into ${refusal}`)
  return podsInRole(context, candidates, target.selector.role)
}

async function chooseSplit(context: Context, fault: SplitFault): Promise<Split> {
  const { cluster, random } = context
  const members = random.shuffle(await findPods(context, fault, fault))
  const count = sample(members, fault, random).length
  const around = aroundOf(fault)
  if (!around) return splitMembers(fault.shape, members.slice(0, count))
  const matching = new Set((await matchingPods(clientOf(cluster), around)).map(keyOf))
  const [first] = await podsInRole(
    context,
    members.filter((pod) => matching.has(keyOf(pod))),
    around.role,
  )
  if (!first) return noSplit('"around" matches no member')
  return splitMembers(fault.shape, [first, ...members.filter((pod) => pod !== first)].slice(0, count))
}

/** Each side drops what it receives from the other. A drop at the sender would fail its system call, whereas a real partition is silent. */
async function splitActions(context: Context, fault: SplitFault): Promise<Action[]> {
  const { sides, detail } = await chooseSplit(context, fault)
  context.details.push(detail)
  const direction = 'from'
  const ends = sides.flatMap((side, i) => side.flatMap((pod) => endOf(pod, sides[1 - i] ?? [], { direction })))
  return ends.map(({ peers, ...end }) => ({
    ...end,
    apply: () => controlOf(context.cluster).affectPod(end.pod.metadata.uid ?? '', { type: 'partition', direction, peers }),
  }))
}

async function podActions(context: Context, fault: Exclude<PodFault, SplitFault>): Promise<Action[]> {
  const { cluster, id, random } = context
  const client = clientOf(cluster)
  const select = async (target: PodTarget) => sample(await findPods(context, fault, target), target, random)
  const selected = await select(fault)
  const each = (apply: (pod: Pod) => ReturnType<Action['apply']>): Action[] => selected.map((pod) => ({ pod, apply: () => apply(pod) }))
  const affectPod = (pod: Pod, effect: PodEffect) => controlOf(cluster).affectPod(pod.metadata.uid ?? '', effect)
  const affect = (effect: (pod: Pod) => PodEffect) => each((pod) => affectPod(pod, effect(pod)))
  switch (fault.type) {
    case 'pod-kill':
      return each((pod) => deletePod(client, pod, fault.gracePeriod))
    case 'container-kill':
      return each((pod) =>
        controlOf(cluster).killContainers(pod.spec?.nodeName ?? '', containerIds(pod, fault.containerNames), pod.metadata.uid ?? ''),
      )
    case 'pod-failure':
      return each((pod) => failPod(cluster, pod, id))
    case 'pod-pause':
      return each(async (pod) => {
        const { containerNames } = fault
        return (!containerNames || containerIds(pod, containerNames).length > 0) && affectPod(pod, { type: 'pause', containerNames })
      })
    case 'pod-stress':
      return affect((pod) => ({ type: 'stress', stressors: fault.stressors, containerIds: containerIds(pod, fault.containerNames) }))
    case 'pod-io-error':
    case 'pod-io-latency':
    case 'pod-disk-full':
    case 'pod-clock-skew':
      return each(async (pod) => {
        const effect = containerEffectOf(fault, fault.containerNames ?? firstContainer(pod), random.fork(keyOf(pod)).uint32())
        return containerIds(pod, effect.containerNames).length > 0 && affectPod(pod, effect)
      })
    case 'pod-file-truncate':
    case 'pod-file-bitflip':
      return each((pod) => affectOnce(context, pod, fileEffectOf(pod, fault, random.fork(keyOf(pod)).uint32())))
    case 'pod-dns':
      return affect(() => ({ ...fault, type: 'dns' }))
    case 'pod-http':
      return affect(() => ({ ...fault, type: 'http' }))
    case 'pod-partition': {
      const others = fault.target && (await select(fault.target))
      const ends = selected.flatMap((pod) => endOf(pod, others, fault))
      return ends.map(({ peers, ...end }) => ({
        ...end,
        apply: () => affectPod(end.pod, { type: 'partition', direction: fault.direction, peers }),
      }))
    }
    case 'pod-traffic':
      return sendersOf(fault, selected, fault.target && (await select(fault.target))).map(({ peers, ...end }) => ({
        ...end,
        apply: () => affectPod(end.pod, { ...fault, type: 'traffic', peers, seed: random.fork(keyOf(end.pod)).uint32() }),
      }))
  }
}

/** Applies an effect that leaves nothing to undo, and resolves with its hits. */
async function affectOnce({ cluster, details }: Context, pod: Pod, effect: PodEffect): Promise<number> {
  const applied = await controlOf(cluster).affectPod(pod.metadata.uid ?? '', effect)
  if (!applied) return 0
  const report = await applied.heal()
  if (!report) throw new Error('the runtime server ended before it reported the effect')
  if (report.detail) details.push(`${keyOf(pod)}: ${report.detail}`)
  return report.hits
}

/** The pods that a fault's role and mode choose from. */
export async function candidatesOf(client: Client, { type }: PodFault, { selector }: PodTarget): Promise<Pod[]> {
  const isEligible = (pod: Pod): boolean => {
    // A member whose container is restarting would otherwise come back connected to both sides.
    if (type === 'pod-split') return Boolean(pod.status?.podIP) && !isPodTerminal(pod)
    return type === 'pod-kill' || (type === 'pod-failure' ? Boolean(pod.spec?.nodeName) : hasRunningContainer(pod))
  }
  return (await matchingPods(client, selector)).filter(isEligible)
}

/** Checked before sampling, so that the result does not depend on which pod the mode picks. */
export function remotePodRefusal(cluster: FaultTarget, { type, selector }: PodFault, candidates: readonly Pod[]): string | undefined {
  const local = new Set(nodeNames(cluster.actors()))
  const remote = type === 'pod-kill' && !selector.role ? undefined : candidates.find(({ spec }) => !local.has(spec?.nodeName ?? ''))
  return (
    remote &&
    `${keyOf(remote)}: node "${remote.spec?.nodeName}" has no kubelet in this cluster's process. Use pod-kill${selector.role ? ' without a role' : ''}, or narrow the selector`
  )
}

async function deletePod(
  client: Client,
  { metadata: { name, namespace = '', uid = '', deletionGracePeriodSeconds } }: Pod,
  gracePeriodSeconds: number,
): Promise<number> {
  // Deleting a terminating pod can only shorten its grace period.
  if (deletionGracePeriodSeconds !== undefined && deletionGracePeriodSeconds <= gracePeriodSeconds) return 0
  try {
    await client.delete(pods, name, { namespace, gracePeriodSeconds, preconditions: { uid } })
    return 1
  } catch (error) {
    if (isNotFound(error) || isConflict(error)) return 0
    throw error
  }
}

const firstContainer = ({ spec }: Pod): string[] => [spec?.containers[0]?.name ?? '']

/** Of those that are running. */
function containerIds(pod: Pod, names: readonly string[] = firstContainer(pod)): string[] {
  const { status } = pod
  const all = [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? [])]
  return names.flatMap((name) => {
    const found = all.find((container) => container.name === name)
    if (!found) throw new CodedError('NotFound', `the pod has no container "${name}"`)
    return found.state?.running ? [found.containerID?.split('://')[1] ?? ''] : []
  })
}

/** Traffic is shaped where it leaves a pod, so direction `from` acts on the targets. A pod can be on both sides. */
function sendersOf(fault: Peers, selected: readonly Pod[], targets: readonly Pod[] | undefined): End[] {
  const senders = new Map(fault.direction === 'from' ? [] : selected.map((pod) => [keyOf(pod), { pod, others: targets }]))
  for (const pod of fault.direction === 'to' ? [] : (targets ?? []))
    senders.set(keyOf(pod), { pod, others: [...(senders.get(keyOf(pod))?.others ?? []), ...selected] })
  return [...senders.values()].flatMap(({ pod, others }) => endOf(pod, others, fault))
}

interface End extends Omit<AffectedPod, 'effect'> {
  /** Undefined means all traffic. */
  readonly peers: readonly string[] | undefined
}

/** A pod is not its own peer, and one without peers is not affected. */
function endOf(pod: Pod, others: readonly Pod[] | undefined, { externalTargets }: Peers): End[] {
  if (!others && !externalTargets) return [{ pod, peers: undefined }]
  const isOther = (address: string | undefined) => address && (pod.spec?.hostNetwork || address !== pod.status?.podIP)
  const peerPods = others?.filter(({ status }) => isOther(status?.podIP)) ?? []
  const external = externalTargets?.filter(isOther) ?? []
  const peers = [...peerPods.flatMap(({ status }) => status?.podIP ?? []), ...external]
  return peers.length === 0 ? [] : [{ pod, peers, peerPods: external.length > 0 ? undefined : peerPods }]
}
