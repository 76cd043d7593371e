/**
 * cluster.chaos: runs plans and injects faults on a live cluster. It implements FaultTarget for threads. faults/catalog.ts lists the faults,
 * and faults/nemesis.ts runs the plans.
 */

import type { Clock } from '../../../base/clock.js'
import { CodedError } from '../../../base/errors.js'
import type { Random } from '../../../base/random.js'
import type { ActiveRuns } from '../../../faults/active-runs.js'
import type { GeneratedPlan, SearchPlans } from '../../../faults/candidates/candidate.js'
import type { SearchScope } from '../../../faults/candidates/search-plans.js'
import { type Fault, faultCatalog } from '../../../faults/catalog.js'
import { type Components, createComponents } from '../../../faults/components.js'
import type { ActorEvent, FaultTarget, NodeControl, PodAccess } from '../../../faults/fault-target.js'
import { Injections } from '../../../faults/injections.js'
import type { ClusterMonitor, StoreReader } from '../../../faults/live-checks.js'
import type { RunOptions } from '../../../faults/nemesis.js'
import { checkFault } from '../../../faults/plan/check-plan.js'
import { parseWrittenFault } from '../../../faults/plan/parse-fault.js'
import { parsePlanText, parseWrittenPlan } from '../../../faults/plan/parse-plan.js'
import type { Plan } from '../../../faults/plan/plan.js'
import type { FaultInput, PlanInput, Unchecked } from '../../../faults/plan/plan-input.js'
import { checkNodes } from '../../../faults/plan/resolve-plan.js'
import type { ChaosController } from '../../../faults/resources/controller.js'
import type { HealedRecord } from '../../../faults/resources/healed.js'
import type { ChaosEvent, ChaosResult } from '../../../faults/result.js'
import type { LocalLogs } from '../../../faults/verdicts/diagnostics/log-source.js'
import type { SecretValues } from '../../../faults/verdicts/secrets.js'
import type { TargetActor } from '../../../faults/vocabulary.js'
import type { Context } from '../../../kernel/context.js'
import type { FaultHost } from '../../../kernel/host.js'
import { isAlive, type SupervisionEvent, type Supervisor, type TreeNode } from '../../../kernel/supervision/supervisor.js'
import { laggingActors } from '../../../kubernetes/client/barrier.js'
import type { Transport } from '../../../kubernetes/client/transport.js'
import { createActorTransport } from '../../../kubernetes/client/transport-actor.js'
import type { StoreProtocol } from '../../../store/protocol.js'
import { measureSlowdown } from './drivers/slowdown.js'
import { createEventStream } from './event-stream.js'
import { createStoreReader } from './store-reader.js'

/** A running plan. Iterate over it for its events. */
export interface ChaosRun extends AsyncIterable<ChaosEvent> {
  /** Rejects with code 'InvalidPlan' if the plan cannot start, and never afterwards. */
  readonly result: Promise<ChaosResult>
}

export interface InjectedFault {
  /** Identifies the fault, for healing it. */
  readonly id: string
  /** The names of the actors that it acts on. */
  readonly actors: readonly string[]
  /** Resolves with how often the fault has taken effect so far. For a one-time fault, it waits for the final count. */
  hits(): Promise<number>
}

export interface ClusterChaos {
  /** Runs a plan, given as an object or as YAML text. Throws code 'InvalidPlan' if it does not parse. */
  run(plan: PlanInput | string | Unchecked, options?: RunOptions): ChaosRun
  /**
   * Picks, by the plan's seed, one of the plans with pod and network faults that searchPlans() lists for the namespace. The plan is
   * lengthened if its faults need more time. Its steps are optional, because one can find its pod gone. Rejects with code 'InvalidPlan'.
   */
  randomPlan(plan: PlanInput | string | Unchecked, namespace: string): Promise<GeneratedPlan>
  /**
   * Lists the plans that `troupe chaos search` tries, strong ones first. Each has the given plan's probes and clients.
   * Rejects with code 'InvalidPlan'.
   */
  searchPlans(plan: PlanInput | string | Unchecked, options?: SearchScope): Promise<SearchPlans>
  /** Injects one fault. A lasting fault stays active until heal(). Rejects with code 'InvalidPlan'. */
  inject(fault: FaultInput | Unchecked): Promise<InjectedFault>
  /** Ends an injected fault, and resolves with how often it took effect. Rejects with code 'NoSuchFault'. */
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
   * Installs the CRDs of Chaos Mesh and ChaosPlan, and runs such objects until the cluster stops. Resolves when the API serves them.
   * Idempotent. Rejects with code 'NotRunning'.
   */
  install(): Promise<void>
}

export interface ThreadTargetOptions {
  readonly context: Context
  readonly clock: Clock
  readonly supervisor: () => Supervisor | undefined
  readonly nodes: NodeControl
  readonly pods: PodAccess
  readonly localLogs: LocalLogs
  readonly secrets: SecretValues
  readonly replicas: readonly string[]
  readonly faults: FaultHost
  readonly transport: Transport
  readonly https: Transport
  readonly http: NonNullable<FaultTarget['http']>
  readonly command: NonNullable<FaultTarget['command']>
  readonly checkCommands: NonNullable<FaultTarget['checkCommands']>
  readonly crashes: NonNullable<FaultTarget['crashes']>
  readonly signal: AbortSignal
}

