/** Does for the actors' pods what a kubelet does for others: creates the mirror pods, reports each status, and finishes deletions. */

import { createLimiter } from '../../../base/limiter.js'
import { semanticallyEqual } from '../../api/meta/equality.js'
import {
  actorOfPod,
  allControllers,
  eachProxy,
  isActorImage,
  isActorPod,
  actorNamespace as namespace,
  subjectOfPod,
} from '../../api/pods/actor-pods.js'
import type { Node, Pod } from '../../api/types/core-v1.js'
import { because } from '../../client/causes.js'
import type { Informer } from '../../client/informer.js'
import { keyOf, nodes, pods } from '../../client/resources.js'
import { isAlreadyExists, isConflict, isNotFound } from '../../client/status-error.js'
import type { ControllerKit } from '../../controllers/framework/controller.js'
import type { SystemConfig } from '../framework/definition.js'
import { hostsOf, mirrorPods } from './mirror-pods.js'
import { podStatusOf } from './pod-status.js'
import type { ActorReport, ActorReportsProtocol } from './protocol.js'
import { concurrency, labelNode, localNodeLabel } from './workloads.js'

/** The work queue's only key. All pods are reconciled together, because their placement depends on all nodes and actors. */
export const everything = 'actors'

type Write = () => Promise<unknown>

const isMirror = (pod: Pod): boolean => subjectOfPod(pod) !== 'dns' && subjectOfPod(pod) !== eachProxy

/** The fields that an existing mirror pod must share with the desired pod. If any of them differs, the pod is replaced. */
const identityOf = (pod: Pod): string =>
  JSON.stringify([
    pod.metadata.name,
    subjectOfPod(pod),
    pod.spec?.hostNetwork === true,
    pod.spec?.containers.find(({ image }) => isActorImage(image))?.command,
  ])

export class SystemReconciler {
  readonly #config: SystemConfig
  readonly #pods: Informer<Pod>
  readonly #nodes: Informer<Node>

  constructor(kit: ControllerKit, config: SystemConfig) {
    this.#config = config
    this.#pods = kit.watch(pods, { select: { namespace } })
    this.#nodes = kit.watch(nodes, { select: { metadataOnly: true } })
    const enqueue = (): void => kit.queue.add(everything)
    const onPod = (pod: Pod): void => (isActorPod(pod) ? enqueue() : undefined)
    this.#pods.addHandler({ add: onPod, update: (_, pod) => onPod(pod), delete: enqueue })
    const partsOf = ({ metadata }: Node): string => `${metadata.uid} ${metadata.labels?.[localNodeLabel]}`
    this.#nodes.addHandler({
      add: enqueue,
      update: (old, node) => (partsOf(old) === partsOf(node) ? undefined : enqueue()),
      delete: enqueue,
    })
    enqueue()
  }

  /** Reconciles all of the actors' pods. Every write is attempted, even if another write fails. */
  async reconcile(kit: ControllerKit): Promise<undefined> {
    // The pods are read first, so that the state of a new pod's actor is never older than the pod.
    const existing = this.#pods.cache.list().filter(isActorPod)
    const actors: ActorReport[] = []
    const { signal } = kit.context
    for await (const page of kit.context.actor<ActorReportsProtocol>('cluster').stream('actors', {}, { signal })) actors.push(...page)
    const wanted = mirrorPods(
      actors,
      this.#config,
      hostsOf(actors, this.#config, (name) => this.#nodes.cache.get(name)),
    )
    const identities = new Set(wanted.map(identityOf))
    const isOver = (pod: Pod): boolean =>
      pod.metadata.deletionTimestamp !== undefined || (isMirror(pod) && !identities.has(identityOf(pod)))
    const writes = [
      ...this.#labelNodes(kit, actors),
      ...existing.filter(isOver).map((pod) => this.#remove(kit, pod)),
      ...wanted.flatMap((pod) => this.#create(kit, pod)),
      ...this.#report(kit, existing, actors),
    ]
    const limit = createLimiter(concurrency)
    // These errors mean that the cache was stale. The watch will deliver the newer version, which triggers another reconcile.
    const isOutdated = (error: unknown): boolean => isConflict(error) || isNotFound(error) || isAlreadyExists(error)
    for (const result of await Promise.allSettled(writes.map(limit)))
      if (result.status === 'rejected' && !isOutdated(result.reason)) throw result.reason
  }

  #labelNodes(kit: ControllerKit, actors: readonly ActorReport[]): Write[] {
    const { client } = because(kit, "the node's kubelet is an actor")
    return actors
      .flatMap(({ node }) => (node && this.#nodes.cache.get(node.name)) || [])
      .filter(({ metadata }) => metadata.labels?.[localNodeLabel] !== 'true')
      .map((node) => () => labelNode(client, node.metadata.name, 'true'))
  }

  #remove(kit: ControllerKit, { metadata: { name, uid = '', deletionTimestamp } }: Pod): Write {
    const { client } = because(kit, deletionTimestamp ? 'the pod has no containers to stop' : 'the actor is gone, or has another pod')
    return () => client.delete(pods, name, { namespace, gracePeriodSeconds: 0, preconditions: { uid } })
  }

  #create(kit: ControllerKit, pod: Pod): Write[] {
    const holder = this.#pods.cache.get(keyOf(pod))
    const { name } = pod.metadata
    kit.context.problem(
      name,
      holder && !isActorPod(holder) ? `Cannot show an actor as the pod ${name}: another pod has that name` : undefined,
    )
    return holder ? [] : [() => because(kit, 'the pod stands for an actor').client.create(pods, pod)]
  }

  #report(kit: ControllerKit, existing: readonly Pod[], actors: readonly ActorReport[]): Write[] {
    const { client } = because(kit, "the status is that of the pod's actor")
    const { dnsIp, replicaIps } = this.#config
    const byName = new Map(actors.map((actor) => [actor.name, [actor]]))
    byName.set(
      allControllers,
      actors.filter(({ role }) => role === 'controller'),
    )
    const nodeIps = new Map(actors.map(({ node }) => [node?.name, node?.ip]))
    const shown = existing.filter(({ metadata, spec }) => spec?.nodeName && !metadata.deletionTimestamp)
    // All replicas of coredns show the same DNS actor. Only one pod gets the actor's IP, so that its metrics are scraped only once.
    const isNameServer = (pod: Pod): boolean => subjectOfPod(pod) === 'dns'
    const addressed = existing.find((pod) => isNameServer(pod) && pod.status?.podIP) ?? shown.find(isNameServer)
    return shown.flatMap((pod) => {
      const actor = actorOfPod(pod) ?? ''
      const hostIp = nodeIps.get(pod.spec?.nodeName)
      const podIp = pod.spec?.hostNetwork ? hostIp : pod === addressed ? dnsIp : replicaIps[actor]
      const status = podStatusOf(pod, { actors: byName.get(actor) ?? [], hostIp, podIp, now: kit.now() })
      return semanticallyEqual(status, pod.status) ? [] : [() => client.updateStatus(pods, { ...pod, status })]
    })
  }
}
