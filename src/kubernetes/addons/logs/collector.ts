/** Keeps a tail on every container that has started, unless the user has installed a log collector. */

import { sleep } from '../../../base/clock.js'
import { createLimiter } from '../../../base/limiter.js'
import { transportAnnotation } from '../../api/meta/joined-nodes.js'
import { isActorPod } from '../../api/pods/actor-pods.js'
import type { ContainerStatus, Pod } from '../../api/types/core-v1.js'
import type { Client } from '../../client/client.js'
import type { EventRecorder } from '../../client/events.js'
import { createInformer, type Informer } from '../../client/informer.js'
import { type ApiObject, daemonSets, keyOf, nodes, pods } from '../../client/resources.js'
import { ContainerTail, containerOf, type TailParts } from './container-tail.js'
import { parseStream, streamOf } from './copy.js'
import { DeletedPods } from './deleted-pods.js'

/** Finds pods that came and went while the watch was broken. */
const recheckMs = 60_000
const collectorLabel = 'troupe.dev/log-collector'
const knownCollectors = /^(fluent-bit|fluentd|filebeat|promtail|vector)(-logging|-elasticsearch)?$/

function isCollector({ metadata: { labels = {} } }: ApiObject): boolean {
  if (collectorLabel in labels) return labels[collectorLabel] === 'true'
  return ['app.kubernetes.io/name', 'k8s-app', 'app'].some((key) => knownCollectors.test(labels[key] ?? ''))
}

function containersOf({ status }: Pod): ContainerStatus[] {
  return [status?.initContainerStatuses, status?.containerStatuses, status?.ephemeralContainerStatuses].flatMap((list) => list ?? [])
}

export class Collector {
  /** By stream. */
  readonly tails = new Map<string, ContainerTail>()
  /** The user's DaemonSet that collects logs instead. */
  replacedBy: string | undefined
  readonly #parts: TailParts
  readonly #events: EventRecorder
  readonly #deleted: DeletedPods
  /** The uids of pods that are in the API or still have a tail. */
  readonly #followed = new Set<string | undefined>()
  #nodes: Informer<ApiObject> | undefined
  #hasStarted = false

  constructor(parts: Pick<TailParts, 'context' | 'transport' | 'store'>, events: EventRecorder) {
    const annotation = (node: string, key: string): string | undefined => this.#nodes?.cache.get(node)?.metadata.annotations?.[key]
    this.#parts = {
      ...parts,
      isSimulated: (node) => annotation(node, 'troupe.dev/runtime-level') === 'simulated',
      isTroupeNode: (node) => annotation(node, transportAnnotation) !== undefined,
      limit: createLimiter(32),
    }
    this.#deleted = new DeletedPods({
      ...this.#parts,
      isFollowed: (uid) => this.#followed.has(uid),
      isPaused: () => Boolean(this.replacedBy),
    })
    this.#events = events
  }

  get isIdle(): boolean {
    return this.#hasStarted && this.tails.size === 0 && this.#deleted.isIdle
  }

  async run(client: Client): Promise<void> {
    const { context } = this.#parts
    const podInformer = createInformer(context, client, pods)
    const setInformer = createInformer(context, client, daemonSets, { select: { metadataOnly: true } })
    this.#nodes = createInformer(context, client, nodes, { select: { metadataOnly: true } })
    const informers = [podInformer, setInformer, this.#nodes]
    for (const informer of informers) context.spawn(`watch ${informer.resource.resource}`, () => informer.run())
    await Promise.all(informers.map((informer) => informer.synced()))
    for (const { metadata } of podInformer.cache.list()) this.#followed.add(metadata.uid)
    const check = (): void => {
      const replacement = setInformer.cache.list().find(isCollector)
      const key = replacement && keyOf(replacement)
      if (key === this.replacedBy) return
      this.replacedBy = key
      if (replacement) this.#giveWayTo(replacement)
      else {
        for (const pod of podInformer.cache.list()) this.#observe(pod)
        this.#checkAllNodes()
      }
    }
    setInformer.addHandler({ add: check, update: check, delete: check })
    podInformer.addHandler({ add: (pod) => this.#observe(pod), update: (_, pod) => this.#observe(pod), delete: (pod) => this.#forget(pod) })
    this.#hasStarted = true
    while (!context.signal.aborted) {
      this.#checkAllNodes()
      await sleep(context.clock, recheckMs, context.signal).catch(() => {})
    }
  }

  /** Includes nodes that are gone, whose cursors are then removed. */
  #checkAllNodes(): void {
    const known = (this.#nodes?.cache.list() ?? []).map(({ metadata }) => metadata.name)
    const withCursors = [...this.#parts.store.cursors.keys()].flatMap((stream) => parseStream(stream)?.node ?? [])
    for (const node of new Set([...known, ...withCursors])) this.#deleted.check(node)
  }

  #giveWayTo({ metadata }: ApiObject): void {
    const message = `The logs add-on does not collect pod logs while this DaemonSet exists. To run both, label it ${collectorLabel}=false`
    this.#events.event({ apiVersion: 'apps/v1', kind: 'DaemonSet', metadata }, 'Normal', 'AddonReplaced', message)
    this.#parts.context.log.info(message, { daemonSet: this.replacedBy })
    for (const tail of this.tails.values()) void tail.end(false)
    this.tails.clear()
  }

  #observe(pod: Pod): void {
    this.#followed.add(pod.metadata.uid)
    // The main thread sends the actors' lines.
    if (this.replacedBy || isActorPod(pod)) return
    for (const status of containersOf(pod).filter(
      ({ containerID, state, lastState }) => containerID && (!state?.waiting || lastState?.terminated),
    )) {
      const stream = streamOf(containerOf(pod, status.name))
      const tail = this.tails.get(stream) ?? new ContainerTail(this.#parts, pod, status)
      this.tails.set(stream, tail)
      tail.update(pod, status)
    }
  }

  #forget(pod: Pod): void {
    const streams = containersOf(pod).map(({ name }) => streamOf(containerOf(pod, name)))
    this.#parts.context.spawn("drain a pod's logs", async () => {
      await Promise.all(streams.map((stream) => this.tails.get(stream)?.end(true)))
      for (const stream of streams) this.tails.delete(stream)
      this.#followed.delete(pod.metadata.uid)
      if (pod.spec?.nodeName) this.#deleted.check(pod.spec.nodeName)
    })
  }
}
