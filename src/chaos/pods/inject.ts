/** Applies pod faults. Selecting pods uses the API; healing never does. */
import type { Pod } from '../../api/types/core-v1.js'
import { CodedError, codeOf, messageOf } from '../../base/errors.js'
import type { PodEffect } from '../../base/pod-effects.js'
import type { Random } from '../../base/random.js'
import type { Client } from '../../client/client.js'
import { keyOf, pods } from '../../client/resources.js'
import { isConflict, isNotFound } from '../../client/status-error.js'
import { clientOf, type FaultTarget, type NodeControl, type Undo } from '../fault-target.js'
import type { Peers, PodFault } from '../faults/pods.js'
import { hasRunningContainer } from '../invariants/kubernetes/pods.js'
import type { FaultCommand, TargetActor } from '../vocabulary.js'
import { containerEffectOf } from './io-time.js'
import { matchingPods, type PodTarget, sample } from './selector.js'

/** The part of a fault for one pod. It resolves with false if there was nothing to act on. */
type Action = readonly [target: string, apply: () => Promise<Undo | boolean>]

export const nodeNames = (actors: readonly TargetActor[]): string[] =>
  actors.filter(({ role }) => role === 'kubelet').map(({ name }) => name.slice('kubelet-'.length))

/**
 * If one target fails, the others are healed and it rejects with code 'InjectionFailed'. `undo` resolves with the number of targets on
 * which the fault took effect. It rejects with that code if the fault is healed, but was not in force all the time.
 */
export async function applyToTargets(
  cluster: FaultTarget,
  fault: PodFault,
  id: string,
  random: Random,
): Promise<{ targets: string[]; undo: () => Promise<number> }> {
  const actions = await podActions(cluster, fault, id, random)
  const results = await Promise.allSettled(actions.map(async ([, apply]) => apply()))
  const values = results.map((result) => result.status === 'fulfilled' && result.value)
  const undoOne = async (value: Undo | boolean, i: number): Promise<boolean> => {
    try {
      return typeof value === 'function' ? (await value()) !== 'no-effect' : value
    } catch (error) {
      if (codeOf(error) !== 'InjectionFailed') throw error
      throw new CodedError('InjectionFailed', `${fault.type} was not always in force in ${actions[i]?.[0]}: ${messageOf(error)}`)
    }
  }
  const undo = async (): Promise<number> => {
    const undoing = values.map(undoOne)
    await Promise.allSettled(undoing)
    return (await Promise.all(undoing)).filter(Boolean).length
  }
  for (const [i, result] of results.entries())
    if (result.status === 'rejected') {
      await undo().catch((error: unknown) => codeOf(error) === 'InjectionFailed' || Promise.reject(error))
      throw new CodedError('InjectionFailed', `Cannot inject ${fault.type} into ${actions[i]?.[0]}: ${messageOf(result.reason)}`)
    }
  return { targets: actions.filter((_, i) => values[i]).map(([target]) => target), undo }
}

function controlOf({ nodes }: FaultTarget): NodeControl {
  if (!nodes) throw new CodedError('InvalidPlan', 'this fault needs a live cluster')
  return nodes
}

async function send({ faults }: FaultTarget, commands: readonly FaultCommand[]): Promise<Undo> {
  await Promise.all(commands.map(({ actor, spec }) => faults.fault(actor, spec)))
  return () => Promise.all(commands.map(({ actor, spec }) => faults.heal(actor, spec.id)))
}

