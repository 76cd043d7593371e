/**
 * Chaos on a live cluster: plans and single faults, on its threads. What faults there are is src/chaos/catalogue.ts's,
 * how a plan is carried out nemesis.ts's; here is the stage they stand on.
 */

import type { Clock } from '../base/clock.js'
import { CodedError } from '../base/errors.js'
import type { Random } from '../base/random.js'
import { ActiveRuns } from '../chaos/active-runs.js'
import type { Fault } from '../chaos/catalogue.js'
import { checkFault } from '../chaos/check-plan.js'
import { type ClusterMonitor, monitorCluster, type StoreReader } from '../chaos/live-checks.js'
import { Injections, type RunOptions } from '../chaos/nemesis.js'
import { parseFault } from '../chaos/parse-fault.js'
import { parsePlan, parsePlanText } from '../chaos/parse-plan.js'
import type { Plan } from '../chaos/plan.js'
import type { FaultInput, PlanInput, Unchecked } from '../chaos/plan-input.js'
import { checkNodes } from '../chaos/resolve-plan.js'
import { type ChaosController, installChaosKinds, startChaosController } from '../chaos/resources/controller.js'
import { type HealedRecord, storedChaosIds } from '../chaos/resources/healed.js'
import type { ChaosEvent, ChaosResult } from '../chaos/result.js'
import type { NodeControl, Stage, StageEvent } from '../chaos/stage.js'
import type { StageActor } from '../chaos/vocabulary.js'
import type { Transport } from '../client/transport.js'
import type { Context } from '../kernel/context.js'
import type { FaultHost } from '../kernel/host.js'
import type { SupervisionEvent, Supervisor, TreeNode } from '../kernel/supervision/supervisor.js'
import type { StoreProtocol } from '../store/protocol.js'
import { isAlive } from './actor-info.js'
import { measureSlowdown } from './drivers/slowdown.js'
import { createEventStream } from './event-stream.js'
import { createStoreReader } from './store-reader.js'

/** A plan being carried out: its events as they happen, and its result. */
export interface ChaosRun extends AsyncIterable<ChaosEvent> {
  /** Never rejects once the plan has begun; rejects with code 'InvalidPlan' when it cannot. */
  readonly result: Promise<ChaosResult>
}

export interface ClusterChaos {
  /**
   * Carries a plan out: an object, or YAML text. Throws code 'InvalidPlan' for one that cannot be read. While it goes on
   * a client writes, unless `workload` is false.
   */
  run(plan: PlanInput | string | Unchecked, options?: RunOptions): ChaosRun
  /** Puts one fault in force, or does it. Rejects with code 'InvalidPlan'. */
  inject(fault: FaultInput | Unchecked): Promise<{ readonly id: string; readonly actors: readonly string[] }>
  /** Ends a fault that was put in force; resolves with how often it acted. Rejects with code 'NoSuchFault'. */
  heal(id: string): Promise<number>
  /**
   * Heals every fault and stops every plan and chaos object, without using the API server. The objects stay stopped after a restart,
   * until their spec changes. Resolves with the names of what was stopped.
   */
  healAll(): Promise<string[]>
  /** The faults from inject() that have not been healed, and the names of the plans that are injecting faults. */
  active(): { faults: { readonly id: string; readonly fault: Fault; readonly actors: readonly string[] }[]; plans: string[] }
  /** Starts the invariant and convergence checks of run(), for use with inject(). Call stop() on the result. */
  monitor(): Promise<ClusterMonitor>
  /**
   * Makes Chaos Mesh's kinds and ChaosPlan known to the API and carries out what is applied of them, as long as the cluster
   * runs; resolves when they are served. Idempotent. Rejects with code 'NotRunning'.
   */
  install(): Promise<void>
}

export interface ThreadStageOptions {
  readonly context: Context
  readonly clock: Clock
  readonly supervisor: () => Supervisor | undefined
  readonly nodes: NodeControl
  readonly replicas: readonly string[]
  readonly faults: FaultHost
  readonly transport: Transport
  readonly https: Transport
  readonly http: NonNullable<Stage['http']>
  readonly command: NonNullable<Stage['command']>
  readonly crashes: NonNullable<Stage['crashes']>
  readonly signal: AbortSignal
}

export interface ThreadStage extends Stage {
  readonly store: StoreReader
  readonly monitor: NonNullable<Stage['monitor']>
  /** The supervisors' news are handed in here. */
  supervised(event: SupervisionEvent): void
}

/** How long a replica may take to say whether it leads. */
const statusTimeoutMs = 500

