/** One run of a test: it opens the handle, calls the test, and decides whether that has passed. */
import { describeCrashes } from '../../base/crash-report.js'
import { CodedError, messageOf } from '../../base/errors.js'
import { programmingErrorOf } from '../../base/programming-error.js'
import { awaitControllers, reportControllers } from '../../cluster/sim/own-progress.js'
import type { ScenarioContext } from '../../cluster/sim/scenario-context.js'
import type { ScenarioOptions } from '../../cluster/sim/scenarios/scenario.js'
import { createEventStream } from '../../cluster/threads/handle/event-stream.js'
import { failureReport } from '../../cluster/threads/handle/failure-report.js'
import { FaultHits } from '../../cluster/threads/handle/fault-hits.js'
import { Journal } from '../../cluster/threads/handle/journal.js'
import type { Unstructured } from '../../cluster/threads/handle/kinds.js'
import type { ClusterParts } from '../../cluster/threads/handle/parts.js'
import type { Cluster, ClusterEvent } from '../../cluster/threads/types.js'
import { noProgramRan } from '../../faults/coverage.js'
import { SecretValues } from '../../faults/verdicts/secrets.js'
import { barrier } from '../../kubernetes/client/barrier.js'
import { type Owner, orderlyScope } from './disorder.js'
import { openHandle } from './handle.js'
import { TestInvariants } from './invariants.js'
import type { ClusterTest, SimulateClusterOptions } from './options.js'
import { PacedCalls } from './paced-calls.js'
import { type Prepared, simulatedParts } from './parts.js'
import { drawPlan, runBeside } from './random-faults.js'
import { idleMsMax, TimeGate } from './time-gate.js'

/** What all runs of a test share. */
export interface Test extends Pick<Prepared, 'settings' | 'environment'> {
  readonly options: SimulateClusterOptions
  readonly body: ClusterTest<unknown>
  readonly manifests: readonly Unstructured[]
}

/** No time passes between the test's calls, so it may wait for a file there. PacedCalls sees to it that none is in progress. */
const theTest: Owner = { name: 'The test', timerAdvice: 'Use cluster.clock.sleep().', harmless: ['node:fs', 'setImmediate()'] }
const writingCall = /^(apply|delete|client\.(create|update|patch|delete|raw)|pods\.\w+|nodes\.(add|stop|start|remove))$/

/** Longer than the longest restart of an actor. */
const patienceMs = 15_000

const idleError = (): CodedError =>
  new CodedError(
    'DeadlineExceeded',
    `The test has waited ${idleMsMax / 1000} s of real time without calling the cluster. Virtual time passes only during a call, so wait ` +
      'with cluster.waitFor() or cluster.clock.sleep().',
  )

export class TestRun {
  /** The first reason for which the run failed, as it was thrown. */
  failure: { readonly error: unknown } | undefined
  readonly journal = new Journal()
  readonly secrets = new SecretValues()
  readonly events = createEventStream<ClusterEvent>()
  state: 'running' | 'stopped' = 'running'
  readonly #test: Test
  readonly #stopping = new AbortController()
  readonly #failed: Promise<never>
  #reject: (error: unknown) => void = () => {}

  constructor(test: Test) {
    this.#test = test
    this.#failed = new Promise((_, reject) => (this.#reject = reject))
    this.#failed.catch(() => {})
  }

  readonly fail = (error: unknown): void => {
    this.failure ??= { error }
    this.#reject(error)
  }

  async stop(): Promise<void> {
    this.state = 'stopped'
    this.#stopping.abort(new CodedError('Aborted', 'the cluster was stopped'))
    this.events.close()
    this.journal.close()
  }

