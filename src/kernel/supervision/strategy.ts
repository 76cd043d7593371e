/** OTP's restart strategies as pure functions: given a child's exit, which children are stopped and started. */
import type { ExitReason } from '../host.js'
import type { ChildSpec, Strategy } from './child-spec.js'

/** Child indexes, in execution order. Children are stopped first, in reverse start order. */
export interface RestartPlan {
  readonly stop: readonly number[]
  readonly start: readonly number[]
}

/** Returns the plan for a child that exited unrequested, or undefined if it is not restarted. */
export function planRestart(strategy: Strategy, children: readonly ChildSpec[], failed: number, exit: ExitReason): RestartPlan | undefined {
  const restart = children[failed]?.restart ?? 'permanent'
  if (restart === 'temporary' || (restart === 'transient' && exit.type === 'shutdown')) return undefined
  return affected(strategy, children.length, failed)
}

/** Returns the children that `strategy` restarts along with child `failed`, whatever its exit reason. */
function affected(strategy: Strategy, children: number, failed: number): RestartPlan {
  const all = Array.from({ length: children }, (_, i) => i)
  switch (strategy) {
    case 'one-for-one':
    case 'simple-one-for-one':
      return { stop: [], start: [failed] }
    case 'rest-for-one':
      return { stop: all.filter((i) => i > failed).reverse(), start: all.filter((i) => i >= failed) }
    case 'one-for-all':
      return { stop: all.filter((i) => i !== failed).reverse(), start: all }
  }
}