export function createThreadStage(options: ThreadStageOptions): ThreadStage {
  const { context, clock, supervisor, faults, transport, https, http, command, signal } = options
  const listeners = new Set<(event: StageEvent) => void>()
  const store = createStoreReader(context, options.replicas)
  const slowdown = measureSlowdown()
  return {
    name: 'threads',
    nodes: options.nodes,
    store,
    slowdown,
    crashes: options.crashes,
    monitor: (limits) => monitorCluster({ store, clock, signal, slowdown }, limits),
    // A dormant actor has no incarnation.
    responds: async (actor) =>
      supervisor()
        ?.incarnation(actor)
        ?.health()
        .then(
          () => true,
          () => false,
        ) ?? isRunning(supervisor(), actor),
    clock,
    faults,
    transport,
    https,
    http,
    command,
    signal,
    actors: () => actorsOf(supervisor()?.tree()),
    async leader() {
      const replicas = actorsOf(supervisor()?.tree()).filter(({ role }) => role === 'store-replica')
      const found = await Promise.all(
        replicas.map(({ name }) =>
          context
            .actor<StoreProtocol>(name)
            .call('status', {}, { timeoutMs: statusTimeoutMs })
            .catch(() => undefined),
        ),
      )
      return found.find((status) => status?.role === 'leader')?.name
    },
    kill(actor, message) {
      const wasAlive = isAlive(supervisor(), actor)
      void supervisor()?.kill(actor, message)
      return wasAlive
    },
    onEvent(listener) {
      listeners.add(listener)
      return { cancel: () => void listeners.delete(listener) }
    },
    supervised({ type, name, reason }) {
      if (type !== 'running' && type !== 'ended' && type !== 'degraded') return
      const event: StageEvent = { type, actor: name, ...(reason ? { reason: `${reason.type}: ${reason.message}` } : {}) }
      for (const listener of [...listeners]) listener(event)
    },
  }
}

function isRunning(supervisor: Supervisor | undefined, actor: string): boolean {
  return actorsOf(supervisor?.tree()).some(({ name, running }) => running && name === actor)
}

/** The tree's workers, as plans know them. */
function actorsOf(node: TreeNode | undefined): StageActor[] {
  if (!node) return []
  if (node.type === 'worker') return [{ name: node.name, role: node.role ?? '', running: node.state === 'running' }]
  return node.children.flatMap(actorsOf)
}

/** `context` is the actor that speaks for the cluster. */
export function createClusterChaos(
  stage: () => ThreadStage | undefined,
  context: () => Context | undefined,
  random: Random,
  healed: HealedRecord,
): ClusterChaos {
  let injections: Injections | undefined
  let controller: ChaosController | undefined
  const runs = new ActiveRuns()
  const running = (): ThreadStage => {
    const found = stage()
    if (!found) throw new CodedError('NotRunning', 'Cannot inject faults: the cluster is not running')
    return found
  }
  return {
    run(given, options = {}) {
      const plan: Plan = typeof given === 'string' ? parsePlanText(given) : parsePlan(given)
      const events = createEventStream<ChaosEvent>()
      // Reading begins now: whoever iterates later misses nothing.
      const reading = events[Symbol.asyncIterator]()
      const onEvent = (event: ChaosEvent): void => {
        events.push(event)
        options.onEvent?.(event)
      }
      const result = runs.run(running(), plan, { ...options, onEvent }).finally(() => events.close())
      result.catch(() => {})
      return { result, [Symbol.asyncIterator]: () => reading }
    },
    async inject(given) {
      const fault: Fault = parseFault(given)
      await checkNodes(running(), fault, 'fault')
      checkFault(fault, 'threads', running().actors())
      injections ??= new Injections(running(), random)
      const { id, actors } = await injections.add(fault)
      return { id, actors }
    },
    heal: async (id) => {
      injections ??= new Injections(running(), random)
      return injections.heal(id)
    },
    async healAll() {
      const { store } = running()
      const [, plans, faults = []] = await Promise.all([healed.add(controller?.activeIds() ?? []), runs.cancelAll(), injections?.healAll()])
      // A fault can have hidden newer objects from the controller. With the store down, the known ones must do.
      const [, late] = await Promise.all([healed.add(await storedChaosIds(store).catch(() => [])), runs.cancelAll()])
      return [...plans, ...late, ...faults]
    },
    active: () => ({ faults: injections?.list() ?? [], plans: runs.names() }),
    monitor: async () => running().monitor(),
    install: async () => {
      const [place, self] = [running(), context()]
      if (!self) throw new CodedError('NotRunning', 'Cannot install the chaos CRDs: the cluster is not running')
      // Each time, because a reset can delete the CRDs.
      await installChaosKinds(self, place)
      controller ??= startChaosController(self, place, runs, healed)
    },
  }
}
