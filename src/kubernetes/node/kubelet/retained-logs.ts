/** Keeps the logs of deleted pods for a while, so that the logs add-on can finish reading them. */
import type { Context } from '../../../kernel/context.js'
import type { Runtime } from '../runtime/runtime.js'
import type { KubeletConfig } from './config.js'
import { isStaticPod, type PodState } from './pod-state.js'
import type { RetainedIndex, RetainedPod } from './protocol.js'
import type { Volumes } from './volumes.js'

const retentionMs = 5 * 60_000
const podsMax = 500
/** In the pod's log directory. No container can have this name. */
const labelsFile = 'labels.json'

interface Entry {
  readonly pod: RetainedPod
  readonly directory: string
  readonly since: number
}

interface Parts {
  readonly context: Context
  readonly config: KubeletConfig
  readonly runtime: Runtime
  readonly volumes: Volumes
}

export class RetainedLogs {
  readonly #parts: Parts
  /** By uid, oldest first. */
  readonly #entries = new Map<string, Entry>()
  #isSynchronized = false

  constructor(parts: Parts) {
    this.#parts = parts
  }

  get(uid: string): Entry | undefined {
    return this.#entries.get(uid)
  }

  /** Undefined until the logs left by the previous kubelet have been found. */
  index(states: readonly PodState[]): RetainedIndex | undefined {
    const present = states.flatMap(({ pod }) => (isStaticPod(pod) ? [] : (pod.metadata.uid ?? [])))
    return this.#isSynchronized ? { deleted: [...this.#entries.keys()], present } : undefined
  }

  /** Call once the pod's containers have stopped. */
  async add({ pod, containers }: PodState, directory: string): Promise<void> {
    const { namespace = '', name, uid = '', labels = {} } = pod.metadata
    const lastRuns = containers.map(({ name, phase, restartCount }) => ({ name, run: restartCount - Number(phase === 'waiting') }))
    this.#remember(directory, { namespace, name, uid, labels, containers: lastRuns.filter(({ run }) => run >= 0) })
    await this.#parts.volumes.writeFile(`${directory}/${labelsFile}`, JSON.stringify(labels))
  }

  /** Takes over the logs of pods that this node no longer has, and removes those beyond the limits. */
  async synchronize(isKnown: (uid: string) => boolean): Promise<void> {
    const { context, config, runtime, volumes } = this.#parts
    for (const folder of await volumes.list(`${config.directory}/logs`)) {
      const [namespace = '', name = '', uid = ''] = folder.split('_')
      const directory = `${config.directory}/logs/${folder}`
      if (!isKnown(uid) && !this.#entries.has(uid)) this.#remember(directory, { namespace, name, uid, ...(await this.#scan(directory)) })
    }
    this.#isSynchronized = true
    for (const [uid, { directory, since }] of this.#entries) {
      if (this.#entries.size <= podsMax && context.clock.monotonic() - since < retentionMs) break
      // A reset can bring a pod back.
      if (!isKnown(uid)) await runtime.removeLogs(directory)
      this.#entries.delete(uid)
    }
  }

  #remember(directory: string, pod: RetainedPod): void {
    this.#entries.delete(pod.uid)
    this.#entries.set(pod.uid, { pod, directory, since: this.#parts.context.clock.monotonic() })
  }

  /** A pod that was deleted while the kubelet was down has no labels file. */
  async #scan(directory: string): Promise<Pick<RetainedPod, 'labels' | 'containers'>> {
    const { volumes } = this.#parts
    const containers: { name: string; run: number }[] = []
    for (const name of await volumes.list(directory)) {
      const runs = (await volumes.list(`${directory}/${name}`)).flatMap((file) => /^\d+(?=\.log)/.exec(file) ?? []).map(Number)
      if (runs.length > 0) containers.push({ name, run: Math.max(...runs) })
    }
    const labels = await volumes
      .readFile(`${directory}/${labelsFile}`)
      .then((text) => JSON.parse(text) as RetainedPod['labels'])
      .catch(() => ({}))
    return { labels, containers }
  }
}
