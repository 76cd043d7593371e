/** Takes one step of the workload. With a fault, it fails as soon as the operator has had its time to recover. */
import { sleep } from '../../base/clock.js'
import { CodedError, codeOf, messageOf } from '../../base/errors.js'
import type { RunControl } from './faults/fault.js'
import type { RunOptions } from './run-options.js'
import type { StateChecker } from './state-checker.js'
import { withChecks } from './symptoms.js'
import type { Step } from './workload.js'

export type StepRun = Pick<RunControl, 'testbed' | 'settleMs' | 'track'> & {
  readonly checker: StateChecker
  readonly faultOffset: number | undefined
}

export const stillWaiting = ({ description }: Step): string => `Step "${description}" is still waiting, and the operator is idle`

/** Returns the time that it took. Throws 'WorkloadFailed'. */
export async function runStep(step: Step, run: StepRun, test: RunOptions['test'], stopped: AbortSignal): Promise<number> {
  const { cluster, clock, settings, operator } = run.testbed
  const { checker } = run
  const began = clock.monotonic()
  const timeoutMs = step.options?.timeoutMs ?? settings.timeoutMs + (test ? test.recoveryMs + test.repairTimeoutMs : 0)
  const over = new AbortController()
  const signal = AbortSignal.any([stopped, over.signal])
  let overdueAt: number | undefined
  async function giveUp({ recoveryMs, stepMs, repairMs, onUnrepaired }: NonNullable<typeof test>): Promise<void> {
    await checker.untilIdle(() => recoveryMs + stepMs + 2 * run.settleMs, signal)
    overdueAt = clock.monotonic()
    const symptoms = withChecks(checker.symptoms(), ['WorkloadFailed'])
    const deadline = overdueAt + (run.faultOffset === undefined ? 0 : repairMs(symptoms))
    while (clock.monotonic() < deadline) {
      onUnrepaired(symptoms, clock.monotonic() - overdueAt)
      await sleep(clock, Math.min(settings.settleMs, deadline - clock.monotonic()), signal)
    }
    over.abort()
  }
  if (test && 'point' in test.plan) run.track(giveUp(test))
  try {
    const take = (): Promise<unknown> => step.run(cluster, { ...step.options, timeoutMs, signal }, run.testbed.service?.url)
    await (step.names ? operator.withWebhooks(take, signal) : take())
    if (overdueAt !== undefined) checker.noteLateRepair(overdueAt)
    return clock.monotonic() - began
  } catch (error) {
    const isGivenUp = over.signal.aborted
    const message = isGivenUp ? stillWaiting(step) : `Step "${step.description}" failed: ${messageOf(error)}`
    const isTimeout = !isGivenUp && clock.monotonic() - began >= 0.99 * timeoutMs
    const cause = isGivenUp ? undefined : codeOf(error)
    throw new CodedError('WorkloadFailed', message, { details: { isTimeout, cause } })
  } finally {
    over.abort()
  }
}
