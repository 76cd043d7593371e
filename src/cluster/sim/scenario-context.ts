/** The API that a scenario uses: an administrator's client, fault injection, and waiting in virtual time. */

import { defined } from '../../base/assert.js'
import { type Clock, sleep } from '../../base/clock.js'
import { CodedError, messageOf } from '../../base/errors.js'
import type { Logger } from '../../base/log.js'
import type { Random } from '../../base/random.js'
import type { Components } from '../../faults/components.js'
import { explainWithComponents } from '../../faults/explain.js'
import type { FaultTarget } from '../../faults/fault-target.js'
import { describeViolation, type Violation } from '../../faults/verdicts/invariants/violation.js'
import type { Behaviour } from '../../kernel/behaviour.js'
import type { Context } from '../../kernel/context.js'
import type { HostDiagnostics } from '../../kernel/host-diagnostics.js'
import type { NoProtocol, Protocol } from '../../kernel/protocol.js'
import type { Supervisor } from '../../kernel/supervision/supervisor.js'
import {
  type BarrierOptions,
  type BusyActor,
  barrier,
  describeBusy,
  everyTaskAndCheck,
  type Settled,
  settledOf,
} from '../../kubernetes/client/barrier.js'
import { type Client, createClient } from '../../kubernetes/client/client.js'
import { createActorTransport } from '../../kubernetes/client/transport-actor.js'
import { why } from '../../kubernetes/client/why.js'
import type { Explanation, WhyOptions } from '../../kubernetes/why/explanation.js'
import type { CauseHistory } from '../../kubernetes/why/history.js'
import type { StoreProtocol } from '../../store/protocol.js'
import { scenarioActorName } from './behaviours.js'
import { createSimFaultTarget, type SimFaultTargetOptions } from './fault-target.js'
import type { SimHost } from './host.js'
import type { SimulatedPorts } from './ports.js'
import type { RaftInspector, StoreInspector } from './raft-probe.js'
import type { Timeline } from './timeline.js'

/** The handle through which a scenario controls the simulated cluster. */
export interface OwnScenarioContext {
  /** The scenario's time and randomness. A run replays only if it takes both from here. */
  readonly context: {
    /** Virtual time and timers. */
    readonly clock: Clock
    /** Random numbers that follow from the run's seed. */
    readonly random: Random
    /** Writes to the run's log. */
    readonly log: Logger
    /** Aborted when the run ends. */
    readonly signal: AbortSignal
  }
  /** Reads and writes API objects as an administrator. */
  readonly client: Client
  /** The names of the store's replicas. */
  readonly replicas: readonly string[]
  /** Adds to the result's `warnings`. */
  warn(text: string): void
  /** Simulates a power failure: the replicas crash and lose some or all of their unsynced data. */
  powerCut(names: readonly string[]): void
  /** Crashes an actor. Throws 'NoSuchActor'. */
  kill(name: string): void
  /** Waits for the store to have a leader and returns its name. */
  leader(): Promise<string>
  /** Explains why an object such as 'pod/web-abc' exists, was deleted or has a field's value. */
  why(object: string, options?: WhyOptions): Promise<Explanation>
  /** Like cluster.settled(), and it includes your controllers. After 120 virtual seconds it rejects, naming who is busy. */
  settled(): Promise<Settled>
  /** Polls until `check` returns true, retrying if it throws. After 120 virtual seconds it rejects, quoting `what`. */
  until(what: string, check: () => Promise<boolean>): Promise<void>
}

/** Troupe's built-in scenarios also reach into the cluster's actors. */
export interface ScenarioContext extends OwnScenarioContext {
  /** The context of the scenario's own actor. */
  readonly context: Context
  /** The root of the cluster's supervision tree. */
  readonly supervisor: Supervisor
  /** The target for chaos plans and individual faults. */
  readonly faultTarget: FaultTarget & { readonly components: Components }
  /** Diagnostics about the actors, such as pending calls and deadlocks. */
  readonly insight: HostDiagnostics
  /** Starts an extra actor that runs until the simulation ends. */
  join<P extends Protocol>(name: string, behaviour: Behaviour<P, undefined, undefined>): Promise<void>
  /** Whether the run is being traced. */
  readonly traced: boolean
  /**
   * Records a violation in the trace, at `actor`. A violation whose `timeMs` is in the past goes in the separate `judge` column;
   * report those in chronological order.
   */
  violated(violation: Violation, actor?: string): void
  /** Records in the trace a fault that the scenario causes by its own means. */
  recordFault(actor: string, detail: string): void
  /** @internal Returns a node's sandboxes, containers and logs. */
  readonly machineOf: SimulatedPorts['machineOf']
  /** @internal The folders of provisioned volumes. */
  readonly volumeFolders: SimulatedPorts['volumeFolders']
  /** Observes the replicas' Raft state and proposes membership changes. */
  readonly raft: Pick<RaftInspector, 'onView' | 'change'>
  /** The replicas' disks, services and commits. */
  readonly store: StoreInspector & Pick<SimulatedPorts, 'disk' | 'services'>
  /** The history behind `why`. Reading it sends no message, so it does not change the run. */
  readonly causes: CauseHistory
  /** @internal What the `cluster` handle is built on. */
  readonly world: World
  /** Has an effect only with the setting `hasRarePaths`. */
  readonly rarePaths: Pick<SimulatedPorts['rarePaths'], 'switchOn'>
}

