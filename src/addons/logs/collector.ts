/** Keeps a tail on every container that has started, unless the user has installed a log collector. */
import type { ContainerStatus, Pod } from '../../api/types/core-v1.js'
import type { Client } from '../../client/client.js'
import type { EventRecorder } from '../../client/events.js'
import { createInformer, type Informer } from '../../client/informer.js'
import { type ApiObject, daemonSets, keyOf, nodes, pods } from '../../client/resources.js'
import { createLimiter } from '../framework/limiter.js'
import { ContainerTail, streamOf, type TailParts } from './container-tail.js'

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
  #nodes: Informer<ApiObject> | undefined

  constructor(parts: Pick<TailParts, 'context' | 'transport' | 'store'>, events: EventRecorder) {
    const isSimulated = (node: string): boolean =>
      this.#nodes?.cache.get(node)?.metadata.annotations?.['troupe.dev/runtime-level'] === 'simulated'
    this.#parts = { ...parts, isSimulated, limit: createLimiter(32) }
    this.#events = events
  }

  async start(client: Client): Promise<void> {
    const { context, store } = this.#parts
    const podInformer = createInformer(context, client, pods)
    const setInformer = createInformer(context, client, daemonSets, { select: { metadataOnly: true } })
    this.#nodes = createInformer(context, client, nodes, { select: { metadataOnly: true } })
    const informers = [podInformer, setInformer, this.#nodes]
    for (const informer of informers) context.spawn(`watch ${informer.resource.resource}`, () => informer.run())
    await Promise.all(informers.map((informer) => informer.synced()))
    const uids = new Set(podInformer.cache.list().map(({ metadata }) => metadata.uid))
    for (const stream of store.cursors.keys())
      if (stream.startsWith('pod/') && !uids.has(stream.split('/')[1])) store.cursors.delete(stream)
    const check = (): void => {
      const replacement = setInformer.cache.list().find(isCollector)
      const key = replacement && keyOf(replacement)
      if (key === this.replacedBy) return
      this.replacedBy = key
      if (replacement) this.#giveWayTo(replacement)
      else for (const pod of podInformer.cache.list()) this.#observe(pod)
    }
    setInformer.addHandler({ add: check, update: check, delete: check })
    podInformer.addHandler({ add: (pod) => this.#observe(pod), update: (_, pod) => this.#observe(pod), delete: (pod) => this.#forget(pod) })
  }

  #giveWayTo({ metadata }: ApiObject): void {
    const message = `The logs add-on does not collect pod logs while this DaemonSet exists. To run both, label it ${collectorLabel}=false`
    this.#events.event({ apiVersion: 'apps/v1', kind: 'DaemonSet', metadata }, 'Normal', 'AddonReplaced', message)
    this.#parts.context.log.info(message, { daemonSet: this.replacedBy })
    for (const tail of this.tails.values()) void tail.end(false)
    this.tails.clear()
  }

  #observe(pod: Pod): void {
    if (this.replacedBy) return
    for (const status of containersOf(pod).filter(
      ({ containerID, state, lastState }) => containerID && (!state?.waiting || lastState?.terminated),
    )) {
      const stream = streamOf(pod, status.name)
      const tail = this.tails.get(stream) ?? new ContainerTail(this.#parts, pod, status)
      this.tails.set(stream, tail)
      tail.update(pod, status)
    }
  }

  #forget(pod: Pod): void {
    for (const stream of containersOf(pod).map(({ name }) => streamOf(pod, name)))
      this.#parts.context.spawn('drain a log', async () => {
        await this.tails.get(stream)?.end(true)
        this.tails.delete(stream)
        this.#parts.store.cursors.delete(stream)
      })
  }
}
