/** Finds the steps that show why a history is not linearizable. */
import type { OperationView } from '../protocol.js'
import type { Step } from './steps.js'

/** How many messages to follow back from a wrong result: to the client, to the server that replied, and to what made it reply. */
const causesMax = 3
const misfitsMax = 2

/**
 * A "misfit" is an operation whose result fits no valid order of the history. This returns the steps in which the first misfits were called
 * and returned, the steps that caused their results, and the step in which the last operation of the longest valid order returned.
 */
export function stepsOfMisfits(steps: readonly Step[], operations: readonly OperationView[]): Step[] {
  const stepAt = (instant = 0): Step[] => steps.filter(({ instants }) => instants.includes(instant))
  const misfits = operations.filter(({ expected }) => expected !== undefined).slice(0, misfitsMax)
  const placed = operations.filter(({ place }) => place !== undefined)
  const lastPlaced = placed.find(({ place }) => place === placed.length)
  const returns = misfits.flatMap((misfit) => stepAt(misfit.return))
  return [
    ...stepAt(lastPlaced?.return),
    ...misfits.flatMap(({ call }) => stepAt(call)),
    ...returns.flatMap((step) => withCauses(steps, step, causesMax)),
  ]
}

/** Returns the step, then the step that sent its message, and so on for up to `count` messages. */
function withCauses(steps: readonly Step[], step: Step, count: number): Step[] {
  const serial = step.choice.flight?.serial
  const cause = steps.find(({ events }) => events.some((event) => event.type === 'sent' && event.serial === serial))
  return cause && count > 0 ? [step, ...withCauses(steps, cause, count - 1)] : [step]
}
