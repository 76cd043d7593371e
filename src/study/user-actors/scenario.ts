/** Starts a system's tree and runs its scenario. The same code drives threads and the simulator. */

import { type Clock, sleep, type Timer } from '../../base/clock.js'
import { CodedError, codeOf, messageOf } from '../../base/errors.js'
import type { Obligation, OnUnchecked } from '../../base/obligations.js'
import { createRandom, type Random } from '../../base/random.js'
import { callback, strings, where } from '../../base/schema.js'
import type { RejectionScope } from '../../cluster/sim/own-actor.js'
import type { Behaviour } from '../../kernel/behaviour.js'
import type { Context } from '../../kernel/context.js'
import type { FaultHost } from '../../kernel/host.js'
import type { NoProtocol } from '../../kernel/protocol.js'
import type { Supervisor, TreeNode } from '../../kernel/supervision/supervisor.js'
import { checkName, createEnvironment, type WorkerContext } from './behaviour.js'
import type { ConvergenceWatch } from './convergence-watch.js'
import {
  atLeast,
  check,
  checkOptions,
  type Launch,
  longestRestartDelayMs,
  role,
  scenarioName,
  supervisorSpec,
  workersOf,
} from './definition.js'
import { awaitCrashReports, drain } from './drain.js'
import { createFaults, type FaultLog, faultObligation, killObligation } from './faults.js'
import { createOperationLog } from './operations.js'
import { skipping } from './skip.js'
import type { Environment, System, SystemDefinition } from './types.js'

/** What the scenario's `system` acts on. */
export interface SystemHost {
  readonly seed: string
  readonly supervisor: {
    kill(name: string, why: string): unknown
    restart(name: string): Promise<unknown>
    /** Absent in the model checker, which measures kills itself. */
    readonly incarnation?: Supervisor['incarnation']
  }
  readonly faults: FaultHost
  /** The numbers of the scenario's faults to leave out. The first fault is 1. */
  readonly skip?: readonly number[] | undefined
  /** Called for each fault that the scenario asks for, also if it is left out. */
  readonly onFault?: ((description: string, method: string) => void) | undefined
  /** Called at each call and return of a recorded operation, with its position in the history. */
  readonly onInstant?: (instant: number) => void
  /** Set in the model checker, where each option is a step. */
  readonly choose?: (options: readonly string[], withinMs: number) => Promise<string>
  recordFault(actor: string, detail: string): void
  warn(text: string): void
  /** Makes the run inconclusive. */
  readonly onUnchecked: OnUnchecked
}

export interface ScenarioHost extends SystemHost {
  readonly launch: Launch
  /** A running supervisor, below which the system's tree is started. */
  readonly supervisor: Supervisor
  readonly rejectionScope: RejectionScope
  /** Absent without `eventually` properties, and where the actors' state cannot be read. */
  readonly convergence?: ConvergenceWatch | undefined
  /** Called with the effect of each of the scenario's faults. */
  onMeasured(obligation: Obligation): void
  join(name: string, behaviour: Behaviour<NoProtocol, undefined, undefined>): Promise<void>
}

/** Longer than the simulator takes to announce a start to the other actors, under any schedule. */
const announceMs = 10
const pollMsMax = 500

/** Resolves with the scenario's result. Its error also names the actors that crashed by themselves, which is often the cause. */
export async function runScenario(definition: SystemDefinition, host: ScenarioHost): Promise<unknown> {
  const { supervisor } = host
  let context!: Context
  const init = (own: Context) => {
    context = own
    return {}
  }
  await host.join(scenarioName, { role, init })
  try {
    await supervisor.startChild(supervisor.tree().name, { ...supervisorSpec('root', definition.root, host.launch), onGiveUp: 'degrade' })
    checkRoot(supervisor)
    await sleep(context.clock, announceMs)
    const progress = createProgress()
    const value = await new Promise((resolve, reject) => {
      const fail = (cause: unknown) => reject(new Error(`Unhandled rejection in the scenario: ${messageOf(cause)}`, { cause }))
      const enter = host.rejectionScope(context.signal, fail)
      enter(() => playScenario(definition, host.convergence?.tracking(context) ?? context, host, progress))
        .then(async (returned) => {
          await drain(supervisor, context.clock)
          if (host.convergence) await settle(definition, context.clock, progress, host)
          return returned
        })
        .then(resolve, reject)
    })
    checkRoot(supervisor)
    reportUnfinished(progress, host)
    return value
  } catch (error) {
    await awaitCrashReports(supervisor)
    throw new CodedError('Violated', [messageOf(error), ...crashesIn(supervisor.tree())].join('\n'), { cause: error })
  }
}

interface Progress {
  readonly faults: FaultLog
  /** For each actor that the scenario killed, how often it ended by a kill. */
  readonly kills: Map<string, number>
  /** The until() calls that have not ended. */
  readonly waits: Set<{ readonly what: string }>
}

export const createProgress = (): Progress => ({
  faults: { injected: new Map(), heals: [], longestDelayMs: 0 },
  kills: new Map(),
  waits: new Set(),
})

/** Runs the user's scenario, and checks the operations that it recorded. */
export async function playScenario(
  definition: SystemDefinition,
  context: WorkerContext,
  host: SystemHost,
  progress: Progress,
): Promise<unknown> {
  const operations = createOperationLog(definition.linearizable, host.onInstant)
  const system = { ...createSystem(context, [...workersOf(definition).keys()], host, progress), record: operations.record }
  const value = await definition.scenario(skipping(system, host.skip ?? [], host.onFault))
  operations.check(host.onUnchecked)
  return value
}

