/**
 * cluster.chaos: runs plans and injects faults on a cluster. faults/catalog.ts lists the faults, and faults/nemesis.ts runs the plans.
 */

import { CodedError } from '../../../base/errors.js'
import type { Random } from '../../../base/random.js'
import type { ActiveRuns, Outside } from '../../../faults/active-runs.js'
import type { GeneratedPlan, SearchPlans } from '../../../faults/candidates/candidate.js'
import type { SearchScope } from '../../../faults/candidates/search-plans.js'
import { type Fault, faultCatalog } from '../../../faults/catalog.js'
import type { FaultTarget } from '../../../faults/fault-target.js'
import { Injections } from '../../../faults/injections.js'
import type { ClusterMonitor, StoreReader } from '../../../faults/live-checks.js'
import type { RunOptions } from '../../../faults/nemesis.js'
import { checkFault } from '../../../faults/plan/check-plan.js'
import { parseInjectedFault } from '../../../faults/plan/parse-fault.js'
import { parsePlanText, parseWrittenPlan } from '../../../faults/plan/parse-plan.js'
import type { Plan } from '../../../faults/plan/plan.js'
import type { FaultInput, PlanInput } from '../../../faults/plan/plan-input.js'
import { checkNodes } from '../../../faults/plan/resolve-plan.js'
import type { ChaosController } from '../../../faults/resources/controller.js'
import type { HealedRecord } from '../../../faults/resources/healed.js'
import type { ChaosEvent, ChaosResult } from '../../../faults/result.js'
import type { LocalLogs } from '../../../faults/verdicts/diagnostics/log-source.js'
import type { SecretValues } from '../../../faults/verdicts/secrets.js'
import type { Context } from '../../../kernel/context.js'
import { createEventStream } from './event-stream.js'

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
  run(plan: PlanInput | Plan | string, options?: RunOptions): ChaosRun
  /**
   * Picks, by the plan's seed, one of the plans with pod and network faults that searchPlans() lists for the namespace. The plan is
   * lengthened if its faults need more time. Its steps are optional, because one can find its pod gone. Rejects with code 'InvalidPlan'.
   */
  randomPlan(plan: PlanInput | Plan | string, namespace: string): Promise<GeneratedPlan>
  /**
   * Lists the plans that `troupe chaos search` tries, strong ones first. Each has the given plan's probes and clients.
   * Rejects with code 'InvalidPlan'.
   */
  searchPlans(plan: PlanInput | Plan | string, options?: SearchScope): Promise<SearchPlans>
  /**
   * Injects one fault. A lasting fault stays active until heal(). Under useCluster() and simulateCluster(), a fault that never takes effect
   * fails the test, unless it is `optional`. Rejects with code 'InvalidPlan'.
   */
  inject(fault: FaultInput & { readonly optional?: boolean }): Promise<InjectedFault>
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

export interface ChaosTarget extends FaultTarget {
  readonly store: StoreReader
  readonly localLogs: LocalLogs
  readonly secrets: SecretValues
  readonly monitor: NonNullable<FaultTarget['monitor']>
}

interface ChaosParts {
  /** Returns undefined once the cluster has stopped. */
  target(): ChaosTarget | undefined
  /** Of the actor through which the handle sends messages. */
  readonly context: Context
  readonly random: Random
  readonly healed: HealedRecord
  readonly runs: ActiveRuns
  readonly outside: Outside
}

const planOf = (given: unknown): Plan => (typeof given === 'string' ? parsePlanText(given) : parseWrittenPlan(given))

export function createClusterChaos({ target: currentTarget, context, random, healed, runs, outside }: ChaosParts): ClusterChaos {
  let injections: Injections | undefined
  let controller: ChaosController | undefined
  const running = (): ChaosTarget => {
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
      (await outside(() => import('../../../faults/candidates/pick-plan.js'))).pickPlan(running(), planOf(given), namespace),
    searchPlans: async (given, scope = {}) =>
      (await outside(() => import('../../../faults/candidates/search-plans.js'))).searchPlans(running(), planOf(given), scope),
    async inject(given) {
      const fault: Fault = parseInjectedFault(given)
      await checkNodes(running(), fault, 'fault')
      checkFault(fault, running().name, running().actors())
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
      const { storedChaosIds } = await outside(() => import('../../../faults/resources/healed.js'))
      // A fault can have hidden newer objects from the controller. With the store down, the known ones must do.
      const [, late] = await Promise.all([healed.add(await storedChaosIds(store).catch(() => [])), runs.cancelAll()])
      return [...plans, ...late, ...faults]
    },
    active: () => ({ faults: injections?.list() ?? [], plans: runs.names() }),
    monitor: async () => running().monitor(),
    install: async () => {
      const { installChaosKinds, startChaosController } = await import('../../../faults/resources/controller.js')
      const target = running()
      // Each time, because a reset can delete the CRDs.
      await installChaosKinds(context, target)
      controller ??= startChaosController(context, target, runs, healed)
    },
  }
}
