/** Starts a system's tree and runs its scenario. The same code drives threads and the simulator. */
import { type Clock, sleep, type Timer } from '../base/clock.js'
import { CodedError, messageOf } from '../base/errors.js'
import { createRandom } from '../base/random.js'
import type { Behaviour } from '../kernel/behaviour.js'
import type { Context } from '../kernel/context.js'
import type { ActorFault, MessageFault } from '../kernel/faults.js'
import type { FaultHost } from '../kernel/host.js'
import type { NoProtocol } from '../kernel/protocol.js'
import type { Supervisor, TreeNode } from '../kernel/supervision/supervisor.js'
import { checkName, createEnvironment, type RejectionScope } from './behaviour.js'
import { atLeast, callable, check, checkOptions, type Launch, role, scenarioName, supervisorSpec, workersOf } from './definition.js'
import type { Heal, Names, System, SystemDefinition } from './types.js'

export interface ScenarioHost {
  readonly seed: string
  readonly launch: Launch
  /** A running supervisor, below which the system's tree is started. */
  readonly supervisor: Supervisor
  readonly faults: FaultHost
  readonly rejectionScope: RejectionScope
  join(name: string, behaviour: Behaviour<NoProtocol, undefined, undefined>): Promise<void>
  recordFault(actor: string, detail: string): void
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
    const system = createSystem(context, [...workersOf(definition).keys()], host)
    const value = await new Promise((resolve, reject) => {
      const fail = (cause: unknown) => reject(new Error(`Unhandled rejection in the scenario: ${messageOf(cause)}`, { cause }))
      const enter = host.rejectionScope(context.signal, fail)
      enter(async () => definition.scenario(system)).then(resolve, reject)
    })
    checkRoot(supervisor)
    return value
  } catch (error) {
    throw new CodedError('Violated', [messageOf(error), ...crashesIn(supervisor.tree())].join('\n'), { cause: error })
  }
}

function checkRoot(supervisor: Supervisor): void {
  const child = supervisor.tree().children[0]?.children.find(({ degraded }) => degraded)
  if (child) throw new Error(`The root supervisor gave up on "${child.name}"`)
}

function crashesIn({ name, lastExit, children }: TreeNode): string[] {
  const failed = lastExit && lastExit.type !== 'killed' && lastExit.type !== 'shutdown'
  return [...(failed ? [`${name} ${lastExit.type}: ${lastExit.message}`] : []), ...children.flatMap(crashesIn)]
}

function createSystem(context: Context, names: readonly string[], host: ScenarioHost): System {
  return {
    ...createEnvironment(context, names),
    ...createFaults(names, host.faults),
    // The hosts seed their actors differently. This way a seed chooses the same faults on both.
    random: createRandom(`${host.seed}/${scenarioName}`),
    until: (what, holds, options = {}) => until(context, what, holds, options),
    async kill(name) {
      checkName(name, names)
      host.recordFault(name, 'killed by the scenario')
      await host.supervisor.kill(name, 'killed by the scenario')
    },
    async restart(name) {
      checkName(name, names)
      await host.supervisor.restart(name)
      await sleep(context.clock, announceMs)
    },
  }
}

async function until({ clock }: Context, what: string, holds: () => unknown, options: { readonly timeoutMs?: number }): Promise<void> {
  check('until(): the second argument', holds, callable)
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

function createFaults(names: readonly string[], faults: FaultHost): Pick<System, 'pause' | 'partition' | 'delay' | 'drop' | 'duplicate'> {
  let injected = 0
  const list = (given: Names): readonly string[] => {
    const all = [given].flat()
    for (const name of all) checkName(name, names)
    return all
  }
  const inject = async (actors: Names, fault: ActorFault | MessageFault): Promise<Heal> => {
    const id = `#${++injected}${'peers' in fault ? ` to ${fault.peers.join(', ')}` : ''}`
    const targets = list(actors)
    await Promise.all(targets.map((name) => faults.fault(name, { ...fault, id })))
    return async () => void (await Promise.all(targets.map((name) => faults.heal(name, id))))
  }
  const unreliable =
    (type: 'drop' | 'duplicate') =>
    async (from: Names, to: Names, probability = 1) => {
      check(`${type}(): the probability`, probability, ['from 0 to 1', () => probability >= 0 && probability <= 1])
      return inject(from, { layer: 'message', type, peers: list(to), probability })
    }
  return {
    pause: (actors) => inject(actors, { layer: 'actor', type: 'pause' }),
    drop: unreliable('drop'),
    duplicate: unreliable('duplicate'),
    async delay(from, to, delayMs) {
      check('delay(): ms', delayMs, atLeast(0))
      return inject(from, { layer: 'message', type: 'delay', peers: list(to), delayMs, jitterMs: 0, probability: 1 })
    },
    async partition(one, other) {
      const [left, right] = [list(one), list(other)]
      const cut = (from: Names, peers: readonly string[]) => inject(from, { layer: 'message', type: 'cut', peers })
      const heals = await Promise.all([cut(left, right), cut(right, left)])
      return async () => void (await Promise.all(heals.map((heal) => heal())))
    },
  }
}