async function podActions(cluster: FaultTarget, fault: PodFault, id: string, random: Random): Promise<Action[]> {
  const client = clientOf(cluster)
  const select = async (target: PodTarget) => {
    const candidates = await candidatesOf(client, fault, target)
    const refusal = remotePodRefusal(cluster, fault, candidates)
    if (refusal) throw new CodedError('InjectionFailed', `Cannot inject ${fault.type} into ${refusal}`)
    return sample(candidates, target, random)
  }
  const selected = await select(fault)
  const each = (apply: (pod: Pod) => Promise<Undo | boolean>, among = selected): Action[] =>
    among.map((pod) => [keyOf(pod), () => apply(pod)])
  const affect = (effect: (pod: Pod) => PodEffect, among = selected) =>
    each((pod) => controlOf(cluster).affectPod(pod.metadata.uid ?? '', effect(pod)), among)
  switch (fault.type) {
    case 'pod-kill':
      return each((pod) => deletePod(client, pod, fault.gracePeriod))
    case 'container-kill':
      return each((pod) =>
        controlOf(cluster).killContainers(pod.spec?.nodeName ?? '', containerIds(pod, fault.containerNames), pod.metadata.uid ?? ''),
      )
    case 'pod-failure':
      return each(({ spec, metadata: { uid = '' } }) =>
        send(cluster, [{ actor: `kubelet-${spec?.nodeName}`, spec: { id: `${id}/${uid}`, layer: 'pod', type: 'failure', uid } }]),
      )
    case 'pod-stress':
      return affect((pod) => ({ type: 'stress', stressors: fault.stressors, containerIds: containerIds(pod, fault.containerNames) }))
    case 'pod-io-error':
    case 'pod-io-latency':
    case 'pod-disk-full':
    case 'pod-clock-skew':
      return each(async (pod) => {
        const effect = containerEffectOf(fault, fault.containerNames ?? firstContainer(pod), random.fork(keyOf(pod)).uint32())
        return containerIds(pod, effect.containerNames).length > 0 && controlOf(cluster).affectPod(pod.metadata.uid ?? '', effect)
      })
    case 'pod-dns':
      return affect(() => ({ ...fault, type: 'dns' }))
    case 'pod-http':
      return affect(() => ({ ...fault, type: 'http' }))
    case 'pod-partition': {
      const peers = peersOf(fault, fault.target && (await select(fault.target)))
      const ends = withOthers(selected.map((pod) => ({ pod, peers })))
      return ends.flatMap(({ pod, peers }) => affect(() => ({ type: 'partition', direction: fault.direction, peers }), [pod]))
    }
    case 'pod-traffic': {
      const senders = sendersOf(fault, selected, fault.target && (await select(fault.target)))
      return senders.flatMap(({ pod, peers }) =>
        affect(() => ({ ...fault, type: 'traffic', peers, seed: random.fork(keyOf(pod)).uint32() }), [pod]),
      )
    }
  }
}

/** The pods that a fault's mode chooses from. */
export async function candidatesOf(client: Client, { type }: PodFault, { selector }: PodTarget): Promise<Pod[]> {
  const isEligible = (pod: Pod): boolean =>
    type === 'pod-kill' || (type === 'pod-failure' ? Boolean(pod.spec?.nodeName) : hasRunningContainer(pod))
  return (await matchingPods(client, selector)).filter(isEligible)
}

/** Checked before sampling, so that the result does not depend on which pod the mode picks. */
export function remotePodRefusal(cluster: FaultTarget, { type }: PodFault, candidates: readonly Pod[]): string | undefined {
  const local = new Set(nodeNames(cluster.actors()))
  const remote = type === 'pod-kill' ? undefined : candidates.find(({ spec }) => !local.has(spec?.nodeName ?? ''))
  return (
    remote &&
    `${keyOf(remote)}: node "${remote.spec?.nodeName}" has no kubelet in this cluster's process. Use pod-kill, or narrow the selector`
  )
}

async function deletePod(
  client: Client,
  { metadata: { name, namespace = '', uid = '' } }: Pod,
  gracePeriodSeconds: number,
): Promise<boolean> {
  try {
    await client.delete(pods, name, { namespace, gracePeriodSeconds, preconditions: { uid } })
    return true
  } catch (error) {
    if (isNotFound(error) || isConflict(error)) return false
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

const addressesOf = (some: readonly Pod[]): string[] => some.flatMap(({ status }) => status?.podIP ?? [])

function peersOf({ externalTargets }: Peers, targets: readonly Pod[] | undefined): string[] | undefined {
  return targets || externalTargets ? [...addressesOf(targets ?? []), ...(externalTargets ?? [])] : undefined
}

/** Traffic is shaped where it leaves a pod, so direction `from` acts on the targets. A pod can be on both sides. */
function sendersOf(fault: Peers, selected: readonly Pod[], targets: readonly Pod[] | undefined) {
  const senders = new Map(fault.direction === 'from' ? [] : selected.map((pod) => [keyOf(pod), { pod, peers: peersOf(fault, targets) }]))
  for (const pod of fault.direction === 'to' ? [] : (targets ?? []))
    senders.set(keyOf(pod), { pod, peers: [...(senders.get(keyOf(pod))?.peers ?? []), ...addressesOf(selected)] })
  return withOthers([...senders.values()])
}

interface End {
  readonly pod: Pod
  readonly peers: readonly string[] | undefined
}

/** A pod is not its own peer, and one without peers is not affected. */
function withOthers(ends: readonly End[]): End[] {
  return ends
    .map(({ pod, peers }) => ({ pod, peers: peers?.filter((peer) => pod.spec?.hostNetwork || peer !== pod.status?.podIP) }))
    .filter(({ peers }) => peers?.length !== 0)
}
