/** What the parts of the scenario `everything` share in one run. */
import type { Violation } from '../../../../faults/verdicts/invariants/violation.js'
import type { Components } from '../../mutants/load.js'
import type { ScenarioContext } from '../../scenario-context.js'
import { mustHold, type ScenarioOptions } from '../scenario.js'
import type { Members } from '../store/members.js'
import type { CommitLog } from './commit-log.js'
import type { Shape } from './shape.js'

export interface Run {
  readonly sim: ScenarioContext
  readonly options: ScenarioOptions
  readonly shape: Shape
  readonly log: CommitLog
  readonly members: Members
  /** The Troupe functions that the scenario calls directly. They contain the run's mutants, which are deliberately planted bugs. */
  readonly components: Components
  /** Ends the run with this violation. */
  fail(violation: Violation): void
}

/** Runs `work`, and rejects with code 'Violated' as soon as it calls `fail` or a member breaks an invariant of Raft. */
export async function untilViolation(sim: ScenarioContext, members: Members, work: (fail: Run['fail']) => Promise<void>): Promise<void> {
  const violations: Violation[] = []
  let stop = (): void => {}
  const stopped = new Promise<void>((resolve) => (stop = resolve))
  const fail = (violation: Violation): void => {
    violations.push(violation)
    sim.violated(violation)
    stop()
  }
  await Promise.race([work(fail), stopped, members.broken])
  mustHold(violations)
}