interface World extends Pick<SimulatedPorts, 'endContainers' | 'machineClock'> {
  readonly host: SimHost
  readonly timeline: Timeline
}

/** The timeout of `until`, in virtual time. It is far longer than any recovery. */
const untilTimeoutMs = 120_000
const pollMs = 20

/** A violation that is older than this when it is reported was detected after the fact. */
const hindsightMs = 0.01
/** The trace column for violations that were detected after the fact. */
const hindsightColumn = 'judge'

interface ScenarioContextOptions {
  readonly warn: ScenarioContext['warn']
  readonly ports: SimulatedPorts
  readonly timeline: Timeline
  readonly replicas: readonly string[]
  readonly traced: boolean
  readonly mark: (kind: 'fault' | 'violation', name: string, detail: string, at?: number) => void
  readonly onSupervision: SimFaultTargetOptions['onSupervision']
}

/** Starts the scenario's actor and returns its context. `mark` receives the scenario's own faults and the violations that it finds. */
export async function createScenarioContext(
  host: SimHost,
  supervisor: Supervisor,
  { replicas, ports, timeline, traced, mark, warn, onSupervision }: ScenarioContextOptions,
): Promise<ScenarioContext> {
  let joined: Context | undefined
  await host.join<NoProtocol>(scenarioActorName, {
    role: 'cluster',
    init(own) {
      joined = own
      return {}
    },
  })
  const context = defined(joined, 'the scenario actor has started')
  const until = async (what: string, check: () => Promise<boolean>): Promise<void> => {
    let last = ''
    const deadline = context.clock.monotonic() + untilTimeoutMs
    for (;;) {
      try {
        if (await check()) return
      } catch (error) {
        last = messageOf(error)
      }
      if (context.clock.monotonic() > deadline)
        throw new CodedError('StartFailed', `Timed out after ${untilTimeoutMs / 1000} s waiting until ${what}${last ? `: ${last}` : ''}`, {
          details: { symptom: `waiting until ${what}` },
        })
      await sleep(context.clock, pollMs)
    }
  }
  const transport = createActorTransport(context)
  const faultTarget = createSimFaultTarget({
    context,
    clock: context.clock,
    supervisor,
    faults: host,
    transport,
    onSupervision,
    endContainers: ports.endContainers,
  })
  const client = createClient({ transport, clock: context.clock, userAgent: 'scenario' })
  return {
    context,
    replicas,
    faultTarget,
    client,
    why: (object, options) =>
      explainWithComponents(faultTarget.components, options?.timeoutMs, (limit) =>
        why(client, object, { ...options, ...limit, awaits: true }),
      ),
    causes: ports.causes,
    volumeFolders: ports.volumeFolders,
    rarePaths: ports.rarePaths,
    world: { host, timeline, endContainers: ports.endContainers, machineClock: ports.machineClock },
    supervisor,
    until,
    settled: () => settled(context, supervisor),
    insight: host,
    join: async (name, behaviour) => void (await host.join(name, behaviour)),
    traced,
    warn,
    violated(violation, actor = 'cluster') {
      const now = context.clock.monotonic()
      const { timeMs = now } = violation
      const hindsight = timeMs < now - hindsightMs
      mark('violation', hindsight ? hindsightColumn : actor, describeViolation(violation), hindsight ? timeMs : now)
    },
    recordFault: (actor, detail) => mark('fault', actor, detail),
    machineOf: ports.machineOf,
    raft: ports.raft,
    store: { ...ports.raft, disk: ports.disk, services: ports.services },
    powerCut(names) {
      for (const name of names) {
        mark('fault', name, 'power failure')
        supervisor.incarnation(name)?.kill('killed', 'power failure')
        ports.disk(name).crash()
      }
    },
    kill(name) {
      if (!supervisor.names().includes(name)) throw new CodedError('NoSuchActor', `Cannot kill "${name}": no such actor`)
      mark('fault', name, 'killed by the scenario')
      void supervisor.kill(name, 'killed by the scenario')
    },
    async leader() {
      let leader = ''
      await until('a leader is elected', async () => {
        for (const name of replicas) {
          const status = await context
            .actor<StoreProtocol>(name)
            .call('status', {}, { timeoutMs: 100 })
            .catch(() => undefined)
          if (status?.role === 'leader') leader = status.name
        }
        return leader !== ''
      })
      return leader
    },
  }
}

async function settled(context: Context, supervisor: Supervisor): Promise<Settled> {
  const { clock } = context
  const late = new AbortController()
  let busy: readonly BusyActor[] = []
  const timer = clock.after(untilTimeoutMs, () => {
    const message = `The cluster did not settle within ${untilTimeoutMs / 1000} s. Busy: ${describeBusy(busy)}`
    late.abort(new CodedError('DeadlineExceeded', message, { details: { busy } }))
  })
  const options: BarrierOptions = { kinds: everyTaskAndCheck, signal: late.signal, onBusy: (latest) => (busy = latest) }
  return settledOf(await barrier({ context, clock, supervisor }, options).finally(() => timer.cancel()))
}
