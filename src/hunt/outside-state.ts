/** State outside the API: the `reset` command clears it, and the result of the `check` command is compared like an object. */
import type { KubeObject } from '../api/meta/object.js'
import { CodedError } from '../base/errors.js'
import { formatDuration } from '../checks/duration.js'
import { objectsOfCheck } from './check-output.js'
import type { Testbed } from './testbed.js'

const linesMax = 1_000

interface Outcome {
  readonly ok: boolean
  /** Such as 'exited with code 1'. */
  readonly message: string
  readonly lines: readonly string[]
}

async function runCommand(
  { launcher, cluster, clock }: Testbed,
  command: readonly string[],
  limitMs: number,
  signal: AbortSignal,
): Promise<Outcome | undefined> {
  const lines: string[] = []
  const onOutput = (some: readonly string[]): void => void lines.push(...some.slice(0, linesMax + 1 - lines.length))
  const words = await launcher.guard(command, cluster.kubeconfigPath)
  signal.throwIfAborted()
  const child = launcher.startProcess(words, { env: { KUBECONFIG: cluster.kubeconfigPath }, onOutput })
  let isLate = false
  const timer = clock.after(limitMs, () => {
    isLate = true
    child.kill()
  })
  signal.addEventListener('abort', child.kill)
  const exit = await child.exit
  signal.removeEventListener('abort', child.kill)
  timer.cancel()
  signal.throwIfAborted()
  return isLate ? undefined : { ...exit, lines }
}

const withOutput = (message: string, lines: readonly string[]): string => [message, ...lines.slice(-20)].join('\n  ')

export async function resetOutsideState(testbed: Testbed, signal: AbortSignal): Promise<void> {
  const { reset, resetTimeoutMs } = testbed.settings
  if (!reset) return
  const outcome = await runCommand(testbed, reset, resetTimeoutMs, signal)
  if (!outcome) throw new Error(`The reset command did not finish within ${formatDuration(resetTimeoutMs)}`)
  if (!outcome.ok) throw new Error(withOutput(`The reset command ${outcome.message}`, outcome.lines))
}

export interface OutsideState {
  readonly objects: readonly KubeObject[]
  /** Set if the command did not exit with 0. */
  readonly problem: string | undefined
}

/** Throws 'CheckFailed' if the command gave no usable result. */
export async function readOutsideState(testbed: Testbed, command: readonly string[], signal: AbortSignal): Promise<OutsideState> {
  const { timeoutMs } = testbed.settings
  const outcome = await runCommand(testbed, command, timeoutMs, signal)
  if (!outcome) throw new CodedError('CheckFailed', `The check command did not finish within ${formatDuration(timeoutMs)} (--timeout)`)
  const { ok, message, lines } = outcome
  if (lines.length > linesMax) throw new CodedError('CheckFailed', `The check command printed more than ${linesMax} lines`)
  return { objects: objectsOfCheck(message, lines), problem: ok ? undefined : withOutput(`The check command ${message}`, lines) }
}