  /** Rejects with the test's error, followed by the cluster's state. */
  async run(sim: ScenarioContext, scenarioOptions: ScenarioOptions): Promise<void> {
    const { options, manifests } = this.#test
    const gate = new TimeGate(sim.world.timeline)
    const prepared = { ...this.#test, options: {}, journal: this.journal, secrets: this.secrets }
    const parts = simulatedParts(sim, prepared, gate.outside, this.#stopping.signal)
    sim.context.manyListeners(parts.signal)
    const invariants = new TestInvariants(sim, parts, options.invariants ?? [], this.fail)
    const cluster = await Promise.race([openHandle(sim, parts, this, manifests), this.#failed])
    const { name, diagnostics, reset } = cluster
    cluster.reset = (...args) => invariants.aroundReset(() => reset(...args))
    try {
      await this.#testUnderFaults({ sim, parts, gate, cluster, invariants }, scenarioOptions)
      await Promise.race([this.#failed, this.#awaitControllers(sim, cluster, scenarioOptions)])
      invariants.finish(scenarioOptions.reporter)
      await this.#reportRest(sim, scenarioOptions)
      if (this.failure) throw this.failure.error
    } catch (error) {
      this.fail(error)
      const first = this.failure?.error
      const report = this.state === 'running' ? [await failureReport({ name, diagnostics }, [first])] : []
      throw new CodedError('Violated', [this.secrets.mask(describeError(first)), ...report].join('\n'), { details: Object(first).details })
    }
  }

  async #testUnderFaults(running: Running, scenarioOptions: ScenarioOptions): Promise<void> {
    const { sim, parts } = running
    const { faultsMs } = this.#test.options
    const plan = scenarioOptions.plan ?? (faultsMs === undefined ? undefined : drawPlan(sim, scenarioOptions, faultsMs))
    let isTesting = true
    const faults = plan && runBeside(sim, parts, plan, scenarioOptions, () => isTesting).catch(this.fail)
    scenarioOptions.reporter.returned(await this.#callTest(running, scenarioOptions))
    isTesting = false
    await Promise.race([this.#failed, faults])
  }

  async #callTest({ sim, gate, cluster, invariants }: Running, { reporter }: ScenarioOptions): Promise<unknown> {
    const { signal } = sim.context
    const enter = orderlyScope(theTest, this.fail)(signal, this.fail)
    const onCall = (path: string): void => (writingCall.test(path) ? invariants.testWrote() : undefined)
    const calls = new PacedCalls(gate, { enter, onCall, fail: this.fail })
    const faults = new FaultHits()
    const call = async (): Promise<unknown> => {
      const value = await this.#test.body(cluster)
      for (const left of await calls.finish(sim.context.clock)) reporter.measured(left)
      return value
    }
    cluster.chaos.inject = faults.track(cluster.chaos.inject)
    calls.pace(cluster)
    signal.addEventListener('abort', () => {
      calls.end()
      gate.open()
    })
    gate.close(() => this.fail(idleError()))
    const value = await Promise.race([this.#failed, enter(call)]).finally(() => gate.open())
    await faults.check()
    return value
  }

  /** The user's controllers get to react to the test's last write, without the faults that it has left. */
  async #awaitControllers(sim: ScenarioContext, cluster: Cluster, scenarioOptions: ScenarioOptions): Promise<void> {
    const names = Object.keys(this.#test.options.controllers ?? {})
    if (names.length === 0) return
    const { context, supervisor } = sim
    if (this.state === 'running') await cluster.chaos.healAll()
    await barrier({ context, supervisor, clock: context.clock }, { kinds: ['cache', 'work'], patienceMs, signal: context.signal })
    await awaitControllers(sim, names, scenarioOptions)
  }

  async #reportRest(sim: ScenarioContext, scenarioOptions: ScenarioOptions): Promise<void> {
    const crashes = this.journal.crashes.list()
    if (crashes.length > 0) throw new CodedError('ActorCrashed', describeCrashes(crashes), { details: { crashes } })
    await reportControllers(sim, Object.keys(this.#test.options.controllers ?? {}), scenarioOptions)
    scenarioOptions.reporter.measured(noProgramRan)
  }
}

interface Running {
  readonly sim: ScenarioContext
  readonly parts: ClusterParts
  readonly gate: TimeGate
  readonly cluster: Cluster
  readonly invariants: TestInvariants
}

const describeError = (error: unknown): string => [messageOf(error).trimEnd(), ...[programmingErrorOf(error) ?? []].flat()].join('\n  ')
