/**
 * Records the pods' states, the Events and the containers' logs, for the report of a failure. A node deletes a log with its pod, and keeps
 * only one earlier run of a container, so logs are followed while they are written.
 */

import type { Clock } from '../../../base/clock.js'
import { messageOf } from '../../../base/errors.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { isActorPod } from '../../../kubernetes/api/pods/actor-pods.js'
import type { ContainerStateTerminated, Event, Pod } from '../../../kubernetes/api/types/core-v1.js'
import { createClient } from '../../../kubernetes/client/client.js'
import { type ApiObject, events, pods, type ResourceType, secrets } from '../../../kubernetes/client/resources.js'
import type { Transport } from '../../../kubernetes/client/transport.js'
import { ofKind } from '../invariants/kinds.js'
import { containersOf, hasCompleted, isUp, restartsOf } from '../invariants/pod-health.js'
import { SecretValues } from '../secrets.js'
import { LogExcerpt, shortLine } from './log-excerpt.js'
import { type LocalLogs, readThroughApi } from './log-source.js'
import type { ContainerLog, Diagnostics } from './types.js'

export interface RecorderOptions {
  readonly transport: Transport
  readonly clock: Clock
  readonly localLogs: LocalLogs
  /** Whether to follow, through the API, the logs of nodes without a local kubelet. If false, no API request is made until collect(). */
  readonly followsThroughApi: boolean
  readonly secrets?: SecretValues | undefined
}

/** One run of a container. Only the latest run and the one before it can be read. */
interface ContainerRun extends Omit<ContainerLog, 'lines'> {
  readonly id: string
  readonly isPrevious: boolean
}

interface KeptLog {
  run: ContainerRun
  /** The latest version of the pod. */
  pod: Pod
  readonly excerpt: LogExcerpt
  /** Set while the log is being followed. Settles when that read has ended. */
  following?: Promise<void> | undefined
  /** Why the log has not been read to its end. Undefined once a read has completed. */
  problem: string | undefined
}

const podsMax = 200
const eventsMax = 500
/** The most logs to keep. Half of the places are reserved for unhealthy or restarted pods, and for the preferred namespaces. */
const logsMax = 64
const earlierLinesMax = 5_000
/** How long collect() waits for the last lines of ended containers. A kubelet polls a quiet log twice a second. */
const drainMsMax = 1_000
const collectMsMax = 5_000

const nameOf = ({ metadata }: Pod): string => `${metadata.namespace}/${metadata.name}`
const isInTrouble = (pod: Pod): boolean => restartsOf(pod) > 0 || !(isUp(pod) || hasCompleted(pod))

export class DiagnosticsRecorder {
  readonly secrets: SecretValues
  /** The logs of these namespaces are preferred. */
  readonly namespaces = new Set<string | undefined>()
  readonly #options: RecorderOptions
  /** The pods and the Events are keyed by uid, and ordered so that the one that changed last comes last. */
  readonly #pods = new Map<string | undefined, Pod>()
  readonly #events = new Map<string | undefined, Event>()
  readonly #logs = new Map<string, KeptLog>()
  readonly #dropped = new Set<string>()
  readonly #gaps = new Set<string>()
  readonly #following = new AbortController()

  constructor(options: RecorderOptions) {
    this.#options = options
    this.secrets = options.secrets ?? new SecretValues()
  }

