/** Records the operations of `system.record()`, and checks them for linearizability against the user's specification. */

import { CodedError } from '../../base/errors.js'
import type { OnUnchecked } from '../../base/obligations.js'
import { callback } from '../../base/schema.js'
import type { Operation } from '../../faults/verdicts/history.js'
import { type Counterexample, checkLinearizable } from '../../faults/verdicts/invariants/linearizable.js'
import type { Model } from '../../faults/verdicts/invariants/model.js'
import { check } from './definition.js'
import type { OperationView } from './model/protocol.js'
import { cloneData } from './packing.js'
import type { SequentialSpec, System } from './types.js'
import { canonical } from './values.js'

export interface OperationLog {
  readonly record: System['record']
  /** Throws 'NotLinearizable'. */
  check(onUnchecked: OnUnchecked): void
}

export const noHistory = 'Linearizability: no recorded operation returned'

export class NotLinearizable extends CodedError {
  readonly operations: readonly OperationView[]

  constructor(operations: readonly Operation[], counterexample: Counterexample<unknown, unknown>) {
    super('NotLinearizable', explain(counterexample))
    this.operations = operations.map((operation) => viewOf(operation, counterexample))
  }
}

export function createOperationLog(spec: SequentialSpec | undefined, onInstant?: (instant: number) => void): OperationLog {
  const operations: Operation[] = []
  // Only the order of calls and returns matters, and the scenario sees all of them.
  let instant = 0
  function nextInstant(): number {
    instant++
    onInstant?.(instant)
    return instant
  }
  return {
    async record(input, run) {
      if (!spec) throw new TypeError('record() needs the `linearizable` option of defineSystem()')
      check('record(): the second argument', run, callback)
      const started: Operation = { client: '', input: cloneData(input), outcome: 'unknown', call: nextInstant() }
      const index = operations.push(started) - 1
      const output = await run()
      operations[index] = { ...started, outcome: 'ok', return: nextInstant(), output: cloneData(output) }
      return output
    },
    check(onUnchecked) {
      if (!spec) return
      if (!operations.some(({ outcome }) => outcome === 'ok')) return onUnchecked(noHistory, { kind: 'history' })
      const result = checkLinearizable(modelOf(spec), operations)
      if (result.verdict === 'unknown') onUnchecked(`Linearizability: the search gave up after ${result.steps} steps`)
      if (result.verdict === 'illegal') throw new NotLinearizable(operations, result.counterexample)
    },
  }
}

function modelOf(spec: SequentialSpec): Model<unknown, unknown, unknown> {
  return {
    name: 'specification',
    initial: spec.initial,
    apply(before, input) {
      const step = spec.apply(cloneData(before), input)
      if (typeof step !== 'object' || step === null || !('state' in step))
        throw new TypeError('linearizable.apply() must return { state, output }')
      return { state: canonical(step.state) === canonical(before) ? before : step.state, output: step.output }
    },
    accepts: (expected, seen) => canonical(expected, true) === canonical(seen, true),
    changesNothing: () => false,
    key: (state) => canonical(state),
    describeState: (state) => canonical(state),
    describe: (input) => canonical(input),
  }
}

function explain({ prefix, unplaced, state }: Counterexample<unknown, unknown>): string {
  const valid = prefix.map(({ input }) => canonical(input)).join(', ')
  return [
    'The operations are not linearizable',
    `  ${valid ? `After ${valid}` : 'At first'}, the state is ${state}`,
    ...unplaced.map(
      ({ operation, expected }) =>
        `  ${canonical(operation.input)} returned ${canonical(operation.output)}, expected ${canonical(expected)}`,
    ),
  ].join('\n')
}

function viewOf({ input, output, call, return: end }: Operation, { prefix, unplaced }: Counterexample<unknown, unknown>): OperationView {
  const place = prefix.findIndex((one) => one.call === call) + 1
  const misfit = unplaced.find(({ operation }) => operation.call === call)
  return {
    input: canonical(input),
    call,
    ...(end !== undefined && { return: end }),
    ...(output !== undefined && { output: canonical(output) }),
    ...(place > 0 && { place }),
    ...(misfit && { expected: canonical(misfit.expected) }),
  }
}