export interface ThreadTarget extends FaultTarget {
  readonly components: Components
  readonly store: StoreReader
  readonly localLogs: LocalLogs
  readonly secrets: SecretValues
  readonly monitor: NonNullable<FaultTarget['monitor']>
  /** Receives each supervision event. */
  supervised(event: SupervisionEvent): void
}

/** How long leader() waits for a replica's status. */
const statusTimeoutMs = 500

export function createThreadTarget(options: ThreadTargetOptions): ThreadTarget {
  const { context, clock, supervisor, faults, transport, https, http, command, signal } = options
  const listeners = new Set<(event: ActorEvent) => void>()
  const store = createStoreReader(context, options.replicas)
  const slowdown = measureSlowdown()
  return {
    name: 'threads',
    nodes: options.nodes,
    pods: options.pods,
    localLogs: options.localLogs,
    secrets: options.secrets,
    store,
    slowdown,
    crashes: options.crashes,
    monitor: async (limits, onObject) =>
      (await import('../../../faults/live-checks.js')).monitorCluster({ store, clock, signal, slowdown, onObject }, limits),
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
    components: createComponents(supervisor, faults, clock),
    transport,
    transportTo: (apiServer) => createActorTransport(context, apiServer),
    async laggingActors(patienceMs) {
      const running = supervisor()
      return running ? laggingActors({ context, clock, supervisor: running }, patienceMs) : []
    },
    https,
    http,
    command,
    checkCommands: options.checkCommands,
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
      const event: ActorEvent = { type, actor: name, ...(reason ? { reason: `${reason.type}: ${reason.message}` } : {}) }
      for (const listener of [...listeners]) listener(event)
    },
  }
}

function isRunning(supervisor: Supervisor | undefined, actor: string): boolean {
  return actorsOf(supervisor?.tree()).some(({ name, running }) => running && name === actor)
}

function actorsOf(node: TreeNode | undefined): TargetActor[] {
  if (!node) return []
  if (node.type === 'worker') return [{ name: node.name, role: node.role ?? '', running: node.state === 'running' }]
  return node.children.flatMap(actorsOf)
}

const planOf = (given: unknown): Plan => (typeof given === 'string' ? parsePlanText(given) : parseWrittenPlan(given))

/** `context` belongs to the actor through which the main thread sends messages. */
export function createClusterChaos(
  currentTarget: () => ThreadTarget | undefined,
  context: () => Context | undefined,
  random: Random,
  healed: HealedRecord,
  runs: ActiveRuns,
): ClusterChaos {
  let injections: Injections | undefined
  let controller: ChaosController | undefined
  const running = (): ThreadTarget => {
    const found = currentTarget()
    if (!found) throw new CodedError('NotRunning', 'Cannot inject faults: the cluster is not running')
    return found
  }
  return {
    run(given, options = {}) {
      const plan = planOf(given)
      const events = createEventStream<ChaosEvent>()
      // Subscribe now, so that a caller who iterates later misses no event.
      const reading = events[Symbol.asyncIterator]()
      const onEvent = (event: ChaosEvent): void => {
        events.push(event)
        options.onEvent?.(event)
      }
      const cluster = running()
      const { localLogs, secrets } = cluster
      const result = runs.run(cluster, plan, { ...options, onEvent, localLogs, secrets }).finally(() => events.close())
      result.catch(() => {})
      return { result, [Symbol.asyncIterator]: () => reading }
    },
    randomPlan: async (given, namespace) =>
      (await import('../../../faults/candidates/pick-plan.js')).pickPlan(running(), planOf(given), namespace),
    searchPlans: async (given, scope = {}) =>
      (await import('../../../faults/candidates/search-plans.js')).searchPlans(running(), planOf(given), scope),
    async inject(given) {
      const fault: Fault = parseWrittenFault(given)
      await checkNodes(running(), fault, 'fault')
      checkFault(fault, 'threads', running().actors())
      injections ??= new Injections(running(), random)
      const injection = await injections.add(fault)
      return {
        id: injection.id,
        actors: injection.actors,
        hits: () => (faultCatalog[fault.type].lasts ? injection.measure() : injection.heal()),
      }
    },
    heal: async (id) => {
      injections ??= new Injections(running(), random)
      return injections.heal(id)
    },
    async healAll() {
      const { store } = running()
      const [, plans, faults = []] = await Promise.all([healed.add(controller?.activeIds() ?? []), runs.cancelAll(), injections?.healAll()])
      const { storedChaosIds } = await import('../../../faults/resources/healed.js')
      // A fault can have hidden newer objects from the controller. With the store down, the known ones must do.
      const [, late] = await Promise.all([healed.add(await storedChaosIds(store).catch(() => [])), runs.cancelAll()])
      return [...plans, ...late, ...faults]
    },
    active: () => ({ faults: injections?.list() ?? [], plans: runs.names() }),
    monitor: async () => running().monitor(),
    install: async () => {
      const { installChaosKinds, startChaosController } = await import('../../../faults/resources/controller.js')
      const target = running()
      const self = context()
      if (!self) throw new CodedError('NotRunning', 'Cannot install the chaos CRDs: the cluster is not running')
      // Each time, because a reset can delete the CRDs.
      await installChaosKinds(self, target)
      controller ??= startChaosController(self, target, runs, healed)
    },
  }
}