  /** Records a version of an object of any kind, and starts following the logs of a pod's containers. */
  observe(object: KubeObject): void {
    this.secrets.learn(object)
    if (object.apiVersion === 'v1' && object.kind === 'Event') this.#keep(this.#events, object as KubeObject & Event, eventsMax, 'Events')
    const pod = ofKind('Pod', object)
    if (!pod || isActorPod(pod)) return
    this.#keep(this.#pods, pod, podsMax, 'pods')
    for (const run of runsOf(pod)) {
      if (!this.#logs.has(run.id) && !this.#makeRoom(pod, run)) continue
      const log = this.#logs.get(run.id) ?? { run, pod, excerpt: new LogExcerpt(), problem: 'it was gone before it could be read' }
      this.#logs.set(run.id, Object.assign(log, { run, pod }))
      this.#follow(log)
    }
  }

  /** Lists a resource and observes its objects. It uses the API, which also returns the objects that are encrypted in the store. */
  async list<T extends ApiObject>(resource: ResourceType<T>, signal: AbortSignal): Promise<T[]> {
    const { items } = await createClient({ ...this.#options, userAgent: 'troupe-diagnostics' }).list(resource, { signal })
    const all = items.toSorted((a, b) => Number(a.metadata.resourceVersion) - Number(b.metadata.resourceVersion))
    for (const one of all) this.observe({ ...(one as ApiObject), apiVersion: 'v1', kind: resource.kind })
    return all
  }

  /** Stops following the logs. */
  stop(): void {
    this.#following.abort(new Error('the run ended first'))
  }

  /** Stops following the logs, reads what is still missing, and returns the masked diagnostics. Never rejects. */
  async collect(): Promise<Diagnostics> {
    await this.#drain()
    const limit = new AbortController()
    const timer = this.#options.clock.after(collectMsMax, () => limit.abort(new Error(`no response within ${collectMsMax / 1_000} s`)))
    const unread =
      (what: string) =>
      (error: unknown): undefined =>
        void this.#gaps.add(`Cannot read ${what}: ${messageOf(error)}`)
    const [known, current] = await Promise.all([
      this.list(secrets, limit.signal).catch(unread('the Secrets, so nothing is kept that could show one')),
      this.list(pods, limit.signal).catch(unread('the latest pods')),
      this.list(events, limit.signal).catch(unread('the latest Events')),
    ])
    const readable = (current ?? [...this.#pods.values()]).flatMap(runsOf).flatMap(({ id }) => this.#logs.get(id) ?? [])
    await Promise.all(readable.map((log) => this.#read(log, false, limit.signal)))
    timer.cancel()
    if (!known) return { pods: [], events: [], logs: [], gaps: [...this.#gaps] }
    const mask = (text: string): string => this.secrets.mask(text)
    const shown = (lines: readonly string[]): string[] => lines.map(mask).map(shortLine)
    const isDeleted = ({ metadata }: Pod): boolean => current?.every((one) => one.metadata.uid !== metadata.uid) === true
    const logs = [...this.#logs.values()]
    return {
      pods: shown([...this.#pods.values()].map((pod) => podLine(pod, isDeleted(pod))).sort()),
      events: shown([...this.#events.values()].map(eventLine)),
      logs: logs
        .map(({ run: { id, isPrevious, ...run }, excerpt }) => ({ ...run, lines: excerpt.lines(mask) }))
        .filter(({ lines }) => lines.length > 0),
      gaps: shown([
        ...this.#gaps,
        ...logs.flatMap(({ run, problem }) => (problem ? `Cannot read a log of ${run.pod} to its end: ${problem}` : [])),
      ]),
    }
  }

  #keep<T extends Pod | Event>(kept: Map<string | undefined, T>, object: T, most: number, what: string): void {
    kept.delete(object.metadata.uid)
    kept.set(object.metadata.uid, object)
    if (kept.size <= most) return
    kept.delete(kept.keys().next().value)
    this.#gaps.add(`Only the ${most} ${what} that changed last were kept`)
  }

  /** Returns whether the log of this run can be kept. At the limit, an unhealthy or preferred pod evicts the oldest log. */
  #makeRoom(pod: Pod, run: ContainerRun): boolean {
    const isWanted = isInTrouble(pod) || this.namespaces.has(pod.metadata.namespace)
    if (this.#logs.size < (isWanted ? logsMax : logsMax / 2)) return true
    this.#gaps.add(`Some logs were left out. The limit is ${logsMax}, and half of that for healthy pods that are far from the faults`)
    if (!isWanted || this.#dropped.has(run.id)) return false
    const [oldest = ''] = this.#logs.keys()
    this.#dropped.add(oldest)
    return this.#logs.delete(oldest)
  }

  /**
   * Follows a log, unless it is complete or already followed. A read that broke, as in a kubelet crash, restarts at the pod's next change.
   */
  #follow(log: KeptLog): void {
    const { localLogs, followsThroughApi } = this.#options
    const { signal } = this.#following
    if (signal.aborted || log.following || !log.problem || !(followsThroughApi || localLogs.has(log.pod.spec?.nodeName ?? ''))) return
    log.following = this.#read(log, !log.run.isPrevious, signal).then(() => (log.following = undefined))
  }

  /** Stops following, after the logs of containers that have ended have had time to deliver their last lines. */
  async #drain(): Promise<void> {
    const ending = [...this.#logs.values()].filter(({ run, pod }) => run.finishedAt || pod.metadata.deletionTimestamp)
    const timer = this.#options.clock.after(drainMsMax, () => this.stop())
    await Promise.all(ending.map(({ following }) => following))
    timer.cancel()
    this.stop()
    await Promise.all([...this.#logs.values()].map(({ following }) => following))
  }

  async #read(log: KeptLog, follow: boolean, shared: AbortSignal): Promise<void> {
    const { localLogs, transport } = this.#options
    const { namespace = '', name: pod, uid = '' } = log.pod.metadata
    const node = log.pod.spec?.nodeName ?? ''
    const request = { namespace, pod, uid, container: log.run.container, previous: log.run.isPrevious, follow, tailLines: earlierLinesMax }
    // Each read gets its own signal, so that the shared signal does not collect too many listeners.
    const signal = AbortSignal.any([shared])
    try {
      signal.throwIfAborted()
      await log.excerpt.read(localLogs.has(node) ? localLogs.read(node, request, signal) : readThroughApi(transport, request, signal))
      signal.throwIfAborted()
      log.problem = undefined
    } catch (error) {
      log.problem &&= messageOf(signal.aborted ? signal.reason : error)
    }
  }
}

function runsOf(pod: Pod): ContainerRun[] {
  return containersOf(pod).flatMap(({ name: container, containerID: latest, state, lastState }) => {
    const runs: (Partial<ContainerStateTerminated> | undefined)[] = [lastState?.terminated, state?.terminated ?? state?.running]
    return runs.flatMap((run, i) => {
      if (!run) return []
      const { containerID = latest, startedAt, finishedAt, exitCode } = run
      return {
        id: `${pod.metadata.uid}/${container}/${containerID}`,
        isPrevious: i === 0,
        pod: nameOf(pod),
        container,
        startedAt,
        finishedAt,
        exitCode,
      }
    })
  })
}

function podLine(pod: Pod, isDeleted: boolean): string {
  const { phase, message, conditions = [] } = pod.status ?? {}
  const containers = containersOf(pod).map(({ name, ready, restartCount, state = {}, lastState }) => {
    const last = state.terminated ?? lastState?.terminated
    const now = state.waiting ? [state.waiting.reason, state.waiting.message] : [state.running && (ready ? 'ready' : 'not ready')]
    return `${name}: ${[...now, `restarts: ${restartCount}`, last && `last exit code ${last.exitCode} (${last.reason})`, last?.message].filter(Boolean).join(', ')}`
  })
  const unscheduled = conditions.find(({ type }) => type === 'PodScheduled')?.message
  const head = `${nameOf(pod)}${isDeleted ? ' (deleted)' : ''}: ${phase} on ${pod.spec?.nodeName ?? 'no node'}`
  return [head, message, unscheduled, ...containers].filter(Boolean).join('; ')
}

function eventLine({
  lastTimestamp,
  eventTime,
  type,
  reason,
  count = 1,
  involvedObject: { kind, namespace, name },
  message,
}: Event): string {
  const object = `${kind} ${namespace ? `${namespace}/` : ''}${name}`
  return `${lastTimestamp ?? eventTime} ${type} ${reason} ${object}: ${message}${count > 1 ? ` (${count} times)` : ''}`
}
