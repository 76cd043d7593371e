/**
 * The scheduler's main loop. Informers (sources.ts) fill the cache and the queue. The loop pops one pod at a time and runs its scheduling
 * cycle (cycle.ts). If a node is found, the pod is assumed and then bound concurrently with later cycles (binding.ts). Otherwise it is
 * requeued, with an event and a status update.
 *
 * All state is rebuilt from the API after a restart. The API server refuses to bind a pod twice, so a lost decision costs at most another
 * cycle.
 */

import { assert, InvariantError, rethrowInvariant } from '../../base/assert.js'
import { asHeartbeat, sleep } from '../../base/clock.js'
import { CodedError, messageOf } from '../../base/errors.js'
import type { Context } from '../../kernel/context.js'
import { isGateOn } from '../api/gates/history.js'
import { groupKeyOf, type PodInfo } from '../api/scheduling/pod-info.js'
import type { Client } from '../client/client.js'
import { createSeriesRecorder, type Occurrence } from '../client/event-series.js'
import { keyOf, pods } from '../client/resources.js'
import { isNotFound } from '../client/status-error.js'
import { type BindingOptions, bind, type Placement, reserve } from './binding.js'
import { createCache } from './cache.js'
import type { SchedulerConfig } from './config.js'
import { type CycleOptions, createCycle, type Decision, type Failure, failureFromStatus, type Search } from './cycle.js'
import { createDeviceLedger } from './devices/ledger.js'
import { Explanations } from './explanations.js'
import { callExtenders, extenderPlugin } from './extenders/cycle.js'
import { Extender, type ExtenderTransport } from './extenders/extender.js'
import type { GroupView } from './framework/plugin.js'
import type { Framework, PluginChoice, Services } from './framework/runtime.js'
import { createGangs, type Gangs, hasGangs } from './gangs.js'
import { createSchedulerMetrics } from './metrics.js'
import { createNominator } from './nominator.js'
import { groupPlugins } from './plugins/catalog.js'
import { createProfiles, withoutGatedPlugins } from './profiles.js'
import type { Explanation } from './protocol.js'
import { createSchedulingQueue, type QueuedPod } from './queue.js'
import { watchSources } from './sources.js'
import { createStatusWriter } from './status-writer.js'

export interface SchedulerPorts extends Pick<CycleOptions, 'preferNodes'> {
  /** Absent in the simulator. */
  readonly postToExtender?: ExtenderTransport
}

export interface SchedulerOptions {
  readonly ports?: SchedulerPorts
  readonly context: Context
  readonly client: Client
  readonly config?: SchedulerConfig
  /** Additional plugins for every profile. */
  readonly plugins?: readonly PluginChoice[]
}

/** The most cycles, and milliseconds, to run before yielding to the actor's other messages. */
const cyclesPerTurn = 16
const turnMsMax = 10
/** The most concurrent binding cycles. */
const bindingsMax = 256
/** How long the watch may take to show a successful binding before the pod is read from the API server. */
const overdueMs = 30_000
/** The maximum length of an event's message (core validation NoteLengthLimit). */
const eventTextMax = 1024
const gatedMessage = 'Scheduling is blocked due to non-empty scheduling gates'

export interface RunningScheduler {
  inspect(): unknown
  explain(uid: string): Explanation | undefined
  /** Asserts the invariants of the cache and the queue. */
  check(): void
}

/** Runs the scheduler until the context's signal aborts. */
export function runScheduler(options: SchedulerOptions): RunningScheduler {
  const scheduler = new SchedulerLoop(options)
  return { inspect: () => scheduler.inspect(), explain: (uid) => scheduler.explanations.get(uid), check: () => scheduler.check() }
}

