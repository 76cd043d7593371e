/** Decides what a supervision tree does when an actor exits, without running a supervisor. */
import type { ExitReason } from '../../../kernel/host.js'
import type { ChildSpec, SupervisorSpec } from '../../../kernel/supervision/child-spec.js'
import { planRestart } from '../../../kernel/supervision/strategy.js'
import type { World } from './world.js'

export interface Recovery {
  /** The actors to stop and start again, in start order. */
  readonly actors: readonly string[]
  readonly delayMs: number
  readonly restarts: World['restarts']
  /** The supervisors that gave up, innermost first. */
  readonly gaveUp: readonly string[]
}

const nameOf = (child: ChildSpec): string => (child.type === 'worker' ? child.start.name : child.name)
const workersIn = (child: ChildSpec): string[] => (child.type === 'worker' ? [child.start.name] : child.children.flatMap(workersIn))

/** The supervisors above an actor, innermost first. */
function ancestorsOf(spec: SupervisorSpec, name: string): SupervisorSpec[] {
  const child = spec.children.find((one) => workersIn(one).includes(name))
  return child?.type === 'supervisor' ? [...ancestorsOf(child, name), spec] : [spec]
}

export class Supervision {
  readonly #root: SupervisorSpec
  /** An exhaustive search crashes an actor in many states that share their time and their restarts. */
  readonly #last = new Map<string, Pick<World, 'now' | 'restarts'> & { readonly reason: ExitReason; readonly recovery: Recovery }>()

  constructor(root: SupervisorSpec) {
    this.#root = root
  }

  recover(name: string, reason: ExitReason, world: World): Recovery {
    const { now, restarts } = world
    const last = this.#last.get(name)
    if (last?.reason === reason && last.now === now && last.restarts === restarts) return last.recovery
    const recovery = recover(this.#root, name, reason, world)
    this.#last.set(name, { now, restarts, reason, recovery })
    return recovery
  }
}

function recover(root: SupervisorSpec, name: string, reason: ExitReason, { now, restarts }: World): Recovery {
  const gaveUp: string[] = []
  for (const { name: supervisor, strategy, children, intensity, periodMs, backoff } of ancestorsOf(root, name)) {
    const failed = children.findIndex((child) => nameOf(child) === (gaveUp.at(-1) ?? name))
    const plan = planRestart(strategy, children, failed, gaveUp.length > 0 ? { type: 'crashed', message: '' } : reason)
    if (!plan) break
    const recent = restarts.filter((one) => one.supervisor === supervisor && now - one.at < periodMs)
    if (recent.length >= intensity) {
      gaveUp.push(supervisor)
      continue
    }
    const others = restarts.filter((one) => one.supervisor !== supervisor && !gaveUp.includes(one.supervisor))
    return {
      actors: plan.start.flatMap((index) => workersIn(children[index] as ChildSpec)),
      delayMs: backoff.minMs,
      restarts: [...others, ...recent, { supervisor, at: now }],
      gaveUp,
    }
  }
  return { actors: [], delayMs: 0, restarts, gaveUp }
}
