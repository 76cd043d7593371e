/** What a scenario holds in its hands: the cluster as its administrator sees it, the stage for faults, and patience in virtual time. */
import { defined } from '../base/assert.js'
import { sleep } from '../base/clock.js'
import { CodedError, messageOf } from '../base/errors.js'
import { describeViolation, type Violation } from '../chaos/invariants/violation.js'
import type { Stage } from '../chaos/stage.js'
import { type Client, createClient } from '../client/client.js'
import { createActorTransport } from '../client/transport-actor.js'
import type { Behaviour } from '../kernel/behaviour.js'
import type { Context } from '../kernel/context.js'
import type { HostInsight } from '../kernel/host-insight.js'
import type { NoProtocol, Protocol } from '../kernel/protocol.js'
import type { Supervisor } from '../kernel/supervision/supervisor.js'
import type { StoreProtocol } from '../store/protocol.js'
import type { Scenery } from './behaviours.js'
import { createSimStage, type SimStageOptions } from './chaos-stage.js'
import type { SimHost } from './host.js'
import type { RaftWindow } from './raft-window.js'

/** The handle through which a scenario controls the simulated cluster. */
export interface Stagehand {
  readonly context: Context
  readonly client: Client
  readonly supervisor: Supervisor
  /** The names of the store's replicas. */
  readonly replicas: readonly string[]
  /** The target for chaos plans and individual faults. */
  readonly stage: Stage
  /** Diagnostics about the actors, such as pending calls and deadlocks. */
  readonly insight: HostInsight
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
  /** Adds to the result's `warnings`. */
  warn(text: string): void
  /** Observes the replicas' Raft state and proposes membership changes. */
  readonly raft: Pick<RaftWindow, 'onView' | 'change'>
  /** Simulates a power failure: the replicas crash and lose some or all of their unsynced data. */
  powerCut(names: readonly string[]): void
  /** Crashes an actor. Throws 'NoSuchActor'. */
  kill(name: string): void
  /** Waits for the store to have a leader and returns its name. */
  leader(): Promise<string>
  /** Polls until `check` returns true, retrying if it throws. After 120 virtual seconds it rejects, quoting `what`. */
  until(what: string, check: () => Promise<boolean>): Promise<void>
}

/** How long, in virtual time, a scenario waits for anything: far longer than any recovery takes. */
const patienceMs = 120_000
const pollMs = 20

/** What is older when it is told was not seen when it came about. */
const hindsightMs = 0.01
/** Whose column of a trace that has it. */
const judge = 'judge'

/** The actor that sends the scenario's requests and runs its checks. */
export const stagehandName = 'cluster'

interface Behind {
  readonly warn: Stagehand['warn']
  readonly scenery: Scenery
  readonly replicas: readonly string[]
  readonly traced: boolean
  readonly mark: (kind: 'fault' | 'violation', name: string, detail: string, at?: number) => void
  readonly onSupervision: SimStageOptions['onSupervision']
}

/** Joins the cast. `mark` is told of the scenario's own kills and of what it finds wrong. */
export async function createStagehand(
  host: SimHost,
  supervisor: Supervisor,
  { replicas, scenery, traced, mark, warn, onSupervision }: Behind,
): Promise<Stagehand> {
  let joined: Context | undefined
  await host.join<NoProtocol>(stagehandName, {
    role: 'cluster',
    init(own) {
      joined = own
      return {}
    },
  })
  const context = defined(joined, 'the scenario actor has started')
  const until = async (what: string, check: () => Promise<boolean>): Promise<void> => {
    let last = ''
    const deadline = context.clock.monotonic() + patienceMs
    for (;;) {
      try {
        if (await check()) return
      } catch (error) {
        last = messageOf(error)
      }
      if (context.clock.monotonic() > deadline)
        throw new CodedError('StartFailed', `Timed out after ${patienceMs / 1000} s waiting until ${what}${last ? `: ${last}` : ''}`)
      await sleep(context.clock, pollMs)
    }
  }
  const transport = createActorTransport(context)
  return {
    context,
    replicas,
    stage: createSimStage({ context, clock: context.clock, supervisor, faults: host, transport, onSupervision }),
    client: createClient({ transport, clock: context.clock, userAgent: 'scenario' }),
    supervisor,
    until,
    insight: host,
    join: async (name, behaviour) => void (await host.join(name, behaviour)),
    traced,
    warn,
    violated(violation, actor = 'cluster') {
      const now = context.clock.monotonic()
      const { timeMs = now } = violation
      const hindsight = timeMs < now - hindsightMs
      mark('violation', hindsight ? judge : actor, describeViolation(violation), hindsight ? timeMs : now)
    },
    recordFault: (actor, detail) => mark('fault', actor, detail),
    raft: scenery.raft,
    powerCut(names) {
      for (const name of names) {
        mark('fault', name, 'power failure')
        supervisor.incarnation(name)?.kill('killed', 'power failure')
        scenery.disk(name).crash()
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