class SchedulerLoop {
  readonly explanations = new Explanations()
  readonly #context: Context
  readonly #client: Client
  readonly #cache = createCache()
  readonly #nominator = createNominator(({ pod, uid }) => this.#queue.move({ type: 'AssignedPod', action: 'Delete', old: pod }, uid))
  readonly #cycle
  readonly #queue
  readonly #sources
  readonly #devices
  readonly #gangs: Gangs | undefined
  readonly #frameworks: ReadonlyMap<string, Framework>
  readonly #extenders: readonly Extender[]
  readonly #statuses
  readonly #binding: BindingOptions
  readonly #metrics
  #bindings = 0
  #slot: (() => void) | undefined

  constructor({ context, client, config = {}, plugins = [], ports }: SchedulerOptions) {
    const { gatesOn = [] } = config
    this.#context = context
    this.#client = client
    this.#cycle = createCycle({
      random: context.random,
      preferNodes: ports?.preferNodes,
      percentageOfNodesToScore: config.percentageOfNodesToScore ?? 0,
      profilePercentages: new Map(config.profiles?.map((one) => [one.schedulerName, one.percentageOfNodesToScore])),
    })
    const post = ports?.postToExtender
    this.#extenders = createExtenders(config, post && { postToExtender: (...call) => this.#busy('calling an extender', post(...call)) })
    this.#statuses = createStatusWriter({ context, client, pod: (key) => this.#sources.pod(key) })
    this.#frameworks = createProfiles(
      withoutGatedPlugins(config.profiles ?? [{ schedulerName: 'default-scheduler' }], config),
      (name) => this.#services(name, config),
      [...plugins, ...groupPlugins(gatesOn)],
      this.#extenders.length > 0 ? [{ factory: () => extenderPlugin(this.#extenders) }] : [],
    )
    this.#queue = createSchedulingQueue({
      clock: context.clock,
      framework: ({ pod }) => this.#frameworkOf(pod.spec?.schedulerName),
      waitsOutBackoff: !isGateOn('SchedulerPopFromBackoffQ', config),
      initialBackoffMs: (config.podInitialBackoffSeconds ?? 1) * 1000,
      maxBackoffMs: (config.podMaxBackoffSeconds ?? 10) * 1000,
      gated: (pod, plugin) => {
        if (plugin === 'SchedulingGates') this.#statuses.update(pod, { reason: 'SchedulingGated', message: gatedMessage })
      },
    })
    this.#metrics = createSchedulerMetrics(context, this.#queue, [...this.#frameworks.keys()])
    context.activity.declare(() => this.#queue.tasks(), context.signal)
    this.#binding = {
      clock: context.clock,
      signal: context.signal,
      cache: this.#cache,
      queue: this.#queue,
      bound: (entry, node) => this.#bound(entry, node),
      failed: (entry, status) => this.#handleFailure(entry, failureFromStatus(status)),
    }
    this.#sources = watchSources({
      context,
      client,
      cache: this.#cache,
      queue: this.#queue,
      nominator: this.#nominator,
      gatesOn,
      gates: config,
      isOurs: (pod) => this.#frameworks.has(pod.spec?.schedulerName ?? 'default-scheduler') && pod.metadata.deletionTimestamp === undefined,
      gone: ({ uid }) => {
        for (const framework of this.#frameworks.values()) framework.waitingPod(uid)?.reject('', 'removed')
      },
    })
    const { podGroups } = this.#sources
    this.#devices = createDeviceLedger({
      ...this.#sources,
      gates: config,
      podGroups: gatesOn.includes('DRAWorkloadResourceClaims') ? podGroups : undefined,
    })
    if (hasGangs(gatesOn))
      this.#gangs = createGangs({
        gatesOn,
        random: context.random,
        binding: this.#binding,
        queue: this.#queue,
        nominator: this.#nominator,
        group: (key) => this.#group(key),
        frameworkOf: ({ pod }) => this.#frameworkOf(pod.pod.spec?.schedulerName),
        dropIfDeleting: (entry) => this.#dropIfDeleting(entry),
        decide: (entry, search) => this.#decide(entry, search),
        applyDecision: (entry, decision) => this.#applyDecision(entry, decision),
        handleFailure: (entry, failure) => this.#handleFailure(entry, failure),
      })
    context.signal.addEventListener('abort', () => this.#queue.shutDown(), { once: true })
    context.spawn('schedule', () => this.#run())
    context.spawn('overdue bindings', () => this.#watchOverdue())
  }

  inspect(): unknown {
    return {
      profiles: [...this.#frameworks.keys()],
      nodes: this.#cache.snapshot().nodes.length,
      queue: this.#queue.sizes(),
      bindings: this.#bindings,
    }
  }

  check(): void {
    this.#cache.check()
    this.#queue.check()
  }

  /** Builds the services for a profile's plugins. The closures read their fields lazily, because some are initialized later. */
  #services(schedulerName: string, config: SchedulerConfig): Services {
    const { clock, random, metrics, signal, log } = this.#context
    const background = (label: string, run: () => Promise<void>) =>
      this.#context.spawn(label, async () => {
        try {
          await run()
        } catch (error) {
          rethrowInvariant(error)
          if (!signal.aborted) log.warn(`${label} failed`, { error: messageOf(error) })
        }
      })
    return {
      clock,
      random,
      metrics,
      signal,
      gates: config,
      gatesOn: config.gatesOn ?? [],
      log,
      background,
      client: this.#client,
      events: createSeriesRecorder(this.#context, this.#client, schedulerName, config.skipsNormalEvents),
      snapshot: () => this.#cache.snapshot(),
      pod: (key) => this.#sources.pod(key),
      namespaceLabels: (namespace) => this.#sources.namespaces.cache.get(namespace)?.metadata.labels,
      services: (namespace) => this.#sources.services.cache.byIndex('namespace', namespace),
      replicationController: (namespace, name) => this.#sources.replicationControllers.cache.get(`${namespace}/${name}`),
      replicaSet: (namespace, name) => this.#sources.replicaSets.cache.get(`${namespace}/${name}`),
      statefulSet: (namespace, name) => this.#sources.statefulSets.cache.get(`${namespace}/${name}`),
      disruptionBudgets: () => this.#sources.disruptionBudgets.cache.list(),
      persistentVolumeClaim: (key) => this.#sources.claims.cache.get(key),
      persistentVolume: (name) => this.#sources.volumes.cache.get(name),
      persistentVolumes: () => this.#sources.volumes.cache.list(),
      storageClass: (name) => this.#sources.storageClasses.cache.get(name),
      csiNode: (name) => this.#sources.csiNodes.cache.get(name),
      csiDriver: (name) => this.#sources.csiDrivers.cache.get(name),
      storageCapacities: (name) => this.#sources.storageCapacities.cache.byIndex('class', name),
      volumeAttachments: (node) => this.#sources.volumeAttachments.cache.byIndex('node', node),
      podGroup: (key) => this.#group(key),
      devices: () => this.#devices,
      nominated: (node) => this.#nominator.on(node),
      nominatedWithAntiAffinity: () => this.#nominator.withAntiAffinity(),
      clearNomination: (pod) => {
        this.#nominator.nominate(pod, '')
        this.#statuses.update(pod, { nominatedNode: '' })
        this.#queue.activate(pod.key)
      },
      activate: (key) => this.#queue.activate(key),
    }
  }

  #group(key: string): GroupView | undefined {
    const { pods, podGroups } = this.#sources
    const group = podGroups?.cache.get(key)
    if (!group) return undefined
    const members = pods.cache.byIndex('group', key).flatMap((pod) => this.#sources.pod(keyOf(pod)) ?? [])
    return { group, members, placed: members.filter(({ uid }) => this.#cache.nodeOf(uid) !== undefined) }
  }

  #frameworkOf(name = 'default-scheduler'): Framework {
    const framework = this.#frameworks.get(name)
    if (!framework) throw new InvariantError(`pods of scheduler "${name}" are not queued here`)
    return framework
  }

  #recordEvent({ pod }: PodInfo, occurrence: Occurrence): void {
    this.#frameworkOf(pod.spec?.schedulerName).handle.events.event(pod, occurrence)
  }

  async #run(): Promise<void> {
    const { clock, signal } = this.#context
    await this.#sources.synced()
    assert(this.#sources.hasSynced(), 'no pod is scheduled before every cache has synced')
    while (!signal.aborted) {
      await this.#queue.ready()
      if (this.#bindings >= bindingsMax)
        await new Promise<void>((resolve) => {
          this.#slot = resolve
        })
      const preparation = this.#devices.preparation()
      if (preparation) await this.#busy('loading the device selectors', preparation)
      const startedAt = clock.monotonic()
      for (let cycles = 0; cycles < cyclesPerTurn && this.#bindings < bindingsMax && clock.monotonic() - startedAt < turnMsMax; cycles++) {
        const entry = this.#queue.pop()
        if (!entry || signal.aborted) break
        const placements = this.#schedule(entry)
        for (const placement of placements instanceof Promise ? await placements : placements) this.#bind(placement)
      }
      await sleep(clock, 0, signal)
    }
  }

  #busy<T>(what: string, promise: Promise<T>): Promise<T> {
    this.#context.activity.during({ kind: 'work', what }, promise, this.#context.signal)
    return promise
  }

  /** Schedules the pod, or its whole group, and returns the placements to bind. */
  #schedule(entry: QueuedPod): readonly Placement[] | Promise<readonly Placement[]> {
    assert(entry.state === 'in-flight' && !entry.pod.pod.spec?.nodeName, 'only a popped pod without a node is scheduled')
    if (this.#gangs && groupKeyOf(entry.pod.pod) !== undefined) return this.#gangs.schedule(entry)
    if (this.#dropIfDeleting(entry)) return []
    const extenders = this.#extenders.filter((one) => one.isInterested(entry.pod))
    if (extenders.length > 0) return this.#scheduleWith(extenders, entry)
    const placement = this.#applyDecision(entry, this.#decide(entry))
    return placement ? [placement] : []
  }

  async #scheduleWith(extenders: readonly Extender[], entry: QueuedPod): Promise<readonly Placement[]> {
    const { pod } = entry
    const framework = this.#frameworkOf(pod.pod.spec?.schedulerName)
    const feasible = this.#cycle.feasibleNodes(framework, pod, this.#cache.snapshot())
    const decide = await callExtenders({
      handle: framework.handle,
      extenders,
      pod,
      feasible,
      decide: (search) => this.#decide(entry, search),
    })
    // The pod may have been deleted or bound during the calls.
    const placement = entry.state === 'in-flight' ? this.#applyDecision(entry, decide()) : undefined
    return placement ? [placement] : []
  }

  /** Reports whether the pod is being deleted, and if so drops it from the queue. */
  #dropIfDeleting(entry: QueuedPod): boolean {
    const { pod } = entry
    if (!pod.terminating) return false
    this.#recordEvent(pod, failedScheduling(`skip schedule deleting pod: ${pod.key}`))
    this.#queue.done(entry)
    return true
  }

  #decide({ pod }: QueuedPod, search?: Search): Decision {
    const { clock } = this.#context
    const startedAt = clock.monotonic()
    const decision = this.#cycle.schedule(this.#frameworkOf(pod.pod.spec?.schedulerName), pod, this.#cache.snapshot(), search)
    this.#metrics.decided(clock.monotonic() - startedAt)
    return decision
  }

  /** Reserves the chosen node and returns the placement. On failure it requeues the pod. */
  #applyDecision(entry: QueuedPod, decision: Decision): Placement | undefined {
    const { pod } = entry
    const framework = this.#frameworkOf(pod.pod.spec?.schedulerName)
    if (decision.type !== 'node') {
      this.#handleFailure(entry, decision)
      return undefined
    }
    this.explanations.record(pod.uid, entry.attempts, this.#context.clock.now(), decision)
    const placement = { framework, entry, state: decision.state, node: decision.node }
    this.#nominator.forget(pod.uid)
    return reserve(this.#binding, placement) ? placement : undefined
  }

  #bind(placement: Placement): void {
    this.#bindings++
    assert(this.#bindings <= bindingsMax || this.#gangs, 'only a gang exceeds the limit on concurrent bindings')
    this.#context.spawn(`bind ${placement.entry.pod.key}`, async () => {
      try {
        await bind(this.#binding, placement)
      } finally {
        this.#bindings--
        assert(this.#bindings >= 0, 'a binding ends once')
        this.#slot?.()
        this.#slot = undefined
      }
    })
  }

  #bound(entry: QueuedPod, node: string): void {
    const { pod } = entry
    this.#metrics.attempted(entry, 'scheduled')
    this.#recordEvent(pod, { type: 'Normal', reason: 'Scheduled', action: 'Binding', note: `Successfully assigned ${pod.key} to ${node}` })
  }

  /** Requeues the pod and reports the failure in an event and its status, unless it has been deleted or bound meanwhile. */
  #handleFailure(entry: QueuedPod, failure: Failure): void {
    const { message } = failure
    const isError = failure.type === 'failed'
    this.#metrics.attempted(entry, isError ? 'error' : 'unschedulable')
    const { rejectors, pending, nominatedNode } = isError ? noRejectors : failure
    const newest = this.#sources.pod(entry.pod.key)
    if (!newest || newest.uid !== entry.pod.uid || newest.pod.spec?.nodeName || newest.terminating) return this.#queue.delete(entry.pod.uid)
    entry.pod = newest
    this.explanations.record(newest.uid, entry.attempts, this.#context.clock.now(), failure)
    if (nominatedNode !== undefined) this.#nominator.nominate(newest, nominatedNode)
    this.#queue.requeue(entry, { rejectors, pending, failure: isError })
    this.#recordEvent(newest, failedScheduling(truncated(message)))
    this.#statuses.update(newest, {
      reason: isError ? 'SchedulerError' : 'Unschedulable',
      message,
      ...(nominatedNode === undefined ? {} : { nominatedNode }),
    })
  }

  /** Periodically checks the assumed pods whose successful binding the watch has not shown. */
  async #watchOverdue(): Promise<void> {
    const { clock, signal } = this.#context
    for (;;) {
      await sleep(clock, overdueMs, signal, asHeartbeat)
      for (const { pod, node } of this.#cache.overdue(clock.monotonic() - overdueMs)) await this.#verifyBinding(pod, node)
    }
  }

  async #verifyBinding({ name, namespace, uid, key }: PodInfo, node: string): Promise<void> {
    const { clock, signal, log } = this.#context
    try {
      const now = await this.#client.get(pods, name, { namespace, signal })
      if (now.metadata.uid === uid && now.spec?.nodeName === node) return this.#cache.bound(uid, clock.monotonic())
      log.warn('binding succeeded but the pod is not on the node', { pod: keyOf(now), node })
    } catch (error) {
      rethrowInvariant(error)
      if (!isNotFound(error)) return
    }
    this.#cache.forget(uid)
    const newest = this.#sources.pod(key)
    if (newest && newest.uid === uid && !newest.pod.spec?.nodeName) this.#queue.add(newest)
  }
}

/** An error has no rejecting plugins, and clears the pod's nomination. */
const noRejectors = { rejectors: new Set<string>(), pending: new Set<string>(), nominatedNode: '' }

function createExtenders({ extenders = [] }: SchedulerConfig, { postToExtender }: SchedulerPorts = {}): Extender[] {
  if (extenders.length === 0) return []
  if (!postToExtender) throw new CodedError('BadConfig', 'Cannot configure the scheduler: extenders are not available in the simulator')
  // Ignorable extenders run last, as upstream.
  return extenders
    .toSorted((a, b) => Number(a.ignorable ?? false) - Number(b.ignorable ?? false))
    .map((one) => new Extender(one, postToExtender))
}

function truncated(message: string): string {
  return message.length <= eventTextMax ? message : `${message.slice(0, eventTextMax - 4)} ...`
}

function failedScheduling(note: string): Occurrence {
  return { type: 'Warning', reason: 'FailedScheduling', action: 'Scheduling', note }
}