async function settle({ root }: SystemDefinition, clock: Clock, { faults }: Progress, host: ScenarioHost): Promise<void> {
  await Promise.all(faults.heals.map((heal) => heal()))
  const undecided = await host.convergence?.settle(clock, Math.max(faults.longestDelayMs, longestRestartDelayMs(root)))
  if (undecided !== undefined) host.onUnchecked(undecided)
}

function reportUnfinished({ faults, kills, waits }: Progress, host: ScenarioHost): void {
  for (const { what } of waits) host.warn(`The scenario returned while it was waiting until ${what}. Is an await missing?`)
  for (const [name, hits] of kills) host.onMeasured(killObligation(name, hits))
  const hitsOf = new Map<string, number>()
  for (const { description, hits } of faults.injected.values()) hitsOf.set(description, (hitsOf.get(description) ?? 0) + hits)
  for (const [description, hits] of hitsOf) host.onMeasured(faultObligation(description, hits))
}

function checkRoot(supervisor: Supervisor): void {
  const child = supervisor.tree().children[0]?.children.find(({ degraded }) => degraded)
  if (child) throw new Error(`The root supervisor gave up on "${child.name}"`)
}

function crashesIn({ name, lastExit, children }: TreeNode): string[] {
  const failed = lastExit && lastExit.type !== 'killed' && lastExit.type !== 'shutdown'
  return [...(failed ? [`${name} ${lastExit.type}: ${lastExit.message}`] : []), ...children.flatMap(crashesIn)]
}

function createSystem(
  context: WorkerContext,
  names: readonly string[],
  host: SystemHost,
  { faults, kills, waits }: Progress,
): Omit<System, 'record'> {
  const environment = createEnvironment(context, names)
  return {
    ...environment,
    ...createFaults(names, host.faults, faults),
    actor: (name: string) => warnOfMissingHandlers(environment.actor(name), host) as never,
    // The hosts seed their actors differently. This way a seed chooses the same faults on both.
    random: createRandom(`${host.seed}/${scenarioName}`),
    choose: chooser(context, host),
    until(what, holds, options = {}) {
      const wait = { what }
      waits.add(wait)
      return until(context, what, holds, options).finally(() => waits.delete(wait))
    },
    async kill(name) {
      checkName(name, names)
      host.recordFault(name, 'killed by the scenario')
      const victim = host.supervisor.incarnation?.(name)
      await host.supervisor.kill(name, 'killed by the scenario')
      if (victim) kills.set(name, (kills.get(name) ?? 0) + Number((await victim.exit).type === 'killed'))
    },
    async restart(name) {
      checkName(name, names)
      await host.supervisor.restart(name)
      await sleep(context.clock, announceMs)
    },
  }
}

const distinctOptions = where(strings, 'one or more different strings', (all) => all.length > 0 && new Set(all).size === all.length)

function chooser({ clock }: WorkerContext, host: SystemHost): System['choose'] {
  let random: Random | undefined
  return async (options, timing = {}) => {
    check('choose(): the first argument', options, distinctOptions)
    checkOptions('choose()', timing, { withinMs: atLeast(0) })
    const { withinMs = 0 } = timing
    if (host.choose) return host.choose(options, withinMs) as never
    random ??= createRandom(`${host.seed}/choose`)
    const option = random.pick(options)
    await sleep(clock, random.float() * withinMs)
    return option
  }
}

/** A scenario often ignores the errors of its calls, because it kills their receivers. */
function warnOfMissingHandlers(ref: ReturnType<Environment['actor']>, host: SystemHost): object {
  const call = ref.call as (...args: unknown[]) => Promise<unknown>
  return {
    cast: ref.cast,
    call: (...args: unknown[]) =>
      call(...args).catch((error: unknown) => {
        if (codeOf(error) === 'NoSuchMethod') host.warn(messageOf(error))
        throw error
      }),
  }
}

async function until(
  { clock }: WorkerContext,
  what: string,
  holds: () => unknown,
  options: { readonly timeoutMs?: number },
): Promise<void> {
  check('until(): the second argument', holds, callback)
  checkOptions('until()', options, { timeoutMs: atLeast(0) })
  const { timeoutMs = 10_000 } = options
  const deadline = clock.monotonic() + timeoutMs
  // Polls slow down, so that a long wait does not fill the trace.
  for (let pollMs = 10; ; pollMs = Math.min(pollMsMax, pollMs * 2)) {
    let cause = ''
    try {
      // The last poll begins at the deadline, and still needs time for its calls.
      if (await within(clock, Math.max(pollMsMax, deadline - clock.monotonic()), holds())) return
    } catch (error) {
      cause = `: ${messageOf(error)}`
    }
    const leftMs = deadline - clock.monotonic()
    if (leftMs < 1) throw new CodedError('DeadlineExceeded', `Timed out after ${timeoutMs} ms waiting until ${what}${cause}`)
    await sleep(clock, Math.min(pollMs, leftMs))
  }
}

function within(clock: Clock, ms: number, result: unknown): Promise<unknown> {
  let timer: Timer
  const expired = new Promise((_, reject) => {
    timer = clock.after(ms, () => reject(new Error('the check did not return')))
  })
  return Promise.race([result, expired]).finally(() => timer.cancel())
}
